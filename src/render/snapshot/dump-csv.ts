/*
 * `snapshot dump` as CSV (RFC 4180): a header row, then one row per entry. The ACL is JSON in one field. Data is text
 * if it is UTF-8, or else base64 with the prefix `base64:`. `version` is the version of a znode, a header or a digest.
 * The `decoded` column exists only on request.
 */

import { publicFields } from '../../formats/payload/secrets.ts'
import type { AclTable } from '../../formats/snapshot/acls.ts'
import { nodeAt, nodeKind, pathText, ttlMs } from '../../formats/snapshot/node.ts'
import type { NodeDumpBatch } from '../../operations/snapshot/dump.ts'
import { hex64 } from '../../support/bigint.ts'
import { csvField, csvLine, csvRow } from '../common/csv.ts'
import { isRedacted } from '../common/redaction.ts'
import type { WriteBytes } from '../log/fast-lines.ts'
import { dataValue, timeText } from '../log/txn-json.ts'
import type { SnapshotRenderer, SnapshotRenderOptions } from './dump.ts'
import { emitNonZnodeEntries } from './dump-jsonl.ts'
import { nodeAclJson } from './json.ts'
import { type NodeForm, nodeWriter } from './node-writer.ts'

const CSV_COLUMNS = [
  'kind',
  'path',
  'type',
  'ttlMs',
  'data',
  'decoded',
  'dataBytes',
  'acl',
  'aclRef',
  'czxid',
  'mzxid',
  'pzxid',
  'ctime',
  'mtime',
  'version',
  'cversion',
  'aversion',
  'ephemeralOwner',
  'dbId',
  'id',
  'timeoutMs',
  'zxid',
  'value',
] as const

/** The five columns from `dbId` to `value`, which are empty for znodes. */
const EMPTY_TRAILING_COLUMNS = ',,,,,'

export function csvRenderer(options: SnapshotRenderOptions, write: WriteBytes): SnapshotRenderer {
  const { decoded } = options
  const columns = CSV_COLUMNS.filter((column) => column !== 'decoded' || decoded)
  const aclFieldsByRef = new Map<bigint, string>()
  const cachedAclFields = (acls: AclTable, ref: bigint): string =>
    aclFieldsByRef.getOrInsertComputed(ref, () => {
      const { acl, aclRef } = nodeAclJson(acls, ref)
      return `${csvField(acl)},${csvField(aclRef, options)}`
    })
  const line: NodeForm['line'] = (batch, row) => {
    const { path, data, aclRef, stat } = nodeAt(batch, row)
    const kind = nodeKind(stat.ephemeralOwner)
    const valueFields = csvValueFields(path, data, batch, options)
    const leadingFields = `${csvField(pathText(path), options)},${kind},${kind === 'ttl' ? ttlMs(stat.ephemeralOwner) : ''}`
    const zxids = `${hex64(stat.czxid)},${hex64(stat.mzxid)},${hex64(stat.pzxid)}`
    const times = `${timeText(stat.ctimeMs) ?? ''},${timeText(stat.mtimeMs) ?? ''}`
    const versions = `${stat.version},${stat.cversion},${stat.aversion},${hex64(stat.ephemeralOwner)}`
    return `node,${leadingFields},${valueFields},${cachedAclFields(batch.acls, aclRef)},${zxids},${times},${versions}${EMPTY_TRAILING_COLUMNS}\r\n`
  }

  const format = options.rawCsv ? 'rawCsv' : 'csv'
  const writeNodes = nodeWriter({ ...options, format, acl: cachedAclFields, line }, write)
  write(csvLine(columns))
  return (part) =>
    part.kind === 'nodes'
      ? writeNodes(part)
      : emitNonZnodeEntries(part, (json) => write(csvRow(columns, json, options)))
}

/** The fields `data`, `decoded` if it was requested, and `dataBytes`. */
function csvValueFields(
  path: Uint8Array,
  data: Uint8Array | null,
  batch: NodeDumpBatch,
  options: SnapshotRenderOptions,
): string {
  const showsValue = options.data && !isRedacted(path, data, options)
  const value = showsValue ? csvField(dataValue(data), options) : ''
  // The size is given only in place of a value that is omitted or redacted.
  const bytes = showsValue || data === null ? '' : data.length
  if (!options.decoded) return `${value},${bytes}`
  if (!options.data) return `,,${bytes}`
  const decoded = showsValue ? batch.decode?.(path, data) : publicFields(data)
  return `${value},${csvField(decoded, options)},${bytes}`
}
