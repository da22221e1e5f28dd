/* The persistent topics: `managed-ledgers/TENANT/NAMESPACE/persistent/TOPIC`, with a child for each cursor. */

import {
  decodeManagedInfo,
  type ManagedCursorInfo,
  type ManagedLedgerInfo,
} from '../../formats/payload/managed-ledger.ts'
import { topicName, urlDecode } from '../../formats/payload/pulsar-topic.ts'
import type { ExactInteger } from '../../formats/payload/types.ts'
import type { Count } from '../../support/json-types.ts'
import { type Context, parseValue } from '../application.ts'
import type { Format } from '../format.ts'
import type { TreeNode } from '../node.ts'
import { bytesOf } from '../values.ts'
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

export const TOPIC: Format<ManagedLedgerInfo> = {
  name: 'the metadata of a Pulsar topic',
  parse: (bytes) => decodeManagedInfo('Topic', bytes),
}

export const CURSOR: Format<ManagedCursorInfo> = {
  name: 'the metadata of a Pulsar cursor',
  parse: (bytes) => decodeManagedInfo('Cursor', bytes),
}

/** The depth of `persistent` below `managed-ledgers`. */
const DOMAIN_DEPTH = 3
/** Before Pulsar 2.0, the cluster name follows the tenant in the path. */
const LEGACY_DOMAIN_DEPTH = 4

/** Lists the znodes of all persistent topics. A null entry stands for an unreadable directory. */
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
  const prefixLength = root.below('managed-ledgers/').length
  const cursorNodes = nodes.map((node) => node.sortedChildren())
  const [summaries, { positions, cursorLedgerIds }] = await Promise.all([
    readSummaries(nodes, context),
    readCursors(cursorNodes.flat(), context),
  ])

  return nodes.flatMap((node, i) => {
    const summary = summaries[i]
    if (summary === undefined) return []
    const { ledgers, bytes, required } = summary
    const cursors: Cursor[] = []
    const cursorLedgers: CursorLedger[] = []
    for (const cursor of cursorNodes[i]!) {
      cursors.push({ name: urlDecode(cursor.name), heldLedgers: countHeldLedgers(ledgers, positions.get(cursor.path)) })
      const id = cursorLedgerIds.get(cursor.path)
      if (id !== undefined) cursorLedgers.push({ node: cursor, id })
    }
    const topic = { name: topicName(node.path.slice(prefixLength)), ledgers, bytes, cursors }
    return [{ topic, node, required, cursorLedgers }]
  })
}

type LedgerSummary = Pick<Topic, 'ledgers' | 'bytes'> & Pick<StoredTopic, 'required'>

/** The result is indexed like `nodes`. A topic that has been deleted has none. */
async function readSummaries(
  nodes: readonly TreeNode[],
  { values, report }: Context,
): Promise<readonly (LedgerSummary | undefined)[]> {
  const paths = nodes.map(({ path }) => path)
  const summaries: LedgerSummary[] = []
  await values.each(paths, (value, i) => {
    const topicInfo = parseValue(report, paths[i]!, value ?? new Uint8Array(), TOPIC)
    if (topicInfo === undefined) return
    if (topicInfo === null) summaries[i] = { ledgers: null, bytes: null, required: [] }
    else summaries[i] = { ...summarizeLedgers(topicInfo), required: requiredLedgers(topicInfo) }
  })
  return summaries
}

/** Both maps are keyed by the path of the cursor. */
interface CursorStates {
  /** The ledger of the topic up to which the cursor has acknowledged. */
  readonly positions: ReadonlyMap<string, ExactInteger>
  readonly cursorLedgerIds: ReadonlyMap<string, ExactInteger>
}

async function readCursors(nodes: readonly TreeNode[], { values, report }: Context): Promise<CursorStates> {
  const paths = nodes.map(({ path }) => path)
  const positions = new Map<string, ExactInteger>()
  const cursorLedgerIds = new Map<string, ExactInteger>()
  await values.each(paths, (value, i) => {
    if (bytesOf(value)?.length === 0) return
    const path = paths[i]!
    const cursorInfo = parseValue(report, path, value, CURSOR)
    if (!cursorInfo) return
    if (cursorInfo.markDeleteLedger) positions.set(path, ledgerId(cursorInfo.markDeleteLedger))
    const hasCursorLedger = Number(cursorInfo.cursorLedger) >= 0
    if (hasCursorLedger) cursorLedgerIds.set(path, ledgerId(cursorInfo.cursorLedger))
  })
  return { positions, cursorLedgerIds }
}

function countHeldLedgers(ledgers: Topic['ledgers'], position: ExactInteger | undefined): number | null {
  if (ledgers === null || position === undefined) return null
  return ledgers.filter((id) => compareIds(id, position) >= 0).length
}

function summarizeLedgers({ ledgers = [] }: ManagedLedgerInfo): Pick<Topic, 'ledgers' | 'bytes'> {
  const bytes = ledgers.reduce((sum, { size = '0' }) => sum + Math.max(0, Number(size)), 0)
  return { ledgers: ledgers.map(({ id }) => ledgerId(id)), bytes }
}

/**
 * The ledgers that BookKeeper must have. Empty ledgers are excluded, because a broker deletes them before it updates
 * the list, and so are offloaded ones. A shadow topic requires none, because its source can delete them first.
 */
export function requiredLedgers({ ledgers = [], properties = [] }: ManagedLedgerInfo): readonly ExactInteger[] {
  if (properties.some(({ key }) => key === 'PULSAR.SHADOW_SOURCE')) return []
  return ledgers
    .filter(({ entries, offload }) => Number(entries) > 0 && !offload?.complete)
    .map(({ id }) => ledgerId(id))
}
