/* Finds the log records that may hold a secret. The kernel cannot redact, so it must stop before each of them. */

import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { isSecretPath } from '../../formats/payload/secret-path.ts'
import { FIELD, OP, RECORD_HEAD_BYTES } from '../../formats/txnlog/ops.ts'
import type { RecordBatch } from '../../formats/txnlog/scan.ts'

/** The type and the length that precede the body of each operation in a multi. */
const OP_HEAD_BYTES = 2 * INT_BYTES

/** Returns the first row from `fromRow` on whose path may hold a secret, or `batch.count` if there is none. */
export function nextSecretRecord(batch: RecordBatch, fromRow: number): number {
  const { view, table, count } = batch
  for (let row = fromRow; row < count; row++) {
    // The table has two words per record: its position, and the length of its payload.
    const recordAt = table[2 * row]!
    const payloadBytes = table[2 * row + 1]!
    const bodyAt = recordAt + FIELD.body
    const end = recordAt + RECORD_HEAD_BYTES + payloadBytes

    const isMulti = view.getInt32(recordAt + FIELD.type) === OP.multi
    const mayHoldSecret = isMulti ? anyOpHasSecretPath(batch, bodyAt, end) : hasSecretPath(batch, bodyAt, end)
    if (mayHoldSecret) return row
  }
  return count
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
    const opBodyBytes = Math.max(0, batch.view.getInt32(at + INT_BYTES))
    at += OP_HEAD_BYTES + opBodyBytes
  }
  return false
}
