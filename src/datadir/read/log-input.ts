/*
 * The bytes of one transaction log. An uncompressed file can skip ahead, and can be opened again at an offset to read a
 * record that a server was still writing.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { CHUNK_BYTES } from '../../formats/kernel/kernel.ts'
import { payloadLimit, type RecordBatch, type ScanOptions } from '../../formats/txnlog/scan.ts'
import { type ByteSource, openAt } from '../../io/byte-source.ts'
import { isOpenElsewhere, isRecentlyModified } from '../../io/open-files.ts'
import type { Progress } from '../../support/progress.ts'
import type { LogFile } from '../data-files.ts'
import { type DecompressedSource, decompressedBytes } from './decompressed.ts'
import type { PassOptions } from './read-logs.ts'

const REREAD_PAUSE_MS = 25
const MIN_CHUNK_BYTES = 1 << 16

export class LogInput {
  readonly bytes: DecompressedSource
  readonly isPlainFile: boolean
  private readonly log: LogFile
  private readonly firstSource: ByteSource
  private source: Pick<ByteSource, 'read' | 'close'>
  private hasWriterClosed = false

  constructor(log: LogFile, source: ByteSource, progress: Progress) {
    this.log = log
    this.firstSource = source
    this.source = source
    this.isPlainFile = source.compression === 'none' && source.sizeBytes !== undefined
    this.bytes = decompressedBytes({ read: (into) => this.source.read(into) }, progress)
  }

  scanOptions(pass: PassOptions, juteMaxbuffer: number): ScanOptions {
    // A small file gets a small buffer, because a large one triggers garbage collection in V8.
    const chunkBytes = this.isPlainFile
      ? Math.min(CHUNK_BYTES, this.firstSource.sizeBytes! + MIN_CHUNK_BYTES)
      : undefined
    return { limit: payloadLimit(juteMaxbuffer), ...pass, chunkBytes, skip: (batch) => this.skipAfter(batch, pass) }
  }

  /** Whether a server may have appended to the file since it was last read. */
  async mayHaveGrown(): Promise<boolean> {
    return !this.hasWriterClosed && (await isRecentlyModified(this.log.file))
  }

  /**
   * Pauses unless the writer is known to have closed the file. It may have done so after the last read, so the caller
   * reads a closed file once more.
   */
  async waitForWriter(signal: AbortSignal): Promise<void> {
    this.hasWriterClosed = isOpenElsewhere(this.log.file) === false
    if (!this.hasWriterClosed) await sleep(REREAD_PAUSE_MS, undefined, { signal })
  }

  async reopenAt(offset: number, signal: AbortSignal): Promise<void> {
    const reopenedSource = await openAt(this.log.file, offset, signal)
    await this.source.close()
    this.source = reopenedSource
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.source.close()
  }

  /** Seeks to the offset that the caller asks for, if any, and returns it. A reopened source cannot seek. */
  private skipAfter(batch: RecordBatch, pass: PassOptions): number | undefined {
    const { firstSource, log } = this
    if (this.source !== firstSource || firstSource.seek === undefined) return undefined
    const offset = pass.skip?.({ kind: 'records', log, ...batch })
    if (offset === undefined) return undefined
    firstSource.seek(offset)
    this.bytes.movedTo(offset)
    return offset
  }
}
