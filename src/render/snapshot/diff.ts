/*
 * The differences between two snapshots, one line per znode:
 *
 *     + /app/new  persistent  version 0  "value" 5 B
 *     - /app/old  ephemeral  version 0  null  owner 0x100004bec300000
 *     ~ /app/data  version 1 -> 2  "a" 1 B -> "b" 1 B  acl world:anyone:r -> open
 *     1 added, 1 removed, 1 changed (1 data, 1 acl, 1 version)
 */

import { INT_BYTES } from '../../formats/jute/reader.ts'
import { isSecretPath } from '../../formats/payload/secret-path.ts'
import type { AclTable } from '../../formats/snapshot/acls.ts'
import { DIFFERS, type NodePair } from '../../formats/snapshot/kernel/node-pair.ts'
import { nodeKind, ttlMs } from '../../formats/snapshot/node.ts'
import {
  CHANGE_FIELDS,
  type ChangeField,
  type NodeChange,
  type NodeState,
} from '../../operations/snapshot/diff/compare.ts'
import type { DiffSnapshotsResult } from '../../operations/snapshot/diff/diff.ts'
import type { OnPair } from '../../operations/snapshot/diff/fast-compare.ts'
import { hex64 } from '../../support/bigint.ts'
import { countOf, countText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { jsonLine } from '../common/json.ts'
import { printable, type Style } from '../common/style.ts'
import type { WriteBytes } from '../log/fast-lines.ts'
import { dataText, MAX_WIDTH, minShownBytes, type TxnTextOptions } from '../log/txn-text.ts'
import { nodeAclText } from './dump.ts'
import { type ChangeLine, nodeAclFields, nodeFields, pathText } from './json.ts'

interface SnapshotDiffOptions extends TxnTextOptions {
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
function changedAclText(acls: AclTable, ref: bigint): string {
  return nodeAclText(acls, ref).trim() || 'acl world:anyone:cdrwa'
}

function ownerText(owner: bigint): string {
  const kind = nodeKind(owner)
  if (kind === 'ttl') return `ttl ${ttlMs(owner)} ms`
  return kind === 'ephemeral' ? `ephemeral of ${hex64(owner)}` : kind
}

export interface ChangeWriter {
  readonly onChange: (change: NodeChange) => void
  readonly onPair: OnPair | undefined
  /** Writes the lines that are still buffered. */
  readonly flush: () => void
}

/** Writes the lines of `snapshot diff` in order. The kernel formats ordinary znodes, and JavaScript formats the rest. */
export function changeWriter(options: SnapshotDiffOptions, write: WriteBytes): ChangeWriter {
  const { format, data, dataWidth, showSecrets } = options
  const line = changeLine(options)
  const shownWidth = format === 'text' ? Math.min(dataWidth, MAX_WIDTH) : 1
  const width = data ? shownWidth : 0
  const formatAcl = format === 'text' ? nodeAclText : nodeAclFields
  const formatChangedAcl = format === 'text' ? changedAclText : nodeAclFields
  const removedAcls = new AclTexts(formatAcl)
  const addedAcls = new AclTexts(formatAcl)
  const oldAcls = new AclTexts(formatChangedAcl)
  const newAcls = new AclTexts(formatChangedAcl)
  const aclCaches = [removedAcls, addedAcls, oldAcls, newAcls]

  let buffered: NodePair | undefined
  const flush = (): void => {
    if (buffered !== undefined) write(buffered.take())
    buffered = undefined
  }

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: This runs for every differing znode, and decides on raw offsets whether the kernel can format it.
  const onPair: OnPair = (pair, fields, before, after) => {
    const { left, right } = pair
    const node = right || left
    if (data && !showSecrets && isSecretPath(pair.bytes, node + INT_BYTES, pair.pathEnd(node))) return false
    if (pair.isFull) flush()
    buffered = pair

    const isChanged = left !== 0 && right !== 0
    const showsValues = isChanged && format === 'text' && width > 0 && (fields & DIFFERS.data) !== 0
    // The kernel shows only the beginning of a value.
    if (showsValues && beginAlike(pair, minShownBytes(width))) return false
    if (isChanged && format === 'text' && (fields & DIFFERS.acl) === 0) return pair.write(format, fields, width, 0, 0)

    if (pair.reserveTexts()) for (const cache of aclCaches) cache.clear()
    const leftAcl = left && (isChanged ? oldAcls : removedAcls).address(pair, left, before)
    const rightAcl = right && (isChanged ? newAcls : addedAcls).address(pair, right, after)
    if (left !== 0 && leftAcl === 0) return false
    if (right !== 0 && rightAcl === 0) return false
    return pair.write(format, fields, width, leftAcl, rightAcl)
  }
  return {
    flush,
    onPair: format === 'text' && options.style.color.level > 0 ? undefined : onPair,
    onChange(change) {
      flush()
      write(line(change))
    },
  }
}

function beginAlike(pair: NodePair, length: number): boolean {
  const left = pair.pathEnd(pair.left)
  const right = pair.pathEnd(pair.right)
  if (Math.min(pair.view.getInt32(left), pair.view.getInt32(right)) < length) return false
  for (let i = INT_BYTES; i < INT_BYTES + length; i++) if (pair.bytes[left + i] !== pair.bytes[right + i]) return false
  return true
}

/** Caches the kernel memory address of each formatted ACL, by ACL reference, for one side of the diff. */
class AclTexts {
  private readonly addresses = new Map<number, number>()
  private readonly text: (acls: AclTable, ref: bigint) => string

  constructor(text: AclTexts['text']) {
    this.text = text
  }

  /** Returns 0 if the text is too long or the reference needs more than 32 bits. */
  address(pair: NodePair, node: number, acls: AclTable): number {
    const at = pair.aclAt(node)
    const ref = pair.view.getInt32(at + INT_BYTES)
    if (pair.view.getInt32(at) !== ref >> 31) return 0
    let address = this.addresses.get(ref)
    if (address === undefined) {
      address = pair.addText(this.text(acls, BigInt(ref)))
      this.addresses.set(ref, address)
    }
    return address
  }

  clear(): void {
    this.addresses.clear()
  }
}
