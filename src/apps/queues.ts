/* The queues of Curator, kazoo and ZooKeeper's own recipe. */
import { decodeQueueItems } from '../formats/payload/curator-queue.ts'
import type { DataValue } from '../support/data-value.ts'
import type { Count } from '../support/json-types.ts'
import { plural } from '../support/plural.ts'
import { filterAsync } from '../support/pool.ts'
import { baseName, parentPath } from '../support/znode-path.ts'
import {
  type Age,
  ageOf,
  bytesOf,
  type Context,
  dateOf,
  type Inspectable,
  type Module,
  redactedData,
  type Value,
} from './application.ts'
import { compareText, type TreeNode } from './node.ts'
import { type ItemKind, type ItemName, parseItem } from './recipes/names.ts'
import { isAssigned, type Sequence, sequenceOf } from './recipes/sequence.ts'
import type { Survey } from './survey.ts'

export interface Queue {
  readonly path: string
  readonly recipe: string
  /** @description Includes the taken items. One znode of a Curator queue can hold several. */
  readonly items: Count
  /** @description Items that a consumer has locked and not yet removed. */
  readonly taken: Count
  /** @description The item that a consumer gets next, without Curator's frame. */
  readonly head: DataValue | null
  readonly headNode: string | null
  /** @description When the head of a delay queue is due. */
  readonly headDue: Date | null
  readonly znodes: Count
  readonly oldest: Age
  /** @description Size of the list of children in a server response, which must fit in the clients' jute.maxbuffer. */
  readonly listBytes: Count
  /** @description The directory in which consumers lock items, if one was found. */
  readonly lockPath: string | null
  readonly sequence: Sequence | null
}

interface Item extends ItemName {
  readonly node: TreeNode
}

interface QueueLayout {
  readonly path: string
  readonly directory: TreeNode
  /** One of the items. The others are parsed only when the queue is read. */
  readonly sample: Item
  locks: TreeNode | undefined
}

const RECIPES: Readonly<Record<ItemKind, string>> = {
  plain: 'Curator queue',
  priority: 'Curator priority queue',
  keyed: 'Curator id queue',
  simple: 'simple queue',
  kazoo: 'kazoo Queue',
}
const DUE = /^queue-\|([0-9A-F]{11})\|/
const GENERIC = 'generic queue'
const SAMPLED_ITEMS = 5
/** Jute writes a length before the list of children and before each name. */
const LENGTH_BYTES = 4
const FRAME_START = Buffer.of(0, 1, 0, 1)

export const queues: Module<Queue> = {
  async find(survey) {
    const candidates = survey.withItems.flatMap((directory) => layoutOf(directory) ?? [])
    const layouts = await filterAsync(candidates, (layout) => isQueue(layout, survey))
    for (const directory of survey.withItems) assignLocks(directory, layouts)
    return Promise.all(layouts.map((layout) => queueAt(layout, survey)))
  },
  summarize: ({ items, taken }) => `${plural(items, 'item')}, ${taken} taken`,
}

function* itemsIn(directory: TreeNode): Generator<Item> {
  for (const node of directory.children()) {
    const name = node.session === null ? parseItem(node.name) : undefined
    if (name !== undefined) yield { kind: name.kind, sequence: name.sequence, node }
  }
}

function layoutOf(directory: TreeNode): QueueLayout | undefined {
  const [sample] = itemsIn(directory)
  if (sample === undefined) return undefined
  if (sample.kind === 'kazoo' && directory.name === 'taken' && directory.sibling('entries')) return undefined
  const locks = sample.kind === 'kazoo' && directory.name === 'entries' ? directory.sibling('taken') : undefined
  return { path: locks === undefined ? directory.path : parentPath(directory.path), directory, sample, locks }
}

/** A name such as `queue-1700000000` is an item only if the server assigned its number or it has Curator's frame. */
async function isQueue({ directory, sample }: QueueLayout, { values }: Survey): Promise<boolean> {
  if (sample.kind !== 'plain' || isAssigned(directory, sample.sequence)) return true
  return hasFrame(await values.one(sample.node.path))
}

function hasFrame(value: Value): boolean {
  return value instanceof Uint8Array && FRAME_START.equals(value.subarray(0, FRAME_START.length))
}

/**
 * Curator locks an item with an ephemeral znode of the same name in a directory of the application's choice. Nothing in
 * the tree links the two, so the directory is assigned to the queue with the most similar path that has an older item
 * of that name.
 */
function assignLocks(directory: TreeNode, layouts: readonly QueueLayout[]): void {
  const [first] = directory.children()
  if (first === undefined || first.session === null || !first.name.startsWith('queue-')) return
  const locks = [...directory.children()]
  const precedes = (item: TreeNode | undefined, lock: TreeNode): boolean =>
    item !== undefined && (item.znode?.stat.czxid ?? 0n) < (lock.znode?.stat.czxid ?? 0n)
  const [best] = layouts
    .map((layout) => ({ layout, matches: locks.filter((lock) => precedes(layout.directory.child(lock.name), lock)) }))
    .filter(({ matches }) => matches.length > 0)
    .map((match) => ({ ...match, similarity: similarity(match.layout.path, directory.path) }))
    .sort((a, b) => b.matches.length - a.matches.length || b.similarity - a.similarity)
  if (best !== undefined) best.layout.locks = directory
}

/** The length of the common prefix, plus the length of the queue's name if the lock path has it (`/locks/NAME`). */
function similarity(queue: string, locks: string): number {
  let common = 0
  while (common < queue.length && queue[common] === locks[common]) common++
  const name = baseName(queue)
  return common + (locks.includes(name) ? name.length : 0)
}

async function queueAt(layout: QueueLayout, survey: Survey): Promise<Inspectable<Queue>> {
  const { path, directory, locks, sample } = layout
  return {
    kind: 'queues',
    path,
    type: mayBeFramed(layout) && !(await looksLikeCurator(directory, survey)) ? GENERIC : recipeOf(layout, [sample]),
    running: locks !== undefined && locks.childCount > 0,
    subtrees: locks === undefined ? [directory] : [directory, locks],
    read: (context) => readQueue(layout, context),
  }
}

function mayBeFramed({ sample }: QueueLayout): boolean {
  return sample.kind !== 'simple' && sample.kind !== 'kazoo'
}

/** Other applications use Curator's names too, so only the values identify it. Reads a few of them. */
async function looksLikeCurator(directory: TreeNode, { values }: Survey): Promise<boolean> {
  const paths = [directory.path]
  for (const { node } of itemsIn(directory)) {
    paths.push(node.path)
    if (paths.length > SAMPLED_ITEMS) break
  }
  const [parent, ...items] = await values.all(paths)
  return hasCreatorAddress(parent) || items.some(hasFrame)
}

/** Curator writes the client's IP address into the parent that it creates. */
function hasCreatorAddress(parent: Value | undefined): boolean {
  return /^\d+(\.\d+){3}$/.test(Buffer.from(bytesOf(parent) ?? []).toString())
}

/** An item that was requeued after a failure has a plain name, even in a priority or delay queue. */
function recipeOf({ path, directory }: QueueLayout, items: readonly Item[]): string {
  if (path !== directory.path) return 'kazoo LockingQueue'
  if (isDelayed(items)) return 'Curator delay queue'
  const typical = items.find(({ kind }) => kind !== 'plain') ?? items[0]!
  return RECIPES[typical.kind]
}

function isDelayed(items: readonly Item[]): boolean {
  const keyed = items.filter(({ kind }) => kind === 'keyed')
  return keyed.length > 0 && keyed.every(({ node }) => DUE.test(node.name))
}

/** Consumers sort by name, except that an id queue ignores the id. */
function inDeliveryOrder(items: Item[]): readonly Item[] {
  const ignoresId = !isDelayed(items)
  const key = ({ kind, sequence, node }: Item): string =>
    ignoresId && kind === 'keyed' ? `queue-${sequence}` : node.name
  return items.sort((a, b) => compareText(key(a), key(b)))
}

async function readQueue(layout: QueueLayout, context: Context): Promise<Queue> {
  const { path, directory, locks } = layout
  const znodes = inDeliveryOrder([...itemsIn(directory)])
  const locked = new Set(locks === undefined ? [] : [...locks.children()].map(({ name }) => name))
  const isTaken = (index: number): boolean => locked.has(znodes[index]!.node.name)
  const framed = mayBeFramed(layout) ? await readFrames(directory, znodes, isTaken, context) : undefined
  const counts = framed?.counts ?? znodes.map(() => 1)
  const first = counts.findIndex((count, index) => count > 0 && !isTaken(index))
  const head = znodes[first]?.node
  const value = framed?.head ?? (head === undefined ? null : await context.values.one(head.path))
  const due = isDelayed(znodes) ? DUE.exec(head?.name ?? '')?.[1] : undefined
  const oldest = znodes.reduce((a, b) => (Number(b.sequence) >>> 0 < Number(a.sequence) >>> 0 ? b : a))
  return {
    path,
    recipe: mayBeFramed(layout) && framed === undefined ? GENERIC : recipeOf(layout, znodes),
    items: counts.reduce((sum, count) => sum + count, 0),
    taken: counts.reduce((sum, count, index) => sum + (isTaken(index) ? count : 0), 0),
    head: head === undefined ? null : redactedData(context.serverPath(head.path), value),
    headNode: head?.path ?? null,
    headDue: due === undefined ? null : dateOf(Number.parseInt(due, 16)),
    znodes: znodes.length,
    oldest: ageOf(oldest.node, context),
    listBytes: znodes.reduce((sum, { node }) => sum + LENGTH_BYTES + Buffer.byteLength(node.name), LENGTH_BYTES),
    lockPath: locks?.path ?? null,
    sequence: sequenceOf(path, directory, znodes, context),
  }
}

interface Frames {
  /** Items per znode. A damaged znode counts as 0, because Curator drops it. An unreadable znode counts as 1. */
  readonly counts: readonly number[]
  readonly head: Uint8Array | null
}

/** Undefined if the queue is not Curator's, so that each znode is one item. */
async function readFrames(
  directory: TreeNode,
  znodes: readonly Item[],
  isTaken: (index: number) => boolean,
  { values, report }: Context,
): Promise<Frames | undefined> {
  const counts = znodes.map(() => 0)
  const damaged: TreeNode[] = []
  let isCurator = false
  let head = { index: znodes.length, bytes: null as Uint8Array | null }
  const paths = znodes.map(({ node }) => directory.below(node.name))
  const reading = values.each(paths, (value, index) => {
    if (value === 'missing') return
    isCurator ||= hasFrame(value)
    const items = value === 'unreadable' ? [null] : value && decodeQueueItems(value)
    if (items === null) {
      damaged.push(znodes[index]!.node)
      return
    }
    counts[index] = items.length
    if (items.length > 0 && index < head.index && !isTaken(index)) head = { index, bytes: items[0] ?? null }
  })
  const [parent] = await Promise.all([values.one(directory.path), reading])
  if (!isCurator && !hasCreatorAddress(parent)) return undefined
  for (const node of damaged) report.unparsable(node.path, "Curator's queue frame", node.dataBytes)
  return { counts, head: head.bytes }
}
