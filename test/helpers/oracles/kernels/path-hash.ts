import { SLASH } from '../../../../src/formats/snapshot/node.ts'

const SEED = 0x9e3779b97f4a7c15n
/** The multipliers of MurmurHash3's 64-bit finalizer. */
const FACTORS = [0xff51afd7ed558ccdn, 0xc4ceb9fe1a85ec53n]

/**
 * Returns a 64-bit hash of the path in [from, to) as two words, and its number of slashes. It matches
 * assembly/index.ts. The hash resists accidental collisions but not deliberate ones.
 */
export function pathHash(
  bytes: Uint8Array,
  from: number,
  to: number,
): readonly [low: number, high: number, slashes: number] {
  let hash = SEED ^ BigInt(to - from)
  let word = 0n
  let shift = 0n
  let slashes = 0
  /** Mixes the collected bytes, up to eight, into the hash. */
  const mixWord = (): void => {
    hash ^= word
    for (const factor of FACTORS) hash = BigInt.asUintN(64, (hash ^ (hash >> 33n)) * factor)
    hash ^= hash >> 33n
    word = 0n
    shift = 0n
  }
  for (let at = from; at < to; at++) {
    if (bytes[at] === SLASH) slashes++
    word |= BigInt(bytes[at]!) << shift
    shift += 8n
    if (shift === 64n) mixWord()
  }
  mixWord()
  return [Number(hash & 0xffffffffn), Number(hash >> 32n), slashes]
}
