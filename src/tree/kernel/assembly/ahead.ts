/*
 * Prefetches for the replay, which is bound by memory latency: every transaction needs a different slot, row and
 * ancestor rows. The next records are looked up together, one step at a time, so that their cache misses overlap.
 * Nothing is modified, and a stale result is harmless, because the only goal is to warm the cache.
 */
import { hash } from './hash'
import { NAME_BYTES, PARENT } from './layout'
import { likelyRow, slotRow } from './lookup'

const ITEMS: u32 = 256
/** Ancestor levels to prefetch. A lookup compares the path up to the root, but the top rows are always cached. */
const STEPS: u32 = 3

/** Snapshot nodes per prefetch: few enough to still be in the L1 cache when they are loaded. */
const NODES: u32 = 32
/** The bytes after the value of a node: its ACL id and stat. */
export const NODE_TRAILER_BYTES: u32 = 68

const hashes = memory.data(256 * 8, 16)
const rows = memory.data(256 * 4, 16)

let items: u32 = 0
/** Exported so that the optimizer keeps the prefetching loads, whose results are only added to this value. */
export let warm: u32 = 0

// @ts-ignore: decorator
@inline
function int(at: u32): u32 {
  return bswap<u32>(load<u32>(at))
}

/** Queues the path at the start of the body in [at, end). A create also needs its parent. */
function add(at: u32, end: u32, type: i32): void {
  if (items + 2 > ITEMS || end - at < 4) return
  let length = int(at)
  const path = at + 4
  if (length > end - path) return
  if (type == 1 || type == 15 || type == 19 || type == 21) {
    store<u64>(<u32>hashes + (items++ << 3), hash(path, length))
    while (length > 0 && load<u8>(path + length - 1) != 0x2f) length--
    if (length > 0) length--
  }
  store<u64>(<u32>hashes + (items << 3), hash(path, length))
  items++
}

function addMulti(at: u32, end: u32): void {
  let count = int(at)
  at += 4
  for (; count > 0 && end - at >= 8; count--) {
    const type = <i32>int(at)
    const length = int(at + 4)
    at += 8
    if (length > end - at) return
    if (type > 0) add(at, at + length, type)
    at += length
  }
}

export function lookAhead(table: u32, from: u32, to: u32): void {
  items = 0
  for (let i = from; i < to; i++) {
    const payload = load<u32>(table + (i << 3)) + 12
    const end = payload + load<u32>(table + (i << 3), 4)
    const type = <i32>int(payload + 28)
    if (type == 14) addMulti(payload + 32, end)
    else if (type > 0) add(payload + 32, end, type)
  }
  let sum: u32 = 0
  for (let i: u32 = 0; i < items; i++) sum += slotRow(load<u64>(<u32>hashes + (i << 3)))
  for (let i: u32 = 0; i < items; i++) store<u32>(<u32>rows + (i << 2), likelyRow(load<u64>(<u32>hashes + (i << 3))))
  // Address 0 holds zeros, so this needs no branch, which would wait for the load.
  for (let step: u32 = 0; step <= STEPS; step++) {
    for (let i: u32 = 0; i < items; i++) {
      const row = load<u32>(<u32>rows + (i << 2))
      store<u32>(<u32>rows + (i << 2), load<u32>(row, PARENT))
      // Touch the other two cache lines that the row may span.
      sum += load<u32>(row, 64) + load<u32>(row, NAME_BYTES + 16)
    }
  }
  warm += sum
}

/** Prefetches the slots of the next complete snapshot nodes in [at, to). Returns the address after them. */
export function lookAheadNodes(at: u32, to: u32): u32 {
  let count: u32 = 0
  for (; count < NODES && to - at >= 4; count++) {
    const length = int(at)
    const value = <u64>at + 8 + length
    if (value > <u64>to) break
    const end = value + max<i32>(int(<u32>value - 4), 0) + NODE_TRAILER_BYTES
    if (end > <u64>to) break
    store<u64>(<u32>hashes + (count << 3), hash(at + 4, length))
    at = <u32>end
  }
  let sum: u32 = 0
  for (let i: u32 = 0; i < count; i++) sum += slotRow(load<u64>(<u32>hashes + (i << 3)))
  warm += sum
  return at
}
