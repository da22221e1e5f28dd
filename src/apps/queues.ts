/* The queues of Curator, kazoo and ZooKeeper's own recipe. */

import type { DataValue } from '../support/data-value.ts'
import type { Count } from '../support/json-types.ts'
import { plural } from '../support/plural.ts'
import { filterAsync } from '../support/pool.ts'
import { type Age, ageOf, type Context, type Inspectable, type Module, redactedData } from './application.ts'
import { hasFrame, looksLikeCurator, mayBeFramed, readFrames } from './queue-frames.ts'
import { assignLocks, itemsIn, layoutOf, type QueueLayout } from './queue-layout.ts'
import { creationOrder, dueTimeOf, identifyRecipe, isDelayed, sortForDelivery } from './queue-recipes.ts'
import { isAssigned, type Sequence, sequenceOf } from './recipes/sequence.ts'
import type { Survey } from './survey.ts'
import type { Value } from './values.ts'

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

const GENERIC_RECIPE = 'generic queue'
/** Jute writes a length before the list of children and before each name. */
const LENGTH_BYTES = 4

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
  const oldestItem = znodes.reduce((a, b) => (creationOrder(b) < creationOrder(a) ? b : a))
  return {
    path,
    recipe: mayBeFramed(layout) && frames === undefined ? GENERIC_RECIPE : identifyRecipe(layout, znodes),
    items: counts.reduce((sum, count) => sum + count, 0),
    taken: counts.reduce((sum, count, index) => sum + (isTaken(index) ? count : 0), 0),
    head: head === undefined ? null : redactedData(context.serverPath(head.path), headValue),
    headNode: head?.path ?? null,
    headDue: head !== undefined && isDelayed(znodes) ? dueTimeOf(head) : null,
    znodes: znodes.length,
    oldest: ageOf(oldestItem.node, context),
    listBytes: znodes.reduce((sum, { node }) => sum + LENGTH_BYTES + Buffer.byteLength(node.name), LENGTH_BYTES),
    lockPath: locks?.path ?? null,
    sequence: sequenceOf(path, directory, znodes, context),
  }
}
