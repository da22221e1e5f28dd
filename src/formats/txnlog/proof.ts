/*
 * Recovers records that a server rejects. The checksum covers only the payload, so it still verifies a record with a
 * wrong length field, end marker or upper checksum half (which is always zero).
 */

import { bodyStop } from '../kernel/body.ts'
import type { Window } from '../kernel/kernel.ts'
import { END_MARK, FIELD, RECORD_HEAD_BYTES, TXN_HEADER_BYTES } from './ops.ts'
import { END_MARK_BYTES, findTrueLength } from './true-length.ts'

/** The damaged part of the framing around a verified payload. */
export type FramingFault = 'checksum-field' | 'length' | 'end-mark'

export interface Proof {
  /** The payload's true length in bytes. */
  readonly length: number
  readonly wrong: FramingFault
  readonly zxid: bigint
}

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
