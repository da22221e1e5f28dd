/*
 * The output formats of `snapshot dump`. The text has one line per znode:
 *
 *     # snapshot.184  database 0xffffffffffffffff
 *     session 0x100004bec300001  timeout 30000 ms
 *     2026-11-23 13:36:34.843 0x7d        persistent /app  version 1  "after create2" 13 B
 *     2026-11-23 13:36:34.812 0x76        ephemeral  /app/x  version 0  null  owner 0x100004bec300000  acl world:anyone:r
 *     digest 0xa9700f1944  version 2  of 0x184
 *     last zxid 0x184
 *
 * Time (UTC) and zxid are those of the last change of the value. Control characters in paths and values are escaped.
 */

import { publicFields } from '../../formats/payload/secrets.ts'
import type { AclTable } from '../../formats/snapshot/acls.ts'
import { type NodeKind, nodeAt, nodeKind, ttlMs } from '../../formats/snapshot/node.ts'
import { iterateSessions } from '../../formats/snapshot/sessions.ts'
import type { NodeDumpBatch, SnapshotDumpPart } from '../../operations/snapshot/dump.ts'
import { hex64 } from '../../support/bigint.ts'
import { getOrInsert } from '../../support/group.ts'
import { type CsvOptions, csvField, csvLine, csvRow } from '../common/csv.ts'
import { jsonLine } from '../common/json.ts'
import { isRedacted } from '../common/redaction.ts'
import { printable } from '../common/style.ts'
import type { WriteBytes } from '../log/fast-lines.ts'
import { dataValue, timeText } from '../log/txn-json.ts'
import { aclText, dataText, type TxnTextOptions, ZXID_WIDTH } from '../log/txn-text.ts'
import { nodeAclFields, nodeAclJson, nodeJson, pathText, type SnapshotLine } from './json.ts'
import { type NodeForm, nodeWriter } from './node-writer.ts'

const TIME_WIDTH = 'YYYY-MM-DD hh:mm:ss.sss'.length

function nodeText(batch: NodeDumpBatch, row: number, options: TxnTextOptions): string {
  const { path, data, aclRef, stat } = nodeAt(batch, row)
  const { color } = options.style
  const kind = nodeKind(stat.ephemeralOwner)
  const time = timeText(stat.mtimeMs)
  const clock = time === null ? '-' : time.replace('T', ' ').replace('Z', '')
  const prefix = `${clock.padEnd(TIME_WIDTH)} ${hex64(stat.mzxid).padEnd(ZXID_WIDTH)} `

  const value = dataText({ path, data }, { ...options, decode: batch.decode })
  let details = `${printable(pathText(path))}  version ${stat.version}  ${value}`
  if (kind === 'ttl') details += `  ttl ${ttlMs(stat.ephemeralOwner)} ms`
  if (kind === 'ephemeral') details += `  owner ${hex64(stat.ephemeralOwner)}`
  return `${color.dim(prefix)}${kindLabel(kind, options)} ${details}${nodeAclText(batch.acls, aclRef)}\n`
}

/** Formats the ACL suffix of a line, which is empty for the open ACL. */
export function nodeAclText(acls: AclTable, aclRef: bigint): string {
  const list = acls.list(aclRef)
  const text = list === undefined ? `acl ${aclRef} (undefined)` : aclText(list)
  return text === '' ? '' : `  ${text}`
}

function kindLabel(kind: NodeKind, { style: { color } }: TxnTextOptions): string {
  const text = kind.padEnd('persistent'.length)
  if (kind === 'persistent') return text
  return kind === 'ephemeral' ? color.yellow(text) : color.cyan(text)
}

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

/**
 * A snapshot as CSV (RFC 4180): a header row, then one row per entry. The ACL is JSON in one field. Data is text if it
 * is UTF-8, or else base64 with the prefix `base64:`. `version` is the version of a znode, a header or a digest. The
 * `decoded` column exists only on request.
 */
function csvRenderer(options: SnapshotRenderOptions, write: WriteBytes): SnapshotRenderer {
  const { decoded } = options
  const columns = CSV_COLUMNS.filter((column) => column !== 'decoded' || decoded)
  const aclFieldsByRef = new Map<bigint, string>()
  const cachedAclFields = (acls: AclTable, ref: bigint): string =>
    getOrInsert(aclFieldsByRef, ref, () => {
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

  const kernelFormat = options.rawCsv ? 'rawCsv' : 'csv'
  // The kernel cannot decode values. An undefined format bypasses it, so that `line` formats every znode.
  const format = decoded ? undefined : kernelFormat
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

export interface SnapshotRenderOptions extends TxnTextOptions, CsvOptions {
  readonly format: 'text' | 'jsonl' | 'csv'
  /** Whether the batches include a decoder. */
  readonly decoded: boolean
}

/** Writes parts of a dump; those that are not lines (file, end) are left to the caller. */
export type SnapshotRenderer = (part: SnapshotDumpPart) => void

const RENDERERS = { text: textRenderer, jsonl: jsonRenderer, csv: csvRenderer }

export function snapshotRenderer(options: SnapshotRenderOptions, write: WriteBytes): SnapshotRenderer {
  return RENDERERS[options.format](options, write)
}

function textRenderer(options: SnapshotRenderOptions, write: WriteBytes): SnapshotRenderer {
  const { color } = options.style
  const writeNodes = nodeWriter(
    {
      ...options,
      // The kernel writes neither colours nor decoded values. An undefined format leaves every znode to `line`.
      format: color.level > 0 || options.decoded ? undefined : 'text',
      acl: nodeAclText,
      line: (batch, row) => nodeText(batch, row, options),
    },
    write,
  )
  let file = ''
  return (part) => {
    if (part.kind === 'file') {
      file = part.file
    } else if (part.kind === 'header') {
      write(color.bold(`# ${printable(file)}  database ${hex64(part.header.dbId)}\n`))
    } else if (part.kind === 'sessions') {
      for (let i = 0; i < part.sessions.count; i++) {
        write(`session ${hex64(part.sessions.id(i))}  timeout ${part.sessions.timeoutMs(i)} ms\n`)
      }
    } else if (part.kind === 'nodes') {
      writeNodes(part)
    } else if (part.kind === 'digest') {
      const { value, version, zxid } = part.digest
      write(`digest ${hex64(value)}  version ${version}  of ${hex64(zxid)}\n`)
    } else if (part.kind === 'lastZxid') {
      write(`last zxid ${hex64(part.lastZxid)}\n`)
    }
  }
}

function jsonRenderer(options: SnapshotRenderOptions, write: WriteBytes): SnapshotRenderer {
  // As for CSV, an undefined format bypasses the kernel.
  const format = options.decoded ? undefined : 'jsonl'
  const line: NodeForm['line'] = (batch, row) => jsonLine(nodeJson(batch, row, options))
  const writeNodes = nodeWriter({ ...options, format, acl: nodeAclFields, line }, write)
  return (part) =>
    part.kind === 'nodes' ? writeNodes(part) : emitNonZnodeEntries(part, (json) => write(jsonLine(json)))
}

/** Emits every entry except znodes. */
function emitNonZnodeEntries(part: SnapshotDumpPart, emit: (json: SnapshotLine) => void): void {
  if (part.kind === 'header') {
    emit({ kind: 'header', version: part.header.version, dbId: hex64(part.header.dbId) })
  } else if (part.kind === 'digest') {
    const { zxid, version, value } = part.digest
    emit({ kind: 'digest', zxid: hex64(zxid), version, value: hex64(value) })
  } else if (part.kind === 'lastZxid') {
    emit({ kind: 'lastZxid', zxid: hex64(part.lastZxid) })
  } else if (part.kind === 'sessions') {
    for (const { id, timeoutMs } of iterateSessions(part.sessions)) emit({ kind: 'session', id: hex64(id), timeoutMs })
  }
}
