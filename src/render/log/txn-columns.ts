/* The Parquet columns of a transaction, and how the fields of its body fill them. */

import { INT_BYTES, LONG_BYTES } from '../../formats/jute/sizes.ts'
import { bytesAfterAcl } from '../../formats/txnlog/body-extent.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { errorName, OP, opName } from '../../formats/txnlog/ops.ts'
import type { TxnBody } from '../../formats/txnlog/types.ts'
import type { DumpBatch } from '../../operations/log/dump.ts'
import { aclColumn, flatAcl, serializedAcls } from '../parquet/acl-column.ts'
import { BytesColumn } from '../parquet/bytes-column.ts'
import { BooleanColumn, type GroupSize, Int32Column, Int64Column, timestampColumn } from '../parquet/columns.ts'
import { LabelColumn, ListColumn } from '../parquet/string-columns.ts'
import type { ValueColumns } from '../parquet/value-columns.ts'

const FLAG_BYTES = 1

type TxnColumns = ReturnType<typeof txnColumns>

export function txnColumns(size: GroupSize, valueWriter: ValueColumns) {
  return {
    zxid: new Int64Column(),
    opIndex: new Int32Column(),
    time: timestampColumn(),
    session: new Int64Column(),
    cxid: new Int32Column(),
    type: new LabelColumn(),
    path: new BytesColumn(size, 'text'),
    ...valueWriter.columns,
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

/** Returns the function that fills a row directly from the bytes of a body. */
export function bodyCopier(columns: TxnColumns, valueWriter: ValueColumns) {
  const readAcl = serializedAcls()

  /**
   * Copies the fields of the ordinary record body in [at, end). An error body has only its code, and every other body
   * starts with a length-prefixed path.
   */
  const copyBody = (row: number, batch: DumpBatch, type: number, at: number, end: number): void => {
    const { view } = batch
    columns.type.set(row, opName(type)!)
    if (type === OP.error) return setError(columns, row, view.getInt32(at))

    const pathEnd = at + INT_BYTES + view.getInt32(at)
    columns.path.copy(row, batch, at + INT_BYTES, pathEnd - at - INT_BYTES)
    if (type === OP.delete || type === OP.deleteContainer) return

    // The path is followed by the ACL in setACL, directly by the version in check, and otherwise by the value.
    // `valueWriter.copy` reads the path too, so it is given the start of the body.
    if (type === OP.setACL) columns.acl.set(row, readAcl(batch, pathEnd, end - INT_BYTES))
    else if (type !== OP.check) valueWriter.copy(row, batch, at)

    if (endsWithVersion(type)) columns.version.set(row, view.getInt32(end - INT_BYTES))
    else copyCreateFields(row, batch, type, pathEnd, end)
  }

  /** Copies what follows the value of a new znode: `acl [ephemeral] parentCversion [ttl]`. */
  const copyCreateFields = (row: number, batch: DumpBatch, type: number, pathEnd: number, end: number): void => {
    const { view } = batch
    const aclEnd = end - bytesAfterAcl(type)
    const hasEphemeralFlag = type === OP.create || type === OP.create2
    // Null data has the length -1.
    const valueEnd = pathEnd + INT_BYTES + Math.max(0, view.getInt32(pathEnd))
    columns.acl.set(row, readAcl(batch, valueEnd, aclEnd))
    columns.ephemeral.set(row, hasEphemeralFlag && view.getUint8(aclEnd) !== 0)
    columns.parentCversion.set(row, view.getInt32(hasEphemeralFlag ? aclEnd + FLAG_BYTES : aclEnd))
    if (type === OP.createTTL) columns.ttlMs.copy(row, view, end - LONG_BYTES)
  }

  return copyBody
}

function endsWithVersion(type: number): boolean {
  return type === OP.setData || type === OP.check || type === OP.setACL || type === OP.reconfig
}

/** Returns the function that fills a row from a decoded body. */
export function bodySetter(columns: TxnColumns, valueWriter: ValueColumns) {
  const setBody = (row: number, batch: DumpBatch, type: number, body: TxnBody): void => {
    // An error keeps its type name even if its body could not be decoded.
    const isUnknown = body.kind === 'unknown' && type !== OP.error
    columns.type.set(row, isUnknown ? 'unknown' : opName(type)!)
    if (isUnknown) columns.op.set(row, type)
    setZnodeFields(row, batch, body)
    setKindSpecificFields(row, body)
  }

  const setZnodeFields = (row: number, batch: DumpBatch, body: TxnBody): void => {
    if ('path' in body && body.path !== null) columns.path.set(row, body.path)
    if ('data' in body) valueWriter.set(row, body.path, body.data, batch.decode)
    if ('acl' in body) columns.acl.set(row, flatAcl(body.acl))
    if ('version' in body) columns.version.set(row, body.version)

    // Only the bodies that create a znode have the remaining fields.
    if (!('parentCversion' in body)) return
    if (body.parentCversion !== null) columns.parentCversion.set(row, body.parentCversion)
    columns.ephemeral.set(row, body.kind === 'create' && body.ephemeral)
  }

  /** Sets the fields that only one kind of body has. */
  const setKindSpecificFields = (row: number, body: TxnBody): void => {
    if (body.kind === 'createTTL') {
      columns.ttlMs.set(row, body.ttlMs)
    } else if (body.kind === 'createSession') {
      columns.timeoutMs.set(row, body.timeoutMs)
    } else if (body.kind === 'closeSession') {
      columns.paths.set(row, body.paths?.map((path) => (path === null ? null : textOf(path))) ?? null)
    } else if (body.kind === 'error') {
      setError(columns, row, body.code)
    } else if (body.kind === 'unknown') {
      valueWriter.setBody(row, body.bytes)
    }
  }

  return setBody
}

function setError(columns: TxnColumns, row: number, code: number): void {
  columns.code.set(row, code)
  columns.name.set(row, errorName(code))
}
