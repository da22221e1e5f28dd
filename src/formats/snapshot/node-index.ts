/*
 * Maps znode paths to snapshot offsets, using 16 bytes per znode plus 5 to 11 for the hash table.
 *
 * Entries are found by a 64-bit hash, and the caller compares the path to resolve collisions. They are kept in file
 * order.
 */
import { ROW, ROW_WORDS } from './kernel/kernel.ts'
import { nodeIndex } from './node.ts'
import type { NodeBatch } from './scan.ts'

/** The words of an entry. The top bit of the offset's upper word is the SEEN flag. */
const HASH1 = 0
const HASH2 = 1
const OFFSET_HIGH = 2
const OFFSET_LOW = 3
const ENTRY_WORDS = 4

const CHUNK_SHIFT = 16
const CHUNK_ENTRIES = 1 << CHUNK_SHIFT
const SEEN = 0x8000_0000
const MIN_SLOTS = 16
const MAX_LOAD_FACTOR = 0.75

export class NodeIndex {
  private readonly chunks: Uint32Array[] = []
  /**
   * A hash table with linear probing, in which 0 is an empty slot. The bits within `mask` hold the entry number plus 1.
   * The bits above it come from the second hash word, and reject most mismatches without reading the entry.
   */
  private slots = new Uint32Array(1)
  private mask = 0
  /** True if all hashes are distinct, so any matching entry is the first. */
  private distinct = true
  /** The entry after the last match. It is tried first, because snapshots of one tree have a similar order. */
  private next = 0
  count = 0

  add(batch: NodeBatch): void {
    const { table } = batch
    for (let row = 0; row < batch.count; row++) {
      if ((this.count & (CHUNK_ENTRIES - 1)) === 0) this.chunks.push(new Uint32Array(CHUNK_ENTRIES * ENTRY_WORDS))
      const chunk = this.chunks.at(-1)!
      const entryStart = (this.count & (CHUNK_ENTRIES - 1)) * ENTRY_WORDS
      const offset = nodeIndex(batch, row) + batch.base
      chunk[entryStart + HASH1] = table[row * ROW_WORDS + ROW.hash]!
      chunk[entryStart + HASH2] = table[row * ROW_WORDS + ROW.hash + 1]!
      chunk[entryStart + OFFSET_HIGH] = Math.floor(offset / 2 ** 32)
      // The Uint32Array keeps only the lower 32 bits.
      chunk[entryStart + OFFSET_LOW] = offset
      this.count++
    }
  }

  /** Builds the hash table. Call it after the last `add` and before `find`. */
  finish(): void {
    let slotCount = MIN_SLOTS
    while (slotCount * MAX_LOAD_FACTOR < this.count) slotCount *= 2
    this.slots = new Uint32Array(slotCount)
    this.mask = slotCount - 1
    for (let entry = 0; entry < this.count; entry++) {
      const entryStart = this.word(entry)
      const chunk = this.chunkOf(entry)
      const hash1 = chunk[entryStart + HASH1]!
      const hash2 = chunk[entryStart + HASH2]!
      let slot = this.slotOf(hash1, hash2)
      for (; this.slots[slot] !== 0; slot = (slot + 1) & this.mask) {
        if (this.entryIn(slot, hash1, hash2) !== -1) this.distinct = false
      }
      this.slots[slot] = (hash2 & ~this.mask) | (entry + 1)
    }
  }

  /** The first entry with this hash that satisfies `predicate`, or -1. */
  find(hash1: number, hash2: number, predicate: (offset: number) => boolean): number {
    const { next } = this
    const isNextCandidate = this.distinct && next < this.count && this.has(next, hash1, hash2)
    if (isNextCandidate && predicate(this.offset(next))) {
      return this.next++
    }
    for (let slot = this.slotOf(hash1, hash2); this.slots[slot] !== 0; slot = (slot + 1) & this.mask) {
      const entry = this.entryIn(slot, hash1, hash2)
      if (entry === -1 || !predicate(this.offset(entry))) continue
      this.next = entry + 1
      return entry
    }
    return -1
  }

  /** Detects a duplicate path: an earlier entry with the same hash that satisfies `predicate`. */
  hasDuplicate(entry: number, predicate: (offset: number) => boolean): boolean {
    if (this.distinct) return false
    const chunk = this.chunkOf(entry)
    const entryStart = this.word(entry)
    const entryOffset = this.offset(entry)
    const hasSamePath = (offset: number): boolean => offset === entryOffset || predicate(offset)
    // `find` returns the earliest match, which is the entry itself unless it is a duplicate.
    return this.find(chunk[entryStart + HASH1]!, chunk[entryStart + HASH2]!, hasSamePath) !== entry
  }

  /** The file offset of an entry's znode. */
  offset(entry: number): number {
    const chunk = this.chunkOf(entry)
    const entryStart = this.word(entry)
    return (chunk[entryStart + OFFSET_HIGH]! & ~SEEN) * 2 ** 32 + chunk[entryStart + OFFSET_LOW]!
  }

  /** Marks an entry as seen. Returns false if it was already marked. */
  markSeen(entry: number): boolean {
    const chunk = this.chunkOf(entry)
    const flagWord = this.word(entry) + OFFSET_HIGH
    if (chunk[flagWord]! & SEEN) return false
    chunk[flagWord] = chunk[flagWord]! | SEEN
    return true
  }

  /** Yields the unmarked entries in file order. */
  *unseen(): Generator<number> {
    for (let entry = 0; entry < this.count; entry++) {
      if ((this.chunkOf(entry)[this.word(entry) + OFFSET_HIGH]! & SEEN) === 0) yield entry
    }
  }

  /** The entry in an occupied slot if it has this hash, or -1. */
  private entryIn(slot: number, hash1: number, hash2: number): number {
    const slotValue = this.slots[slot]!
    const entry = (slotValue & this.mask) - 1
    return ((slotValue ^ hash2) & ~this.mask) === 0 && this.has(entry, hash1, hash2) ? entry : -1
  }

  private has(entry: number, hash1: number, hash2: number): boolean {
    const chunk = this.chunkOf(entry)
    const entryStart = this.word(entry)
    return chunk[entryStart + HASH1] === hash1 && chunk[entryStart + HASH2] === hash2
  }

  private chunkOf(entry: number): Uint32Array {
    return this.chunks[entry >>> CHUNK_SHIFT]!
  }

  /** The index of an entry's first word within its chunk. */
  private word(entry: number): number {
    return (entry & (CHUNK_ENTRIES - 1)) * ENTRY_WORDS
  }

  /** Mixes the two words by Fibonacci hashing: the factor is a prime near 2^32 divided by the golden ratio. */
  private slotOf(hash1: number, hash2: number): number {
    return (hash1 ^ Math.imul(hash2, 0x9e3779b1)) & this.mask
  }
}
