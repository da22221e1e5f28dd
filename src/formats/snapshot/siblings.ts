/*
 * Detects duplicate paths. In depth-first order, all children of a znode appear before its subtree ends, so they are
 * kept like a compiler's nested scopes: on one stack, indexed by a chained hash table. Memory use depends on the width
 * of the open znodes, not on the size of the tree.
 */
import { ROW, ROW_WORDS } from './kernel/kernel.ts'

const INITIAL_ENTRIES = 1 << 16

export class Siblings {
  /** Three words per entry: two of the hash, and the index of the previous entry in its bucket. Index 0 is unused. */
  private stack = new Int32Array(3 * INITIAL_ENTRIES)
  private top = 3
  /** The index of the latest entry of each bucket. */
  private buckets = new Int32Array(INITIAL_ENTRIES)
  /** The index of the first entry at each open depth. */
  private readonly scopes: number[] = []
  private depth = -1

  /** The number of paths that are kept. */
  get size(): number {
    return this.top / 3 - 1
  }

  /** Clears all paths, but keeps the allocated memory. */
  clear(): void {
    this.buckets.fill(0)
    this.top = 3
    this.depth = -1
  }

  /** Adds rows [row, count) of a kernel's table. Stops at the first duplicate and returns its row, or `count`. */
  addRows(table: Uint32Array, row: number, count: number): number {
    while (this.top + 3 * (count - row) > this.stack.length) this.grow()
    return this.push(table, row, count)
  }

  /** Runs for every znode, so it uses only locals and literals. A call of `grow` here would deoptimize the loop. */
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
        for (; top > closedFrom; top -= 3) buckets[stack[top - 3]! & mask] = stack[top - 1]!
        depth = rowDepth
      }
      const first = table[row * words + hash]! | 0
      const second = table[row * words + hash + 1]! | 0
      const scope = scopes[rowDepth]!
      const latest = buckets[first & mask]!
      let at = latest
      while (at >= scope && ((stack[at]! ^ first) | (stack[at + 1]! ^ second)) !== 0) at = stack[at + 2]!
      if (at >= scope) break
      stack[top] = first
      stack[top + 1] = second
      stack[top + 2] = latest
      buckets[first & mask] = top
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
    for (let at = 3; at < this.top; at += 3) {
      const bucket = stack[at]! & (buckets.length - 1)
      stack[at + 2] = buckets[bucket]!
      buckets[bucket] = at
    }
    this.stack = stack
    this.buckets = buckets
  }
}
