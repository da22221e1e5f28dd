/* The queues of Curator, kazoo and ZooKeeper's own recipe. */

import { decodeQueueItems } from '../formats/payload/curator-queue.ts'
import type { DataValue } from '../support/data-value.ts'
import type { Count } from '../support/json-types.ts'
import { plural } from '../support/plural.ts'
import { filterAsync } from '../support/pool.ts'
import { type Age, ageOf, type Context, dateOf, type Inspectable, type Module, redactedData } from './application.ts'
import { compareText, type TreeNode } from './node.ts'
import { assignLocks, type Item, itemsIn, layoutOf, type QueueLayout } from './queue-layout.ts'
import type { ItemKind } from './recipes/names.ts'
import { isAssigned, type Sequence, sequenceOf } from './recipes/sequence.ts'
import type { Survey } from './survey.ts'
import { bytesOf, type Value } from './values.ts'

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

const RECIPES: Readonly<Record<ItemKind, string>> = {
  plain: 'Curator queue',
  priority: 'Curator priority queue',
  keyed: 'Curator id queue',
  simple: 'simple queue',
  kazoo: 'kazoo Queue',
}
/** Captures the due time of a delayed item, in hexadecimal milliseconds. */
const DUE_TIME = /^queue-\|([0-9A-F]{11})\|/
const GENERIC_RECIPE = 'generic queue'
const SAMPLED_ITEMS = 5
/** Jute writes a length before the list of children and before each name. */
const LENGTH_BYTES = 4
/** Curator wraps the items of a znode in a frame, which starts with this version number. */
const FRAME_START = Buffer.of(0, 1, 0, 1)

export const queues: Module<Queue> = {
  async find(survey) {
    const candidates = survey.withItems.map(layoutOf).filter((layout) => layout !== undefined)
    const layouts = await filterAsync(candidates, (layout) => isQueue(layout, survey))
    for (const directory of survey.withItems) assignLocks(directory, layouts)
    return Promise.all(layouts.map((layout) => createInspectableQueue(layout, survey)))
  },
  summarize: ({ items, taken }) => `${plural(items, 'item')}, ${taken} taken`,
}

/** A name such as `queue-1700000000` is an item only if the server assigned its number or it has Curator's frame. */
async function isQueue({ directory, sample }: QueueLayout, { values }: Survey): Promise<boolean> {
  if (sample.kind !== 'plain' || isAssigned(directory, sample.sequence)) return true
  return hasFrame(await values.one(sample.node.path))
}

function hasFrame(value: Value): boolean {
  return value instanceof Uint8Array && FRAME_START.equals(value.subarray(0, FRAME_START.length))
}

async function createInspectableQueue(layout: QueueLayout, survey: Survey): Promise<Inspectable<Queue>> {
  const { path, directory, locks, sample } = layout
  const isGeneric = mayBeFramed(layout) && !(await looksLikeCurator(directory, survey))
  return {
    kind: 'queues',
    path,
    type: isGeneric ? GENERIC_RECIPE : identifyRecipe(layout, [sample]),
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
  const [parentValue, ...items] = await values.all(paths)
  return hasCreatorAddress(parentValue) || items.some(hasFrame)
}

/** Curator writes the client's IP address into the parent that it creates. */
function hasCreatorAddress(parentValue: Value | undefined): boolean {
  return /^\d+(\.\d+){3}$/.test(Buffer.from(bytesOf(parentValue) ?? []).toString())
}

/** Names the recipe from the layout and the names of the items. */
function identifyRecipe({ path, directory }: QueueLayout, items: readonly Item[]): string {
  // Only this recipe keeps its items in a subdirectory.
  if (path !== directory.path) return 'kazoo LockingQueue'
  if (isDelayed(items)) return 'Curator delay queue'
  // An item that was requeued after a failure has a plain name in any queue, so other names take precedence.
  const typicalItem = items.find(({ kind }) => kind !== 'plain') ?? items[0]!
  return RECIPES[typicalItem.kind]
}

function isDelayed(items: readonly Item[]): boolean {
  const keyedItems = items.filter(({ kind }) => kind === 'keyed')
  return keyedItems.length > 0 && keyedItems.every(({ node }) => DUE_TIME.test(node.name))
}

/** Consumers sort by name, except that an id queue ignores the id. */
function sortForDelivery(items: Item[]): readonly Item[] {
  const ignoresId = !isDelayed(items)
  const sortKey = ({ kind, sequence, node }: Item): string =>
    ignoresId && kind === 'keyed' ? `queue-${sequence}` : node.name
  return items.sort((a, b) => compareText(sortKey(a), sortKey(b)))
}

async function readQueue(layout: QueueLayout, context: Context): Promise<Queue> {
  const { path, directory, locks } = layout
  const znodes = sortForDelivery([...itemsIn(directory)])
  const lockedNames = new Set(locks === undefined ? [] : [...locks.children()].map(({ name }) => name))
  const isTaken = (index: number): boolean => lockedNames.has(znodes[index]!.node.name)
  const frames = mayBeFramed(layout) ? await readFrames(directory, znodes, isTaken, context) : undefined
  const counts = frames?.counts ?? znodes.map(() => 1)
  const head = znodes.find((_, index) => counts[index]! > 0 && !isTaken(index))?.node
  // If no frame has supplied the head's data, the value of its znode is used.
  let headValue: Value = frames?.head ?? null
  if (headValue === null && head !== undefined) headValue = await context.values.one(head.path)
  const dueHex = isDelayed(znodes) ? DUE_TIME.exec(head?.name ?? '')?.[1] : undefined
  const oldestItem = znodes.reduce((a, b) => (creationOrder(b) < creationOrder(a) ? b : a))
  return {
    path,
    recipe: mayBeFramed(layout) && frames === undefined ? GENERIC_RECIPE : identifyRecipe(layout, znodes),
    items: counts.reduce((sum, count) => sum + count, 0),
    taken: counts.reduce((sum, count, index) => sum + (isTaken(index) ? count : 0), 0),
    head: head === undefined ? null : redactedData(context.serverPath(head.path), headValue),
    headNode: head?.path ?? null,
    headDue: dueHex === undefined ? null : dateOf(Number.parseInt(dueHex, 16)),
    znodes: znodes.length,
    oldest: ageOf(oldestItem.node, context),
    listBytes: znodes.reduce((sum, { node }) => sum + LENGTH_BYTES + Buffer.byteLength(node.name), LENGTH_BYTES),
    lockPath: locks?.path ?? null,
    sequence: sequenceOf(path, directory, znodes, context),
  }
}

/** Read as unsigned, the negative numbers after an overflow follow the positive ones. */
function creationOrder({ sequence }: Item): number {
  return Number(sequence) >>> 0
}

interface Frames {
  /** Items per znode. A damaged znode counts as 0, because Curator drops it. An unreadable znode counts as 1. */
  readonly counts: readonly number[]
  /** The data of the first item that is not taken. Null if there is none, or if it is unreadable. */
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
  const damagedNodes: TreeNode[] = []
  let isCurator = false
  // The earliest available item so far. The initial index is past the end, so that any item replaces it.
  let head = { index: znodes.length, bytes: null as Uint8Array | null }
  const paths = znodes.map(({ node }) => directory.below(node.name))
  const itemsRead = values.each(paths, (value, index) => {
    if (value === 'missing') return
    isCurator ||= hasFrame(value)
    const items = decodeFrame(value)
    if (items === null) {
      damagedNodes.push(znodes[index]!.node)
      return
    }
    counts[index] = items.length
    if (items.length > 0 && index < head.index && !isTaken(index)) head = { index, bytes: items[0] ?? null }
  })
  const [parentValue] = await Promise.all([values.one(directory.path), itemsRead])
  if (!isCurator && !hasCreatorAddress(parentValue)) return undefined
  for (const node of damagedNodes) report.unparsable(node.path, "Curator's queue frame", node.dataBytes)
  return { counts, head: head.bytes }
}

/** Null for a damaged frame. An unreadable znode stands for one item without data. */
function decodeFrame(value: Exclude<Value, 'missing'>): readonly (Uint8Array | null)[] | null {
  if (value === 'unreadable') return [null]
  return value === null ? null : decodeQueueItems(value)
}
