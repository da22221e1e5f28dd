/*
 * Locates a single wrong byte from a checksum mismatch. Adler-32 has a plain sum, which gives the size of the error,
 * and a sum weighted by the distance from the end, which gives its position.
 */
import { ADLER_MODULUS, adler32 } from '../checksum/adler32.ts'
import { FIELD, RECORD_HEAD_BYTES } from './ops.ts'

/** The correct value of a byte. `offset` is relative to the enclosing data. */
export interface ByteFix {
  readonly offset: number
  readonly value: number
}

/**
 * Finds the single-byte change that makes a record's checksum match. `record` starts at the checksum and excludes the
 * end marker. Returns undefined if no position fits or several do, as in payloads over 64 KiB. Other damage can look
 * the same, so the caller must verify the effect of the transaction.
 */
export function findByteFix(record: Uint8Array): ByteFix | undefined {
  const payload = record.subarray(RECORD_HEAD_BYTES)
  const storedChecksum = new DataView(record.buffer, record.byteOffset).getUint32(FIELD.adler)
  const computedChecksum = adler32(payload)
  const differingBytes = [0, 1, 2, 3].filter(
    (index) => byteOf(storedChecksum, index) !== byteOf(computedChecksum, index),
  )
  if (differingBytes.length === 0) return undefined
  // A wrong payload byte changes both sums, and therefore more than one byte of the checksum.
  if (differingBytes.length === 1) {
    const index = differingBytes[0]!
    return { offset: FIELD.adler + index, value: byteOf(computedChecksum, index) }
  }

  const sumDelta = (storedChecksum & 0xffff) - (computedChecksum & 0xffff)
  const weightedDelta = (storedChecksum >>> 16) - (computedChecksum >>> 16)
  // The sums are modular, so the byte's error may differ from their delta by the modulus.
  const fixes = [sumDelta, sumDelta - ADLER_MODULUS, sumDelta + ADLER_MODULUS]
    .filter((step) => step !== 0 && Math.abs(step) <= 0xff)
    .flatMap((step) => candidateFixes(payload, step, weightedDelta))
  return fixes.length === 1 ? fixes[0] : undefined
}

/** Lists the positions at which an error of `step` explains the weighted sum. */
function candidateFixes(payload: Uint8Array, step: number, weightedDelta: number): readonly ByteFix[] {
  const fixes: ByteFix[] = []
  for (let at = 0; at < payload.length; at++) {
    const value = payload[at]! + step
    if (value < 0 || value > 0xff) continue
    const weight = payload.length - at
    const explainsDelta = (weight * step - weightedDelta) % ADLER_MODULUS === 0
    if (explainsDelta) fixes.push({ offset: RECORD_HEAD_BYTES + at, value })
  }
  return fixes
}

/** A byte of a checksum, in the stored (big-endian) order. */
function byteOf(checksum: number, index: number): number {
  return (checksum >>> (8 * (3 - index))) & 0xff
}
