/* The layout and operation types of transactions, and the operations that take effect. */

import type { TxnBody } from './types.ts'

// The bundler inlines these numbers into hot loops only if they are the first values of the module.

/** The checksum and the length, which precede the payload. */
export const RECORD_HEAD_BYTES = 12
/** The byte that follows the payload. */
export const END_MARK = 0x42
/** The bytes around the payload of a record: its head and its end mark. */
export const RECORD_OVERHEAD = 13

/**
 * The offsets of fields from the start of a record. `adler` is the lower half of the checksum, whose upper half is zero.
 *
 *   record => checksum:long length:int payload:byte[length] 'B'
 */
export const FIELD = { adler: 4, length: 8, session: 12, cxid: 20, zxid: 24, timeMs: 32, type: 40, body: 44 } as const

/** The size of the TxnHeader with which every payload starts, and the offset of the type in it. */
export const TXN_HEADER_BYTES = 32
export const TXN_TYPE_AT = 28
/** The version of the tree digest in every release that has one. */
export const DIGEST_VERSION = 2

/** Op codes of transactions (ZooDefs.OpCode). */
export const OP = {
  create: 1,
  delete: 2,
  setData: 5,
  setACL: 7,
  check: 13,
  multi: 14,
  create2: 15,
  reconfig: 16,
  createContainer: 19,
  deleteContainer: 20,
  createTTL: 21,
  error: -1,
  createSession: -10,
  closeSession: -11,
} as const

export type OpName = keyof typeof OP

const NAMES = new Map<number, OpName>(Object.entries(OP).map(([name, code]) => [code, name as OpName]))

/** The name of an op code, or undefined for one that no release up to 3.10 writes. */
export function opName(code: number): OpName | undefined {
  return NAMES.get(code)
}

/** Whether this type is valid for a top-level record. A check is valid only inside a multi. */
export function isRecordType(code: number): boolean {
  return NAMES.has(code) && code !== OP.check
}

/** KeeperException.Code by number. */
const ERROR_NAMES: Readonly<Record<number, string>> = {
  0: 'OK',
  [-1]: 'SYSTEMERROR',
  [-2]: 'RUNTIMEINCONSISTENCY',
  [-3]: 'DATAINCONSISTENCY',
  [-4]: 'CONNECTIONLOSS',
  [-5]: 'MARSHALLINGERROR',
  [-6]: 'UNIMPLEMENTED',
  [-7]: 'OPERATIONTIMEOUT',
  [-8]: 'BADARGUMENTS',
  [-12]: 'UNKNOWNSESSION',
  [-13]: 'NEWCONFIGNOQUORUM',
  [-14]: 'RECONFIGINPROGRESS',
  [-100]: 'APIERROR',
  [-101]: 'NONODE',
  [-102]: 'NOAUTH',
  [-103]: 'BADVERSION',
  [-108]: 'NOCHILDRENFOREPHEMERALS',
  [-110]: 'NODEEXISTS',
  [-111]: 'NOTEMPTY',
  [-112]: 'SESSIONEXPIRED',
  [-113]: 'INVALIDCALLBACK',
  [-114]: 'INVALIDACL',
  [-115]: 'AUTHFAILED',
  [-118]: 'SESSIONMOVED',
  [-119]: 'NOTREADONLY',
  [-120]: 'EPHEMERALONLOCALSESSION',
  [-121]: 'NOWATCHER',
  [-122]: 'REQUESTTIMEOUT',
  [-123]: 'RECONFIGDISABLED',
  [-124]: 'SESSIONCLOSEDREQUIRESASLAUTH',
  [-125]: 'QUOTAEXCEEDED',
  [-127]: 'THROTTLEDOP',
}

/** The name of a KeeperException code, or null if the code is unknown. */
export function errorName(code: number): string | null {
  return ERROR_NAMES[code] ?? null
}

/** An operation that changes a znode, with its stored type. */
export interface AppliedOp {
  readonly type: number
  readonly body: TxnBody
}

/** The operations that servers support in a multi. They stop at any other one and keep the earlier changes. */
const INSIDE_MULTI: ReadonlySet<number> = new Set([
  OP.create,
  OP.create2,
  OP.createContainer,
  OP.createTTL,
  OP.delete,
  OP.deleteContainer,
  OP.setData,
  OP.check,
])

/**
 * The effective operations of a transaction. A failed request has none, nor does a multi in which any operation failed
 * (DataTree.processTxn; decode.ts). Returns the operations in the order in which they apply. A closeSession has none.
 */
export function appliedOps(type: number, body: TxnBody): readonly AppliedOp[] {
  if (body.kind !== 'multi') return 'path' in body ? [{ type, body }] : []
  if (isFailedMulti(body)) return []
  const ops = body.ops ?? []
  const end = ops.findIndex((op) => !INSIDE_MULTI.has(op.type) || op.body.kind === 'unknown')
  return end === -1 ? ops : ops.slice(0, end)
}

export function isFailedMulti(body: TxnBody): boolean {
  return body.kind === 'multi' && (body.ops ?? []).some((op) => op.type === OP.error)
}
