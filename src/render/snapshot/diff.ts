/*
 * The differences between two snapshots, one line per znode:
 *
 *     + /app/new  persistent  version 0  "value" 5 B
 *     - /app/old  ephemeral of 0x100004bec300000  version 0  null
 *     ~ /app/data  "a" 1 B -> "b" 1 B  acl world:anyone:r -> acl world:anyone:cdrwa  version 1 -> 2
 *     1 added, 1 removed, 1 changed (1 data, 1 acl, 1 version)
 */

import type { AclTable } from '../../formats/snapshot/acls.ts'
import { nodeKind, pathText, ttlMs } from '../../formats/snapshot/node.ts'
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
import type { TxnTextOptions } from '../log/txn-text.ts'
import { dataText } from '../log/value-text.ts'
import { nodeAclText } from './dump-text.ts'
import { type ChangeLine, nodeFields } from './json.ts'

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
  const sidesText = sides.map(sideText).join(' and ')
  const paint = added + removed + changed === 0 ? style.color.green : style.color.yellow
  const counts = `${countText(added)} added, ${countText(removed)} removed, ${countText(changed)} changed`
  return `${findingsText(findings, style)}${paint(counts)}${fieldCountsText(fields)}: ${sidesText}\n`
}

/** A suffix such as ` (1 data, 2 acl)`. It is empty if no field has changed. */
function fieldCountsText(counts: DiffSnapshotsResult['fields']): string {
  const changedFields = CHANGE_FIELDS.filter((field) => counts[field] > 0)
  if (changedFields.length === 0) return ''
  const parts = changedFields.map((field) => `${countText(counts[field])} ${field}`)
  return ` (${parts.join(', ')})`
}

function sideText({ where, zxid, nodes }: DiffSnapshotsResult['sides'][number]): string {
  const zxidPrefix = zxid === null ? '' : `${hex64(zxid)}, `
  return `${printable(where)} (${zxidPrefix}${countOf(nodes, 'znode')})`
}

export const SIGNS = { added: ['+', 'green'], removed: ['-', 'red'], changed: ['~', 'yellow'] } as const

function changeText({ change, path, fields, before, after }: NodeChange, options: SnapshotDiffOptions): string {
  const [sign, color] = SIGNS[change]
  const head = `${options.style.color[color](sign)} ${printable(pathText(path))}`
  if (before === null || after === null) return `${head}  ${stateText((before ?? after)!, options)}\n`
  const transitions = fields.map((field) => fieldText(field, before, after, options))
  return `${head}  ${transitions.join('  ')}\n`
}

/** Describes an added or removed znode, which has only one state. */
function stateText({ node, acls }: NodeState, options: SnapshotDiffOptions): string {
  const parts = [ownerText(node.stat.ephemeralOwner), `version ${node.stat.version}`, dataText(node, options)]
  return parts.join('  ') + nodeAclText(acls, node.aclRef)
}

function fieldText(field: ChangeField, before: NodeState, after: NodeState, options: SnapshotDiffOptions): string {
  const transition = (text: (state: NodeState) => string) => `${text(before)} -> ${text(after)}`
  switch (field) {
    case 'data':
      return `${dataText(before.node, options, after.node.data)} -> ${dataText(after.node, options, before.node.data)}`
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
