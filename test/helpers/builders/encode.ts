/*
 * Encodes znodes and transactions. The inverse of txnlog/decode.ts: Util.marshallTxnEntry, FileTxnLog.append.
 *
 *   file   => magic:int("ZKLG") version:int(2) dbid:long record*
 *   record => crc:long len:int payload:byte[len] 'B'                crc: Adler-32 of the payload, zero-extended
 */
import { adler32 } from '../../../src/formats/checksum/adler32.ts'
import { type JuteWriter, juteWriter } from '../../../src/formats/jute/writer.ts'
import type { SnapshotNode } from '../../../src/formats/snapshot/node.ts'
import { writeAcls } from '../../../src/formats/txnlog/txn/acl.ts'
import type {
  CheckTxn,
  CloseSessionTxn,
  CreateContainerTxn,
  CreateTtlTxn,
  CreateTxn,
  MultiTxn,
  SetAclTxn,
  SetDataTxn,
  Txn,
  TxnBody,
} from '../../../src/formats/txnlog/types.ts'

const END_MARK = Uint8Array.of(0x42)

/**
 * Encodes a payload. `encodeTxn(decodeTxn(bytes))` is identical for everything that a server writes. Other readable
 * input is normalized: a boolean above 1 becomes 1, and a count below -1 becomes 0.
 */
export function encodeTxn({ header, body, digest, trailing }: Txn): Uint8Array {
  const output = juteWriter()
  output.long(header.session)
  output.int(header.cxid)
  output.long(header.zxid)
  output.long(header.timeMs)
  output.int(header.type)
  writeBody(output, body)
  if (digest !== null) {
    output.int(digest.version)
    output.long(digest.value)
  }
  output.bytes(trailing)
  return output.result()
}

/** Frames a payload with its checksum, length and end marker. The result has `payload.length + 13` bytes. */
export function encodeRecord(payload: Uint8Array): Uint8Array {
  const output = juteWriter()
  output.long(BigInt(adler32(payload)))
  output.buffer(payload)
  output.bytes(END_MARK)
  return output.result()
}

/** Encodes only the body, which is how a multi stores its operations. */
export function encodeBody(body: TxnBody): Uint8Array {
  const output = juteWriter()
  writeBody(output, body)
  return output.result()
}

function writeBody(output: JuteWriter, body: TxnBody): void {
  switch (body.kind) {
    case 'create':
    case 'createContainer':
    case 'createTTL':
      return writeCreate(output, body)
    case 'delete':
      return output.buffer(body.path)
    case 'setData':
      return writeSetData(output, body)
    case 'setACL':
      return writeSetAcl(output, body)
    case 'check':
      return writeCheck(output, body)
    case 'multi':
      return writeMulti(output, body)
    case 'createSession':
      return output.int(body.timeoutMs)
    case 'closeSession':
      return writeCloseSession(output, body)
    case 'error':
      return output.int(body.code)
    case 'unknown':
      return output.bytes(body.bytes)
  }
}

function writeCreate(output: JuteWriter, txn: CreateTxn | CreateContainerTxn | CreateTtlTxn): void {
  output.buffer(txn.path)
  output.buffer(txn.data)
  writeAcls(output, txn.acl)
  if (txn.kind === 'create') output.boolean(txn.ephemeral)
  if (txn.parentCversion !== null) output.int(txn.parentCversion)
  if (txn.kind === 'createTTL') output.long(txn.ttlMs)
}

function writeMulti(output: JuteWriter, { ops }: MultiTxn): void {
  output.count(ops === null ? null : ops.length)
  for (const { type, data } of ops ?? []) {
    output.int(type)
    output.buffer(data)
  }
}

function writeSetData(output: JuteWriter, { path, data, version }: SetDataTxn): void {
  output.buffer(path)
  output.buffer(data)
  output.int(version)
}

function writeSetAcl(output: JuteWriter, { path, acl, version }: SetAclTxn): void {
  output.buffer(path)
  writeAcls(output, acl)
  output.int(version)
}

function writeCheck(output: JuteWriter, { path, version }: CheckTxn): void {
  output.buffer(path)
  output.int(version)
}

function writeCloseSession(output: JuteWriter, { paths, hasBody }: CloseSessionTxn): void {
  if (!hasBody) return
  output.count(paths === null ? null : paths.length)
  for (const path of paths ?? []) output.buffer(path)
}

export function writeNode(output: JuteWriter, { path, data, aclRef, stat }: SnapshotNode): void {
  output.buffer(path)
  output.buffer(data)
  output.long(aclRef)
  output.long(stat.czxid)
  output.long(stat.mzxid)
  output.long(stat.ctimeMs)
  output.long(stat.mtimeMs)
  output.int(stat.version)
  output.int(stat.cversion)
  output.int(stat.aversion)
  output.long(stat.ephemeralOwner)
  output.long(stat.pzxid)
}

/** Shared between calls, because generators encode millions of znodes. */
let nodeOutput = juteWriter()

export function encodeNode(node: SnapshotNode): Uint8Array {
  if (nodeOutput.result().length > 1 << 16) nodeOutput = juteWriter()
  const start = nodeOutput.result().length
  writeNode(nodeOutput, node)
  return nodeOutput.result().subarray(start)
}
