/* Derives a queue's recipe, its order of delivery and its due times from the names of its items. */

import { ascending } from '../support/bigint.ts'
import { dateOf } from './application.ts'
import type { TreeNode } from './node.ts'
import type { Item, QueueLayout } from './queue-layout.ts'
import type { ItemKind } from './recipes/names.ts'

const RECIPES: Readonly<Record<ItemKind, string>> = {
  plain: 'Curator queue',
  priority: 'Curator priority queue',
  keyed: 'Curator id queue',
  simple: 'simple queue',
  kazoo: 'kazoo Queue',
}
/** Captures the due time of a delayed item, in hexadecimal milliseconds. */
const DUE_TIME = /^queue-\|([0-9A-F]{11})\|/

/** Names the recipe from the layout and the names of the items. */
export function identifyRecipe({ path, directory }: QueueLayout, items: readonly Item[]): string {
  // Only this recipe keeps its items in a subdirectory.
  if (path !== directory.path) return 'kazoo LockingQueue'
  if (isDelayed(items)) return 'Curator delay queue'
  // An item that was requeued after a failure has a plain name in any queue, so other names take precedence.
  const typicalItem = items.find(({ kind }) => kind !== 'plain') ?? items[0]!
  return RECIPES[typicalItem.kind]
}

export function isDelayed(items: readonly Item[]): boolean {
  const keyedItems = items.filter(({ kind }) => kind === 'keyed')
  return keyedItems.length > 0 && keyedItems.every(({ node }) => DUE_TIME.test(node.name))
}

export function dueTimeOf({ name }: TreeNode): Date | null {
  const dueHex = DUE_TIME.exec(name)?.[1]
  return dueHex === undefined ? null : dateOf(Number.parseInt(dueHex, 16))
}

/** Consumers sort by name, except that an id queue ignores the id. */
export function sortForDelivery(items: Item[]): readonly Item[] {
  const ignoresId = !isDelayed(items)
  const sortKey = ({ kind, sequence, node }: Item): string =>
    ignoresId && kind === 'keyed' ? `queue-${sequence}` : node.name
  return items.sort((a, b) => ascending(sortKey(a), sortKey(b)))
}

/** Read as unsigned, the negative numbers after an overflow follow the positive ones. */
export function creationOrder({ sequence }: Item): number {
  return Number(sequence) >>> 0
}
