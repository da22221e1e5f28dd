/*
 * A snapshot as CSV (RFC 4180): a header row, then one row per entry. The ACL is JSON in one field. Data is text if it
 * is UTF-8, or else base64 with the prefix `base64:`. `version` is the version of a znode, a header or a digest. The
 * `decoded` column exists only on request.
 */

import { publicFields } from '../../formats/payload/secrets.ts'
import type { AclTable } from '../../formats/snapshot/acls.ts'
import { nodeAt } from '../../formats/snapshot/node.ts'
import { nodeKind, ttlMs } from '../../formats/snapshot/owner.ts'
import type { NodeDumpBatch } from '../../operations/snapshot/dump.ts'
import { hex64 } from '../../support/bigint.ts'
import { getOrInsert } from '../../support/group.ts'
import { type CsvOptions, csvField } from '../common/csv.ts'
import { isRedacted } from '../common/redaction.ts'
import { dataValue, type TxnJsonOptions, timeText } from '../log/txn-json.ts'
import { nodeAclJson, pathText } from './json.ts'

const COLUMNS = [
  ...['kind', 'path', 'type', 'ttlMs', 'data', 'decoded', 'dataBytes', 'acl', 'aclRef', 'czxid', 'mzxid', 'pzxid'],
  ...[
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
  ],
] as const
/** The trailing columns, which are empty for znodes. */
const EMPTY_TRAILING_COLUMNS = ',,,,,'

export interface SnapshotCsvOptions extends TxnJsonOptions, CsvOptions {
  readonly decoded: boolean
}

export interface SnapshotCsv {
  readonly header: string
  /** The columns `acl` and `aclRef`. */
  acl(acls: AclTable, ref: bigint): string
  node(batch: NodeDumpBatch, row: number): string
  /** Formats any entry other than a znode, given in its JSON form. */
  other(json: Readonly<Record<string, unknown>>): string
}

export function snapshotCsv(options: SnapshotCsvOptions): SnapshotCsv {
  const { decoded } = options
  const columns = COLUMNS.filter((column) => column !== 'decoded' || decoded)
  const lists = new Map<bigint, string>()
  const listOf = (acls: AclTable, ref: bigint): string =>
    getOrInsert(lists, ref, () => {
      const { acl, aclRef } = nodeAclJson(acls, ref)
      return `${csvField(acl)},${csvField(aclRef, options)}`
    })
  return {
    header: `${columns.join(',')}\r\n`,
    acl: listOf,
    node(batch, row) {
      const { path, data, aclRef, stat } = nodeAt(batch, row)
      const kind = nodeKind(stat.ephemeralOwner)
      const shown = options.data && !isRedacted(path, data, options)
      const value = shown ? csvField(dataValue(data), options) : ''
      const fields = decoded && options.data ? (shown ? batch.decode?.(path, data) : publicFields(data)) : null
      const decode = decoded ? `${csvField(fields ?? null, options)},` : ''
      const bytes = shown || data === null ? '' : data.length
      const leadingFields = `${csvField(pathText(path), options)},${kind},${kind === 'ttl' ? ttlMs(stat.ephemeralOwner) : ''}`
      const zxids = `${hex64(stat.czxid)},${hex64(stat.mzxid)},${hex64(stat.pzxid)}`
      const times = `${timeText(stat.ctimeMs) ?? ''},${timeText(stat.mtimeMs) ?? ''}`
      const versions = `${stat.version},${stat.cversion},${stat.aversion},${hex64(stat.ephemeralOwner)}`
      return `node,${leadingFields},${value},${decode}${bytes},${listOf(batch.acls, aclRef)},${zxids},${times},${versions}${EMPTY_TRAILING_COLUMNS}\r\n`
    },
    other: (json) => `${columns.map((column) => csvField(json[column], options)).join(',')}\r\n`,
  }
}
