/* The persistent topics: `managed-ledgers/TENANT/NAMESPACE/persistent/TOPIC`, with a child for each cursor. */

import {
  decodeManagedInfo,
  type ManagedCursorInfo,
  type ManagedLedgerInfo,
} from '../../formats/payload/managed-ledger.ts'
import { topicName, urlDecode } from '../../formats/payload/pulsar-topic.ts'
import type { ExactInteger } from '../../formats/payload/types.ts'
import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { type Context, type Format, parseValue } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { compareIds, ledgerId } from './ledger-index.ts'

export interface Cursor {
  readonly name: string
  /**
   * @description The number of the topic's ledgers at or after the cursor's stored position. An active cursor can be
   * ahead of that position.
   */
  readonly heldLedgers: Count | null
}

export interface Topic {
  readonly name: string
  /** @description The ids of its ledgers. Null if its metadata was not read. */
  readonly ledgers: readonly ExactInteger[] | null
  /** @description The size of its closed ledgers. */
  readonly bytes: Count | null
  readonly cursors: readonly Cursor[]
}

export interface StoredTopic {
  readonly topic: Topic
  readonly node: TreeNode
  /** The ledgers that BookKeeper must have. */
  readonly required: readonly ExactInteger[]
  /** The cursors whose newest position is stored in a cursor ledger. */
  readonly cursorLedgers: readonly CursorLedger[]
}

export interface CursorLedger {
  readonly node: TreeNode
  readonly id: ExactInteger
}

export const TOPIC: Format<ManagedLedgerInfo | 'zstd'> = {
  name: 'the metadata of a Pulsar topic',
  parse: (bytes) => decodeManagedInfo('Topic', bytes),
}

export const CURSOR: Format<ManagedCursorInfo | 'zstd'> = {
  name: 'the metadata of a Pulsar cursor',
  parse: (bytes) => decodeManagedInfo('Cursor', bytes),
}

/** The depth of `persistent` below `managed-ledgers`. */
const DOMAIN_DEPTH = 3
const LEGACY_DOMAIN_DEPTH = 4

/** Before Pulsar 2.0, the cluster name follows the tenant in the path. A null entry is an unreadable directory. */
export function topicNodes(root: TreeNode): readonly (TreeNode | null)[] {
  const collect = (node: TreeNode, depth: number): (TreeNode | null)[] => {
    if (node.unreadable) return [null]
    if (depth >= DOMAIN_DEPTH && node.name === 'persistent') return node.sortedChildren()
    return depth < LEGACY_DOMAIN_DEPTH ? node.sortedChildren().flatMap((child) => collect(child, depth + 1)) : []
  }
  return root.childrenNamed(['managed-ledgers']).flatMap((directory) => collect(directory, 0))
}

export async function readTopics(
  root: TreeNode,
  nodes: readonly TreeNode[],
  context: Context,
): Promise<readonly StoredTopic[]> {
  const { values, report } = context
  const prefix = root.below('managed-ledgers/').length
  const cursorNodes = nodes.map((node) => node.sortedChildren())
  const cursorPaths = cursorNodes.flat().map(({ path }) => path)
  const positions = new Map<string, ExactInteger>()
  const ownLedgers = new Map<string, ExactInteger>()
  const found: (Omit<Topic, 'name' | 'cursors'> & Pick<StoredTopic, 'required'>)[] = []
  let compressed = 0
  await Promise.all([
    values.each(
      nodes.map(({ path }) => path),
      (value, i) => {
        const info = parseValue(report, nodes[i]!.path, value ?? new Uint8Array(), TOPIC)
        if (info === 'zstd') compressed++
        if (info === 'zstd' || info === null) found[i] = { ledgers: null, bytes: null, required: [] }
        else if (info !== undefined) found[i] = { ...measure(info), required: requiredLedgers(info) }
      },
    ),
    values.each(cursorPaths, (value, i) => {
      const info =
        value instanceof Uint8Array && value.length === 0 ? null : parseValue(report, cursorPaths[i]!, value, CURSOR)
      if (!info || info === 'zstd') return
      if (info.markDeleteLedger) positions.set(cursorPaths[i]!, ledgerId(info.markDeleteLedger))
      if (Number(info.cursorLedger) >= 0) ownLedgers.set(cursorPaths[i]!, ledgerId(info.cursorLedger))
    }),
  ])
  if (compressed > 0) {
    const message = `the ledgers of ${plural(compressed, 'topic')} of Pulsar at ${root.path} were not checked: their metadata is compressed with zstd`
    report.notChecked(root.path, message, 'Run zkops on Node 22.15 or later.')
  }
  return nodes.flatMap((node, i) => {
    if (found[i] === undefined) return []
    const { ledgers, bytes, required } = found[i]
    const cursors = cursorNodes[i]!.map(({ name, path }) => {
      const position = positions.get(path)
      const held = position === undefined ? undefined : ledgers?.filter((id) => compareIds(id, position) >= 0)
      return { name: urlDecode(name), heldLedgers: held?.length ?? null }
    })
    const cursorLedgers = cursorNodes[i]!.flatMap((cursor) => {
      const id = ownLedgers.get(cursor.path)
      return id === undefined ? [] : [{ node: cursor, id }]
    })
    const topic = { name: topicName(node.path.slice(prefix)), ledgers, bytes, cursors }
    return [{ topic, node, required, cursorLedgers }]
  })
}

function measure({ ledgers = [] }: ManagedLedgerInfo): Pick<Topic, 'ledgers' | 'bytes'> {
  const bytes = ledgers.reduce((sum, { size = '0' }) => sum + Math.max(0, Number(size)), 0)
  return { ledgers: ledgers.map(({ id }) => ledgerId(id)), bytes }
}

/**
 * A broker deletes an empty ledger before it updates the list, and an offloaded one is no longer needed. A shadow topic
 * lists the ledgers of its source, which can delete them first.
 */
export function requiredLedgers({ ledgers = [], properties = [] }: ManagedLedgerInfo): readonly ExactInteger[] {
  if (properties.some(({ key }) => key === 'PULSAR.SHADOW_SOURCE')) return []
  return ledgers
    .filter(({ entries, offload }) => Number(entries) > 0 && !offload?.complete)
    .map(({ id }) => ledgerId(id))
}
