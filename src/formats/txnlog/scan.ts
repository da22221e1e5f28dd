/*
 * Streams the records of a transaction log in batches, accepting the same records as a server:
 *
 * 1. The header is read and checked.
 * 2. A reused buffer in the kernel's memory is filled, and the kernel returns a table of its records. An incomplete
 *    last record moves to the front. The buffer grows for a larger record, but only as data arrives, because length
 *    fields are untrusted.
 * 3. The scan stops at the first invalid record. The rest is searched for records (rest.ts) to distinguish a torn tail
 *    from damage.
 *
 * Memory use is constant, nothing is allocated per record, and every input results in a LogEnd.
 */

import { bodyStop } from '../kernel/body.ts'
import { CHUNK_BYTES, type Kernel, type ReadBytes, TABLE_ROWS, Window } from '../kernel/kernel.ts'
import type { LineWriter } from '../kernel/lines.ts'
import { STOP, type StopKind } from '../kernel/stop.ts'
import { LOG_HEADER_BYTES, LOG_MAGIC, type LogHeader, readLogHeader } from './header.ts'
import { FIELD, OP, RECORD_HEAD_BYTES, RECORD_OVERHEAD } from './ops.ts'
import { examineRest, type Rest } from './rest.ts'

/** Records in the kernel's memory, valid until the next batch is requested. */
export interface RecordBatch {
  /** Holds the records. */
  readonly kernel: Kernel
  readonly header: LogHeader
  /** The flaw of the batch's single record. Set only with `passFlawed`. */
  readonly flaw?: Flaw
  readonly bytes: Uint8Array
  readonly view: DataView
  readonly count: number
  /** Two words per record: the index of its checksum field in `bytes`, and its payload length. */
  readonly table: Uint32Array
  /** Add this to an index in `bytes` to get the file offset. */
  readonly base: number
  /** Formats the rows of this table as text. Undefined if the kernel cannot. */
  readonly lines: LineWriter | undefined
}

/** Why a server rejects a complete record. A field is true if that part of the record is wrong. */
export interface Flaw {
  readonly checksum: boolean
  readonly endMark: boolean
}

/** How a log ends. `offset` is the position after the last readable record, in the decompressed data. */
export type LogEnd =
  | { readonly kind: 'no-header'; readonly bytes: number }
  | { readonly kind: 'bad-magic'; readonly bytes: number; readonly magic: number; readonly rest: Rest }
  | {
      readonly kind: 'records'
      readonly header: LogHeader
      /** Size of the whole input. */
      readonly bytes: number
      readonly offset: number
      readonly stop: StopKind
      readonly rest: Rest
    }

export interface ScanOptions {
  /** The longest payload that a server accepts, in bytes; see `payloadLimit`. */
  readonly limit: number
  /** Also yields records of unknown types, and continues after them. */
  readonly passUnknown?: boolean
  /** Yields a closeSession even if its body is invalid, like servers that do not read the body. */
  readonly passCloseSession?: boolean
  /**
   * Also yields decodable records with a wrong checksum, and continues after them. A record with a wrong or missing end
   * marker is yielded last, as in TxnLogToolkit.
   */
  readonly passFlawed?: boolean
  /** Resumes an earlier scan. The input must start at that offset. */
  readonly from?: ScanPosition | undefined
  readonly chunkBytes?: number | undefined
  /** Called after each batch. It may seek the input to a later record, and then returns that record's offset. */
  readonly skip?: ((batch: RecordBatch) => number | undefined) | undefined
}

/** The state of a partial scan. `lastZxid` is -1 if there was no record. */
export interface ScanPosition {
  readonly header: LogHeader
  readonly offset: number
  readonly lastZxid: bigint
}

/** The last zxid before the first record. */
const NO_ZXID = -1n
const MIN_EXTRA_BYTES = 1024

/** 0xfffff, the default of `jute.maxbuffer`. */
export const DEFAULT_JUTE_MAXBUFFER = 1_048_575
/** For readers that must not stop at a large record because the server's jute.maxbuffer is unknown. */
export const ANY_JUTE_MAXBUFFER = 128 << 20

/**
 * The payload limit for a `jute.maxbuffer`. Since 3.5.7 and 3.6.0, servers add `jute.maxbuffer.extrasize`, which
 * defaults to the same value but at least 1024. The sum is capped at 2^31-1 (BinaryInputArchive.checkLength).
 */
export function payloadLimit(juteMaxbuffer: number): number {
  return Math.min(juteMaxbuffer + Math.max(juteMaxbuffer, MIN_EXTRA_BYTES), 2 ** 31 - 1)
}

/** The maximum buffer size of a scan. The buffer doubles until the longest record fits. */
export function maxBufferBytes(limit: number): number {
  let bytes = CHUNK_BYTES
  while (bytes < limit + RECORD_OVERHEAD) bytes *= 2
  return bytes
}

/** Throws `input.too-large` if a record does not fit in memory. Errors of `read` propagate. */
export async function* scanLog(
  kernel: Kernel,
  read: ReadBytes,
  options: ScanOptions,
): AsyncGenerator<RecordBatch, LogEnd> {
  const { from: resumePosition, limit } = options
  const window = new Window(kernel, read, options.chunkBytes ?? CHUNK_BYTES, { offset: resumePosition?.offset })
  const header = resumePosition?.header ?? (await nextHeader(window))
  if (header === undefined) return { kind: 'no-header', bytes: window.base + window.fill }
  if (header.magic !== LOG_MAGIC) {
    const rest = await examineRest(window, { limit, after: NO_ZXID })
    return { kind: 'bad-magic', bytes: window.base + window.fill, magic: header.magic, rest }
  }
  // A resumed scan starts after the header, so only a new one has to skip it.
  if (resumePosition === undefined) window.head += LOG_HEADER_BYTES

  const { stop, lastZxid } = yield* scanRecords(window, header, options)
  const offset = window.base + window.head
  const rest = await examineRest(window, { limit, after: lastZxid })
  return { kind: 'records', header, bytes: window.base + window.fill, offset, stop, rest }
}

/** Why the records end at the window's head, and the last zxid before it. */
export interface RecordsEnd {
  readonly stop: StopKind
  readonly lastZxid: bigint
}

/** Yields the records that a server accepts, and between them each rejected record that the options let pass. */
async function* scanRecords(
  window: Window,
  header: LogHeader,
  options: ScanOptions,
): AsyncGenerator<RecordBatch, RecordsEnd> {
  let lastZxid = options.from?.lastZxid ?? NO_ZXID
  for (;;) {
    const end = yield* acceptedRecords(window, header, options, lastZxid)
    const batch = frameToleratedRecord(window, header, end.stop, options)
    if (batch === undefined) return end
    // A record with a bad end marker is the last to be yielded, and the window's head stays before it.
    if (batch.flaw?.endMark) {
      yield batch
      return end
    }
    window.head += recordBytes(batch, 0)
    lastZxid = zxidAt(batch, 0)
    yield batch
  }
}

/** Yields the records up to the first one that a server rejects. `previousZxid` precedes them. */
export async function* acceptedRecords(
  window: Window,
  header: LogHeader,
  options: Pick<ScanOptions, 'limit' | 'skip'>,
  previousZxid: bigint,
): AsyncGenerator<RecordBatch, RecordsEnd> {
  const { kernel } = window
  let lastZxid = previousZxid
  for (;;) {
    const count = kernel.frame(window.head, window.fill, options.limit, TABLE_ROWS)
    const stop = kernel.stopKind()
    window.head = kernel.stopAt()
    if (count > 0) {
      const batch = batchOf(window, header, count)
      lastZxid = zxidAt(batch, count - 1)
      yield batch
      const offset = options.skip?.(batch)
      if (offset !== undefined) {
        window.restartAt(offset)
        continue
      }
    }
    if (stop === STOP.tableFull) continue
    if (stop === STOP.needMore && (await window.more())) continue
    return { stop, lastZxid }
  }
}

/** Returns the rejected record at the window's head as a batch, if the options let it pass. */
function frameToleratedRecord(
  window: Window,
  header: LogHeader,
  stop: StopKind,
  options: ScanOptions,
): RecordBatch | undefined {
  const flaw = options.passFlawed ? detectFlaw(window, stop, options.limit) : undefined
  const passesAsUnknown = stop === STOP.unknownType && options.passUnknown
  const passesAsCloseSession = stop === STOP.badInnerLength && options.passCloseSession && isCloseSession(window)
  if (flaw === undefined && !passesAsUnknown && !passesAsCloseSession) return undefined

  const { kernel, head } = window
  // The kernel has not framed this record, so its position and length are entered as the table's only row.
  kernel.table().set([head, viewOf(kernel).getUint32(head + FIELD.length)])
  const batch = batchOf(window, header, 1)
  return flaw === undefined ? batch : { ...batch, flaw }
}

function isCloseSession({ kernel, head }: Window): boolean {
  return viewOf(kernel).getInt32(head + FIELD.type) === OP.closeSession
}

/** Reads the header at the window's head without consuming it. Undefined if the input is too short. */
export async function nextHeader(window: Window): Promise<LogHeader | undefined> {
  if (!(await window.ensure(LOG_HEADER_BYTES))) return undefined
  return readLogHeader(window.kernel.bytes().subarray(window.head))
}

/** Describes the wrong checksum or end marker of the record at the window's head. Undefined if it cannot be decoded. */
function detectFlaw(window: Window, stop: StopKind, limit: number): Flaw | undefined {
  const { kernel, head, fill } = window
  const view = viewOf(kernel)
  if (fill - head < RECORD_HEAD_BYTES) return undefined
  const length = view.getUint32(head + FIELD.length)
  if (length === 0 || length > limit || head + RECORD_HEAD_BYTES + length > fill) return undefined
  // Here, needMore means that only the end marker is missing.
  if (stop !== STOP.badChecksum && stop !== STOP.badEndMark && stop !== STOP.needMore) return undefined
  if (bodyStop(view, head + RECORD_HEAD_BYTES, length, limit) !== undefined) return undefined
  const hasWrongChecksum = view.getBigUint64(head) !== BigInt(kernel.adler32(head + RECORD_HEAD_BYTES, length, 1))
  // The kernel checks the end marker first, so a stop at the checksum means that the marker is correct.
  return { checksum: hasWrongChecksum, endMark: stop !== STOP.badChecksum }
}

/** The first `count` rows of the kernel's table. */
export function batchOf(
  { kernel, base }: Pick<Window, 'kernel' | 'base'>,
  header: LogHeader,
  count: number,
): RecordBatch {
  const { lines } = kernel
  return { kernel, header, bytes: kernel.bytes(), view: viewOf(kernel), count, table: kernel.table(), base, lines }
}

function viewOf(kernel: Kernel): DataView {
  return new DataView(kernel.bytes().buffer)
}

// In the functions below, word `2 * row` of the table is a record's position, and the next word its payload length.

/** The zxid of a record (signed, as stored). */
export function zxidAt({ view, table }: RecordBatch, row: number): bigint {
  return view.getBigInt64(table[2 * row]! + FIELD.zxid)
}

export function timeAt({ view, table }: RecordBatch, row: number): number {
  return Number(view.getBigInt64(table[2 * row]! + FIELD.timeMs))
}

/** The size of a complete record. */
export function recordBytes({ table }: RecordBatch, row: number): number {
  return table[2 * row + 1]! + RECORD_OVERHEAD
}

/** The file offset of a record. */
export function recordOffset({ table, base }: RecordBatch, row: number): number {
  return base + table[2 * row]!
}
