/*
 * The differences between two snapshots, one line per znode:
 *
 *     + /app/new  persistent  version 0  "value" 5 B
 *     - /app/old  ephemeral  version 0  null  owner 0x100004bec300000
 *     ~ /app/data  version 1 -> 2  "a" 1 B -> "b" 1 B  acl world:anyone:r -> open
 *     1 added, 1 removed, 1 changed (1 data, 1 acl, 1 version)
 */

import type { AclTable } from '../../formats/snapshot/acls.ts'
import { nodeKind, ttlMs } from '../../formats/snapshot/node.ts'
import {
  CHANGE_FIELDS,
  type ChangeField,
  type NodeChange,
  type NodeState,
} from '../../operations/snapshot/diff/compare.ts'
import type { DiffSnapshotsResult } from '../../operations/snapshot/diff/diff.ts'
import { hex64 } from '../../support/bigint.ts'
import { countOf, countText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { jsonLine } from '../common/json.ts'
import { printable, type Style } from '../common/style.ts'
import { dataText, type TxnTextOptions } from '../log/txn-text.ts'
import { nodeAclText } from './dump.ts'
import { type ChangeLine, nodeFields, pathText } from './json.ts'

export interface SnapshotDiffOptions extends TxnTextOptions {
  readonly format: 'text' | 'jsonl'
}

/** Returns a function that formats the line of one znode. */
export function changeLine(options: SnapshotDiffOptions): (change: NodeChange) => string {
  if (options.format === 'text') return (change) => changeText(change, options)
  const stateJson = (state: NodeState | null) => (state === null ? null : nodeFields(state.node, state.acls, options))
  return ({ change, path, fields, before, after }) =>
    jsonLine({
      change,
      path: pathText(path),
      fields,
      before: stateJson(before),
      after: stateJson(after),
    } satisfies ChangeLine)
}

/** Formats the findings, followed by the summary that ends the text output. */
export function diffSummaryText(result: DiffSnapshotsResult, style: Style): string {
  const { added, removed, changed, fields, sides, findings } = result
  const fieldCounts = CHANGE_FIELDS.filter((field) => fields[field] > 0).map(
    (field) => `${countText(fields[field])} ${field}`,
  )
  const sidesText = sides
    .map(({ where, zxid, nodes }) => {
      return `${printable(where)} (${zxid === null ? '' : `${hex64(zxid)}, `}${countOf(nodes, 'znode')})`
    })
    .join(' and ')
  const paint = added + removed + changed === 0 ? style.color.green : style.color.yellow
  const counts = `${countText(added)} added, ${countText(removed)} removed, ${countText(changed)} changed`
  return [
    findingsText(findings, style),
    `${paint(counts)}${fieldCounts.length === 0 ? '' : ` (${fieldCounts.join(', ')})`}: ${sidesText}\n`,
  ].join('')
}

export const SIGNS = { added: ['+', 'green'], removed: ['-', 'red'], changed: ['~', 'yellow'] } as const

function changeText({ change, path, fields, before, after }: NodeChange, options: SnapshotDiffOptions): string {
  const [sign, color] = SIGNS[change]
  const head = `${options.style.color[color](sign)} ${printable(pathText(path))}`
  if (before === null || after === null) {
    const state = (before ?? after)!
    const { stat } = state.node
    const parts = [ownerText(stat.ephemeralOwner), `version ${stat.version}`, dataText(state.node, options)]
    return `${head}  ${parts.join('  ')}${nodeAclText(state.acls, state.node.aclRef)}\n`
  }
  return `${head}  ${fields.map((field) => fieldText(field, before, after, options)).join('  ')}\n`
}

function fieldText(field: ChangeField, before: NodeState, after: NodeState, options: SnapshotDiffOptions): string {
  const transition = (text: (state: NodeState) => string) => `${text(before)} -> ${text(after)}`
  switch (field) {
    case 'data':
      return transition((state) => dataText(state.node, options, (state === before ? after : before).node.data))
    case 'acl':
      return transition(({ acls, node }) => changedAclText(acls, node.aclRef))
    case 'owner':
      return transition(({ node }) => ownerText(node.stat.ephemeralOwner))
    case 'version':
      return before.node.stat.version === after.node.stat.version
        ? `aversion ${transition(({ node }) => String(node.stat.aversion))}`
        : `version ${transition(({ node }) => String(node.stat.version))}`
    case 'stat': {
      const mzxid = transition(({ node }) => hex64(node.stat.mzxid))
      const pzxid = transition(({ node }) => hex64(node.stat.pzxid))
      const cversion = transition(({ node }) => String(node.stat.cversion))
      return `stat (mzxid ${mzxid}, pzxid ${pzxid}, cversion ${cversion})`
    }
  }
}

/** Formats one side of a changed ACL. Unlike `nodeAclText`, it also prints the open ACL. */
export function changedAclText(acls: AclTable, ref: bigint): string {
  return nodeAclText(acls, ref).trim() || 'acl world:anyone:cdrwa'
}

function ownerText(owner: bigint): string {
  const kind = nodeKind(owner)
  if (kind === 'ttl') return `ttl ${ttlMs(owner)} ms`
  return kind === 'ephemeral' ? `ephemeral of ${hex64(owner)}` : kind
}
