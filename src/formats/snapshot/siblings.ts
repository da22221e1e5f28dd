/*
 * Detects duplicate paths. In depth-first order, all children of a znode appear before its subtree ends, so they are
 * kept like a compiler's nested scopes: on one stack, indexed by a chained hash table. Memory use depends on the width
 * of the open znodes, not on the size of the tree.
 */
import { ROW, ROW_WORDS } from './kernel/kernel.ts'

const INITIAL_ENTRIES = 1 << 16
/** An entry has the two words of a path's hash, and the index of the previous entry in its bucket. */
const ENTRY_WORDS = 3

export class Siblings {
  /** The first entry is unused, so that index 0 can end the chain of a bucket. */
  private stack = new Int32Array(ENTRY_WORDS * INITIAL_ENTRIES)
  private top = ENTRY_WORDS
  /** The index of the latest entry of each bucket. */
  private buckets = new Int32Array(INITIAL_ENTRIES)
  /** The index of the first entry at each open depth. */
  private readonly scopes: number[] = []
  private depth = -1

  /** The number of paths that are kept. */
  get size(): number {
    return this.top / ENTRY_WORDS - 1
  }

  /** Clears all paths, but keeps the allocated memory. */
  clear(): void {
    this.buckets.fill(0)
    this.top = ENTRY_WORDS
    this.depth = -1
  }

  /** Adds rows [row, count) of a kernel's table. Stops at the first duplicate and returns its row, or `count`. */
  addRows(table: Uint32Array, row: number, count: number): number {
    while (this.top + ENTRY_WORDS * (count - row) > this.stack.length) this.grow()
    return this.push(table, row, count)
  }

  /**
   * Runs for every znode, so it uses only locals and literals: 3 is ENTRY_WORDS, and 8 is DEPTH_SHIFT. A call
   * of `grow` here would deoptimize the loop.
   */
  private push(table: Uint32Array, row: number, count: number): number {
    const { stack, buckets, scopes } = this
    const { flags, hash } = ROW
    const words = ROW_WORDS
    const mask = buckets.length - 1
    let { top, depth } = this
    for (; row < count; row++) {
      const rowDepth = table[row * words + flags]! >>> 8
      while (depth < rowDepth) scopes[++depth] = top
      if (depth > rowDepth) {
        // The deeper subtrees have ended, so their entries are popped.
        const closedFrom = scopes[rowDepth + 1]!
        while (top > closedFrom) {
          top -= 3
          const previousInBucket = stack[top + 2]!
          buckets[stack[top]! & mask] = previousInBucket
        }
        depth = rowDepth
      }
      const hash1 = table[row * words + hash]! | 0
      const hash2 = table[row * words + hash + 1]! | 0
      const firstSibling = scopes[rowDepth]!
      const bucketHead = buckets[hash1 & mask]!
      // Follow the bucket's chain until both hash words match, or it leaves the entries of this znode's siblings.
      let at = bucketHead
      while (at >= firstSibling && ((stack[at]! ^ hash1) | (stack[at + 1]! ^ hash2)) !== 0) at = stack[at + 2]!
      const isDuplicate = at >= firstSibling
      if (isDuplicate) break

      stack[top] = hash1
      stack[top + 1] = hash2
      stack[top + 2] = bucketHead
      buckets[hash1 & mask] = top
      top += 3
    }
    this.top = top
    this.depth = depth
    return row
  }

  private grow(): void {
    const stack = new Int32Array(2 * this.stack.length)
    const buckets = new Int32Array(2 * this.buckets.length)
    stack.set(this.stack)
    for (let at = ENTRY_WORDS; at < this.top; at += ENTRY_WORDS) {
      const bucket = stack[at]! & (buckets.length - 1)
      stack[at + 2] = buckets[bucket]!
      buckets[bucket] = at
    }
    this.stack = stack
    this.buckets = buckets
  }
}
