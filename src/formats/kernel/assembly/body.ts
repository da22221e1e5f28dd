/*
 * Checks, without decoding, whether a server would accept the body of a record. It follows
 * SerializeUtils.deserializeTxn for every type of 3.4 to 3.10.
 *
 *   create, create2   path:ustring data:buffer acl:vector<ACL> ephemeral:boolean [parentCVersion:int]   (create: V0 without)
 *   createContainer   path data acl parentCVersion:int
 *   createTTL         path data acl parentCVersion:int ttl:long
 *   delete, deleteContainer  path
 *   setData, reconfig path data version:int
 *   setACL            path acl version:int
 *   multi             vector<{type:int data:buffer}>
 *   createSession     timeOut:int
 *   error             err:int
 *   closeSession      [paths:vector<ustring>]        a body that ends too early counts as none
 *
 * All readers ignore anything after the body, such as a digest.
 */
const OK: u32 = 0
const SHORT_BODY: u32 = 6
const BAD_INNER_LENGTH: u32 = 7
const UNKNOWN_TYPE: u32 = 8

/** The stop kind of the last failed step. */
let problem: u32 = 0

/** 0 when the server decodes the payload, else the stop kind. */
export function bodyKind(payload: u32, length: u32, limit: u32): u32 {
  if (length < 32) return SHORT_BODY
  const type = <i32>bswap<u32>(load<u32>(payload, 28))
  // A check (13) is valid only inside a multi.
  if (type == 13) return UNKNOWN_TYPE
  return bodyKindAt(type, payload + 32, payload + length, limit)
}

/** Like `bodyKind`, for the body in [from, to) of a record or a multi operation. */
export function bodyKindAt(type: i32, from: u32, to: u32, limit: u32): u32 {
  let at = from
  switch (type) {
    case 1: // create; without parentCVersion it is read as V0
    case 15:
    case 19:
    case 21:
      at = skipSized(at, to, limit)
      if (at != 0) at = skipSized(at, to, limit)
      if (at != 0) at = acl(at, to, limit)
      if (at != 0) at = skipFixed(at, to, type == 1 ? 1 : type == 15 ? 5 : type == 19 ? 4 : 12)
      break
    case 2:
    case 20:
      at = skipSized(at, to, limit)
      break
    case 5:
    case 16:
      at = skipSized(at, to, limit)
      if (at != 0) at = skipSized(at, to, limit)
      if (at != 0) at = skipFixed(at, to, 4)
      break
    case 7:
      at = skipSized(at, to, limit)
      if (at != 0) at = acl(at, to, limit)
      if (at != 0) at = skipFixed(at, to, 4)
      break
    case 13:
      at = skipSized(at, to, limit)
      if (at != 0) at = skipFixed(at, to, 4)
      break
    case 14:
      at = multi(at, to, limit)
      break
    case -1:
    case -10:
      at = skipFixed(at, to, 4)
      break
    case -11:
      return closeSessionKind(at, to, limit)
    default:
      return UNKNOWN_TYPE
  }
  return at != 0 ? OK : problem
}

/**
 * A lone digest (closeSessionTxn.enabled=false) is also parsed as a path list, which is truncated or has a bad length.
 */
function closeSessionKind(at: u32, end: u32, limit: u32): u32 {
  if (end - at < 4) return OK
  let count = <i32>bswap<u32>(load<u32>(at))
  at += 4
  while (count-- > 0 && at != 0) at = skipSized(at, end, limit)
  return at != 0 || problem == SHORT_BODY ? OK : problem
}

function multi(at: u32, end: u32, limit: u32): u32 {
  if (end - at < 4) return failed(SHORT_BODY)
  let count = <i32>bswap<u32>(load<u32>(at))
  at += 4
  while (count-- > 0 && at != 0) {
    at = skipFixed(at, end, 4)
    if (at != 0) at = skipSized(at, end, limit)
  }
  return at
}

function acl(at: u32, end: u32, limit: u32): u32 {
  if (end - at < 4) return failed(SHORT_BODY)
  let count = <i32>bswap<u32>(load<u32>(at))
  at += 4
  while (count-- > 0 && at != 0) {
    at = skipFixed(at, end, 4)
    if (at != 0) at = skipSized(at, end, limit)
    if (at != 0) at = skipSized(at, end, limit)
  }
  return at
}

/** Skips a string or buffer: its length (-1 for null), then its bytes. */
// @ts-ignore: decorator
@inline
function skipSized(at: u32, end: u32, limit: u32): u32 {
  if (end - at < 4) return failed(SHORT_BODY)
  const length = bswap<u32>(load<u32>(at))
  if (length == 0xffffffff) return at + 4
  // Read as unsigned, a negative length exceeds any limit.
  if (length > limit) return failed(BAD_INNER_LENGTH)
  return skipFixed(at + 4, end, length)
}

// @ts-ignore: decorator
@inline
function skipFixed(at: u32, end: u32, bytes: u32): u32 {
  return end - at < bytes ? failed(SHORT_BODY) : at + bytes
}

function failed(kind: u32): u32 {
  problem = kind
  return 0
}
