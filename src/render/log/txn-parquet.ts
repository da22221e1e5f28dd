/*
 * Transactions as Parquet: one row per operation, so a multi has several. docs/parquet.md lists the columns. The fields of
 * ordinary records are copied in place, and the other records are decoded first.
 */

import { INT_BYTES } from '../../formats/jute/sizes.ts'
import type { ParquetOutput } from '../../formats/parquet/types.ts'
import { bodyEnd, multiEnd, UNUSUAL } from '../../formats/txnlog/body-extent.ts'
import { DIGEST_BYTES, decodeTxn } from '../../formats/txnlog/decode.ts'
import { FIELD, OP, RECORD_HEAD_BYTES } from '../../formats/txnlog/ops.ts'
import type { DumpBatch } from '../../operations/log/dump.ts'
import { withArchivePaths } from '../../support/extracted-archives.ts'
import { type ParquetRenderer, parquetTable } from '../parquet/table.ts'
import { type ValueOptions, valueColumns } from '../parquet/value-columns.ts'
import { bodyCopier, bodySetter, txnColumns } from './txn-columns.ts'

const END_MARK_BYTES = 1

export function txnParquet(options: ValueOptions, output: ParquetOutput): ParquetRenderer<DumpBatch> {
  const size = { bytes: 0 }
  const valueWriter = valueColumns(size, options)
  const columns = txnColumns(size, valueWriter)
  const table = parquetTable(columns, size, output)
  const copyBody = bodyCopier(columns, valueWriter)
  const setBody = bodySetter(columns, valueWriter)
  let file = ''

  /** Starts a row with the fields of the record in [at, end). A digest may follow its body, which ends at `digestAt`. */
  const addRow = ({ view, base }: DumpBatch, at: number, digestAt: number, end: number): number => {
    const row = table.addRow()
    columns.zxid.copy(row, view, at + FIELD.zxid)
    columns.time.copyTime(row, view, at + FIELD.timeMs)
    columns.session.copy(row, view, at + FIELD.session)
    columns.cxid.set(row, view.getInt32(at + FIELD.cxid))
    if (end - digestAt >= DIGEST_BYTES) columns.digest.copy(row, view, digestAt + INT_BYTES)
    columns.file.set(row, file)
    columns.offset.setNumber(row, at + base)
    columns.bytes.set(row, end - at + END_MARK_BYTES)
    return row
  }

  const addDecoded = (batch: DumpBatch, at: number, end: number): void => {
    const { header, body, digest, trailing } = decodeTxn(batch.bytes, at + RECORD_HEAD_BYTES, end)
    const digestAt = digest === null ? end : end - trailing.length - DIGEST_BYTES
    const ops = body.kind === 'multi' ? (body.ops ?? []) : []
    if (ops.length === 0) setBody(addRow(batch, at, digestAt, end), batch, header.type, body)
    for (const [index, op] of ops.entries()) {
      const row = addRow(batch, at, digestAt, end)
      columns.opIndex.set(row, index)
      setBody(row, batch, op.type, op.body)
    }
  }

  const addRecord = (batch: DumpBatch, at: number, end: number): void => {
    const { view } = batch
    const type = view.getInt32(at + FIELD.type)
    const body = at + FIELD.body
    const digestAt = type === OP.multi ? multiEnd(view, body, end) : bodyEnd(view, type, body, end)
    // A check operation is valid only inside a multi.
    if (digestAt === UNUSUAL || type === OP.check) return addDecoded(batch, at, end)
    if (type !== OP.multi) return copyBody(addRow(batch, at, digestAt, end), batch, type, body, digestAt)
    for (let op = body + INT_BYTES, index = 0; op < digestAt; index++) {
      // The type and the length of an operation precede its body.
      const opBody = op + 2 * INT_BYTES
      const opEnd = opBody + view.getInt32(op + INT_BYTES)
      const row = addRow(batch, at, digestAt, end)
      columns.opIndex.set(row, index)
      copyBody(row, batch, view.getInt32(op), opBody, opEnd)
      op = opEnd
    }
  }

  return {
    add(batch) {
      file = withArchivePaths(batch.log.file)
      for (let i = 0; i < batch.count; i++) {
        // The table has two words per record: its position, and the length of its payload.
        const at = batch.table[2 * i]!
        const payloadBytes = batch.table[2 * i + 1]!
        addRecord(batch, at, at + RECORD_HEAD_BYTES + payloadBytes)
      }
    },
    finish: table.finish,
  }
}
