/*
 * Applies operations to znodes: DataTree.createNode, deleteNode, setData and setACL. The rules differ by release, as
 * ../../rules.ts explains.
 *
 * One case is simpler than in the server. An ephemeral that is replaced as an orphan (or, up to 3.5.4, deleted without
 * a parent) leaves its session's list. The server keeps it there, and may delete that path again with the session.
 */
import { convertAcl, detachAcl, attachAcl, releaseAcl, useAcl } from './acls'
import { hash } from './hash'
import { acl, aclLength, data, dataLength, nameStart, path, pathLength } from './operand'
import { ACL, AVERSION, CTIME, CVERSION, CZXID, MTIME, MZXID, OWNER, PARENT, PZXID, STAT, VERSION } from './layout'
import { find, findPath } from './lookup'
import { updateDigest, insert, isAclUndefined, registerOwner, remove, subtractValueSize, storeValue } from './rows'

export const OK: u32 = 0
export const NO_NODE: u32 = 1
export const NODE_EXISTS: u32 = 2
/** The operation is undecodable or has an invalid path. */
export const BAD: u32 = 3

/** The rule flags. ../../rules.ts has the same values. */
const CVERSION_UP: u32 = 1
const PARENT_FIRST: u32 = 2
const EXISTS_BY_PATH: u32 = 4
const ACL_FIRST: u32 = 8
const ACL_REPAIR: u32 = 16
export const CREATE2_IN_MULTI: u32 = 32
export const CLOSE_LIST: u32 = 64
export const CONTAINERS: u32 = 128
const ADJUST_ALL: u32 = 256
export const CLOSE_BY_FLAG: u32 = 512
export const OWN_LIST_IDS: u32 = 1024

export let rules: u32 = 0

/** The zxid of the first transaction that would fail on a server that looks up ACLs, or 0 if there is none. */
export let listMissingAt: i64 = 0

/** File offset of address 0, and the file's number. */
let base: u64 = 0
let source: u32 = 0

let zxid: i64 = 0
/** In stored byte order (big-endian). */
let rawZxid: i64 = 0
let rawTime: i64 = 0

export function setRules(value: u32): void {
  rules = value
}

export function openNodes(): void {
  listMissingAt = 0
}

export function setSource(number: u32, offset: u64): void {
  source = number
  base = offset
}

/** Sets the zxid and time of the current transaction, in stored byte order. */
export function setTxn(storedZxid: i64, storedTime: i64): void {
  rawZxid = storedZxid
  zxid = bswap<i64>(storedZxid)
  rawTime = storedTime
}

function setLong(row: u32, field: u32, value: i64): void {
  store<i64>(row + field, bswap<i64>(value))
}

// @ts-ignore: decorator
@inline
function long(row: u32, field: u32): i64 {
  return bswap<i64>(load<i64>(row + field))
}

// @ts-ignore: decorator
@inline
function checkAclDefined(row: u32): void {
  if (isAclUndefined(row) && listMissingAt == 0) listMissingAt = zxid
}

/** DataTree.createNode. For type create (`isPlainCreate`), it also applies setCversionPzxid after NodeExists. */
export function create(owner: i64, parentCversion: i32, isPlainCreate: bool): u32 {
  const name = nameStart()
  if (name == 0) return BAD
  const parent = findPath(path, name - 1 - path)
  if (parent == 0) return NO_NODE
  checkAclDefined(parent)
  let list: u32 = 0
  if (rules & ACL_FIRST) list = convertAcl(acl, aclLength)
  const h = hash(path, pathLength)
  const found = find(path, pathLength, h)
  const child = found != 0 && load<u32>(found + PARENT) == parent
  if (rules & EXISTS_BY_PATH ? found != 0 : child) {
    if (rules & ACL_REPAIR) {
      detachAcl(load<u32>(found + ACL))
      store<u32>(found + ACL, list)
      attachAcl(list)
    }
    if (isPlainCreate || rules & ADJUST_ALL) raiseCversion(parent, parentCversion)
    return NODE_EXISTS
  }
  if (rules & CVERSION_UP) raiseCversion(parent, parentCversion)
  else {
    setCversion(parent, parentCversion)
    updateDigest(parent)
  }
  if (!(rules & ACL_FIRST)) list = convertAcl(acl, aclLength)
  // An orphan is replaced, and its ACL stays counted.
  if (found != 0) {
    useAcl(load<u32>(found + ACL))
    remove(found, path, pathLength, h)
  }
  const row = insert(parent, path, pathLength, h, list)
  memory.fill(row + STAT, 0, 60)
  store<i64>(row + CZXID, rawZxid)
  store<i64>(row + MZXID, rawZxid)
  store<i64>(row + PZXID, rawZxid)
  store<i64>(row + CTIME, rawTime)
  store<i64>(row + MTIME, rawTime)
  setLong(row, OWNER, owner)
  registerOwner(row)
  storeValue(row, path, pathLength, data, dataLength, base + data, source)
  return OK
}

/** Updates a parent's cversion and pzxid only if the cversion increases. -1 means the current cversion plus one. */
function raiseCversion(parent: u32, parentCversion: i32): void {
  const cversion = <i32>bswap<u32>(load<u32>(parent + CVERSION))
  if (parentCversion == -1) parentCversion = cversion + 1
  if (parentCversion <= cversion) return
  setCversion(parent, parentCversion)
  updateDigest(parent)
}

function setCversion(parent: u32, cversion: i32): void {
  if (cversion == -1) cversion = <i32>bswap<u32>(load<u32>(parent + CVERSION)) + 1
  store<u32>(parent + CVERSION, bswap<u32>(cversion))
  store<i64>(parent + PZXID, rawZxid)
}

/** DataTree.deleteNode for the current path operand. */
export function deleteNode(): u32 {
  const name = nameStart()
  if (name == 0) return BAD
  const parent = findPath(path, name - 1 - path)
  const h = hash(path, pathLength)
  if (rules & PARENT_FIRST) {
    if (parent == 0) return NO_NODE
    if (zxid > long(parent, PZXID)) {
      store<i64>(parent + PZXID, rawZxid)
      updateDigest(parent)
    }
    const row = find(path, pathLength, h)
    if (row == 0) return NO_NODE
    checkAclDefined(row)
    checkAclDefined(parent)
    remove(row, path, pathLength, h)
    return OK
  }
  const row = find(path, pathLength, h)
  if (row == 0) return NO_NODE
  remove(row, path, pathLength, h)
  if (parent == 0) return NO_NODE
  store<i64>(parent + PZXID, rawZxid)
  updateDigest(parent)
  return OK
}

/** DataTree.setData, also for reconfig. */
export function setData(version: i32): u32 {
  const row = findPath(path, pathLength)
  if (row == 0) return NO_NODE
  checkAclDefined(row)
  subtractValueSize(row)
  store<i64>(row + MTIME, rawTime)
  store<i64>(row + MZXID, rawZxid)
  store<u32>(row + VERSION, bswap<u32>(version))
  storeValue(row, path, pathLength, data, dataLength, base + data, source)
  return OK
}

/** DataTree.setACL. The old ACL is released before the new one is looked up, so an id may change. */
export function setAcl(version: i32): u32 {
  const row = findPath(path, pathLength)
  if (row == 0) return NO_NODE
  const old = load<u32>(row + ACL)
  releaseAcl(old)
  store<u32>(row + AVERSION, bswap<u32>(version))
  const list = convertAcl(acl, aclLength)
  detachAcl(old)
  attachAcl(list)
  store<u32>(row + ACL, list)
  updateDigest(row)
  return OK
}
