/*
 * Extracts everything valid from a log, however damaged it is:
 *
 * 1. Records are framed as a server frames them.
 * 2. A rejected record is yielded as `mended` if its checksum verifies the payload. Its end marker, length or upper
 *    checksum half may be wrong, or its end marker may be cut off.
 * 3. Otherwise the next valid record is located (resync.ts), and the bytes in between are damage.
 *
 * Every record keeps its stored checksum; none is recomputed. Memory use is constant.
 */

import { CHUNK_BYTES, type Kernel, type ReadBytes, Window } from '../kernel/kernel.ts'
import { STOP } from '../kernel/stop.ts'
import { LOG_HEADER_BYTES, LOG_MAGIC, type LogHeader } from './header.ts'
import { FIELD, RECORD_HEAD_BYTES, RECORD_OVERHEAD, TXN_HEADER_BYTES } from './ops.ts'
import { type FramingFault, verifyRecord } from './proof.ts'
import { findRecords } from './resync.ts'
import { acceptedRecords, batchOf, nextHeader, type RecordBatch, type RecordsEnd, zxidAt } from './scan.ts'

/** Records that need no repair. */
export interface IntactRecords extends RecordBatch {
  readonly kind: 'records'
}

/** A record with a verified payload but damaged framing. */
export interface RepairedRecord extends RecordBatch {
  readonly kind: 'mended'
  /** The file offset and size in bytes of the damaged record. */
  readonly offset: number
  readonly storedBytes: number
  /** The corrected first 12 bytes. */
  readonly head: Uint8Array
  readonly payloadBytes: number
  readonly wrong: FramingFault
}

/** Invalid bytes in [offset, end). */
export interface Damage {
  readonly kind: 'damage'
  readonly offset: number
  readonly end: number
  /** Whether all bytes in the range are zero. */
  readonly zero: boolean
  /** The payload length, if the range is one intact record that exceeds the limit. */
  readonly oversized?: number
}

export interface SurveyEnd {
  /** Null if the file does not begin with a log header. */
  readonly header: LogHeader | null
  /** Size of the whole input. */
  readonly bytes: number
  /** The number of trailing zeros. */
  readonly paddingBytes: number
}

const NO_HEADER: LogHeader = { magic: 0, version: 0, dbId: 0n }

/** The longest oversized payload that is checked. This bounds the memory used for a damaged length. */
const MAX_OVERSIZED = 32 << 20

/** `limit` is the maximum payload size in bytes. Errors of `read` propagate. */
export async function* surveyLog(
  kernel: Kernel,
  read: ReadBytes,
  limit: number,
): AsyncGenerator<IntactRecords | RepairedRecord | Damage, SurveyEnd> {
  const window = new Window(kernel, read, CHUNK_BYTES)
  const header = yield* surveyHeader(window, limit)
  const batchHeader = header ?? NO_HEADER
  let lastZxid = -1n
  for (;;) {
    const recordsEnd: RecordsEnd = yield* intactRecords(window, batchHeader, limit, lastZxid)
    lastZxid = recordsEnd.lastZxid

    // A record that is valid apart from its size is reported as one damaged range.
    if (recordsEnd.stop === STOP.badLength && (await isRecord(window, 0, MAX_OVERSIZED))) {
      const payloadBytes = new DataView(kernel.bytes().buffer).getUint32(window.head + FIELD.length)
      const recordEnd = window.head + payloadBytes + RECORD_OVERHEAD
      yield { ...describeDamage(window, window.head, recordEnd), oversized: payloadBytes }
      window.head = recordEnd
      continue
    }

    const repairedRecord = await repairFraming(window, batchHeader, limit, lastZxid)
    if (repairedRecord !== undefined) {
      lastZxid = zxidAt(repairedRecord, 0)
      yield repairedRecord
      continue
    }

    const from = window.base + window.head
    const { hasNextRecord, endOfNonZero } = await skipDamage(window, limit)
    const to = window.base + window.head
    if (!hasNextRecord) {
      // Zeros at the end of the file are padding, so only the bytes before them are damage.
      if (endOfNonZero > from) yield { kind: 'damage', offset: from, end: endOfNonZero, zero: false }
      return { header, bytes: to, paddingBytes: to - endOfNonZero }
    }
    yield { kind: 'damage', offset: from, end: to, zero: endOfNonZero === from }
  }
}

/** Consumes the header. A missing or invalid one is yielded as damage, and the result is null. */
async function* surveyHeader(window: Window, limit: number): AsyncGenerator<Damage, LogHeader | null> {
  const storedHeader = await nextHeader(window)
  const earlyRecordOffset = await findEarlyRecord(window, limit)
  if (earlyRecordOffset === undefined && storedHeader?.magic === LOG_MAGIC) {
    window.head += LOG_HEADER_BYTES
    return storedHeader
  }
  // A damaged header usually still occupies its 16 bytes.
  const bytes = earlyRecordOffset ?? Math.min(LOG_HEADER_BYTES, window.fill - window.head)
  if (bytes > 0) yield describeDamage(window, window.head, window.head + bytes)
  window.head += bytes
  return null
}

async function* intactRecords(
  window: Window,
  header: LogHeader,
  limit: number,
  previousZxid: bigint,
): AsyncGenerator<IntactRecords, RecordsEnd> {
  const batches = acceptedRecords(window, header, { limit }, previousZxid)
  for (;;) {
    const next = await batches.next()
    if (next.done) return next.value
    yield { kind: 'records', ...next.value }
  }
}

/** Finds a first record that starts before offset 16, because header bytes are missing. */
async function findEarlyRecord(window: Window, limit: number): Promise<number | undefined> {
  if (await isRecord(window, LOG_HEADER_BYTES, limit)) return undefined
  for (let ahead = 0; ahead < LOG_HEADER_BYTES; ahead++) if (await isRecord(window, ahead, limit)) return ahead
  return undefined
}

/** Whether a valid record starts `ahead` bytes after the window's head. */
async function isRecord(window: Window, ahead: number, limit: number): Promise<boolean> {
  const { kernel } = window
  // Reading moves the window, so positions are relative to its head.
  const ensureBuffered = (bytes: number): Promise<boolean> => window.ensure(ahead + bytes)
  if (!(await ensureBuffered(RECORD_HEAD_BYTES))) return false
  const at = window.head + ahead
  const view = new DataView(kernel.bytes().buffer)
  const length = view.getUint32(at + FIELD.length)
  const isPlausibleHead = view.getUint32(at) === 0 && length >= TXN_HEADER_BYTES && length <= limit
  if (!isPlausibleHead || !(await ensureBuffered(length + RECORD_OVERHEAD))) return false
  return kernel.frame(window.head + ahead, window.fill, limit, 1) === 1
}

/** `from` and `to` are positions in the window. The result has file offsets. */
function describeDamage(window: Window, from: number, to: number): Damage {
  const zero = window.kernel.endOfNonZero(from, to) === from
  return { kind: 'damage', offset: window.base + from, end: window.base + to, zero }
}

interface SkippedBytes {
  readonly hasNextRecord: boolean
  /** The file offset after the last nonzero byte that was skipped, or the starting offset if all were zero. */
  readonly endOfNonZero: number
}

/** Advances to the next valid record, or to the end of the input. */
async function skipDamage(window: Window, limit: number): Promise<SkippedBytes> {
  let observedOffset = window.base + window.head
  let lastNonZeroEnd = observedOffset
  /** Must run before each read, which discards the skipped bytes. */
  const trackNonZeroBytes = (): void => {
    const { kernel, base, head } = window
    const endOfNonZero = base + kernel.endOfNonZero(observedOffset - base, head)
    if (endOfNonZero > observedOffset) lastNonZeroEnd = endOfNonZero
    observedOffset = base + head
  }
  const recordCount = await findRecords(window, limit, () => {
    trackNonZeroBytes()
    return window.more()
  })
  trackNonZeroBytes()
  return { hasNextRecord: recordCount > 0, endOfNonZero: lastNonZeroEnd }
}

/** Repairs the framing of the record at the window's head. Returns undefined if its payload is not verified. */
async function repairFraming(
  window: Window,
  header: LogHeader,
  limit: number,
  previousZxid: bigint,
): Promise<RepairedRecord | undefined> {
  const proof = await verifyRecord(window, limit, previousZxid)
  if (proof === undefined) return undefined
  const { length, wrong: fault } = proof
  // If the next record starts where the end marker belongs, the marker is missing rather than wrong.
  const isMarkMissing = fault === 'end-mark' && (await isRecord(window, RECORD_HEAD_BYTES + length, limit))
  const framingBytes = isMarkMissing ? RECORD_HEAD_BYTES : RECORD_OVERHEAD

  const { kernel, head, fill } = window
  const repairedHead = new Uint8Array(RECORD_HEAD_BYTES)
  const view = new DataView(repairedHead.buffer)
  view.setUint32(FIELD.adler, new DataView(kernel.bytes().buffer).getUint32(head + FIELD.adler))
  view.setUint32(FIELD.length, length)
  // The kernel has not framed this record, so its position and length are entered as the table's only row.
  kernel.table().set([head, length])
  // The end marker may be cut off by the end of the file.
  const storedBytes = Math.min(framingBytes + length, fill - head)
  window.head += storedBytes
  return {
    ...batchOf(window, header, 1),
    kind: 'mended',
    offset: window.base + head,
    storedBytes,
    head: repairedHead,
    payloadBytes: length,
    wrong: fault,
  }
}
