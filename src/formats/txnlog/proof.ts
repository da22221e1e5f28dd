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
const MAX_ENDS = 64

/**
 * Checks for a record with exactly one framing fault at the window's head. Its zxid must be above `after`. `readMore`
 * reads further input.
 *
 * Data with two faults is probably not a record, and a checksum mismatch verifies nothing. A corrected length is
 * accepted only where a record can end (`trueLength`). The checksum matches a wrong position once in 2^32, and for a
 * short payload with the same byte sum once in 2^16, so the body and zxid must also be valid.
 */
export async function verifyRecord(
  window: Window,
  limit: number,
  after: bigint,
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
  const stored = view.getUint32(window.head + FIELD.adler)
  const claimed = view.getUint32(window.head + FIELD.length)
  const hasNonzeroUpperHalf = view.getUint32(window.head) !== 0
  // A stored checksum of 0 is treated as padding.
  const zxid = view.getBigInt64(window.head + FIELD.zxid)
  if (stored === 0 || zxid <= after) return undefined

  if (claimed >= TXN_HEADER_BYTES && claimed <= limit) {
    await ensureBuffered(RECORD_HEAD_BYTES + claimed + 1)
    if (isValidPayload(window, claimed, stored, limit)) {
      const wrong = singleFault(window, claimed, hasNonzeroUpperHalf)
      return wrong && { length: claimed, wrong, zxid }
    }
  }
  if (hasNonzeroUpperHalf) return undefined
  const length = await trueLength(window, limit, stored, readMore)
  if (length === undefined || !isValidPayload(window, length, stored, limit)) return undefined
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

function isValidPayload({ kernel, head, fill }: Window, length: number, stored: number, limit: number): boolean {
  const payload = head + RECORD_HEAD_BYTES
  return (
    payload + length <= fill &&
    kernel.adler32(payload, length, 1) === stored &&
    bodyStop(new DataView(kernel.bytes().buffer), payload, length, limit) === undefined
  )
}

/**
 * Finds the length at which the stored checksum matches and a record can end: at an end marker followed by a plausible
 * record head, only zeros, or the end of the input. The checksum is extended from one candidate to the next.
 */
async function trueLength(
  window: Window,
  limit: number,
  stored: number,
  readMore: () => Promise<boolean>,
): Promise<number | undefined> {
  const { kernel } = window
  const longest = Math.min(limit, READ_AHEAD)
  let sum = 1
  let checksummedBytes = 0
  const endsAt = (length: number): boolean => {
    const payload = window.head + RECORD_HEAD_BYTES
    if (length < TXN_HEADER_BYTES || length > longest || kernel.bytes()[payload + length] !== END_MARK) return false
    sum = kernel.adler32(payload + checksummedBytes, length - checksummedBytes, sum)
    checksummedBytes = length
    return sum === stored
  }
  const atEndOfData = (): number | undefined => {
    const payload = window.head + RECORD_HEAD_BYTES
    const end = Math.min(window.fill, payload + longest + 1 + RECORD_HEAD_BYTES)
    const endOfNonZero = kernel.endOfNonZero(payload, end)
    const isAtEnd = end - endOfNonZero >= RECORD_HEAD_BYTES || (window.ended && end === window.fill)
    const length = endOfNonZero - 1 - payload
    return isAtEnd && endsAt(length) ? length : undefined
  }
  // Positions are relative to the payload, because reading moves the window.
  let from = TXN_HEADER_BYTES + 1
  for (let tries = 0; tries < MAX_ENDS && from <= longest + 1; ) {
    const payload = window.head + RECORD_HEAD_BYTES
    const next = kernel.search(payload + from, window.fill, limit)
    if (next + RECORD_HEAD_BYTES > window.fill) {
      from = Math.max(from, window.fill - payload - RECORD_HEAD_BYTES + 1)
      // Stop at the payload limit, because the window may have no space for more.
      if (from <= longest + 1 && (await readMore())) continue
      return atEndOfData()
    }
    const length = next - payload - 1
    if (endsAt(length)) return length
    from = length + 2
    tries++
  }
  return from > longest + 1 ? atEndOfData() : undefined
}
