/*
 * Finds the records of a batch that may name a path, without decoding them, by searching the whole batch for the bytes
 * of the path.
 */

import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { juteWriter } from '../../formats/jute/writer.ts'
import { RECORD_OVERHEAD } from '../../formats/txnlog/ops.ts'
import type { RecordBatch } from '../../formats/txnlog/scan.ts'
import { payloadLength, recordIndex } from '../read/record-table.ts'

/** Returns rows in ascending order. False positives are possible, because the bytes may occur in another field. */
export type PathRows = (batch: RecordBatch) => readonly number[]

/** With `recursive`, descendants of the path match too. */
export function pathRows(path: string, recursive: boolean): PathRows {
  if (recursive && path === '/') return ({ count }) => Array.from({ length: count }, (_, row) => row)
  const field = juteWriter()
  field.text(path)
  // An exact match is preceded by the length of the path.
  const needle = field.result().subarray(recursive ? INT_BYTES : 0)
  return ({ kernel: { find }, table, count }) => {
    const end = endOfRow(table, count - 1)
    const rows: number[] = []
    let row = 0
    for (let hit = find(recordIndex(table, 0), end, needle); hit < end; hit = find(endOfRow(table, row), end, needle)) {
      row = rowAt(table, row, count, hit)
      rows.push(row)
    }
    return rows
  }
}

function endOfRow(table: Uint32Array, row: number): number {
  return recordIndex(table, row) + payloadLength(table, row) + RECORD_OVERHEAD
}

/** Finds the row in [from, to) that contains the byte at `index`. Rows are contiguous. */
function rowAt(table: Uint32Array, from: number, to: number, index: number): number {
  let low = from
  let high = to - 1
  while (low < high) {
    const middle = (low + high + 1) >> 1
    if (recordIndex(table, middle) <= index) low = middle
    else high = middle - 1
  }
  return low
}
