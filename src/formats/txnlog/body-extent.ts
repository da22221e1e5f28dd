/*
 * Finds the end of ordinary bodies in place, for callers that copy fields without decoding. A body is ordinary if it is
 * a complete error, or a complete operation on a znode with a path that is not null. decode.ts has the layouts, and
 * reads all bodies.
 */

import { BOOLEAN_BYTES, INT_BYTES, LONG_BYTES } from '../jute/sizes.ts'
import { OP } from './ops.ts'

/** Returned instead of a position if the body is not ordinary. */
export const UNUSUAL = -1

/** Returns the end of the body of `type` that starts at `at`. The result never exceeds `end`. */
export function bodyEnd(view: DataView, type: number, at: number, end: number): number {
  if (type === OP.error) return afterFixed(at, end, INT_BYTES)
  if (end - at < INT_BYTES || view.getInt32(at) < 0) return UNUSUAL
  const pathEnd = afterSized(view, at, end)
  switch (type) {
    case OP.delete:
    case OP.deleteContainer:
      return pathEnd
    case OP.check:
      return afterFixed(pathEnd, end, INT_BYTES)
    case OP.setData:
    case OP.reconfig:
      return afterFixed(afterSized(view, pathEnd, end), end, INT_BYTES)
    case OP.setACL:
      return afterFixed(afterAcl(view, pathEnd, end), end, INT_BYTES)
    case OP.create:
    case OP.create2:
    case OP.createContainer:
    case OP.createTTL: {
      const dataEnd = afterSized(view, pathEnd, end)
      const aclEnd = afterAcl(view, dataEnd, end)
      return afterFixed(aclEnd, end, bytesAfterAcl(type))
    }
    default:
      return UNUSUAL
  }
}

/** The size of the fields that end a create. */
export function bytesAfterAcl(type: number): number {
  if (type === OP.createContainer) return INT_BYTES
  return type === OP.createTTL ? INT_BYTES + LONG_BYTES : BOOLEAN_BYTES + INT_BYTES
}

/** Like `bodyEnd` for a multi, which is ordinary if it has operations and each is ordinary and fills its buffer. */
export function multiEnd(view: DataView, start: number, end: number): number {
  const count = end - start < INT_BYTES ? 0 : view.getInt32(start)
  if (count <= 0) return UNUSUAL
  let at = start + INT_BYTES
  for (let i = 0; i < count; i++) {
    // An operation is its type, followed by a buffer with its body.
    const bufferAt = at + INT_BYTES
    const opEnd = afterSized(view, bufferAt, end)
    if (opEnd === UNUSUAL || bodyEnd(view, view.getInt32(at), bufferAt + INT_BYTES, opEnd) !== opEnd) return UNUSUAL
    at = opEnd
  }
  return at
}

/** The position after a field of fixed size. Like the functions below, it passes UNUSUAL on, so that calls can nest. */
function afterFixed(at: number, end: number, bytes: number): number {
  return at === UNUSUAL || end - at < bytes ? UNUSUAL : at + bytes
}

/** The position after a string or buffer, which starts with its length, or with -1 for null. */
export function afterSized(view: DataView, at: number, end: number): number {
  if (at === UNUSUAL || end - at < INT_BYTES) return UNUSUAL
  const length = view.getInt32(at)
  return length < -1 ? UNUSUAL : afterFixed(at + INT_BYTES, end, Math.max(0, length))
}

export function afterAcl(view: DataView, start: number, end: number): number {
  if (start === UNUSUAL || end - start < INT_BYTES) return UNUSUAL
  let at = start + INT_BYTES
  for (let left = view.getInt32(start); left > 0 && at !== UNUSUAL; left--) {
    // An entry has permissions, a scheme and an id.
    const schemeEnd = afterSized(view, at + INT_BYTES, end)
    at = afterSized(view, schemeEnd, end)
  }
  return at
}
