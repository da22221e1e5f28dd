/* `snapshot dump` as JSON Lines, with one object per entry. */

import { iterateSessions } from '../../formats/snapshot/sessions.ts'
import type { SnapshotDumpPart } from '../../operations/snapshot/dump.ts'
import { hex64 } from '../../support/bigint.ts'
import { jsonLine } from '../common/json.ts'
import type { WriteBytes } from '../log/fast-lines.ts'
import type { SnapshotRenderer, SnapshotRenderOptions } from './dump.ts'
import { nodeAclFields, nodeJson, type SnapshotLine } from './json.ts'
import { type NodeForm, nodeWriter } from './node-writer.ts'

export function jsonRenderer(options: SnapshotRenderOptions, write: WriteBytes): SnapshotRenderer {
  const line: NodeForm['line'] = (batch, row) => jsonLine(nodeJson(batch, row, options))
  const writeNodes = nodeWriter({ ...options, format: 'jsonl', acl: nodeAclFields, line }, write)
  return (part) =>
    part.kind === 'nodes' ? writeNodes(part) : emitNonZnodeEntries(part, (json) => write(jsonLine(json)))
}

/** Emits every entry except znodes. */
export function emitNonZnodeEntries(part: SnapshotDumpPart, emit: (json: SnapshotLine) => void): void {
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
