/*
 * Collects the directories that may contain an application, in one pass over a subtree. It compares raw bytes and
 * allocates nothing for other znodes, so that a large tree without applications costs little more than loading it.
 */
import { nodeKind } from '../formats/snapshot/node.ts'
import { baseName, childPath, parentPath } from '../support/znode-path.ts'
import { levelsOf, type Skip, type TreeShape, type TreeSource } from '../znodes/source.ts'
import { largeSubtreesOf, type TableLayout, tableAt } from './clickhouse/layout.ts'
import { type Subtree, TreeNode } from './node.ts'
import { relatedSiblingsOf } from './recipes/names.ts'
import { isItemName, isKazooName, isNamed, isRecipeName, MARKERS, type Marker, markerOf } from './survey-names.ts'
import { type ValueReader, valueReader } from './values.ts'

export interface Survey {
  readonly root: TreeNode
  readonly values: ValueReader
  /** The znodes of that name below the root. */
  named(name: Marker): readonly TreeNode[]
  /** The parents of those znodes. */
  parentsOf(name: Marker): readonly TreeNode[]
  /** Directories with a child that may be a contender: ephemeral or unreadable, or a persistent kazoo lock. */
  readonly withSessions: readonly TreeNode[]
  /** Directories with a child that is named like a queue item. */
  readonly withItems: readonly TreeNode[]
  /** Directories with a leaf that is large enough for a service instance. */
  readonly withDocuments: readonly TreeNode[]
  /** Detected during the survey, so that the search for other applications can skip their contents. */
  readonly clickhouseTables: readonly TableLayout[]
  readonly unreadable: readonly string[]
  /** The zxid of the source, or else the highest zxid in the stats that were read. */
  readonly zxid: bigint
}

/** The size of the keys alone in the JSON that Curator writes for an instance. */
export const MIN_INSTANCE_BYTES = 100
/** Curator creates parents without data, or with the creator's IP address. */
const MAX_ADDRESS_BYTES = 45
const UUID_LENGTH = 36
const QUEUE_NAME = Buffer.from('queue')
/** Kafka has a `state` znode for each partition, each in its own directory. They are too many to probe as instances. */
const KAFKA_STATE_NAME = Buffer.from('state')

/** `skip` selects the subtrees that a live survey need not read. */
export async function surveyTree(source: TreeSource, root: string, skip: Skip): Promise<Survey | 'missing'> {
  const shape = await source.shape(root, skip)
  if (shape === 'missing') return shape
  const siblings = new Map<string, TreeNode>()
  const unreadable: string[] = []
  // Some recipes use two directories next to each other, so the root's counterpart is loaded too.
  for (const name of relatedSiblingsOf(baseName(root))) {
    const sibling = await source.shape(childPath(parentPath(root), name), skip)
    if (sibling === 'missing') continue
    siblings.set(name, new TreeNode({ shape: sibling, indexes: new Map(), siblings }, sibling.root))
    if (sibling.owner(sibling.root) === null) unreadable.push(sibling.path(sibling.root))
  }
  // Only a live source, which has no fixed zxid, enforces ACLs.
  const hasAcls = source.zxid === null
  const candidates = collectCandidates({ shape, indexes: new Map(), siblings }, unreadable, hasAcls)
  return { ...candidates, values: valueReader(source), zxid: source.zxid ?? highestZxid(shape) }
}

/** Classifies each directory by its children, and appends to `unreadable`. Without ACLs, every znode is readable. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: This loop visits every znode, so it tests all traits in one pass and keeps them in local variables.
function collectCandidates(subtree: Subtree, unreadable: string[], hasAcls: boolean): Omit<Survey, 'values' | 'zxid'> {
  const { shape } = subtree
  const { root, firsts } = shape
  const markers = new Map<Marker, TreeNode[]>(MARKERS.map((marker) => [marker, []]))
  const withSessions: TreeNode[] = []
  const withItems: TreeNode[] = []
  const withDocuments: TreeNode[] = []
  const clickhouseTables: TableLayout[] = []
  // Marks the large subtrees of ClickHouse tables, in which only the queues are searched.
  const bulkFlags = new Uint8Array(firsts.length)
  if (shape.owner(root) === null) unreadable.push(shape.path(root))
  for (const { from, to } of levelsOf(shape)) {
    for (let directory = from; directory < to; directory++) {
      // The children of a znode are numbered consecutively, up to the first child of the next znode.
      const firstChild = firsts[directory]!
      const childrenEnd = firsts[directory + 1]!
      if (firstChild === childrenEnd) continue
      if (bulkFlags[directory] === 1 && !isNamed(shape.name(directory), QUEUE_NAME)) {
        bulkFlags.fill(1, firstChild, childrenEnd)
        if (hasAcls) appendUnreadableChildren(shape, directory, unreadable)
        continue
      }
      const hasLittleData = shape.dataBytes(directory) <= MAX_ADDRESS_BYTES
      let hasSessions = false
      let hasItems = false
      let hasDocuments = false
      let hasBlockNumbers = false
      for (let child = firstChild; child < childrenEnd; child++) {
        const name = shape.name(child)
        const marker = markerOf(name)
        if (marker !== undefined) markers.get(marker)!.push(new TreeNode(subtree, child))
        hasBlockNumbers ||= marker === 'block_numbers' || marker === 'nonincrement_block_numbers'
        const isLeaf = firsts[child] === firsts[child + 1]
        if (!isLeaf) continue

        // The owner is null for an unreadable znode, and 0 for an ordinary persistent one.
        const owner = shape.owner(child)
        if (owner === null) unreadable.push(shape.path(child))
        const mayBeEphemeral = owner !== 0n && (owner === null || nodeKind(owner) === 'ephemeral')
        hasSessions ||= mayBeEphemeral ? isRecipeName(name) : isKazooName(name)
        hasItems ||= isItemName(name)
        const mayBeInstance = hasLittleData || mayBeEphemeral || name.length === UUID_LENGTH
        hasDocuments ||=
          mayBeInstance && !isNamed(name, KAFKA_STATE_NAME) && shape.dataBytes(child) >= MIN_INSTANCE_BYTES
      }
      const table = hasBlockNumbers ? tableAt(new TreeNode(subtree, directory)) : undefined
      if (table !== undefined) {
        clickhouseTables.push(table)
        for (const { number } of largeSubtreesOf(table)) bulkFlags[number] = 1
        continue
      }
      if (hasSessions) withSessions.push(new TreeNode(subtree, directory))
      if (hasItems) withItems.push(new TreeNode(subtree, directory))
      else if (hasDocuments) withDocuments.push(new TreeNode(subtree, directory))
    }
  }
  return {
    root: new TreeNode(subtree, root),
    named: (name) => markers.get(name)!,
    parentsOf: (name) => markers.get(name)!.map((node) => node.parent!),
    withSessions,
    withItems,
    withDocuments,
    clickhouseTables,
    unreadable,
  }
}

function appendUnreadableChildren(shape: TreeShape, directory: number, unreadable: string[]): void {
  for (let child = shape.firsts[directory]!; child < shape.firsts[directory + 1]!; child++) {
    if (shape.owner(child) === null) unreadable.push(shape.path(child))
  }
}

function highestZxid(shape: TreeShape): bigint {
  let highest = 0n
  for (let number = 0; number < shape.firsts.length - 1; number++) {
    const { mzxid = 0n, pzxid = 0n } = shape.znode(number)?.stat ?? {}
    if (mzxid > highest) highest = mzxid
    if (pzxid > highest) highest = pzxid
  }
  return highest
}
