/* Joins the batches of logs that may overlap into one sequence: drops repeated records, and marks the gaps. */

import { zxidAt } from '../../formats/txnlog/scan.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import { gapWarning } from '../read/order-findings.ts'
import type { LogBatch } from '../read/read-logs.ts'
import { WORDS_PER_RECORD } from '../read/record-table.ts'
import { type Gap, OrderCheck } from '../read/zxid-order.ts'
import type { HistoryBatch, HistoryRange } from './read-history.ts'

export class RecordSequence {
  private readonly order: OrderCheck
  private firstZxid: bigint | null = null
  private lastZxid: bigint | null = null
  private lastFile = ''
  private repeatedRecords = 0

  constructor(snapshots: readonly bigint[]) {
    this.order = new OrderCheck(snapshots)
  }

  /** Returns the records that were not read before, or undefined if there are none. Modifies the batch's table. */
  append(batch: LogBatch): HistoryBatch | undefined {
    const { file } = batch.log
    const repeatedRows = this.lastZxid === null ? 0 : firstNewRow(batch, this.lastZxid, file === this.lastFile)
    this.repeatedRecords += repeatedRows
    if (repeatedRows === batch.count) return undefined

    const newRecords = dropLeadingRows(batch, repeatedRows)
    const gapRows = rowsAfterGaps(this.order.checkForGaps(newRecords), newRecords)
    this.firstZxid ??= zxidAt(newRecords, 0)
    this.lastZxid = zxidAt(newRecords, newRecords.count - 1)
    this.lastFile = file
    return { ...newRecords, gapRows }
  }

  /** Returns the findings about gaps and repeated records since the last call, and resets them. */
  takeFindings(file: string): Finding[] {
    const findings = this.order.endOfFile().flatMap(gapWarning)
    if (this.repeatedRecords > 0) findings.push(repeatedFinding(file, this.repeatedRecords))
    this.repeatedRecords = 0
    return findings
  }

  range(): HistoryRange {
    return { fromZxid: this.firstZxid, toZxid: this.lastZxid }
  }
}

/**
 * Returns the first row that has not been read yet, or the row count if there is none. Within one log, a repeat of the
 * highest zxid counts as new, because a request that could not be written gets an error record with the same zxid.
 */
function firstNewRow(batch: LogBatch, highestZxid: bigint, isSameLog: boolean): number {
  const lowestNewZxid = isSameLog ? highestZxid : highestZxid + 1n
  let row = 0
  while (row < batch.count && zxidAt(batch, row) < lowestNewZxid) row++
  return row
}

/** Moves the remaining rows to the front of the table, because the output writer counts rows from there. */
function dropLeadingRows(batch: LogBatch, rowCount: number): LogBatch {
  batch.table.copyWithin(0, WORDS_PER_RECORD * rowCount, WORDS_PER_RECORD * batch.count)
  return { ...batch, count: batch.count - rowCount }
}

/** Finds the first row with the zxid that ends each gap. The regular start of an epoch is not counted as a gap. */
function rowsAfterGaps(gaps: readonly Gap[], batch: LogBatch): readonly number[] {
  const gapRows: number[] = []
  let row = 0
  // A gap comes just before the zxid `before`, so that is the zxid of the row to find.
  for (const { before, expectedNormal } of gaps) {
    while (zxidAt(batch, row) !== before) row++
    if (!expectedNormal) gapRows.push(row)
    row++
  }
  return gapRows
}

function repeatedFinding(file: string, records: number): Finding {
  const message = `${records} records with zxids that were already read are skipped`
  return makeFinding('story.repeated', 'info', message, { file, evidence: { records } })
}
