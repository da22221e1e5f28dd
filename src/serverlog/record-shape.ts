/* Hashes records, so that the classification of one can be reused for similar ones. */

import { CAPITAL_A, COMMA, LINE_FEED, NINE, ZERO } from './ascii.ts'
import { SEPARATOR_AT, STAMP_LENGTH } from './timestamps.ts'

/** Reading bytes from a buffer is several times faster than reading characters from a sliced string. */
const scratch = Buffer.alloc(2048)
const FNV_PRIME = 0x01000193
/** V8 stores an integer of this size without allocating. */
const SMALL_INTEGER_MASK = 0x3fffffff
const MAX_SHORT_DIGITS = 2
const MAX_MEDIUM_DIGITS = 8

/**
 * A hash that is equal for records that differ only in their numbers and ids. Numbers are classified only as short,
 * medium or long, because the message tables make no finer distinction.
 */
export function shapeOf(lines: readonly string[], seed: number): number {
  let hash = seed
  for (const text of lines) {
    // The line lengths of the frames are enough to identify a stack trace.
    if (text.startsWith('\tat ')) {
      hash = mix(mix(hash, text.length), text.charCodeAt(text.length >> 1))
    } else {
      const startsWithTimestamp = text.charCodeAt(SEPARATOR_AT) === COMMA
      const length = scratch.write(text, 'latin1')
      hash = mixWords(hash, startsWithTimestamp ? STAMP_LENGTH : 0, length)
    }
  }
  // The high bits are folded in, because the mask discards some of them.
  return (hash ^ (hash >>> 15)) & SMALL_INTEGER_MASK
}

function mix(hash: number, value: number): number {
  return Math.imul(hash ^ value, FNV_PRIME)
}

/** Mixes in each word of `scratch` and the byte after it. A word with digits contributes only its length class. */
function mixWords(seed: number, from: number, to: number): number {
  let hash = seed
  for (let i = from; i < to; i++) {
    let word = 0
    let digits = 0
    let code = scratch[i]!
    while (code >= CAPITAL_A || (code >= ZERO && code <= NINE)) {
      if (code < CAPITAL_A) digits++
      // 31 * word + code, as in Java's String.hashCode.
      word = ((word << 5) - word + code) | 0
      i++
      code = i < to ? scratch[i]! : LINE_FEED
    }
    hash = mix(hash + code, digits === 0 ? word : lengthClass(digits))
  }
  return hash
}

function lengthClass(digits: number): number {
  if (digits <= MAX_SHORT_DIGITS) return 1
  return digits <= MAX_MEDIUM_DIGITS ? 2 : 3
}
