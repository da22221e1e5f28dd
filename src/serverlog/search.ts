/*
 * Finds many literals in one pass.
 *
 * Only aligned 32-bit words are examined. A literal of seven or more bytes covers one whole word at each of the four
 * alignments, so it is indexed under four of its words: for each alignment, the one that is rarest in a sample of the
 * input. Most words then cost one multiplication and one table lookup.
 */

export const MIN_LITERAL_BYTES = 7
const HASH_BITS = 16

interface Candidate {
  readonly word: number
  readonly literal: number
  readonly bytes: Uint8Array
  /** The position of `word` in the literal. */
  readonly offset: number
}

/** Knuth's multiplicative hash. The multiplier stays a literal, because this runs for every four bytes of a log. */
function hash(word: number): number {
  return Math.imul(word, 0x9e3779b1) >>> (32 - HASH_BITS)
}

export class LiteralSearch {
  private readonly marks = new Uint8Array(1 << HASH_BITS)
  private readonly slots = new Uint16Array(1 << HASH_BITS)
  private readonly buckets: Candidate[][] = [[]]

  constructor(literals: readonly string[], sample: Int32Array) {
    const frequency = new Uint32Array(1 << HASH_BITS)
    for (const word of sample) frequency[hash(word)]!++
    const scratch = new Int32Array(1)
    const scratchBytes = new Uint8Array(scratch.buffer)
    for (const [literal, text] of literals.entries()) {
      const bytes = Buffer.from(text, 'latin1')
      const rarest: Candidate[] = []
      for (let offset = 0; offset + 4 <= bytes.length; offset++) {
        for (let i = 0; i < 4; i++) scratchBytes[i] = bytes[offset + i]!
        const word = scratch[0]!
        const best = rarest[offset % 4]
        if (best === undefined || frequency[hash(word)]! < frequency[hash(best.word)]!) {
          rarest[offset % 4] = { word, literal, bytes, offset }
        }
      }
      for (const candidate of rarest) this.index(candidate)
    }
  }

  /** Reports, in ascending order, a position inside each occurrence whose indexed word is in [from, to). */
  scan(
    words: Int32Array,
    bytes: Uint8Array,
    from: number,
    to: number,
    found: (literal: number, at: number) => void,
  ): void {
    const end = (to + 3) >> 2
    for (let i = this.next(words, from >> 2, end); i < end; i = this.next(words, i + 1, end)) {
      const word = words[i]!
      for (const candidate of this.buckets[this.slots[hash(word)]!]!) {
        if (candidate.word === word && isAt(bytes, 4 * i - candidate.offset, candidate.bytes)) {
          found(candidate.literal, 4 * i)
        }
      }
    }
  }

  private next(words: Int32Array, from: number, end: number): number {
    const { marks } = this
    let i = from
    for (; i + 4 <= end; i += 4) {
      if (
        marks[hash(words[i]!)]! |
        marks[hash(words[i + 1]!)]! |
        marks[hash(words[i + 2]!)]! |
        marks[hash(words[i + 3]!)]!
      ) {
        break
      }
    }
    while (i < end && marks[hash(words[i]!)] === 0) i++
    return i
  }

  private index(candidate: Candidate): void {
    const slot = hash(candidate.word)
    if (this.marks[slot] === 0) this.slots[slot] = this.buckets.push([]) - 1
    this.marks[slot] = 1
    this.buckets[this.slots[slot]!]!.push(candidate)
  }
}

function isAt(bytes: Uint8Array, at: number, literal: Uint8Array): boolean {
  if (at < 0 || at + literal.length > bytes.length) return false
  for (let i = 0; i < literal.length; i++) if (bytes[at + i] !== literal[i]) return false
  return true
}

const WORDS = ['WARN', 'ERROR', 'FATAL', 'SEVERE', 'Exception', 'Error']

/** Finds the words that mark a warning, an error or an exception. Most are too short for the literal search. */
export class Triggers {
  /** The position of the next word, or infinity. */
  next = -1
  private readonly text: string
  private readonly positions = WORDS.map(() => -1)

  constructor(text: string, from: number) {
    this.text = text
    this.skipTo(from)
  }

  skipTo(from: number): void {
    const { positions } = this
    this.next = Number.POSITIVE_INFINITY
    for (let i = 0; i < WORDS.length; i++) {
      if (positions[i]! < from) {
        const at = this.text.indexOf(WORDS[i]!, from)
        positions[i] = at === -1 ? Number.POSITIVE_INFINITY : at
      }
      if (positions[i]! < this.next) this.next = positions[i]!
    }
  }
}
