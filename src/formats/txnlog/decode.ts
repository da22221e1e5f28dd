/*
 * payload => TxnHeader body [TxnDigest] [anything]                  SerializeUtils.deserializeTxn; 3.4 to 3.9
 *   TxnHeader => clientId:long cxid:int zxid:long time:long type:int
 *   TxnDigest => version:int treeDigest:long                        3.6+, not marked by any flag
 *
 * delete, deleteContainer => path:ustring                           DeleteTxn; deleteContainer 3.5.1+, TTL nodes too
 * setData, reconfig       => path:ustring data:buffer version:int   SetDataTxn; reconfig 3.5+ writes version -1
 * setACL                  => path:ustring acls version:int          SetACLTxn
 * check                   => path:ustring version:int               CheckVersionTxn, only inside multi
 *
 * txn/ has the other bodies.
 */
import { FormatError } from '../errors.ts'
import { type JuteReader, juteReader } from '../jute/reader.ts'
import { FIELD } from './fields.ts'
import { OP } from './ops.ts'
import type { RecordBatch } from './scan.ts'
import { readAcls } from './txn/acl.ts'
import { readCreate, readCreateContainer, readCreateTtl } from './txn/create.ts'
import { readMulti } from './txn/multi.ts'
import { BARE_CLOSE_SESSION, readCloseSession } from './txn/session.ts'
import type { CloseSessionTxn, Txn, TxnBody, TxnHeader } from './types.ts'

export const TXN_HEADER_BYTES = 32
export const DIGEST_BYTES = 12

/**
 * Decodes the payload in [from, to) of `input`. Byte fields are views into `input`. Throws FormatError if the body does
 * not match its type.
 */
export function decodeTxn(input: Uint8Array, from = 0, to = input.length): Txn {
  const reader = juteReader(input, from, to)
  const header = readHeader(reader)
  const body = topLevelBody(header.type, input, reader, to)
  const digest = reader.remaining < DIGEST_BYTES ? null : { version: reader.int(), value: reader.long() }
  return { header, body, digest, trailing: reader.bytes(reader.remaining) }
}

/** Decodes a record of a batch. */
export function txnAt({ bytes, table }: RecordBatch, row: number): Txn {
  const payload = table[2 * row]! + FIELD.session
  return decodeTxn(bytes, payload, payload + table[2 * row + 1]!)
}

function readHeader(input: JuteReader): TxnHeader {
  return { session: input.long(), cxid: input.int(), zxid: input.long(), timeMs: input.long(), type: input.int() }
}

function readBody(type: number, input: JuteReader): TxnBody {
  switch (type) {
    case OP.create:
      return readCreate(input, true)
    case OP.create2:
      return readCreate(input, false)
    case OP.createContainer:
      return readCreateContainer(input)
    case OP.createTTL:
      return readCreateTtl(input)
    case OP.delete:
    case OP.deleteContainer:
      return { kind: 'delete', path: input.buffer() }
    case OP.setData:
    case OP.reconfig:
      return { kind: 'setData', path: input.buffer(), data: input.buffer(), version: input.int() }
    case OP.setACL:
      return { kind: 'setACL', path: input.buffer(), acl: readAcls(input), version: input.int() }
    case OP.check:
      return { kind: 'check', path: input.buffer(), version: input.int() }
    case OP.multi:
      return readMulti(input, readBody)
    case OP.createSession:
      return { kind: 'createSession', timeoutMs: input.int() }
    case OP.error:
      return { kind: 'error', code: input.int() }
    default:
      return { kind: 'unknown', bytes: input.bytes(input.remaining) }
  }
}

function topLevelBody(type: number, input: Uint8Array, reader: JuteReader, to: number): TxnBody {
  if (type === OP.closeSession) return closeSession(input, reader, to)
  // A check is valid only inside a multi. The server rejects it as a top-level record.
  if (type === OP.check) return { kind: 'unknown', bytes: reader.bytes(reader.remaining) }
  return readBody(type, reader)
}

/** The remaining length determines the format; see txn/session.ts. */
function closeSession(input: Uint8Array, after: JuteReader, to: number): CloseSessionTxn {
  if (after.remaining === 0 || isBareDigest(input, after.at, to)) return BARE_CLOSE_SESSION
  const reader = juteReader(input, after.at, to)
  try {
    const body = readCloseSession(reader)
    after.bytes(reader.at - after.at)
    return body
  } catch (error) {
    if (!(error instanceof FormatError)) throw error
    // The server treats a truncated list as absent.
    return BARE_CLOSE_SESSION
  }
}

function isBareDigest(input: Uint8Array, from: number, to: number): boolean {
  return to - from === DIGEST_BYTES && juteReader(input, from, to).int() === 2
}
