/*
 * Visits the operations of a record without allocating objects. The kernel has validated the body of every record
 * passed here, but not the operations inside a multi.
 */
import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { bodyStopAt } from '../../formats/kernel/body.ts'
import { afterAcl, afterSized } from '../../formats/txnlog/body-extent.ts'
import { OP } from '../../formats/txnlog/ops.ts'

/** Receives the type of an operation and the offset of its body. */
export type VisitOp = (type: number, body: number) => void

/** The body is in [at, end). Returns false for a failed multi, some of whose operations may have been visited. */
function walkOps(view: DataView, type: number, at: number, end: number, visit: VisitOp): boolean {
  if (type !== OP.multi) {
    visit(type, at)
    return true
  }
  // A multi is a count, followed by the type, the length and the body of each operation.
  let next = at + INT_BYTES
  for (let remainingOps = view.getInt32(at); remainingOps > 0; remainingOps--) {
    const op = view.getInt32(next)
    const lengthAt = next + INT_BYTES
    const body = lengthAt + INT_BYTES
    // A null body has the length -1.
    next = body + Math.max(0, view.getInt32(lengthAt))
    if (op === OP.error) return false
    const isDecodable = bodyStopAt(view, op, body, next, end - at) === undefined
    if (isDecodable) visit(op, body)
  }
  return true
}

/** How many ephemerals a record creates; undefined for a multi that failed. */
export function ephemeralCreates(view: DataView, type: number, at: number, end: number): number | undefined {
  let ephemeralCount = 0
  const hasSucceeded = walkOps(view, type, at, end, (op, body) => {
    if ((op === OP.create || op === OP.create2) && createsEphemeral(view, body, end)) ephemeralCount++
  })
  return hasSucceeded ? ephemeralCount : undefined
}

/** Whether a record may delete a znode whose path is one of `paths`. */
export function mayDelete(
  bytes: Uint8Array,
  view: DataView,
  type: number,
  at: number,
  end: number,
  paths: { has(path: string): boolean },
): boolean {
  let deletesPath = false
  walkOps(view, type, at, end, (op, body) => {
    if (deletesPath || (op !== OP.delete && op !== OP.deleteContainer)) return
    const length = Math.max(0, view.getInt32(body))
    deletesPath = paths.has(Buffer.from(bytes.buffer, bytes.byteOffset + body + INT_BYTES, length).toString())
  })
  return deletesPath
}

/** The body begins with: path, data, acl, ephemeral (boolean). */
function createsEphemeral(view: DataView, body: number, end: number): boolean {
  const aclAt = afterSized(view, afterSized(view, body, end), end)
  return view.getUint8(afterAcl(view, aclAt, end)) !== 0
}
