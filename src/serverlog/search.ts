/*
 * Finds many literals in one pass.
 *
 * Only aligned 32-bit words are examined. A literal of seven or more bytes covers one whole word at each of the four
 * alignments, so it is indexed under four of its words: for each alignment, the one that is rarest in a sample of the
 * input. Most words then cost one multiplication and one table lookup.
 */

export const MIN_LITERAL_BYTES = 7
const WORD_BYTES = 4
const HASH_BITS = 16

/** A word under which a literal is indexed. Where the input has this word, the whole literal is compared. */
interface Candidate {
  readonly word: number
  /** The index of the literal in the list that was passed to the constructor. */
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
  /** 1 for each hash that has a bucket. The inner loop reads only this table, which is the smaller one. */
  private readonly isHashIndexed = new Uint8Array(1 << HASH_BITS)
  private readonly bucketOfHash = new Uint16Array(1 << HASH_BITS)
  /** The candidates, grouped by hash. Bucket 0 stays empty, because `bucketOfHash` is 0 for unused hashes. */
  private readonly buckets: Candidate[][] = [[]]

  constructor(literals: readonly string[], sample: Int32Array) {
    const frequency = new Uint32Array(1 << HASH_BITS)
    for (const word of sample) frequency[hash(word)]!++
    for (const [literal, text] of literals.entries()) {
      for (const candidate of rarestWords(literal, text, frequency)) this.index(candidate)
    }
  }

  /**
   * Reports, in ascending order, a position inside each occurrence whose indexed word is in the byte range [from, to).
   * `words` and `bytes` are two views of the same input.
   */
  scan(
    words: Int32Array,
    bytes: Uint8Array,
    from: number,
    to: number,
    onMatch: (literal: number, at: number) => void,
  ): void {
    // The shifts convert byte positions to word indexes. The end is rounded up.
    const end = (to + 3) >> 2
    for (
      let i = this.nextCandidateWord(words, from >> 2, end);
      i < end;
      i = this.nextCandidateWord(words, i + 1, end)
    ) {
      const word = words[i]!
      const position = WORD_BYTES * i
      for (const candidate of this.buckets[this.bucketOfHash[hash(word)]!]!) {
        if (candidate.word === word && occursAt(bytes, position - candidate.offset, candidate.bytes)) {
          onMatch(candidate.literal, position)
        }
      }
    }
  }

  /** The index of the first word in [from, end) whose hash is indexed, or `end` if there is none. */
  private nextCandidateWord(words: Int32Array, from: number, end: number): number {
    const { isHashIndexed } = this
    let i = from
    // Nearly all words miss, so four are tested with one branch.
    for (; i + 4 <= end; i += 4) {
      if (
        isHashIndexed[hash(words[i]!)]! |
        isHashIndexed[hash(words[i + 1]!)]! |
        isHashIndexed[hash(words[i + 2]!)]! |
        isHashIndexed[hash(words[i + 3]!)]!
      ) {
        break
      }
    }
    while (i < end && isHashIndexed[hash(words[i]!)] === 0) i++
    return i
  }

  private index(candidate: Candidate): void {
    const wordHash = hash(candidate.word)
    // A new hash gets a new bucket, whose index is one less than the length that `push` returns.
    if (this.isHashIndexed[wordHash] === 0) this.bucketOfHash[wordHash] = this.buckets.push([]) - 1
    this.isHashIndexed[wordHash] = 1
    this.buckets[this.bucketOfHash[wordHash]!]!.push(candidate)
  }
}

/** The rarest word of a literal for each of the four alignments. `frequency` is indexed by hash. */
function rarestWords(literal: number, text: string, frequency: Uint32Array): Candidate[] {
  const bytes = Buffer.from(text, 'latin1')
  const byAlignment: Candidate[] = []
  for (let offset = 0; offset + WORD_BYTES <= bytes.length; offset++) {
    const word = wordAt(bytes, offset)
    const alignment = offset % WORD_BYTES
    const rarestSoFar = byAlignment[alignment]
    if (rarestSoFar === undefined || frequency[hash(word)]! < frequency[hash(rarestSoFar.word)]!) {
      byAlignment[alignment] = { word, literal, bytes, offset }
    }
  }
  return byAlignment
}

const scratchWord = new Int32Array(1)
const scratchBytes = new Uint8Array(scratchWord.buffer)

/** Reads a word in the byte order of this machine, in which the input is also read. */
function wordAt(bytes: Uint8Array, offset: number): number {
  for (let i = 0; i < WORD_BYTES; i++) scratchBytes[i] = bytes[offset + i]!
  return scratchWord[0]!
}

function occursAt(bytes: Uint8Array, at: number, literal: Uint8Array): boolean {
  if (at < 0 || at + literal.length > bytes.length) return false
  for (let i = 0; i < literal.length; i++) if (bytes[at + i] !== literal[i]) return false
  return true
}
