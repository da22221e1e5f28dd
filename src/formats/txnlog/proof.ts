/*
 * Recovers records that a server rejects. The checksum covers only the payload, so it still verifies a record with a
 * wrong length field, end marker or upper checksum half (which is always zero).
 */
import { bodyStop } from '../kernel/body.ts'
import type { Window } from '../kernel/kernel.ts'
import { END_MARK, FIELD, RECORD_HEAD_BYTES, TXN_HEADER_BYTES } from './ops.ts'

/** The damaged part of the framing around a verified payload. */
export type FramingFault = 'checksum-field' | 'length' | 'end-mark'

export interface Proof {
  /** The payload's true length in bytes. */
  readonly length: number
  readonly wrong: FramingFault
  readonly zxid: bigint
}

/** The maximum read-ahead in bytes when searching for the true length. */
const READ_AHEAD = 32 << 20
/** The maximum number of candidate ends per record. This bounds the time spent on a heavily damaged log. */
const MAX_CANDIDATE_ENDS = 64
const END_MARK_BYTES = 1

/**
 * Checks for a record with exactly one framing fault at the window's head. Its zxid must be above `previousZxid`.
 * `readMore` reads further input.
 *
 * Data with two faults is probably not a record, and a checksum mismatch verifies nothing. A corrected length is
 * accepted only where a record can end (`findTrueLength`). The checksum matches a wrong position once in 2^32, and for
 * a short payload with the same byte sum once in 2^16, so the body and zxid must also be valid.
 */
export async function verifyRecord(
  window: Window,
  limit: number,
  previousZxid: bigint,
  readMore: () => Promise<boolean> = () => window.more(),
): Promise<Proof | undefined> {
  const ensureBuffered = async (bytes: number): Promise<void> => {
    while (window.fill - window.head < bytes) {
      if (!(await readMore())) return
    }
  }

  await ensureBuffered(RECORD_HEAD_BYTES + TXN_HEADER_BYTES)
  if (window.fill - window.head < RECORD_HEAD_BYTES + TXN_HEADER_BYTES) return undefined
  const view = new DataView(window.kernel.bytes().buffer)
  const storedChecksum = view.getUint32(window.head + FIELD.adler)
  const declaredLength = view.getUint32(window.head + FIELD.length)
  const hasNonzeroUpperHalf = view.getUint32(window.head) !== 0
  const zxid = view.getBigInt64(window.head + FIELD.zxid)
  // A stored checksum of 0 is treated as padding.
  if (storedChecksum === 0 || zxid <= previousZxid) return undefined

  // If the payload is valid at its declared length, the fault is in the end marker or the upper checksum half.
  if (declaredLength >= TXN_HEADER_BYTES && declaredLength <= limit) {
    await ensureBuffered(RECORD_HEAD_BYTES + declaredLength + END_MARK_BYTES)
    if (isValidPayload(window, declaredLength, storedChecksum, limit)) {
      const fault = singleFault(window, declaredLength, hasNonzeroUpperHalf)
      return fault === undefined ? undefined : { length: declaredLength, wrong: fault, zxid }
    }
  }

  // Otherwise the length must be wrong, and a nonzero upper half would be a second fault.
  if (hasNonzeroUpperHalf) return undefined
  const length = await findTrueLength(window, limit, storedChecksum, readMore)
  if (length === undefined || !isValidPayload(window, length, storedChecksum, limit)) return undefined
  return { length, wrong: 'length', zxid }
}

/** The fault of a record with a correct length. Undefined if it has both of the other faults, or neither. */
function singleFault(
  { kernel, head, fill }: Window,
  length: number,
  hasNonzeroUpperHalf: boolean,
): FramingFault | undefined {
  const markAt = head + RECORD_HEAD_BYTES + length
  const hasEndMark = markAt < fill && kernel.bytes()[markAt] === END_MARK
  if (hasNonzeroUpperHalf) return hasEndMark ? 'checksum-field' : undefined
  return hasEndMark ? undefined : 'end-mark'
}

function isValidPayload(
  { kernel, head, fill }: Window,
  length: number,
  storedChecksum: number,
  limit: number,
): boolean {
  const payloadAt = head + RECORD_HEAD_BYTES
  return (
    payloadAt + length <= fill &&
    kernel.adler32(payloadAt, length, 1) === storedChecksum &&
    bodyStop(new DataView(kernel.bytes().buffer), payloadAt, length, limit) === undefined
  )
}

/**
 * Finds the length at which the stored checksum matches and a record can end: at an end marker followed by a plausible
 * record head, only zeros, or the end of the input. The checksum is extended from one candidate to the next.
 */
async function findTrueLength(
  window: Window,
  limit: number,
  storedChecksum: number,
  readMore: () => Promise<boolean>,
): Promise<number | undefined> {
  const { kernel } = window
  const maxLength = Math.min(limit, READ_AHEAD)
  const lastSearchStart = maxLength + END_MARK_BYTES
  // An Adler-32 starts at 1.
  let checksum = 1
  let checksummedBytes = 0

  /** Whether an end marker follows a payload of this length, and the checksum matches. Lengths must ascend. */
  const extendChecksumAndMatch = (length: number): boolean => {
    const payloadAt = window.head + RECORD_HEAD_BYTES
    if (length < TXN_HEADER_BYTES || length > maxLength || kernel.bytes()[payloadAt + length] !== END_MARK) return false
    checksum = kernel.adler32(payloadAt + checksummedBytes, length - checksummedBytes, checksum)
    checksummedBytes = length
    return checksum === storedChecksum
  }

  /** The length if this is the last record, whose end marker is then the last nonzero byte. */
  const lengthAsLastRecord = (): number | undefined => {
    const payloadAt = window.head + RECORD_HEAD_BYTES
    const end = Math.min(window.fill, payloadAt + lastSearchStart + RECORD_HEAD_BYTES)
    const endOfNonZero = kernel.endOfNonZero(payloadAt, end)
    const isAtEnd = end - endOfNonZero >= RECORD_HEAD_BYTES || (window.ended && end === window.fill)
    const length = endOfNonZero - END_MARK_BYTES - payloadAt
    return isAtEnd && extendChecksumAndMatch(length) ? length : undefined
  }

  // The search for the next record's head counts from the payload, because reading moves the window.
  let searchStart = TXN_HEADER_BYTES + END_MARK_BYTES
  for (let tries = 0; tries < MAX_CANDIDATE_ENDS && searchStart <= lastSearchStart; ) {
    const payloadAt = window.head + RECORD_HEAD_BYTES
    const nextRecordAt = kernel.search(payloadAt + searchStart, window.fill, limit)
    if (nextRecordAt + RECORD_HEAD_BYTES > window.fill) {
      // No complete head is buffered. The last bytes may be the start of one, so they are searched again.
      searchStart = Math.max(searchStart, window.fill - payloadAt - RECORD_HEAD_BYTES + 1)
      // Stop at the payload limit, because the window may have no space for more.
      if (searchStart <= lastSearchStart && (await readMore())) continue
      return lengthAsLastRecord()
    }
    const length = nextRecordAt - payloadAt - END_MARK_BYTES
    if (extendChecksumAndMatch(length)) return length
    searchStart = nextRecordAt - payloadAt + 1
    tries++
  }
  // The loop has either passed the longest possible payload, or given up after too many candidates.
  return searchStart > lastSearchStart ? lengthAsLastRecord() : undefined
}
