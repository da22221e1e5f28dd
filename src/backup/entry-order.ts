/* Sorts, searches and deduplicates timeline entries without per-entry allocations, because there can be a million. */

import { type LogEntry, lastZxidOf, type SnapshotEntry } from './format.ts'

/** Returns the indexes below `count`, sorted by zxid. The sort is stable. */
export function orderByZxid(count: number, zxidAt: (index: number) => bigint): Uint32Array {
  const zxids = new BigUint64Array(count)
  const order = new Uint32Array(count)
  const mergedOrder = new Uint32Array(count)
  for (let i = 0; i < count; i++) {
    zxids[i] = zxidAt(i)
    order[i] = i
  }

  const mergeRuns = (start: number, middle: number, end: number): void => {
    for (let i = start, left = start, right = middle; i < end; i++) {
      const takesLeft = right === end || (left < middle && zxids[order[left]!]! <= zxids[order[right]!]!)
      mergedOrder[i] = order[takesLeft ? left++ : right++]!
    }
    for (let i = start; i < end; i++) order[i] = mergedOrder[i]!
  }

  // This is a bottom-up merge sort. The built-in sort with a comparator would copy the numbers to the heap twice.
  for (let width = 1; width < count; width *= 2) {
    for (let start = 0; start + width < count; start += 2 * width) {
      const middle = start + width
      const end = Math.min(start + 2 * width, count)
      // Two runs that are already in order need no merge.
      if (zxids[order[middle - 1]!]! <= zxids[order[middle]!]!) continue
      mergeRuns(start, middle, end)
    }
  }
  return order
}

/** The length of the leading part of a sorted list for which `test` holds. */
export function countWhile(length: number, test: (index: number) => boolean): number {
  let low = 0
  let high = length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (test(middle)) low = middle + 1
    else high = middle
  }
  return low
}

const cachedOrders = new WeakMap<readonly LogEntry[], Uint32Array>()

/** The indexes of the logs in the order of their first zxids. */
export function logOrder(logs: readonly LogEntry[]): Uint32Array {
  return cachedOrders.getOrInsertComputed(logs, () => orderByZxid(logs.length, (index) => logs[index]!.first.zxid))
}

/**
 * Concatenates the entries that pass `test`, without duplicates (the same key and end zxid). The last duplicate is
 * kept, at the position of the first.
 */
export function distinct<T extends LogEntry | SnapshotEntry>(
  lists: readonly (readonly T[])[],
  test: (entry: T) => boolean,
): T[] {
  const maxEntries = lists.reduce((sum, { length }) => sum + length, 0)
  const entries = new Array<T>(maxEntries)
  // An open-addressed table of positions in `entries`. They are counted from 1, so that 0 marks a free slot.
  const slots = new Uint32Array(slotCountFor(maxEntries))
  const mask = slots.length - 1
  // Comparing hashes first avoids a cache miss for the entry in each occupied slot.
  const hashes = new Int32Array(maxEntries)

  /** The slot of an equal entry, or else the free slot for this one. */
  const findSlot = (entry: T, zxid: bigint, hash: number): number => {
    // The high bits of the hash select the first slot.
    let slot = hash >>> Math.clz32(mask)
    for (; slots[slot] !== 0; slot = (slot + 1) & mask) {
      if (hashes[slots[slot]! - 1] !== hash) continue
      const other = entries[slots[slot]! - 1]!
      if (other === entry || (lastZxidOf(other) === zxid && other.key === entry.key)) break
    }
    return slot
  }

  let count = 0
  for (const list of lists) {
    for (const entry of list) {
      if (!test(entry)) continue
      const zxid = lastZxidOf(entry)
      const hash = hashZxid(zxid)
      const slot = findSlot(entry, zxid, hash)
      if (slots[slot] === 0) {
        count++
        slots[slot] = count
      }
      const index = slots[slot]! - 1
      entries[index] = entry
      hashes[index] = hash
    }
  }
  entries.length = count
  return entries
}

const SLOTS_PER_ENTRY = 1.25
const MIN_SLOTS = 2

/** A power of two that leaves enough free slots to keep the searches short. */
function slotCountFor(maxEntries: number): number {
  return 2 ** Math.ceil(Math.log2(maxEntries * SLOTS_PER_ENTRY + MIN_SLOTS))
}

const zxidView = new DataView(new ArrayBuffer(8))

/** Multiplies the epoch and the counter by large odd numbers, which spreads consecutive zxids over the high bits. */
function hashZxid(zxid: bigint): number {
  zxidView.setBigUint64(0, zxid)
  const epoch = zxidView.getInt32(0)
  const counter = zxidView.getInt32(4)
  return Math.imul(Math.imul(epoch, 0x85ebca6b) ^ counter, 0x9e3779b1)
}
