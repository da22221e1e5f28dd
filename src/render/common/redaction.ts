/* Decides which znode values are secrets. Output shows their size instead, and `redacted` in JSON. */

import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { secretIn } from '../../formats/payload/secrets.ts'

const SLASH = 0x2f
const NO_PATH = new Uint8Array()

export interface Redaction {
  /** Values of known secret znodes are printed like any other. */
  readonly showSecrets?: boolean | undefined
}

export function isRedacted(path: Uint8Array | null, data: Uint8Array | null | undefined, options: Redaction): boolean {
  return !options.showSecrets && secretIn(path, data) !== undefined
}

/** Like `isRedacted`, for an undecoded body. A body that has a value starts with `path:ustring data:buffer`. */
export function isRedactedBody(body: Uint8Array, options: Redaction): boolean {
  const path = leadingField(body)
  const afterPath = path === undefined ? body : body.subarray(INT_BYTES + path.length)
  const completeValue = leadingField(afterPath)
  // A value with an invalid length is taken to fill the rest of the body.
  const value = completeValue ?? afterPath.subarray(INT_BYTES)
  if (isRedacted(path ?? NO_PATH, value, options)) return true

  const hasPathAndValue = completeValue !== undefined && body[INT_BYTES] === SLASH
  if (hasPathAndValue) return false
  // The layout is unknown, so the whole body is searched, both as the path and as the value.
  return isRedacted(body, body, options)
}

/** The content of the length-prefixed field at the start of `bytes`. Undefined if the field is incomplete. */
function leadingField(bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length < INT_BYTES) return undefined
  const length = new DataView(bytes.buffer, bytes.byteOffset, INT_BYTES).getUint32(0)
  const end = INT_BYTES + length
  return end <= bytes.length ? bytes.subarray(INT_BYTES, end) : undefined
}

/** The JSON fields that replace `data`. */
export function redactedJson(data: Uint8Array) {
  return { dataBytes: data.length, redacted: true } as const
}
