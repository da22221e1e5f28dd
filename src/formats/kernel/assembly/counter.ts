/*
 * Counts records and their bytes by key. Keys are byte strings of any length. The hash only locates a key, which is
 * then compared in full.
 *
 *   slots    2^n of {hash:u32 entry:u32}, open addressing, entry 0 is free
 *   entry    {count:u64 bytes:u64 missed:u64 stamp:u64 hash:u32 length:u32 key:byte[length]}, padded to 8 bytes
 *
 * An unbounded counter grows. A bounded one has a single arena, and when the arena or the key limit is exhausted, it
 * evicts the half of the keys with the lowest counts (lossy counting by the median). A reinserted key has lost its
 * earlier count, so it starts with `missed`, the highest count that an evicted key can have had: count <= true count <=
 * count + missed. Unless the arena fills before the key limit is reached, missed <= 2 * total count / keys.
 *
 * Keys are queued in groups of 64 so that the cache misses for their slots and entries overlap. This is twice as fast
 * with a million keys.
 */
const SLOT_BYTES: u32 = 8
const ENTRY_BYTES: u32 = 40
const QUEUE_ROWS: u32 = 64
const QUEUE_ROW_BYTES: u32 = 32
const CHUNK_BYTES: u32 = 1 << 18
const GROW_PAGES: u32 = 16
const FIRST_SLOTS: u32 = 1 << 10

@unmanaged
export class Counter {
  slots: u32
  mask: u32
  /** The number of retained keys. */
  used: u32
  /** The maximum number of keys, or 0 for no limit. */
  most: u32
  arena: u32
  arenaAt: u32
  arenaEnd: u32
  queue: u32
  queued: u32
  unused: u32
  /** An upper bound on the count of a key that is not retained. */
  missed: u64
}

@unmanaged
class Entry {
  count: u64
  bytes: u64
  missed: u64
  /** The stamp of the last multi-key record that was counted here. */
  stamp: u64
  hash: u32
  length: u32
}

@unmanaged
class Queued {
  key: u32
  length: u32
  bytes: u32
  hash: u32
  stamp: u64
  entry: u32
}

/** The address of the next allocation. */
let heap: u32 = 0
/** A histogram of 256 digits, for `median`. */
let digits: u32 = 0
/** Whether keys were dropped because memory ran out. */
export let exhausted: bool = false
/** Prevents the prefetching loads from being optimized away. */
export let touched: u64 = 0

export function openHeap(at: u32): bool {
  heap = (at + 7) & ~7
  exhausted = false
  // Existing memory may be dirty, whereas newly grown memory is zero.
  const end = <u64>memory.size() << 16
  if (end > <u64>heap) memory.fill(heap, 0, <u32>(end - heap))
  digits = allocate(1024)
  return digits != 0
}

/** Allocates zeroed memory that is never freed. Returns 0 if memory is exhausted. */
export function allocate(bytes: u32): u32 {
  const at = heap
  // Word loads read up to 8 bytes past a key, and vector loads up to 32.
  const end = <u64>at + ((<u64>bytes + 7) & ~7)
  const pages = (end + 32 + 0xffff) >> 16
  const missing = <i64>pages - <i64>memory.size()
  if (missing > 0) {
    if (pages > 65535) return 0
    const step = min<i64>(max<i64>(missing, GROW_PAGES), 65535 - <i64>memory.size())
    if (memory.grow(<i32>step) < 0) return 0
  }
  heap = <u32>end
  return at
}

/** A `maxKeys` of 0 means unbounded. Returns null if memory is exhausted. */
export function newCounter(maxKeys: u32, arenaBytes: u32): Counter | null {
  const at = allocate(offsetof<Counter>())
  const queue = allocate(QUEUE_ROWS * QUEUE_ROW_BYTES)
  let slots = FIRST_SLOTS
  // Keep the table at most three quarters full.
  while (slots * 3 < maxKeys * 4) slots <<= 1
  const slotsAt = allocate(slots * SLOT_BYTES)
  const arena = maxKeys == 0 ? 1 : allocate(arenaBytes)
  if (at == 0 || queue == 0 || slotsAt == 0 || arena == 0) return null
  const counter = changetype<Counter>(at)
  counter.slots = slotsAt
  counter.mask = slots - 1
  counter.most = maxKeys
  counter.queue = queue
  if (maxKeys == 0) return counter
  counter.arena = arena
  counter.arenaAt = arena
  counter.arenaEnd = arena + arenaBytes
  return counter
}

/**
 * Queues one record of size `bytes` for a key. For a record with several keys, a unique `stamp` makes each key count
 * once; otherwise it is 0. The key must not move until the queue is flushed.
 */
export function enqueue(counter: Counter, key: u32, length: u32, bytes: u32, stamp: u64): void {
  const row = changetype<Queued>(counter.queue + counter.queued * QUEUE_ROW_BYTES)
  row.key = key
  row.length = length
  row.bytes = bytes
  row.hash = hashOf(key, length)
  row.stamp = stamp
  if (++counter.queued == QUEUE_ROWS) flush(counter)
}

/** Counts the queued keys. */
export function flush(counter: Counter): void {
  const end = counter.queue + counter.queued * QUEUE_ROW_BYTES
  counter.queued = 0
  let sum: u64 = 0
  for (let at = counter.queue; at < end; at += QUEUE_ROW_BYTES) {
    const row = changetype<Queued>(at)
    row.entry = load<u32>(counter.slots + (row.hash & counter.mask) * SLOT_BYTES, 4)
  }
  for (let at = counter.queue; at < end; at += QUEUE_ROW_BYTES) {
    const entry = changetype<Queued>(at).entry
    // This only prefetches, so address 0 for an empty slot is harmless.
    sum += load<u64>(entry) + load<u64>(entry, 56)
  }
  touched += sum
  for (let at = counter.queue; at < end; at += QUEUE_ROW_BYTES) count(counter, changetype<Queued>(at))
}

function count(counter: Counter, row: Queued): void {
  const hash = row.hash
  const length = row.length
  const mask = counter.mask
  let i = hash & mask
  for (;;) {
    const slot = counter.slots + i * SLOT_BYTES
    const at = load<u32>(slot, 4)
    if (at == 0) break
    if (load<u32>(slot) == hash) {
      const entry = changetype<Entry>(at)
      if (entry.length == length && keysEqual(at + ENTRY_BYTES, row.key, length)) {
        if (row.stamp != 0) {
          if (entry.stamp == row.stamp) return
          entry.stamp = row.stamp
        }
        entry.count++
        entry.bytes += row.bytes
        return
      }
    }
    i = (i + 1) & mask
  }
  insert(counter, row)
}

function insert(counter: Counter, row: Queued): void {
  const bytes = (<u64>ENTRY_BYTES + row.length + 7) & ~7
  if (!ensureCapacity(counter, bytes)) return
  const at = counter.arenaAt
  counter.arenaAt += <u32>bytes
  const entry = changetype<Entry>(at)
  entry.count = 1
  entry.bytes = row.bytes
  entry.missed = counter.missed
  entry.stamp = row.stamp
  entry.hash = row.hash
  entry.length = row.length
  memory.copy(at + ENTRY_BYTES, row.key, row.length)
  counter.used++
  place(counter, row.hash, at)
}

/** Ensures space for one more key. Returns false if that is impossible. */
function ensureCapacity(counter: Counter, bytes: u64): bool {
  if (counter.most != 0) {
    if (bytes > <u64>(counter.arenaEnd - counter.arena)) {
      // A key that exceeds the arena is dropped, which raises the error bound.
      counter.missed++
      return false
    }
    while (counter.used == counter.most || <u64>counter.arenaAt + bytes > <u64>counter.arenaEnd) purge(counter)
    return true
  }
  if (<u64>counter.arenaAt + bytes > <u64>counter.arenaEnd) {
    const chunk = <u32>max<u64>(bytes, CHUNK_BYTES)
    const at = allocate(chunk)
    if (at == 0) return markExhausted()
    counter.arenaAt = at
    counter.arenaEnd = at + chunk
  }
  return (counter.used + 1) * 4 <= (counter.mask + 1) * 3 || grow(counter) || markExhausted()
}

function markExhausted(): bool {
  exhausted = true
  return false
}

function place(counter: Counter, hash: u32, at: u32): void {
  let i = hash & counter.mask
  while (load<u32>(counter.slots + i * SLOT_BYTES, 4) != 0) i = (i + 1) & counter.mask
  store<u32>(counter.slots + i * SLOT_BYTES, hash)
  store<u32>(counter.slots + i * SLOT_BYTES, at, 4)
}

function grow(counter: Counter): bool {
  const old = counter.slots
  const size = (counter.mask + 1) * SLOT_BYTES
  if (size >= 1 << 30) return false
  const at = allocate(size * 2)
  if (at == 0) return false
  counter.slots = at
  counter.mask = counter.mask * 2 + 1
  for (let slot = old; slot < old + size; slot += SLOT_BYTES) {
    const entry = load<u32>(slot, 4)
    if (entry != 0) place(counter, load<u32>(slot), entry)
  }
  return true
}

/** Evicts the keys whose count + missed is at or below the median. */
function purge(counter: Counter): void {
  const threshold = max(counter.missed, median(counter))
  counter.missed = threshold
  memory.fill(counter.slots, 0, (counter.mask + 1) * SLOT_BYTES)
  let to = counter.arena
  let used: u32 = 0
  const end = counter.arenaAt
  for (let at = counter.arena; at < end; ) {
    const entry = changetype<Entry>(at)
    const bytes = (ENTRY_BYTES + entry.length + 7) & ~7
    if (entry.count + entry.missed > threshold) {
      const hash = entry.hash
      if (to != at) memory.copy(to, at, bytes)
      place(counter, hash, to)
      to += bytes
      used++
    }
    at += bytes
  }
  counter.arenaAt = to
  counter.used = used
}

/** The lower median of count + missed over all keys, digit by digit from the highest. */
function median(counter: Counter): u64 {
  let highest: u64 = 0
  for (let at = counter.arena; at < counter.arenaAt; at = next(at)) highest = max(highest, weight(at))
  let rank = (counter.used - 1) >>> 1
  let prefix: u64 = 0
  for (let shift = highest == 0 ? 0 : <i32>(63 - clz(highest)) & ~7; shift >= 0; shift -= 8) {
    memory.fill(digits, 0, 1024)
    for (let at = counter.arena; at < counter.arenaAt; at = next(at)) {
      const value = weight(at)
      // Compares all higher digits at once. A shift by 64 would wrap to 0, hence the guard.
      if (shift < 56 && value >> <u64>(shift + 8) != prefix) continue
      const digit = digits + (<u32>(value >> <u64>shift) & 255) * 4
      store<u32>(digit, load<u32>(digit) + 1)
    }
    let digit: u32 = 0
    for (;;) {
      const bucketCount = load<u32>(digits + digit * 4)
      if (rank < bucketCount) break
      rank -= bucketCount
      digit++
    }
    prefix = (prefix << 8) | digit
  }
  return prefix
}

// @ts-ignore: decorator
@inline
function weight(at: u32): u64 {
  const entry = changetype<Entry>(at)
  return entry.count + entry.missed
}

// @ts-ignore: decorator
@inline
function next(at: u32): u32 {
  return at + ((ENTRY_BYTES + changetype<Entry>(at).length + 7) & ~7)
}

const FACTOR: u64 = 0x9e3779b97f4a7c15
const MIX: u64 = 0xd6e8feb86659fd93

function hashOf(key: u32, length: u32): u32 {
  let hash = <u64>length * FACTOR
  let at = key
  const end = key + length
  for (; at + 8 <= end; at += 8) {
    hash = (hash ^ load<u64>(at)) * FACTOR
    hash ^= hash >> 32
  }
  if (at < end) {
    hash = (hash ^ (load<u64>(at) << (<u64>(8 - (end - at)) << 3))) * FACTOR
    hash ^= hash >> 32
  }
  hash *= MIX
  return <u32>(hash ^ (hash >> 32))
}

function keysEqual(a: u32, b: u32, length: u32): bool {
  let i: u32 = 0
  for (; i + 8 <= length; i += 8) if (load<u64>(a + i) != load<u64>(b + i)) return false
  return i == length || (load<u64>(a + i) ^ load<u64>(b + i)) << (<u64>(8 - (length - i)) << 3) == 0
}
