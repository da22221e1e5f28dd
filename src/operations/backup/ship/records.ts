/* Reads the log records of a source as runs of consecutive zxids, and collects them into stored logs. */

import { type LogEntry, type Mark, treeTag } from '../../../backup/format.ts'
import type { Span } from '../../../backup/spans.ts'
import { Upload, type UploadTarget } from '../../../backup/upload.ts'
import { createKernel } from '../../../formats/kernel/create.ts'
import type { Kernel } from '../../../formats/kernel/kernel.ts'
import { txnAt } from '../../../formats/txnlog/decode.ts'
import { writeLogHeader } from '../../../formats/txnlog/header.ts'
import { FIELD, RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import { ANY_JUTE_MAXBUFFER, type RecordBatch, zxidAt } from '../../../formats/txnlog/scan.ts'
import { unlessError } from '../../../support/errors.ts'
import { sha256 } from '../../../support/sha256.ts'
import { LiveLog } from '../../log/tail/live-log.ts'
import type { Source, SourceFile } from '../source/source.ts'

/** The size of a TxnHeader. */
const HASHED_BYTES = 32

export interface Run extends Span {
  /** The row of `fromZxid` in the batch. */
  readonly row: number
}

/** Returns undefined if the log has been purged. */
export async function openLog(
  source: Source,
  log: SourceFile,
  kernel: Kernel,
  signal: AbortSignal,
): Promise<LiveLog | undefined> {
  const file = await source.open(log)
  if (file === undefined) return undefined
  const options = { kernel, juteMaxbuffer: ANY_JUTE_MAXBUFFER, signal }
  return unlessError('input.missing', () => new LiveLog({ file, nameZxid: log.zxid, stray: false }, options))
}

/** The zxid of the last complete record in the newest log. */
export async function lastLoggedZxid(source: Source): Promise<bigint | undefined> {
  const file = (await source.list()).logs.at(-1)
  const log = file && (await openLog(source, file, createKernel(), new AbortController().signal))
  try {
    for await (const _ of log?.read() ?? []);
    return log?.lastZxid ?? undefined
  } finally {
    log?.close()
  }
}

export function runsOf(batch: RecordBatch): Run[] {
  const runs: Run[] = []
  for (let row = 0; row < batch.count;) {
    const end = row + 1 === batch.count ? batch.count : batch.kernel.firstIrregularStep(row + 1, batch.count)
    runs.push({ row, fromZxid: zxidAt(batch, row), toZxid: zxidAt(batch, end - 1) })
    row = end
  }
  return runs
}

export function markAt(batch: RecordBatch, row: number): Mark {
  const { bytes, table } = batch
  const recordOffset = table[2 * row]!
  const payloadOffset = recordOffset + FIELD.session
  const { header, digest } = txnAt(batch, row)
  // Members may encode a body differently, but the leader assigns the session, cxid, zxid, time and type.
  const hash = sha256(bytes.subarray(payloadOffset, payloadOffset + HASHED_BYTES)).slice(0, 8)
  return { zxid: header.zxid, timeMs: Number(header.timeMs), ...(digest ? { tree: treeTag(digest.value) } : {}), hash }
}

/** Limits the unneeded data that a restore fetches, and the data that is lost with one damaged object. */
const MAX_SEGMENT_BYTES = 32 << 20

/** Collects consecutive records into one stored log. */
export class Segment {
  readonly #upload: Upload
  readonly #first: Mark
  #last: Mark
  #minMs: number
  #maxMs: number
  #largest = 0

  constructor(target: UploadTarget, first: Mark) {
    this.#upload = new Upload(target, 'log', first.zxid)
    this.#first = first
    this.#last = first
    this.#minMs = first.timeMs
    this.#maxMs = first.timeMs
  }

  get rawBytes(): number {
    return this.#upload.rawBytes
  }

  accepts(zxid: bigint): boolean {
    return zxid === this.#last.zxid + 1n && this.#upload.rawBytes < MAX_SEGMENT_BYTES
  }

  /** Appends the rows from `from` to `to`, inclusive. */
  async append(batch: RecordBatch, from: number, to: number): Promise<void> {
    const { bytes, view, table } = batch
    let minMs = this.#minMs
    let maxMs = this.#maxMs
    let largest = this.#largest
    for (let row = from; row <= to; row++) {
      // The table holds the offset and the length of each record. The time is read in two halves to avoid a BigInt.
      const timeOffset = table[2 * row]! + FIELD.timeMs
      const timeMs = view.getInt32(timeOffset) * 2 ** 32 + view.getUint32(timeOffset + 4)
      minMs = Math.min(minMs, timeMs)
      maxMs = Math.max(maxMs, timeMs)
      largest = Math.max(largest, table[2 * row + 1]!)
    }
    this.#minMs = minMs
    this.#maxMs = maxMs
    this.#largest = largest
    this.#last = markAt(batch, to)
    if (this.#upload.rawBytes === 0) await this.#upload.write(writeLogHeader())
    const firstOffset = table[2 * from]
    const lastOffset = table[2 * to]!
    const lastLength = table[2 * to + 1]!
    await this.#upload.write(bytes.subarray(firstOffset, lastOffset + lastLength + RECORD_OVERHEAD))
  }

  async end(committed: boolean): Promise<LogEntry> {
    const object = await this.#upload.end()
    const times = { minMs: this.#minMs, maxMs: this.#maxMs }
    return { ...object, largest: this.#largest, first: this.#first, last: this.#last, ...times, committed }
  }

  abort(): Promise<void> {
    return this.#upload.abort()
  }
}
