/*
 * Transactions as Parquet: one row per operation, so a multi has several. docs/parquet.md lists the columns. The fields of
 * ordinary records are copied in place, and the other records are decoded first.
 */

import { INT_BYTES, LONG_BYTES } from '../../formats/jute/reader.ts'
import type { ParquetOutput } from '../../formats/parquet/types.ts'
import { bodyEnd, bytesAfterAcl, multiEnd, UNUSUAL } from '../../formats/txnlog/body-extent.ts'
import { DIGEST_BYTES, decodeTxn } from '../../formats/txnlog/decode.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { errorName, FIELD, OP, opName, RECORD_HEAD_BYTES } from '../../formats/txnlog/ops.ts'
import type { TxnBody } from '../../formats/txnlog/types.ts'
import type { DumpBatch } from '../../operations/log/dump.ts'
import { withArchivePaths } from '../../support/extracted-archives.ts'
import { BytesColumn } from '../parquet/bytes-column.ts'
import { BooleanColumn, type GroupSize, Int32Column, Int64Column, timestampColumn } from '../parquet/columns.ts'
import { LabelColumn, ListColumn } from '../parquet/string-columns.ts'
import { type ParquetRenderer, parquetTable } from '../parquet/table.ts'
import {
  aclColumn,
  flatAcl,
  serializedAcls,
  type ValueColumns,
  type ValueOptions,
  valueColumns,
} from '../parquet/value-columns.ts'

function endsWithVersion(type: number): boolean {
  return type === OP.setData || type === OP.check || type === OP.setACL || type === OP.reconfig
}

function txnColumns(size: GroupSize, value: ValueColumns) {
  return {
    zxid: new Int64Column(),
    opIndex: new Int32Column(),
    time: timestampColumn(),
    session: new Int64Column(),
    cxid: new Int32Column(),
    type: new LabelColumn(),
    path: new BytesColumn(size, 'text'),
    ...value.columns,
    version: new Int32Column(),
    ephemeral: new BooleanColumn(),
    ttlMs: new Int64Column(),
    parentCversion: new Int32Column(),
    acl: aclColumn(size),
    timeoutMs: new Int32Column(),
    paths: new ListColumn(size),
    code: new Int32Column(),
    name: new LabelColumn(),
    op: new Int32Column(),
    digest: new Int64Column(),
    file: new LabelColumn(),
    offset: new Int64Column(),
    bytes: new Int32Column(),
  }
}

export function txnParquet(options: ValueOptions, output: ParquetOutput): ParquetRenderer<DumpBatch> {
  const size = { bytes: 0 }
  const value = valueColumns(size, options)
  const columns = txnColumns(size, value)
  const table = parquetTable(columns, size, output)
  const aclAt = serializedAcls()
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
    columns.bytes.set(row, end - at + 1)
    return row
  }

  const setError = (row: number, code: number): void => {
    columns.code.set(row, code)
    columns.name.set(row, errorName(code))
  }

  /** Copies the fields of the ordinary record body in [at, end). */
  const copyBody = (row: number, batch: DumpBatch, type: number, at: number, end: number): void => {
    const { view } = batch
    columns.type.set(row, opName(type)!)
    if (type === OP.error) return setError(row, view.getInt32(at))
    const pathEnd = at + INT_BYTES + view.getInt32(at)
    columns.path.copy(row, batch, at + INT_BYTES, pathEnd - at - INT_BYTES)
    if (type === OP.delete || type === OP.deleteContainer) return
    if (type === OP.setACL) columns.acl.set(row, aclAt(batch, pathEnd, end - INT_BYTES))
    else if (type !== OP.check) value.copy(row, batch, at)
    if (endsWithVersion(type)) columns.version.set(row, view.getInt32(end - INT_BYTES))
    else copyCreateFields(row, batch, type, pathEnd, end)
  }

  /** Copies the fields that follow the value of a new znode. */
  const copyCreateFields = (row: number, batch: DumpBatch, type: number, pathEnd: number, end: number): void => {
    const { view } = batch
    const aclEnd = end - bytesAfterAcl(type)
    const hasFlag = type === OP.create || type === OP.create2
    columns.acl.set(row, aclAt(batch, pathEnd + INT_BYTES + Math.max(0, view.getInt32(pathEnd)), aclEnd))
    columns.ephemeral.set(row, hasFlag && view.getUint8(aclEnd) !== 0)
    columns.parentCversion.set(row, view.getInt32(hasFlag ? aclEnd + 1 : aclEnd))
    if (type === OP.createTTL) columns.ttlMs.copy(row, view, end - LONG_BYTES)
  }

  const setBody = (row: number, batch: DumpBatch, type: number, body: TxnBody): void => {
    const isUnknown = body.kind === 'unknown' && type !== OP.error
    columns.type.set(row, isUnknown ? 'unknown' : opName(type)!)
    if (isUnknown) columns.op.set(row, type)
    setZnodeFields(row, batch, body)
    setKindFields(row, body)
  }

  const setZnodeFields = (row: number, batch: DumpBatch, body: TxnBody): void => {
    if ('path' in body && body.path !== null) columns.path.set(row, body.path)
    if ('data' in body) value.set(row, body.path, body.data, batch.decode)
    if ('acl' in body) columns.acl.set(row, flatAcl(body.acl))
    if ('version' in body) columns.version.set(row, body.version)
    if (!('parentCversion' in body)) return
    if (body.parentCversion !== null) columns.parentCversion.set(row, body.parentCversion)
    columns.ephemeral.set(row, body.kind === 'create' && body.ephemeral)
  }

  /** Sets the fields that only one kind of body has. */
  const setKindFields = (row: number, body: TxnBody): void => {
    if (body.kind === 'createTTL') {
      columns.ttlMs.set(row, body.ttlMs)
    } else if (body.kind === 'createSession') {
      columns.timeoutMs.set(row, body.timeoutMs)
    } else if (body.kind === 'closeSession') {
      columns.paths.set(row, body.paths?.map((path) => (path === null ? null : textOf(path))) ?? null)
    } else if (body.kind === 'error') {
      setError(row, body.code)
    } else if (body.kind === 'unknown') {
      value.setBody(row, body.bytes)
    }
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
        const at = batch.table[2 * i]!
        addRecord(batch, at, at + RECORD_HEAD_BYTES + batch.table[2 * i + 1]!)
      }
    },
    finish: table.finish,
  }
}
