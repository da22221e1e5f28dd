/* Finds the largest records for `log stat`. Only those that may enter the list are decoded. */

import type { LogBatch } from '../../../datadir/read/read-logs.ts'
import { payloadLength } from '../../../datadir/read/record-table.ts'
import { txnAt } from '../../../formats/txnlog/decode.ts'
import { mainPath, textOf } from '../../../formats/txnlog/filter.ts'
import { isRecordType, opName, RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import { recordBytes, recordOffset, zxidAt } from '../../../formats/txnlog/scan.ts'
import type { Count } from '../../../support/json-types.ts'

export interface LargeRecord {
  readonly file: string
  readonly offset: Count
  readonly bytes: Count
  readonly zxid: bigint
  readonly type: string
  /** @description The path of the transaction; for a multi, that of its largest write. */
  readonly path: string | null
}

/** Lower than the limit of the other lists, because each record is kept as an object. */
const MAX_LARGEST = 1000
/** Extra records may accumulate, so that a short list is not sorted for every few of them. */
const TRIM_SLACK = 64

/** Tracks the `limit` largest records, up to MAX_LARGEST. Earlier records win ties. */
export function largestRecords(limit: number): { add(batch: LogBatch): void; result(): readonly LargeRecord[] } {
  const listSize = Math.min(limit, MAX_LARGEST)
  let records: LargeRecord[] = []
  let minBytes = 0
  const trim = () => {
    // The sort is stable, so earlier records stay first.
    records = records.sort((a, b) => b.bytes - a.bytes).slice(0, listSize)
    minBytes = records[listSize - 1]?.bytes ?? 0
  }
  return {
    add(batch) {
      const { table, count } = batch
      for (let row = 0; row < count; row++) {
        if (payloadLength(table, row) + RECORD_OVERHEAD <= minBytes) continue
        records.push(largeRecord(batch, row))
        if (records.length >= 2 * listSize + TRIM_SLACK) trim()
      }
    },
    result() {
      trim()
      return records
    },
  }
}

function largeRecord(batch: LogBatch, row: number): LargeRecord {
  const { header, body } = txnAt(batch, row)
  const path = mainPath(body)
  return {
    file: batch.log.file,
    offset: recordOffset(batch, row),
    bytes: recordBytes(batch, row),
    zxid: zxidAt(batch, row),
    type: isRecordType(header.type) ? opName(header.type)! : 'unknown',
    path: path === null ? null : textOf(path),
  }
}
