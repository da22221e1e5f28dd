/*
 * The snapshot kernel: walks the node stream, one call per chunk.
 *
 *   nodes => (path:ustring node)* "/"                              DataTree.serializeNode; all releases
 *   node  => data:buffer acl:long stat                             DataNode.serialize
 *   stat  => czxid:long mzxid:long ctime:long mtime:long version:int cversion:int aversion:int
 *            ephemeralOwner:long pzxid:long                        StatPersisted, 60 bytes
 *
 * The read buffer is in this module's memory, so nothing is copied. Each znode gets six words in the table: the
 * positions of its path length, its data length and its ACL reference (the stat follows), its flags and depth, and a
 * 64-bit path hash. Znodes are in depth-first order, so the parent must be the previous znode or one of its ancestors,
 * and only the previous path is examined.
 *
 * Its oracle is test/helpers/oracles/kernels/snapshot.ts.
 */
import { isConfig, isSystem } from '../../../kernel/assembly/system-paths'
import { adler32 } from '../../../kernel/assembly/scan'
import { addToDigest, resetDigest } from './digest'

export { adler32 }
export { setTextStyle } from '../../../kernel/assembly/text-style'
export { changeJson, changeText, compareNodes } from './diff'
export { digestSum, asciiDigestSum } from './digest'
export { aclSlotAt, linesAt, lineStop, resetLines, setAcl, writeNodes } from './lines'
export { countQuiet, usageAt } from './usage'

/** Stop kinds; ../kernel.ts has the same list. */
const NEED_MORE: u32 = 0
const TABLE_FULL: u32 = 1
const END: u32 = 2
const BAD_PATH_LENGTH: u32 = 3
const NULL_PATH: u32 = 4
const BAD_DATA_LENGTH: u32 = 5

/** Flags; ../kernel.ts has the same list. */
const PARENT_NOT_OPEN: u32 = 1
const OVER_LIMIT: u32 = 2
const NO_SLASH: u32 = 4
const SYSTEM: u32 = 8
const OWNED: u32 = 16
const FIRST_USE: u32 = 32

/** Direct-mapped caches of the ACL references and owners seen so far. */
const SEEN_BITS: u32 = 12
const seenAcls: usize = memory.data(8 << 12, 8)
const seenOwners: usize = memory.data(8 << 12, 8)

export let stopKind: u32 = 0
export let stopAt: u32 = 0
/** The highest czxid, mzxid or pzxid so far, excluding /zookeeper/config. */
export let maxZxid: i64 = i64.MIN_VALUE
/** The latest ctime or mtime of the same znodes, in ms since 1970. */
export let maxTimeMs: i64 = i64.MIN_VALUE

/** Grows the memory to at least `bytes`. Returns false if that fails. */
export function reserve(bytes: u32): bool {
  // Vector loads read up to 32 bytes past the last used byte.
  const pages = <i32>((<u64>bytes + 32 + 0xffff) >> 16) - memory.size()
  return pages <= 0 || memory.grow(pages) >= 0
}

/** Starts a new snapshot. */
export function begin(): void {
  maxZxid = i64.MIN_VALUE
  maxTimeMs = i64.MIN_VALUE
  resetDigest()
  memory.fill(seenAcls, 0, 8 << SEEN_BITS)
  memory.fill(seenOwners, 0, 8 << SEEN_BITS)
  // Slot 0 must not appear to contain reference 0. The value 1 hashes to another slot.
  store<u64>(seenAcls, 1)
}

/**
 * Frames the znodes in [from, to). A string longer than `maxLength` is invalid, and one longer than `limit` is too long for
 * a server. `before` is the start of the previous znode, or 0. Writes at most `capacity` rows at `table` and returns
 * their count.
 */
export function frame(
  from: u32,
  to: u32,
  before: u32,
  limit: u32,
  maxLength: u32,
  digest: bool,
  table: u32,
  capacity: u32,
): u32 {
  let at = from
  let rows: u32 = 0
  let kind = TABLE_FULL
  let zxids = i64x2.splat(maxZxid)
  let times = i64x2.splat(maxTimeMs)
  let last = zxids
  while (rows < capacity) {
    if (to - at < 4) {
      kind = NEED_MORE
      break
    }
    const pathLength = bswap<u32>(load<u32>(at))
    if (pathLength > maxLength) {
      kind = pathLength == 0xffffffff ? NULL_PATH : BAD_PATH_LENGTH
      break
    }
    const path = at + 4
    // Computed in 64 bits, because the sum may exceed the address space.
    if (<u64>path + pathLength > <u64>to) {
      kind = NEED_MORE
      break
    }
    if (pathLength == 1 && load<u8>(path) == 0x2f) {
      kind = END
      break
    }
    const dataAt = path + pathLength
    if (to - dataAt < 4) {
      kind = NEED_MORE
      break
    }
    let dataLength = bswap<u32>(load<u32>(dataAt))
    if (dataLength == 0xffffffff) dataLength = 0
    if (dataLength > maxLength) {
      kind = BAD_DATA_LENGTH
      break
    }
    if (<u64>dataAt + 4 + dataLength + 68 > <u64>to) {
      kind = NEED_MORE
      break
    }
    const aclAt = dataAt + 4 + dataLength
    const statAt = aclAt + 8

    findSlashes(path, pathLength)
    let flags: u32 = 0
    if (slashes == 0) {
      if (pathLength > 0) flags = NO_SLASH
    } else if (!isOpen(path, lastSlash, before)) flags = PARENT_NOT_OPEN
    if (isSystem(path, pathLength)) flags |= SYSTEM
    const owner = load<u64>(statAt, 44)
    if (owner != 0) flags |= OWNED | markSeen(seenOwners, owner)
    flags |= markSeen(seenAcls, load<u64>(aclAt))
    if (pathLength > limit || dataLength > limit) flags |= OVER_LIMIT

    // czxid and mzxid, ctime and mtime, ephemeralOwner and pzxid
    if (!isConfig(path, pathLength)) {
      zxids = laneMax(zxids, v128.load(statAt))
      times = laneMax(times, v128.load(statAt, 16))
      last = laneMax(last, v128.load(statAt, 44))
    }

    if (digest && !(flags & SYSTEM)) addToDigest(path, pathLength, dataAt + 4, dataLength, statAt)
    const row = table + rows * 24
    store<u32>(row, at)
    store<u32>(row, dataAt, 4)
    store<u32>(row, aclAt, 8)
    hash(path, pathLength, row + 16)
    store<u32>(row, (slashes << 8) | flags, 12)
    rows++
    before = at
    at = statAt + 60
  }
  const zxid = i64x2.extract_lane(last, 1)
  maxZxid = max(max(i64x2.extract_lane(zxids, 0), i64x2.extract_lane(zxids, 1)), zxid)
  maxTimeMs = max(i64x2.extract_lane(times, 0), i64x2.extract_lane(times, 1))
  stopKind = kind
  stopAt = at
  return rows
}

/** Caches `value`, and returns FIRST_USE if it was not cached yet. */
// @ts-ignore: decorator
@inline
function markSeen(cache: usize, value: u64): u32 {
  const slot = cache + (<u32>((value * 0x9e3779b97f4a7c15) >>> (64 - SEEN_BITS)) << 3)
  if (load<u64>(slot) == value) return 0
  store<u64>(slot, value)
  return FIRST_USE
}

/** The lane-wise maximum of two pairs of longs. `stored` is big-endian, as in the file. */
// @ts-ignore: decorator
@inline
function laneMax(a: v128, stored: v128): v128 {
  const b = v128.shuffle<u8>(stored, stored, 7, 6, 5, 4, 3, 2, 1, 0, 15, 14, 13, 12, 11, 10, 9, 8)
  return v128.bitselect(a, b, i64x2.gt_s(a, b))
}

/** Whether the first `length` bytes of `path` name the znode at `before` or one of its ancestors. */
function isOpen(path: u32, length: u32, before: u32): bool {
  if (before == 0) return false
  const beforeLength = bswap<u32>(load<u32>(before))
  if (beforeLength < length) return false
  const other = before + 4
  if (length < 16) {
    const same = i8x16.bitmask(i8x16.eq(v128.load(path), v128.load(other)))
    if ((~same & ((1 << length) - 1)) != 0) return false
  } else {
    // The last vector overlaps the previous one.
    for (let at: u32 = 0; at + 16 < length; at += 16) {
      if (v128.any_true(v128.xor(v128.load(path + at), v128.load(other + at)))) return false
    }
    if (v128.any_true(v128.xor(v128.load(path + length - 16), v128.load(other + length - 16)))) return false
  }
  return beforeLength == length || load<u8>(other + length) == 0x2f
}

/** The results of `findSlashes`: the number of slashes and the index of the last. */
let slashes: u32 = 0
let lastSlash: u32 = 0

function findSlashes(path: u32, length: u32): void {
  const slash = i8x16.splat(0x2f)
  let count: u32 = 0
  let last: u32 = 0
  for (let at: u32 = 0; at < length; at += 16) {
    let bits = <u32>i8x16.bitmask(i8x16.eq(v128.load(path + at), slash))
    const left = length - at
    if (left < 16) bits &= (1 << left) - 1
    if (bits == 0) continue
    count += popcnt(bits)
    last = at + 31 - clz(bits)
  }
  slashes = count
  lastSlash = last
}

/** Hashes eight bytes per step. */
function hash(path: u32, length: u32, to: u32): void {
  let hash: u64 = 0x9e3779b97f4a7c15 ^ <u64>length
  let at = path
  const end = path + length
  for (; end - at >= 8; at += 8) hash = mix(hash ^ load<u64>(at))
  store<u64>(to, mix(hash ^ (load<u64>(at) & ((<u64>1 << ((end - at) << 3)) - 1))))
}

/**
 * The finalizer of MurmurHash3. Equal hashes are treated as a duplicate path, so every step must mix fully. A single
 * multiplication would leave a difference in the highest byte in place, where the next digits of a numbered name could
 * cancel it.
 */
// @ts-ignore: decorator
@inline
function mix(value: u64): u64 {
  value = (value ^ (value >>> 33)) * 0xff51afd7ed558ccd
  value = (value ^ (value >>> 33)) * 0xc4ceb9fe1a85ec53
  return value ^ (value >>> 33)
}
