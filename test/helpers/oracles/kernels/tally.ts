/* The tally in plain JavaScript, as the oracle of the WebAssembly tally. */

import { INT_BYTES, LONG_BYTES } from '../../../../src/formats/jute/sizes.ts'
import { SLASH } from '../../../../src/formats/snapshot/node.ts'
import { txnAt } from '../../../../src/formats/txnlog/decode.ts'
import { writtenPaths } from '../../../../src/formats/txnlog/filter.ts'
import { FIELD, isRecordType, OP } from '../../../../src/formats/txnlog/ops.ts'
import { type RecordBatch, recordBytes } from '../../../../src/formats/txnlog/scan.ts'
import type { Tally, TallyOptions } from '../../../../src/formats/txnlog/tally/tally.ts'
import type { SubTxn, TxnBody } from '../../../../src/formats/txnlog/types.ts'
import { plainCounter } from './tally-counter.ts'

export function plainTally({ bounds, depth }: TallyOptions): Tally {
  const types = new Map<number | null, { count: number; bytes: number; ops: number }>()
  const paths = plainCounter(bounds?.paths)
  const prefixes = plainCounter(bounds?.prefixes)
  const sessions = plainCounter(bounds?.sessions)
  const errors = plainCounter(bounds?.errors)
  const failedOps = plainCounter(bounds?.failedOps)
  let lastStamp = 0
  let dataBytes = 0

  const countsOfType = (type: number | null) => types.getOrInsertComputed(type, () => ({ count: 0, bytes: 0, ops: 0 }))

  function addOperation(op: SubTxn, size: number): void {
    const isKnownType = op.type === OP.error || op.body.kind !== 'unknown'
    countsOfType(isKnownType ? op.type : null).ops++
    dataBytes += dataBytesOf(op.body)
    // A new stamp makes each failed operation count separately.
    if (op.type === OP.error) failedOps.add(op.body.kind === 'error' ? op.data! : NO_CODE, size, ++lastStamp)
  }

  function addRecord(batch: RecordBatch, row: number): void {
    const { bytes, view, table } = batch
    // The first of a row's two words is the position of the record.
    const at = table[2 * row]!
    const size = recordBytes(batch, row)
    const type = view.getInt32(at + FIELD.type)
    const { body } = txnAt(batch, row)
    const typeCounts = countsOfType(isRecordType(type) ? type : null)
    typeCounts.count++
    typeCounts.bytes += size
    dataBytes += dataBytesOf(body)
    const stamp = ++lastStamp
    sessions.add(bytes.subarray(at + FIELD.session, at + FIELD.session + LONG_BYTES), size, stamp)
    if (type === OP.error) errors.add(bytes.subarray(at + FIELD.body, at + FIELD.body + INT_BYTES), size, stamp)
    if (body.kind === 'multi') {
      for (const op of body.ops ?? []) addOperation(op, size)
    }
    for (const path of writtenPaths(body)) {
      if (path === null) continue
      paths.add(path, size, stamp)
      prefixes.add(prefixOf(path, depth), size, stamp)
    }
  }

  return {
    add(batch) {
      for (let row = 0; row < batch.count; row++) addRecord(batch, row)
    },
    result: () => ({
      types: [...types].map(([type, counts]) => ({ type, ...counts })),
      dataBytes,
      paths: paths.counts(),
      prefixes: prefixes.counts(),
      sessions: sessions.counts(),
      errors: errors.counts(),
      failedOps: failedOps.counts(),
    }),
  }
}

const NO_CODE = new Uint8Array()

function dataBytesOf(body: TxnBody): number {
  return 'data' in body ? (body.data?.length ?? 0) : 0
}

/** Cuts the path after `depth` components. */
function prefixOf(path: Uint8Array, depth: number): Uint8Array {
  let slashes = 0
  const end = path.findIndex((byte) => byte === SLASH && ++slashes > depth)
  return end < 0 ? path : path.subarray(0, end)
}
