/* Checks whether a server would accept a record's body. assembly/body.ts is equivalent and describes the layouts. */

import { BOOLEAN_BYTES, INT_BYTES, LONG_BYTES, NULL_LENGTH } from '../jute/sizes.ts'
import { OP, TXN_HEADER_BYTES, TXN_TYPE_AT } from '../txnlog/ops.ts'
import { STOP, type StopKind } from './stop.ts'

/** Returns undefined if the server can decode the `length` bytes at `payload`, and otherwise the stop kind. */
export function bodyStop(view: DataView, payload: number, length: number, limit: number): StopKind | undefined {
  if (length < TXN_HEADER_BYTES) return STOP.shortBody
  const type = view.getInt32(payload + TXN_TYPE_AT)
  // A check is valid only inside a multi.
  if (type === OP.check) return STOP.unknownType
  return bodyStopAt(view, type, payload + TXN_HEADER_BYTES, payload + length, limit)
}

/** Like `bodyStop`, for the body in [start, end) of a record or a multi operation. */
export function bodyStopAt(
  view: DataView,
  type: number,
  start: number,
  end: number,
  limit: number,
): StopKind | undefined {
  let at = start

  // Each of these functions skips one Jute field, and returns a stop kind if the field is invalid.
  const fixedField = (bytes: number): StopKind | undefined => {
    if (end - at < bytes) return STOP.shortBody
    at += bytes
    return undefined
  }
  const buffer = (): StopKind | undefined => {
    if (end - at < INT_BYTES) return STOP.shortBody
    const size = view.getUint32(at)
    at += INT_BYTES
    if (size === NULL_LENGTH) return undefined
    return size > limit ? STOP.badInnerLength : fixedField(size)
  }
  const vector = (...elementFields: (() => StopKind | undefined)[]): StopKind | undefined => {
    if (end - at < INT_BYTES) return STOP.shortBody
    let count = view.getInt32(at)
    at += INT_BYTES
    while (count-- > 0) {
      const stop = firstStop(...elementFields)
      if (stop !== undefined) return stop
    }
    return undefined
  }
  const int = () => fixedField(INT_BYTES)
  const long = () => fixedField(LONG_BYTES)
  const boolean = () => fixedField(BOOLEAN_BYTES)
  const acl = () => vector(int, buffer, buffer)

  switch (type) {
    case OP.create:
      return firstStop(buffer, buffer, acl, boolean)
    case OP.create2:
      return firstStop(buffer, buffer, acl, boolean, int)
    case OP.createContainer:
      return firstStop(buffer, buffer, acl, int)
    case OP.createTTL:
      return firstStop(buffer, buffer, acl, int, long)
    case OP.delete:
    case OP.deleteContainer:
      return buffer()
    case OP.check:
      return firstStop(buffer, int)
    case OP.setData:
    case OP.reconfig:
      return firstStop(buffer, buffer, int)
    case OP.setACL:
      return firstStop(buffer, acl, int)
    case OP.multi:
      return vector(int, buffer)
    case OP.error:
    case OP.createSession:
      return int()
    case OP.closeSession: {
      // A server treats a truncated list of paths as absent.
      const stop = vector(buffer)
      return stop === STOP.shortBody ? undefined : stop
    }
    default:
      return STOP.unknownType
  }
}

function firstStop(...parts: (() => StopKind | undefined)[]): StopKind | undefined {
  for (const part of parts) {
    const stop = part()
    if (stop !== undefined) return stop
  }
  return undefined
}
