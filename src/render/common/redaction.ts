/*
 * Redacts the values of known secret znodes. Output shows their size instead, and `redacted` in JSON. The kernels do
 * not redact, so they are given only the rows before the next one that may hold a secret.
 */
import { INT_BYTES } from '../../formats/jute/reader.ts'
import { isSecretPath } from '../../formats/payload/secret-path.ts'
import { secretIn } from '../../formats/payload/secrets.ts'
import { FIELD, OP } from '../../formats/txnlog/ops.ts'
import type { RecordBatch } from '../../formats/txnlog/scan.ts'

const SLASH = 0x2f
/** The type and the length that precede the body of each operation in a multi. */
const OP_HEAD_BYTES = 2 * INT_BYTES

export interface Redaction {
  /** Values of known secret znodes are printed like any other. */
  readonly showSecrets?: boolean | undefined
}

export function isRedacted(path: Uint8Array | null, data: Uint8Array | null | undefined, options: Redaction): boolean {
  return !options.showSecrets && secretIn(path, data) !== undefined
}

/** Like `isRedacted`, for an undecoded body. A body that has a value starts with `path:ustring data:buffer`. */
export function isRedactedBody(body: Uint8Array, options: Redaction): boolean {
  const end = fieldEnd(body)
  const length = end > 0 ? fieldEnd(body.subarray(end)) : 0
  const data = body.subarray(end + INT_BYTES, length > 0 ? end + length : body.length)
  if (isRedacted(body.subarray(INT_BYTES, end), data, options)) return true
  const hasPathAndValue = length > 0 && body[INT_BYTES] === SLASH
  return !hasPathAndValue && isRedacted(body, body, options)
}

/** The end offset of the string or buffer at the start of a body, or 0 if the body does not start with one. */
function fieldEnd(body: Uint8Array): number {
  const end =
    body.length < INT_BYTES ? 0 : INT_BYTES + new DataView(body.buffer, body.byteOffset, INT_BYTES).getUint32(0)
  return end <= body.length ? end : 0
}

/** The JSON fields that replace `data`. */
export function redactedJson(data: Uint8Array) {
  return { dataBytes: data.length, redacted: true } as const
}

/** Returns the first row from `row` on whose path may hold a secret, or `count` if there is none. */
export function nextSecretRecord(batch: RecordBatch, row: number): number {
  const { view, table, count } = batch
  for (; row < count; row++) {
    const record = table[2 * row]!
    const end = record + FIELD.session + table[2 * row + 1]!
    const matches = view.getInt32(record + FIELD.type) === OP.multi ? anyOpHasSecretPath : hasSecretPath
    if (matches(batch, record + FIELD.body, end)) break
  }
  return row
}

/** Every body with a value starts with its path. A false match in another body is harmless. */
function hasSecretPath({ bytes, view }: RecordBatch, at: number, end: number): boolean {
  const pathAt = at + INT_BYTES
  return pathAt <= end && isSecretPath(bytes, pathAt, Math.min(end, pathAt + view.getInt32(at)))
}

/** multi => count:int (type:int body:buffer)* */
function anyOpHasSecretPath(batch: RecordBatch, body: number, end: number): boolean {
  let at = body + INT_BYTES
  while (at + OP_HEAD_BYTES <= end) {
    if (hasSecretPath(batch, at + OP_HEAD_BYTES, end)) return true
    at += OP_HEAD_BYTES + Math.max(0, batch.view.getInt32(at + INT_BYTES))
  }
  return false
}
