/*
 * Applies a transaction like a restoring server (FileTxnSnapLog.processTransaction, DataTree.processTxn). A fuzzy
 * snapshot already has changes of later transactions, so failures are expected. They are ignored and counted by kind.
 */
import { fieldPosition, int, bytesLeft, openFields, skip } from '../../../formats/kernel/assembly/fields'
import {
  BAD,
  CLOSE_BY_FLAG,
  CLOSE_LIST,
  CONTAINERS,
  create,
  CREATE2_IN_MULTI,
  deleteNode,
  NO_NODE,
  NODE_EXISTS,
  OK,
  rules,
  setAcl,
  setData,
  setTxn,
} from './nodes'
import { hasInt, readAcl, readData, readPath, readText, setPath } from './operand'
import { pathAt, writePath } from './paths'
import { unlinkEphemeral } from './rows'
import { firstEphemeral, putSession, removeSession } from './sessions'

/** ZooDefs.OpCode. OP in formats/txnlog/ops.ts has the same values. */
const enum Op {
  Create = 1,
  Delete = 2,
  SetData = 5,
  SetACL = 7,
  Check = 13,
  Multi = 14,
  Create2 = 15,
  Reconfig = 16,
  CreateContainer = 19,
  DeleteContainer = 20,
  CreateTTL = 21,
  Error = -1,
  CreateSession = -10,
  CloseSession = -11,
}

/** The ignored failures of the whole replay, by kind. */
export let ignoredNoNode: u32 = 0
export let ignoredNodeExists: u32 = 0
export let ignoredBad: u32 = 0
/** Operations of successful multis that were skipped because an earlier one is unreadable. */
export let ignoredRest: u32 = 0

let session: i64 = 0

export function openApply(): void {
  ignoredNoNode = ignoredNodeExists = ignoredBad = ignoredRest = 0
}

/**
 * DataTree.killSession: deletes the paths in the transaction, then the session's other ephemerals. A digest alone (12
 * bytes, version 2) is not a list, and a truncated list counts as absent (SerializeUtils.deserializeTxn).
 */
function closeSession(end: u32): void {
  const start = fieldPosition()
  const hasNoPathList = !hasInt() || (bytesLeft() == 12 && bswap<u32>(load<u32>(start)) == 2)
  if (!hasNoPathList) {
    let count = int()
    while (count > 0 && readText()) count--
    if (count > 0) openFields(end, end)
    else {
      const bodyEnd = fieldPosition()
      openFields(start, end)
      if (rules & CLOSE_LIST) {
        for (count = int(); count > 0; count--) countOutcome(readPath() ? deleteNode() : BAD)
      }
      openFields(bodyEnd, end)
    }
  } else if (rules & CLOSE_LIST && rules & CLOSE_BY_FLAG) openFields(end, end)
  if (!(rules & CLOSE_LIST) && rules & CLOSE_BY_FLAG) openFields(start, end)
  deleteRemainingEphemerals(session)
}

/** Deletes a row as a transaction of that zxid would. */
export function deleteRow(row: u32, zxid: i64): void {
  setTxn(bswap<i64>(zxid), 0)
  const length = writePath(row)
  setPath(pathAt(), length)
  deleteNode()
}

function deleteRemainingEphemerals(id: i64): void {
  for (let row = firstEphemeral(id); row != 0; row = firstEphemeral(id)) {
    const length = writePath(row)
    setPath(pathAt(), length)
    countOutcome(deleteNode())
    // An ephemeral whose parent is gone stays in the tree, but leaves its session.
    if (firstEphemeral(id) == row) unlinkEphemeral(row)
  }
}

function countOutcome(outcome: u32): void {
  if (outcome == NO_NODE) ignoredNoNode++
  else if (outcome == NODE_EXISTS) ignoredNodeExists++
  else if (outcome == BAD) ignoredBad++
}

/** Applies one operation. Its body must have been opened with openFields. */
function applyOperation(type: i32): u32 {
  switch (type) {
    case Op.Create:
    case Op.Create2: {
      if (!readPath() || !readData() || !readAcl() || bytesLeft() == 0) return BAD
      const ephemeral = load<u8>(fieldPosition()) != 0
      skip(1)
      if (type == Op.Create2 && !hasInt()) return BAD
      return create(ephemeral ? session : 0, hasInt() ? int() : -1, type == Op.Create)
    }
    case Op.CreateContainer: {
      if (!readPath() || !readData() || !readAcl() || !hasInt()) return BAD
      return create(i64.MIN_VALUE, int(), false)
    }
    case Op.CreateTTL: {
      if (!readPath() || !readData() || !readAcl() || bytesLeft() < 12) return BAD
      const cversion = int()
      const ttl = bswap<i64>(load<i64>(fieldPosition()))
      skip(8)
      return create(ttl | <i64>0xff00000000000000, cversion, false)
    }
    case Op.Delete:
    case Op.DeleteContainer:
      return readPath() ? deleteNode() : BAD
    case Op.SetData:
    case Op.Reconfig:
      return readPath() && readData() && hasInt() ? setData(int()) : BAD
    case Op.SetACL:
      return readPath() && readAcl() && hasInt() ? setAcl(int()) : BAD
    default:
      return OK
  }
}

/** Whether the release supports this type in a multi. At any other type, it drops the rest of the multi. */
function isSupportedInMulti(type: i32): bool {
  switch (type) {
    case Op.Create:
    case Op.Delete:
    case Op.SetData:
    case Op.Check:
      return true
    case Op.Create2:
      return (rules & CREATE2_IN_MULTI) != 0
    case Op.CreateContainer:
    case Op.DeleteContainer:
    case Op.CreateTTL:
      return (rules & CONTAINERS) != 0
    default:
      return false
  }
}

function multi(end: u32): void {
  const start = fieldPosition()
  const count = int()
  let failed = false
  for (let i = count; i > 0; i--) {
    if (int() == Op.Error) failed = true
    const length = int()
    if (length > 0) skip(length)
  }
  const bodyEnd = fieldPosition()
  let at = start + 4
  // If any operation failed, none is applied.
  for (let i = count; i > 0 && !failed; i--) {
    openFields(at, end)
    const type = int()
    const length = int()
    const body = fieldPosition()
    at = body + max<i32>(length, 0)
    if (length < 0 || !isSupportedInMulti(type)) {
      ignoredRest += i
      break
    }
    openFields(body, at)
    const result = applyOperation(type)
    countOutcome(result)
    if (result == BAD) {
      ignoredRest += i - 1
      break
    }
  }
  openFields(bodyEnd, end)
}

/** Applies the payload in [from, to), which `frame` accepted. Returns the end of its body; a digest may follow. */
export function applyTxn(from: u32, to: u32): u32 {
  session = bswap<i64>(load<i64>(from))
  setTxn(load<i64>(from, 12), load<i64>(from, 20))
  openFields(from + 32, to)
  const type = <i32>bswap<u32>(load<u32>(from, 28))
  switch (type) {
    case Op.Multi:
      multi(to)
      break
    case Op.CreateSession:
      putSession(session, int())
      break
    case Op.CloseSession:
      removeSession(session)
      closeSession(to)
      break
    case Op.Error:
      skip(4)
      break
    default:
      countOutcome(applyOperation(type))
  }
  return fieldPosition()
}
