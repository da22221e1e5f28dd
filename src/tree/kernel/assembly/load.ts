/*
 * The node stream of a snapshot:
 *
 *   node => path:ustring data:buffer acl:long czxid:long mzxid:long ctime:long mtime:long version:int cversion:int
 *           aversion:int ephemeralOwner:long pzxid:long                     DataTree.serializeNode, DataNode.serialize
 *   end  => ustring "/"
 */
import { isConfig } from '../../../formats/kernel/assembly/system-paths'
import { aclOfId, reserveAclId, useAcl } from './acls'
import { lookAheadNodes, NODE_TRAILER_BYTES } from './ahead'
import { copyShort, deallocate, allocate } from './heap'
import { hash, bytesEqual } from './hash'
import { ACL, CTIME, CZXID, MAX_NAME_BYTES, MTIME, MZXID, OWNER, PZXID, VERSION } from './layout'
import { find, findPath } from './lookup'
import { OWN_LIST_IDS, rules } from './nodes'
import { insert, registerOwner, remove, storeValue } from './rows'

/** Why `loadNodes` stopped. LOAD in ../tree-kernel.ts has the same values. */
const NEED_MORE: u32 = 0
const END: u32 = 1
const BAD_LENGTH: u32 = 2
const NO_PARENT: u32 = 3
const BAD_PATH: u32 = 4

export let loadStop: u32 = 0
/** The highest zxid in any stat except that of /zookeeper/config. It shows how far a fuzzy snapshot reached. */
export let highestZxid: i64 = 0
export let highestTime: i64 = 0

/** Caches the parent of the last node, because siblings are adjacent. */
let parent: u32 = 0
let parentPath: u32 = 0
let parentLength: u32 = 0
let parentBytes: u32 = 0

export function openLoad(): void {
  parent = 0
  parentLength = 0
  parentBytes = 4096
  parentPath = allocate(parentBytes)
  highestZxid = highestTime = 0
}

/**
 * Loads the nodes in [from, to), rejecting strings and buffers longer than `limit`. Returns the first address that was
 * not consumed (for END, the one after the marker), and sets loadStop to the reason for stopping.
 */
export function loadNodes(from: u32, to: u32, limit: u32, base: u64, source: u32): u32 {
  let at = from
  let warmTo = from
  while (true) {
    if (at >= warmTo) warmTo = lookAheadNodes(at, to)
    loadStop = NEED_MORE
    if (to - at < 4) return at
    const length = bswap<u32>(load<u32>(at))
    if (length > limit || length > MAX_NAME_BYTES) return stop(BAD_LENGTH, at)
    if (<u64>at + 4 + length > <u64>to) return at
    const path = at + 4
    if (length == 1 && load<u8>(path) == 0x2f) return stop(END, path + 1)
    let data = path + length
    if (to - data < 4) return at
    const dataLength = <i32>bswap<u32>(load<u32>(data))
    data += 4
    if (dataLength != -1 && <u32>dataLength > limit) return stop(BAD_LENGTH, data - 4)
    const rest = data + max<i32>(dataLength, 0)
    if (<u64>data + max<i32>(dataLength, 0) + NODE_TRAILER_BYTES > <u64>to) return at

    const parentRow = parentOf(path, length)
    if (parentRow == 0 && length > 0) return stop(loadStop, at)
    const h = hash(path, length)
    const acl = aclOfId(bswap<i64>(load<i64>(rest)))
    useAcl(acl)
    if (rules & OWN_LIST_IDS) reserveAclId(acl)
    // A repeated path replaces the first, whose ACL stays counted.
    const found = find(path, length, h)
    if (found != 0) {
      if (length == 0) return stop(BAD_PATH, at)
      if (parent == found) parent = 0
      useAcl(load<u32>(found + ACL))
      remove(found, path, length, h)
    }
    const row = insert(parentRow, path, length, h, acl)
    const stat = rest + 8
    v128.store(row + CZXID, v128.load(stat))
    v128.store(row + CTIME, v128.load(stat, 16))
    v128.store(row + VERSION, v128.load(stat, 32))
    store<i64>(row + OWNER, load<i64>(stat, 44))
    store<i64>(row + PZXID, load<i64>(stat, 52))
    registerOwner(row)
    storeValue(row, path, length, data, dataLength, base + data, source)
    at = rest + NODE_TRAILER_BYTES
    if (isConfig(path, length)) continue
    highestZxid = maxStoredLong(row + CZXID, highestZxid)
    highestZxid = maxStoredLong(row + MZXID, highestZxid)
    highestZxid = maxStoredLong(row + PZXID, highestZxid)
    highestTime = maxStoredLong(row + CTIME, highestTime)
    highestTime = maxStoredLong(row + MTIME, highestTime)
  }
}

// @ts-ignore: decorator
@inline
function maxStoredLong(at: u32, current: i64): i64 {
  const value = bswap<i64>(load<i64>(at))
  return value > current ? value : current
}

function stop(kind: u32, at: u32): u32 {
  loadStop = kind
  return at
}

/** Returns the parent row of a path, or 0 with loadStop set. The root also gives 0. */
function parentOf(path: u32, length: u32): u32 {
  if (length == 0) return 0
  let end = path + length
  while (end > path && load<u8>(end - 1) != 0x2f) end--
  if (end == path) {
    loadStop = BAD_PATH
    return 0
  }
  const size = end - 1 - path
  if (parent != 0 && size == parentLength && bytesEqual(path, parentPath, size)) return parent
  const found = findPath(path, size)
  if (found == 0) {
    loadStop = NO_PARENT
    return 0
  }
  if (size > parentBytes) {
    deallocate(parentPath, parentBytes)
    parentBytes = size << 1
    parentPath = allocate(parentBytes)
  }
  copyShort(parentPath, path, size)
  parentLength = size
  parent = found
  return found
}
