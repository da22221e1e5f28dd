/*
 * Collects the directories that may contain an application, in one pass over a subtree. It compares raw bytes and
 * allocates nothing for other znodes, so that a large tree without applications costs little more than loading it.
 */
import { nodeKind } from '../formats/snapshot/node.ts'
import { baseName, childPath, parentPath } from '../support/znode-path.ts'
import { levelsOf, type Skip, type TreeShape, type TreeSource } from '../znodes/source.ts'
import { type ValueReader, valueReader } from './application.ts'
import { largeSubtreesOf, type TableLayout, tableAt } from './clickhouse/layout.ts'
import { type Subtree, TreeNode } from './node.ts'
import { relatedSiblingsOf } from './recipes/names.ts'

/** The names that an application's layout is recognized by. */
const MARKERS = [
  'ActiveBreadCrumb',
  'ActiveStandbyElectorLock',
  'hadoop-ha',
  'yarn-leader-election',
  'ZKRMStateRoot',
  'ZKDTSMRoot',
  'brokers',
  'rs',
  'workers',
  'providers',
  'consumers',
  'live_nodes',
  'overseer_elect',
  'members',
  'LAYOUT',
  'INSTANCEID',
  'cookies',
  'bookies',
  'partitioned-topics',
  'managed-ledgers',
  'block_numbers',
  'nonincrement_block_numbers',
  'max_log_ptr',
  'ddl',
  'finished',
  'initialize',
] as const

export type Marker = (typeof MARKERS)[number]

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
const SEQUENCE_LENGTH = 10
const KAZOO_ID_LENGTH = 32
const KAZOO_LOCK_LENGTH = KAZOO_ID_LENGTH + '__lock__'.length + SEQUENCE_LENGTH
const ZERO = 0x30
const NINE = 0x39
const UNDERSCORE = 0x5f

const ITEM_PREFIXES = ['queue-', 'qn-', 'entry-'].map((prefix) => Buffer.from(prefix))
const QUEUE = Buffer.from('queue')
/** Kafka has a `state` znode for each partition, and each is in a separate directory. */
const STATE = Buffer.from('state')
const MARKERS_BY_LENGTH: (readonly [Marker, Uint8Array])[][] = []
for (const marker of MARKERS) {
  MARKERS_BY_LENGTH[marker.length] ??= []
  MARKERS_BY_LENGTH[marker.length]!.push([marker, Buffer.from(marker)])
}

/** `skip` selects the subtrees that a live survey need not read. */
export async function surveyTree(source: TreeSource, root: string, skip: Skip): Promise<Survey | 'missing'> {
  const shape = await source.shape(root, skip)
  if (shape === 'missing') return shape
  const siblings = new Map<string, TreeNode>()
  const unreadable: string[] = []
  for (const name of relatedSiblingsOf(baseName(root))) {
    const sibling = await source.shape(childPath(parentPath(root), name), skip)
    if (sibling === 'missing') continue
    siblings.set(name, new TreeNode({ shape: sibling, indexes: new Map(), siblings }, sibling.root))
    if (sibling.owner(sibling.root) === null) unreadable.push(sibling.path(sibling.root))
  }
  const found = collect({ shape, indexes: new Map(), siblings }, unreadable, source.zxid === null)
  return { ...found, values: valueReader(source), zxid: source.zxid ?? highestZxid(shape) }
}

/** `hasAcls` is false if every znode is readable. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: This loop visits every znode, so it tests all traits in one pass and keeps them in local variables.
function collect(subtree: Subtree, unreadable: string[], hasAcls: boolean): Omit<Survey, 'values' | 'zxid'> {
  const { shape } = subtree
  const { root, firsts } = shape
  const markers = new Map<Marker, TreeNode[]>(MARKERS.map((marker) => [marker, []]))
  const withSessions: TreeNode[] = []
  const withItems: TreeNode[] = []
  const withDocuments: TreeNode[] = []
  const clickhouseTables: TableLayout[] = []
  // Marks the large subtrees of ClickHouse tables, in which only the queues are searched.
  const isBulk = new Uint8Array(firsts.length)
  if (shape.owner(root) === null) unreadable.push(shape.path(root))
  for (const { from, to } of levelsOf(shape)) {
    for (let directory = from; directory < to; directory++) {
      if (firsts[directory] === firsts[directory + 1]) continue
      if (isBulk[directory] === 1 && !isNamed(shape.name(directory), QUEUE)) {
        isBulk.fill(1, firsts[directory], firsts[directory + 1])
        if (hasAcls) findUnreadable(shape, directory, unreadable)
        continue
      }
      const hasLittleData = shape.dataBytes(directory) <= MAX_ADDRESS_BYTES
      let hasSessions = false
      let hasItems = false
      let hasDocuments = false
      let hasBlockNumbers = false
      for (let child = firsts[directory]!; child < firsts[directory + 1]!; child++) {
        const name = shape.name(child)
        const marker = markerOf(name)
        if (marker !== undefined) markers.get(marker)!.push(new TreeNode(subtree, child))
        hasBlockNumbers ||= marker === 'block_numbers' || marker === 'nonincrement_block_numbers'
        if (firsts[child] !== firsts[child + 1]) continue
        const owner = shape.owner(child)
        if (owner === null) unreadable.push(shape.path(child))
        const isEphemeral = owner !== 0n && (owner === null || nodeKind(owner) === 'ephemeral')
        hasSessions ||= isEphemeral ? isRecipeName(name) : isKazooName(name)
        hasItems ||= isItemName(name)
        const mayBeInstance = hasLittleData || isEphemeral || name.length === UUID_LENGTH
        hasDocuments ||= mayBeInstance && !isNamed(name, STATE) && shape.dataBytes(child) >= MIN_INSTANCE_BYTES
      }
      const table = hasBlockNumbers ? tableAt(new TreeNode(subtree, directory)) : undefined
      if (table !== undefined) {
        clickhouseTables.push(table)
        for (const { number } of largeSubtreesOf(table)) isBulk[number] = 1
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

function findUnreadable(shape: TreeShape, directory: number, unreadable: string[]): void {
  for (let child = shape.firsts[directory]!; child < shape.firsts[directory + 1]!; child++) {
    if (shape.owner(child) === null) unreadable.push(shape.path(child))
  }
}

function markerOf(name: Uint8Array): Marker | undefined {
  const candidates = MARKERS_BY_LENGTH[name.length]
  if (candidates === undefined) return undefined
  for (const candidate of candidates) if (startsWith(name, candidate[1])) return candidate[0]
  return undefined
}

function isItemName(name: Uint8Array): boolean {
  if (!hasSequenceSuffix(name)) return false
  for (const prefix of ITEM_PREFIXES) if (startsWith(name, prefix)) return true
  return false
}

/** A negative sequence number can have only nine digits. */
function hasSequenceSuffix(name: Uint8Array): boolean {
  if (name.length < SEQUENCE_LENGTH) return false
  for (let i = name.length - SEQUENCE_LENGTH + 1; i < name.length; i++) {
    if (name[i]! < ZERO || name[i]! > NINE) return false
  }
  return true
}

/** The leases and party members of kazoo have no sequence number. */
function isRecipeName(name: Uint8Array): boolean {
  return hasSequenceSuffix(name) || name.length === KAZOO_ID_LENGTH || hasKazooSeparator(name)
}

function isNamed(name: Uint8Array, expected: Uint8Array): boolean {
  return name.length === expected.length && startsWith(name, expected)
}

/** Matches the prefix of a kazoo name: 32 hexadecimal digits followed by two underscores. */
function isKazooName(name: Uint8Array): boolean {
  return name.length >= KAZOO_LOCK_LENGTH && hasKazooSeparator(name)
}

function hasKazooSeparator(name: Uint8Array): boolean {
  return name[KAZOO_ID_LENGTH] === UNDERSCORE && name[KAZOO_ID_LENGTH + 1] === UNDERSCORE
}

function startsWith(bytes: Uint8Array, prefix: Uint8Array): boolean {
  for (let i = 0; i < prefix.length; i++) if (bytes[i] !== prefix[i]) return false
  return true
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
