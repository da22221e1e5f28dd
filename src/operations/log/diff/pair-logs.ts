/* Pairs the records of two members' logs by zxid. */

import { payloadLength, recordIndex } from '../../../datadir/read/record-table.ts'
import { RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import { compareTxns, type TxnComparison } from '../../../formats/txnlog/same-txn.ts'
import type { Side } from './side.ts'

/** Receives the events in order. During a call, the sides are positioned at the first record of the event. */
export interface PairSink {
  /** The next `rows` records of both sides are identical. */
  same(rows: number, bytes: number): void
  /** The current records have the same zxid but different bytes. */
  other(comparison: TxnComparison): void
  /** The next `rows` records of `side` have zxids that the other side lacks. */
  only(side: Side, rows: number): void
}

/**
 * Merges two logs in zxid order. Reports runs of identical records (many are compared at once, as raw memory), pairs
 * with the same zxid but different bytes, and records that only one side has. Walks both sides to their ends.
 */
export async function pairLogs(a: Side, b: Side, sink: PairSink): Promise<void> {
  // The number of records compared at once. It is halved to locate a difference and doubled after a match.
  let stride = Number.POSITIVE_INFINITY
  for (;;) {
    // Checking `hasNext` first avoids a promise per record.
    const hasA = a.hasNext || (await a.fill())
    const hasB = b.hasNext || (await b.fill())
    if (!hasA && !hasB) return

    const rows = hasA && hasB ? countIdenticalRows(a, b, stride) : 0
    if (rows > 0) {
      sink.same(rows, spanBytes(a, rows))
      a.pass(rows)
      b.pass(rows)
      stride = rows * 2
    } else {
      consumeDifference(a, b, sink)
      stride = 1
    }
  }
}

/** Reports and consumes the next records, which are not identical. At most one side has ended. */
function consumeDifference(a: Side, b: Side, sink: PairSink): void {
  // The zxid of a side that has ended is null, so all remaining records are on the other side only.
  const zxidA = a.nextZxid
  const zxidB = b.nextZxid
  if (zxidA === zxidB) {
    sink.other(compareTxns(a.payload(), b.payload()))
    a.pass(1)
    b.pass(1)
  } else if (zxidB === null || (zxidA !== null && zxidA < zxidB)) {
    const rows = a.rowsBelow(zxidB)
    sink.only(a, rows)
    a.pass(rows)
  } else {
    const rows = b.rowsBelow(zxidA)
    sink.only(b, rows)
    b.pass(rows)
  }
}

/** The size in bytes of the next `rows` records, which are contiguous. */
function spanBytes({ batch, row }: Side, rows: number): number {
  const { table } = batch!
  const last = row + rows - 1
  return recordIndex(table, last) + payloadLength(table, last) + RECORD_OVERHEAD - recordIndex(table, row)
}

/** Halves the count, from at most `maxRows`, until that many records are identical. More may follow them. */
function countIdenticalRows(a: Side, b: Side, maxRows: number): number {
  let rows = Math.min(a.batch!.count - a.row, b.batch!.count - b.row, maxRows)
  while (rows > 0 && !haveSameBytes(a, b, rows)) rows >>= 1
  return rows
}

function haveSameBytes(a: Side, b: Side, rows: number): boolean {
  const span = spanBytes(a, rows)
  if (span !== spanBytes(b, rows)) return false
  const startA = recordIndex(a.batch!.table, a.row)
  const startB = recordIndex(b.batch!.table, b.row)
  return (
    Buffer.compare(a.batch!.bytes.subarray(startA, startA + span), b.batch!.bytes.subarray(startB, startB + span)) === 0
  )
}
