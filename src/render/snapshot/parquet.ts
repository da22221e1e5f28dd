/* A snapshot as Parquet: one row per znode or other selected entry. docs/parquet.md lists the columns. */

import { INT_BYTES } from '../../formats/jute/sizes.ts'
import type { ParquetOutput } from '../../formats/parquet/types.ts'
import { ROW, ROW_WORDS } from '../../formats/snapshot/kernel/kernel.ts'
import { nodeIndex, nodeKind, STAT, ttlMs } from '../../formats/snapshot/node.ts'
import type { NodeDumpBatch, SnapshotDumpPart } from '../../operations/snapshot/dump.ts'
import { aclColumn, referencedAcls } from '../parquet/acl-column.ts'
import { BytesColumn } from '../parquet/bytes-column.ts'
import { type GroupSize, Int32Column, Int64Column, timestampColumn } from '../parquet/columns.ts'
import { LabelColumn } from '../parquet/string-columns.ts'
import { type ParquetRenderer, parquetTable } from '../parquet/table.ts'
import { type ValueColumns, type ValueOptions, valueColumns } from '../parquet/value-columns.ts'

const ROOT = Buffer.from('/')

function snapshotColumns(size: GroupSize, valueWriter: ValueColumns) {
  return {
    kind: new LabelColumn(),
    path: new BytesColumn(size, 'text'),
    type: new LabelColumn(),
    ...valueWriter.columns,
    acl: aclColumn(size),
    aclRef: new Int64Column(),
    czxid: new Int64Column(),
    mzxid: new Int64Column(),
    pzxid: new Int64Column(),
    ctime: timestampColumn(),
    mtime: timestampColumn(),
    version: new Int32Column(),
    cversion: new Int32Column(),
    aversion: new Int32Column(),
    ephemeralOwner: new Int64Column(),
    ttlMs: new Int64Column(),
    id: new Int64Column(),
    timeoutMs: new Int32Column(),
    dbId: new Int64Column(),
    zxid: new Int64Column(),
    value: new Int64Column(),
  }
}

export function snapshotParquet(options: ValueOptions, output: ParquetOutput): ParquetRenderer<SnapshotDumpPart> {
  const size = { bytes: 0 }
  const valueWriter = valueColumns(size, options)
  const columns = snapshotColumns(size, valueWriter)
  const table = parquetTable(columns, size, output)
  const addRow = (kind: string): number => {
    const row = table.addRow()
    columns.kind.set(row, kind)
    return row
  }

  let aclOf: ReturnType<typeof referencedAcls> | undefined
  const addNode = (batch: NodeDumpBatch, index: number): void => {
    const { view } = batch
    const at = nodeIndex(batch, index)
    const aclAt = batch.table[index * ROW_WORDS + ROW.aclAt]!
    const row = addRow('node')
    const pathBytes = view.getInt32(at)
    if (pathBytes === 0) columns.path.set(row, ROOT)
    else columns.path.copy(row, batch, at + INT_BYTES, pathBytes)
    valueWriter.copy(row, batch, at)

    aclOf ??= referencedAcls(batch.acls)
    const acl = aclOf(view, aclAt)
    if (acl === undefined) columns.aclRef.copy(row, view, aclAt)
    else columns.acl.set(row, acl)

    // The offsets in STAT are relative to the ACL reference.
    columns.czxid.copy(row, view, aclAt + STAT.czxid)
    columns.mzxid.copy(row, view, aclAt + STAT.mzxid)
    columns.pzxid.copy(row, view, aclAt + STAT.pzxid)
    columns.ctime.copyTime(row, view, aclAt + STAT.ctime)
    columns.mtime.copyTime(row, view, aclAt + STAT.mtime)
    columns.version.set(row, view.getInt32(aclAt + STAT.version))
    columns.cversion.set(row, view.getInt32(aclAt + STAT.cversion))
    columns.aversion.set(row, view.getInt32(aclAt + STAT.aversion))

    const ownerAt = aclAt + STAT.ephemeralOwner
    columns.ephemeralOwner.copy(row, view, ownerAt)
    // Most znodes have the owner 0. Testing its two words avoids a bigint for each of them.
    const isOwned = (view.getInt32(ownerAt) | view.getInt32(ownerAt + INT_BYTES)) !== 0
    const type = isOwned ? nodeKind(view.getBigInt64(ownerAt)) : 'persistent'
    columns.type.set(row, type)
    if (type === 'ttl') columns.ttlMs.setNumber(row, ttlMs(view.getBigInt64(ownerAt)))
  }

  const addSessions = ({ sessions }: Extract<SnapshotDumpPart, { kind: 'sessions' }>): void => {
    for (let i = 0; i < sessions.count; i++) {
      const row = addRow('session')
      columns.id.set(row, sessions.id(i))
      columns.timeoutMs.set(row, sessions.timeoutMs(i))
    }
  }

  return {
    add(part) {
      if (part.kind === 'nodes') {
        for (let i = 0; i < part.count; i++) addNode(part, i)
      } else if (part.kind === 'sessions') {
        addSessions(part)
      } else if (part.kind === 'header') {
        const row = addRow('header')
        columns.version.set(row, part.header.version)
        columns.dbId.set(row, part.header.dbId)
      } else if (part.kind === 'digest') {
        const row = addRow('digest')
        columns.zxid.set(row, part.digest.zxid)
        columns.version.set(row, part.digest.version)
        columns.value.set(row, part.digest.value)
      } else if (part.kind === 'lastZxid') {
        columns.zxid.set(addRow('lastZxid'), part.lastZxid)
      }
    },
    finish: table.finish,
  }
}
