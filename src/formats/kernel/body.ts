/* Checks whether a server would accept a record's body. assembly/body.ts is equivalent and describes the layouts. */

import { BOOLEAN_BYTES, INT_BYTES, LONG_BYTES, NULL_LENGTH } from '../jute/reader.ts'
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
  const fixed = (bytes: number): StopKind | undefined => {
    if (end - at < bytes) return STOP.shortBody
    at += bytes
    return undefined
  }
  const sized = (): StopKind | undefined => {
    if (end - at < INT_BYTES) return STOP.shortBody
    const size = view.getUint32(at)
    at += INT_BYTES
    if (size === NULL_LENGTH) return undefined
    return size > limit ? STOP.badInnerLength : fixed(size)
  }
  const vector = (...element: (() => StopKind | undefined)[]): StopKind | undefined => {
    if (end - at < INT_BYTES) return STOP.shortBody
    let count = view.getInt32(at)
    at += INT_BYTES
    while (count-- > 0) {
      const stop = firstStop(...element)
      if (stop !== undefined) return stop
    }
    return undefined
  }
  const int = () => fixed(INT_BYTES)
  const long = () => fixed(LONG_BYTES)
  const boolean = () => fixed(BOOLEAN_BYTES)
  const acl = () => vector(int, sized, sized)

  switch (type) {
    case OP.create:
      return firstStop(sized, sized, acl, boolean)
    case OP.create2:
      return firstStop(sized, sized, acl, boolean, int)
    case OP.createContainer:
      return firstStop(sized, sized, acl, int)
    case OP.createTTL:
      return firstStop(sized, sized, acl, int, long)
    case OP.delete:
    case OP.deleteContainer:
      return sized()
    case OP.check:
      return firstStop(sized, int)
    case OP.setData:
    case OP.reconfig:
      return firstStop(sized, sized, int)
    case OP.setACL:
      return firstStop(sized, acl, int)
    case OP.multi:
      return vector(int, sized)
    case OP.error:
    case OP.createSession:
      return int()
    case OP.closeSession: {
      const stop = vector(sized)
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
