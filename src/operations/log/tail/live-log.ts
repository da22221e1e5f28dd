/*
 * Reads, by offset, a log that a server may be writing.
 *
 * The log ends at the first incomplete record: a zero length in the padding, a partial record or a missing header. In
 * the newest log this is not damage, and the next read retries. A record is yielded only when its length, end marker,
 * checksum and body are all valid.
 */

import { setImmediate } from 'node:timers/promises'
import type { LogFile } from '../../../datadir/data-files.ts'
import type { LogBatch, LogDone, ReadOptions } from '../../../datadir/read/read-logs.ts'
import { recordIndex } from '../../../datadir/read/record-table.ts'
import { FIRST_FREE, type Kernel, TABLE_ROWS, Window } from '../../../formats/kernel/kernel.ts'
import { STOP, type StopKind } from '../../../formats/kernel/stop.ts'
import { endFindings } from '../../../formats/txnlog/end-findings.ts'
import { LOG_HEADER_BYTES, LOG_MAGIC, type LogHeader, readLogHeader } from '../../../formats/txnlog/header.ts'
import { FIELD, RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import { examineRest } from '../../../formats/txnlog/rest.ts'
import { batchOf, type LogEnd, nextHeader, payloadLimit, zxidAt } from '../../../formats/txnlog/scan.ts'
import { tailOf } from '../../../formats/txnlog/tail.ts'
import { type GrowingFile, openGrowing } from '../../../io/growing-file.ts'
import { interrupted, ZkopsError } from '../../../support/errors.ts'

export interface LiveLogOptions extends Pick<ReadOptions, 'juteMaxbuffer' | 'signal'> {
  readonly kernel: Kernel
}

/**
 * The state of the file. `cut`: it is shorter than what was read. `rewritten`: it has different records, because it was
 * overwritten or replaced.
 */
export type FileState = 'same' | 'cut' | 'rewritten' | 'removed'

/** Most polls find few records or none. */
const FIRST_READ_BYTES = 64 << 10
/** Reads grow beyond this size only for a record that does not fit. */
const PREFERRED_READ_BYTES = 1 << 20
/** The framing and the header up to the timestamp, which are enough to identify a record. */
const MARK_BYTES = FIELD.type

export class LiveLog {
  readonly log: LogFile
  private readonly options: LiveLogOptions
  /** The longest payload in bytes. */
  private readonly limit: number
  private file: GrowingFile
  /** Undefined until a complete, valid header has been read. */
  private header: LogHeader | undefined
  /** Why the last search for records stopped. */
  private stop: StopKind = STOP.needMore
  /** The offset after the last complete record. */
  offset = 0
  lastZxid: bigint | null = null
  /** The offset and first bytes of the last record, to detect a rewritten file. Undefined until a record is read. */
  private mark: { readonly at: number; readonly bytes: Uint8Array } | undefined

  /** Throws `input.missing` or `input.unreadable`. */
  constructor(log: LogFile, options: LiveLogOptions) {
    this.log = log
    this.options = options
    this.limit = payloadLimit(options.juteMaxbuffer)
    this.file = openGrowing(log.file)
  }

  /** Yields the complete records that were appended since the previous call. */
  async *read(): AsyncGenerator<LogBatch> {
    const { signal } = this.options
    if (this.header === undefined && !this.readHeader()) return
    let bytes = FIRST_READ_BYTES
    for (;;) {
      // Reads are synchronous, so the event loop needs a turn to deliver a signal.
      await setImmediate()
      if (signal.aborted) throw interrupted()
      const count = this.readAhead(bytes)
      const { rows, end } = this.frame(count)
      const isFullRead = count === bytes
      const needsLargerRead = this.stop === STOP.needMore && isFullRead
      if (rows > 0) yield this.consume(rows, end)
      else if (!needsLargerRead) return
      // A length field is untrusted, so the read size grows only after a full read.
      if (isFullRead && (rows === 0 || bytes < PREFERRED_READ_BYTES)) bytes *= 2
    }
  }

  /**
   * Reads up to `bytes` after the last complete record into the kernel's memory, whose free space begins at FIRST_FREE.
   * Returns the number of bytes read.
   */
  private readAhead(bytes: number): number {
    const { kernel } = this.options
    if (!kernel.reserve(FIRST_FREE + bytes)) {
      throw new ZkopsError('input.too-large', 'a log record is too large to fit in memory')
    }
    return this.file.read(kernel.bytes().subarray(FIRST_FREE, FIRST_FREE + bytes), this.offset)
  }

  /** Frames the bytes that were just read. Returns the number of records and the index at which they end. */
  private frame(bytes: number): { rows: number; end: number } {
    const { kernel } = this.options
    const rows = kernel.frame(FIRST_FREE, FIRST_FREE + bytes, this.limit, TABLE_ROWS)
    const end = kernel.stopAt()
    this.stop = kernel.stopKind()
    if (rows > 0 || this.stop !== STOP.unknownType) return { rows, end }

    // The kernel stopped at a record of an unknown type. It is intact, and a newer server could read it, so it is
    // entered into the table here, as a batch of one.
    const length = new DataView(kernel.bytes().buffer).getUint32(end + FIELD.length)
    kernel.table().set([end, length])
    return { rows: 1, end: end + length + RECORD_OVERHEAD }
  }

  /** Returns the framed records as a batch, and advances the position past them. */
  private consume(count: number, end: number): LogBatch {
    const { kernel } = this.options
    const batch = batchOf({ kernel, base: this.offset - FIRST_FREE }, this.header!, count)
    const lastRecordAt = recordIndex(batch.table, count - 1)
    this.mark = { at: lastRecordAt + batch.base, bytes: batch.bytes.slice(lastRecordAt, lastRecordAt + MARK_BYTES) }
    this.offset += end - FIRST_FREE
    this.lastZxid = zxidAt(batch, count - 1)
    return { kind: 'records', log: this.log, ...batch }
  }

  private readHeader(): boolean {
    const bytes = new Uint8Array(LOG_HEADER_BYTES)
    if (this.file.read(bytes, 0) < LOG_HEADER_BYTES) return false
    const header = readLogHeader(bytes)
    if (header.magic !== LOG_MAGIC) return false
    this.header = header
    this.offset = LOG_HEADER_BYTES
    return true
  }

  /** Whether the data after the last record is invalid, rather than merely incomplete. */
  get isStuck(): boolean {
    if (this.header === undefined) return this.file.size() >= LOG_HEADER_BYTES
    return this.stop !== STOP.needMore && this.stop !== STOP.zeroLength
  }

  /** Checks whether the file still has the last record that was read. A replaced file is reopened first. */
  refreshState(): FileState {
    const pathState = this.file.named()
    if (pathState === 'removed') return 'removed'
    if (pathState === 'replaced') {
      const replacement = openGrowing(this.log.file)
      this.file.close()
      this.file = replacement
    }
    // No record has been read yet, so a replaced or truncated file is simply read again from its start.
    if (this.mark === undefined) {
      if (pathState === 'replaced' || this.file.size() < this.offset) {
        this.header = undefined
        this.offset = 0
      }
      return 'same'
    }
    if (this.file.size() < this.offset) return pathState === 'replaced' ? 'rewritten' : 'cut'
    const currentBytes = new Uint8Array(MARK_BYTES)
    this.file.read(currentBytes, this.mark.at)
    return Buffer.compare(currentBytes, this.mark.bytes) === 0 ? 'same' : 'rewritten'
  }

  /** Classifies the end, assuming that nothing more is appended. Reads to the end of the file. */
  async end(isLast: boolean): Promise<LogDone> {
    const end = await this.examine()
    const { log, lastZxid } = this
    const findings = endFindings(end, { file: log.file, isLast, lastZxid, juteMaxbuffer: this.options.juteMaxbuffer })
    return { kind: 'end', log, end, tail: tailOf(end), lastZxid, findings }
  }

  private async examine(): Promise<LogEnd> {
    const { kernel } = this.options
    const { limit } = this
    let at = this.offset
    const read = (into: Uint8Array): number => {
      const count = this.file.read(into, at)
      at += count
      return count
    }
    const window = new Window(kernel, read, PREFERRED_READ_BYTES)
    window.base = at - FIRST_FREE
    const { header, stop, offset } = this
    const bytes = () => window.base + window.fill
    if (header === undefined) {
      const magic = (await nextHeader(window))?.magic
      if (magic === undefined) return { kind: 'no-header', bytes: bytes() }
      const rest = await examineRest(window, { limit, after: -1n })
      return { kind: 'bad-magic', bytes: bytes(), magic, rest }
    }
    const rest = await examineRest(window, { limit, after: this.lastZxid ?? -1n })
    return { kind: 'records', header, bytes: bytes(), offset, stop, rest }
  }

  close(): void {
    this.file.close()
  }
}
