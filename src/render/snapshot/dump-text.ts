/*
 * `snapshot dump` as text, with one line per znode:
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

import type { AclTable } from '../../formats/snapshot/acls.ts'
import { type NodeKind, nodeAt, nodeKind, pathText, ttlMs } from '../../formats/snapshot/node.ts'
import type { NodeDumpBatch } from '../../operations/snapshot/dump.ts'
import { hex64 } from '../../support/bigint.ts'
import { printable } from '../common/style.ts'
import type { WriteBytes } from '../log/fast-lines.ts'
import { timeText } from '../log/txn-json.ts'
import { aclText, type TxnTextOptions, ZXID_WIDTH } from '../log/txn-text.ts'
import { dataText } from '../log/value-text.ts'
import type { SnapshotRenderer, SnapshotRenderOptions } from './dump.ts'
import { nodeWriter } from './node-writer.ts'

const TIME_WIDTH = 'YYYY-MM-DD hh:mm:ss.sss'.length

export function textRenderer(options: SnapshotRenderOptions, write: WriteBytes): SnapshotRenderer {
  const { color } = options.style
  const writeNodes = nodeWriter(
    {
      ...options,
      format: 'text',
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
