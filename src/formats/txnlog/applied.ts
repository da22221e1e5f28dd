/*
 * The effective operations of a transaction. A failed request has none, nor does a multi in which any operation failed
 * (DataTree.processTxn; decode.ts).
 */
import { OP } from './ops.ts'
import type { TxnBody } from './types.ts'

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

/** Returns the operations in the order in which they apply. A closeSession has none. */
export function appliedOps(type: number, body: TxnBody): readonly AppliedOp[] {
  switch (body.kind) {
    case 'error':
    case 'createSession':
    case 'closeSession':
    case 'unknown':
      return []
    case 'multi': {
      if (isFailedMulti(body)) return []
      const ops = body.ops ?? []
      const end = ops.findIndex((op) => !INSIDE_MULTI.has(op.type) || op.body.kind === 'unknown')
      return end === -1 ? ops : ops.slice(0, end)
    }
    default:
      return [{ type, body }]
  }
}

export function isFailedMulti(body: TxnBody): boolean {
  return body.kind === 'multi' && (body.ops ?? []).some((op) => op.type === OP.error)
}
