/*
 * payload => TxnHeader body [TxnDigest] [anything]                  SerializeUtils.deserializeTxn; 3.4 to 3.9
 *   TxnHeader => clientId:long cxid:int zxid:long time:long type:int
 *   TxnDigest => version:int treeDigest:long                        3.6+, not marked by any flag
 *
 * delete, deleteContainer => path:ustring                           DeleteTxn; deleteContainer 3.5.1+, TTL nodes too
 * setData, reconfig       => path:ustring data:buffer version:int   SetDataTxn; reconfig 3.5+ writes version -1
 * setACL                  => path:ustring acls version:int          SetACLTxn
 * check                   => path:ustring version:int               CheckVersionTxn, only inside multi
 * create, create2         => path:ustring data:buffer acls ephemeral:boolean [parentCVersion:int]
 *                            CreateTxn; without the last field CreateTxnV0 (3.3, type create only)
 * createContainer         => path data acls parentCVersion:int      CreateContainerTxn, 3.5.1+
 * createTTL               => as createContainer, then ttl:long      CreateTTLTxn, 3.5.3+
 * multi                   => count:int (type:int data:buffer)*      MultiTxn, Txn; 3.4+; count -1: null
 * createSession           => timeOut:int                            CreateSessionTxn
 * closeSession            => [paths2Delete:vector<ustring>]         CloseSessionTxn, 3.6+ (closeSessionTxn.enabled)
 * error                   => err:int                                ErrorTxn
 */

import { attemptUnless } from '../../support/errors.ts'
import { FormatError } from '../errors.ts'
import { JuteReader, juteReader } from '../jute/reader.ts'
import { INT_BYTES } from '../jute/sizes.ts'
import { DIGEST_VERSION, OP, RECORD_HEAD_BYTES } from './ops.ts'
import type { RecordBatch } from './scan.ts'
import { readAcls } from './txn/acl.ts'
import type { CloseSessionTxn, SubTxn, Txn, TxnBody, TxnHeader } from './types.ts'

export const DIGEST_BYTES = 12
const NO_BYTES = new Uint8Array()
const BARE_CLOSE_SESSION: CloseSessionTxn = { kind: 'closeSession', paths: null, hasBody: false }

/**
 * Decodes the payload in [from, to) of `input`. Byte fields are views into `input`. Throws FormatError if the body does
 * not match its type.
 */
export function decodeTxn(bytes: Uint8Array, from = 0, to = bytes.length): Txn {
  return readTxn(juteReader(bytes, from, to), bytes, to)
}

function readTxn(reader: JuteReader, bytes: Uint8Array, to: number): Txn {
  const header = readTxnHeader(reader)
  const body = readTopLevelBody(header.type, bytes, reader, to)
  const digest = reader.remaining < DIGEST_BYTES ? null : { version: reader.int(), value: reader.long() }
  return { header, body, digest, trailing: reader.remaining === 0 ? NO_BYTES : reader.bytes(reader.remaining) }
}

export function txnAt({ bytes, view, table }: RecordBatch, row: number): Txn {
  // The table has two words per record.
  const payloadAt = table[2 * row]! + RECORD_HEAD_BYTES
  const payloadEnd = payloadAt + table[2 * row + 1]!
  return readTxn(new JuteReader(bytes, view, payloadAt, payloadEnd), bytes, payloadEnd)
}

export function readTxnHeader(reader: JuteReader): TxnHeader {
  return { session: reader.long(), cxid: reader.int(), zxid: reader.long(), timeMs: reader.long(), type: reader.int() }
}

function readBody(type: number, reader: JuteReader): TxnBody {
  switch (type) {
    case OP.create:
    case OP.create2:
    case OP.createContainer:
    case OP.createTTL:
      return readCreate(type, reader)
    case OP.delete:
    case OP.deleteContainer:
      return { kind: 'delete', path: reader.buffer() }
    case OP.setData:
    case OP.reconfig:
      return { kind: 'setData', path: reader.buffer(), data: reader.buffer(), version: reader.int() }
    case OP.setACL:
      return { kind: 'setACL', path: reader.buffer(), acl: readAcls(reader), version: reader.int() }
    case OP.check:
      return { kind: 'check', path: reader.buffer(), version: reader.int() }
    case OP.multi:
      return { kind: 'multi', ops: reader.vector(readOperation) }
    case OP.createSession:
      return { kind: 'createSession', timeoutMs: reader.int() }
    case OP.error:
      return { kind: 'error', code: reader.int() }
    default:
      return { kind: 'unknown', bytes: reader.bytes(reader.remaining) }
  }
}

function readCreate(type: number, reader: JuteReader): TxnBody {
  const path = reader.buffer()
  const data = reader.buffer()
  const acl = readAcls(reader)
  if (type === OP.createContainer) return { kind: 'createContainer', path, data, acl, parentCversion: reader.int() }
  if (type === OP.createTTL) {
    return { kind: 'createTTL', path, data, acl, parentCversion: reader.int(), ttlMs: reader.long() }
  }
  const ephemeral = reader.boolean()
  // A create in the format of 3.3 (CreateTxnV0) ends before this field.
  const parentCversion = type === OP.create && reader.remaining < INT_BYTES ? null : reader.int()
  return { kind: 'create', path, data, acl, ephemeral, parentCversion }
}

function readTopLevelBody(type: number, bytes: Uint8Array, reader: JuteReader, to: number): TxnBody {
  if (type === OP.closeSession) return readCloseSession(bytes, reader, to)
  // A check is valid only inside a multi. The server rejects it as a top-level record.
  if (type === OP.check) return { kind: 'unknown', bytes: reader.bytes(reader.remaining) }
  return readBody(type, reader)
}

/**
 * The server uses its own settings to decide whether a closeSession has a list. Here the remaining length decides: the
 * rest of the payload is empty, a digest alone (12 bytes that start with version 2; two paths cannot fit in 12 bytes),
 * or a list followed by an optional digest.
 */
function readCloseSession(bytes: Uint8Array, reader: JuteReader, to: number): CloseSessionTxn {
  if (reader.remaining === 0 || isBareDigest(bytes, reader.at, to)) return BARE_CLOSE_SESSION
  // The list has a reader of its own, so that the payload's reader advances only if the list is complete.
  const listReader = juteReader(bytes, reader.at, to)
  try {
    const paths = listReader.vector(() => listReader.buffer())
    // Advance the payload's reader past the list.
    reader.bytes(listReader.at - reader.at)
    return { kind: 'closeSession', paths, hasBody: true }
  } catch (error) {
    if (!(error instanceof FormatError)) throw error
    // The server treats a truncated list as absent.
    return BARE_CLOSE_SESSION
  }
}

function isBareDigest(bytes: Uint8Array, from: number, to: number): boolean {
  return to - from === DIGEST_BYTES && juteReader(bytes, from, to).int() === DIGEST_VERSION
}

/**
 * In a failed multi, the failing operation has type -1 and its error code, and later ones have type -1 and code -2. A
 * member with a slower disk may store type -1 with the original body, which exceeds 4 bytes, for all operations.
 */
function readOperation(reader: JuteReader): SubTxn {
  const type = reader.int()
  const data = reader.buffer()
  const bytes = data ?? NO_BYTES
  // A failed operation with its original body cannot be decoded, and multis cannot be nested.
  const isUndecodable = (type === OP.error && bytes.length !== INT_BYTES) || type === OP.multi
  const body = isUndecodable ? undefined : attemptUnless(FormatError, () => readBody(type, reader.reread(bytes.length)))
  return { type, data, body: body ?? { kind: 'unknown', bytes } }
}
