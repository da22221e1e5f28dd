/*
 * Per-session statistics, keyed by session id. An open-addressing table in typed arrays keeps millions of sessions at
 * about 100 bytes each, and allocates no object per record.
 */

/** 64-bit values are kept as stored, in two 32-bit words. */
export const WORD = { session: 0, createdZxid: 2, endedZxid: 4, firstZxid: 6, lastZxid: 8 } as const
const WORDS_PER_ROW = 10

/** createdAt and endedAt are Unix times in milliseconds. A row with txns 0 is unused. */
export const NUMBER = {
  txns: 0,
  errors: 1,
  ephemerals: 2,
  timeoutMs: 3,
  createdAt: 4,
  endedAt: 5,
  /** 0 none, 1 closed, 2 expired. */
  end: 6,
  firstAt: 7,
  lastAt: 8,
} as const
const NUMBERS_PER_ROW = 9
const EMPTY_SLOT = -1
const INITIAL_ROWS = 512

export class SessionTable {
  private words = new Uint32Array(WORDS_PER_ROW * INITIAL_ROWS)
  private numbers = new Float64Array(NUMBERS_PER_ROW * INITIAL_ROWS)
  count = 0
  /** The row in each slot, or `EMPTY_SLOT`. At most half of the slots are used. */
  private slots = new Int32Array(2 * INITIAL_ROWS).fill(EMPTY_SLOT)

  /** Returns the row of a session, creating it if needed. `high` and `low` are the words of its id as stored. */
  rowOf(high: number, low: number): number {
    const mask = this.slots.length - 1
    let slot = hash(high, low) & mask
    for (let row = this.slots[slot]!; row !== EMPTY_SLOT; row = this.slots[slot]!) {
      if (this.words[row * WORDS_PER_ROW] === high && this.words[row * WORDS_PER_ROW + 1] === low) return row
      slot = (slot + 1) & mask
    }
    const row = this.count++
    this.slots[slot] = row
    if (this.count * WORDS_PER_ROW > this.words.length) this.grow(this.count * 2)
    this.setWords(row, WORD.session, high, low)
    if (this.count * 2 > this.slots.length) this.rehash()
    return row
  }

  setWords(row: number, field: number, high: number, low: number): void {
    this.words[row * WORDS_PER_ROW + field] = high
    this.words[row * WORDS_PER_ROW + field + 1] = low
  }

  set(row: number, field: number, value: number): void {
    this.numbers[row * NUMBERS_PER_ROW + field] = value
  }

  add(row: number, field: number, amount: number): void {
    this.set(row, field, this.get(row, field) + amount)
  }

  get(row: number, field: number): number {
    return this.numbers[row * NUMBERS_PER_ROW + field]!
  }

  long(row: number, field: number): bigint {
    return (
      (BigInt(this.words[row * WORDS_PER_ROW + field]!) << 32n) | BigInt(this.words[row * WORDS_PER_ROW + field + 1]!)
    )
  }

  private grow(rows: number): void {
    const words = new Uint32Array(rows * WORDS_PER_ROW)
    words.set(this.words)
    this.words = words
    const numbers = new Float64Array(rows * NUMBERS_PER_ROW)
    numbers.set(this.numbers)
    this.numbers = numbers
  }

  private rehash(): void {
    const slots = new Int32Array(this.slots.length * 2).fill(EMPTY_SLOT)
    const mask = slots.length - 1
    for (let row = 0; row < this.count; row++) {
      let slot = hash(this.words[row * WORDS_PER_ROW]!, this.words[row * WORDS_PER_ROW + 1]!) & mask
      while (slots[slot] !== EMPTY_SLOT) slot = (slot + 1) & mask
      slots[slot] = row
    }
    this.slots = slots
  }
}

/** Session ids from one server differ in their low bits, and ids from different servers in the highest byte. */
function hash(high: number, low: number): number {
  // The multipliers, from Fibonacci hashing and MurmurHash3, spread both over the bits that select a slot.
  const mixed = Math.imul(low ^ Math.imul(high, 0x9e3779b1), 0x85ebca6b)
  return (mixed ^ (mixed >>> 15)) >>> 0
}
