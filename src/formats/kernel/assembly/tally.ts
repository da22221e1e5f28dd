/*
 * Counts the records of a table by type and, with counter.ts, by path, path prefix, session and error code, as well as
 * multi operations and data bytes. This separate module keeps all its data in the framing kernel's memory, after the
 * maximum extent of the read window.
 *
 * Its oracle is test/helpers/oracles/kernels/tally.ts. The counts match the decoder's view: a multi operation
 * whose body does not match its type is unknown and has no keys.
 */
import { bodyKindAt } from './body'
import { Counter, enqueue, exhausted, flush, newCounter, openHeap, allocate } from './counter'
import { BAD_FIELD_LENGTH, fieldsEnd, fieldPosition, int, bytesLeft, openFields, readLength, skip } from './fields'

export { touched } from './counter'

/** One slot for each type from -11 to 21, and one for unknown types. */
const FIRST_TYPE: i32 = -11
const UNKNOWN: u32 = 33
const TYPES: u32 = 34
/** Three 64-bit counts per type: records, bytes and multi operations. */
const TYPE_BYTES: u32 = 24

export let usedSlot: u32 = 0

let types: u32 = 0
let dataBytes: u64 = 0
let depth: u32 = 0
/** The last stamp given to a record with several keys. 0 means no stamp. */
let stamps: u64 = 0
let paths: Counter | null = null
let prefixes: Counter | null = null
let sessions: Counter | null = null
let errors: Counter | null = null
let failedOps: Counter | null = null

/** Resets the tally, using the memory from `at` on. Returns false if memory is exhausted. */
export function open(at: u32, prefixDepth: u32): bool {
  if (!openHeap(at)) return false
  depth = prefixDepth
  dataBytes = 0
  types = allocate(TYPES * TYPE_BYTES)
  return types != 0
}

/** Creates counter `number` (paths, prefixes, sessions, errors, failed operations). A `maxKeys` of 0 means unbounded. */
export function openCounter(number: u32, maxKeys: u32, arenaBytes: u32): bool {
  const counter = newCounter(maxKeys, arenaBytes)
  if (number == 0) paths = counter
  else if (number == 1) prefixes = counter
  else if (number == 2) sessions = counter
  else if (number == 3) errors = counter
  else failedOps = counter
  return counter != null
}

function counterOf(number: u32): Counter {
  if (number == 0) return paths!
  if (number == 1) return prefixes!
  if (number == 2) return sessions!
  return number == 3 ? errors! : failedOps!
}

export function typesAt(): u32 {
  return types
}

export function dataByteCount(): f64 {
  return <f64>dataBytes
}

/** The first entry from `slot` on with a count of at least `minCount`, or 0. Sets usedSlot to its slot. */
export function nextEntry(number: u32, slot: u32, minCount: f64): u32 {
  const counter = counterOf(number)
  const count = <u64>minCount
  for (let i = slot; i <= counter.mask; i++) {
    const entry = load<u32>(counter.slots + (i << 3), 4)
    if (entry == 0 || load<u64>(entry) < count) continue
    usedSlot = i
    return entry
  }
  return 0
}

export function keyCount(number: u32): u32 {
  return counterOf(number).used
}

export function missedAtMost(number: u32): f64 {
  return <f64>counterOf(number).missed
}

/** Counts the first `count` rows of `table`; false when there was not enough memory. */
export function tally(table: u32, count: u32): bool {
  for (let row: u32 = 0; row < count; row++) {
    tallyRecord(load<u32>(table + (row << 3)), load<u32>(table + (row << 3), 4))
  }
  // Queued keys point into the read buffer, so they must be counted now.
  for (let number: u32 = 0; number < 5; number++) flush(counterOf(number))
  return !exhausted
}

function tallyRecord(record: u32, length: u32): void {
  const bytes = length + 13
  const type = <i32>bswap<u32>(load<u32>(record, 40))
  enqueue(sessions!, record + 12, 8, bytes, 0)
  openFields(record + 44, record + 12 + length)
  // A check (13) is valid only inside a multi.
  const known = type == 14 || type == -11 || (type != 13 && body(type, bytes, 0))
  const counts = types + (known ? <u32>(type - FIRST_TYPE) : UNKNOWN) * TYPE_BYTES
  store<u64>(counts, load<u64>(counts) + 1)
  store<u64>(counts, load<u64>(counts, 8) + bytes, 8)
  if (type == 14) multi(bytes)
  else if (type == -11) closeSession(bytes)
}

/** Counts the keys of a valid body. Returns false for an unknown type. */
function body(type: i32, bytes: u32, stamp: u64): bool {
  switch (type) {
    case 1:
    case 15:
    case 19:
    case 21:
    case 5:
    case 16: {
      path(bytes, stamp)
      const data = readLength()
      if (data > 0) dataBytes += data
      return true
    }
    case 2:
    case 20:
    case 7:
      path(bytes, stamp)
      return true
    case 13:
      // A check writes nothing.
      return true
    case -1:
      if (stamp == 0) enqueue(errors!, fieldPosition(), 4, bytes, 0)
      else enqueue(failedOps!, fieldPosition(), 4, bytes, 0)
      return true
    case -10:
      return true
    default:
      return false
  }
}

function path(bytes: u32, stamp: u64): void {
  const length = readLength()
  if (length < 0) return
  const at = fieldPosition()
  enqueue(paths!, at, length, bytes, stamp)
  enqueue(prefixes!, at, prefixLength(at, length), bytes, stamp)
  skip(length)
}

/** The length of the first `depth` components, scanning 16 bytes at a time. */
function prefixLength(at: u32, length: u32): u32 {
  let before = depth
  for (let i: u32 = 0; i < length; i += 16) {
    let slashes = <u32>i8x16.bitmask(i8x16.eq(v128.load(at + i), i8x16.splat(0x2f)))
    const count = popcnt(slashes)
    if (count <= before) {
      before -= count
      continue
    }
    for (; before > 0; before--) slashes &= slashes - 1
    // Slashes after the end of the path do not count.
    return min(i + ctz(slashes), length)
  }
  return length
}

function multi(bytes: u32): void {
  const stamp = ++stamps
  const end = fieldsEnd()
  for (let count = int(); count > 0; count--) {
    const type = int()
    const length = max(readLength(), 0)
    const next = fieldPosition() + length
    if (type == -1 && length != 4) {
      // A failed operation may retain its original body, because ZooKeeper rewrites the type in memory before logging.
      enqueue(failedOps!, fieldPosition(), 0, bytes, 0)
      operation(type)
    } else if (type != 14 && type != -11 && bodyKindAt(type, fieldPosition(), next, i32.MAX_VALUE) == 0) {
      openFields(fieldPosition(), next)
      body(type, bytes, stamp)
      operation(type)
    } else operation(FIRST_TYPE + UNKNOWN)
    openFields(next, end)
  }
}

function operation(type: i32): void {
  const count = types + (type - FIRST_TYPE) * TYPE_BYTES
  store<u64>(count, load<u64>(count, 16) + 1, 16)
}

/** The old format, a bare digest (12 bytes, version 2) and a truncated list all have no paths. */
function closeSession(bytes: u32): void {
  const start = fieldPosition()
  if (bytesLeft() < 4 || (bytesLeft() == 12 && bswap<u32>(load<u32>(start)) == 2)) return
  const count = int()
  for (let i = 0; i < count; i++) {
    const length = readLength()
    if (length == BAD_FIELD_LENGTH) return
    skip(max(length, 0))
  }
  const stamp = count > 1 ? ++stamps : 0
  openFields(start + 4, fieldsEnd())
  for (let i = 0; i < count; i++) path(bytes, stamp)
}
