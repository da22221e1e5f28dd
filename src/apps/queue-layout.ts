/* Locates the items of a queue, and the directory in which its consumers lock them. */

import { baseName, parentPath } from '../support/znode-path.ts'
import type { TreeNode } from './node.ts'
import { type ItemName, parseItem } from './recipes/names.ts'

export interface Item extends ItemName {
  readonly node: TreeNode
}

export interface QueueLayout {
  readonly path: string
  readonly directory: TreeNode
  /** One of the items. The others are parsed only when the queue is read. */
  readonly sample: Item
  locks: TreeNode | undefined
}

export function* itemsIn(directory: TreeNode): Generator<Item> {
  for (const node of directory.children()) {
    const name = node.session === null ? parseItem(node.name) : undefined
    if (name !== undefined) yield { kind: name.kind, sequence: name.sequence, node }
  }
}

export function layoutOf(directory: TreeNode): QueueLayout | undefined {
  const [sample] = itemsIn(directory)
  if (sample === undefined) return undefined
  // kazoo's LockingQueue keeps its items in `entries`, and locks of the same names in `taken`.
  if (sample.kind === 'kazoo' && directory.name === 'taken' && directory.sibling('entries')) return undefined
  const locks = sample.kind === 'kazoo' && directory.name === 'entries' ? directory.sibling('taken') : undefined
  return { path: locks === undefined ? directory.path : parentPath(directory.path), directory, sample, locks }
}

/**
 * Curator locks an item with an ephemeral znode of the same name in a directory of the application's choice. Nothing in
 * the tree links the two, so the directory is assigned to the queue with the most similar path that has an older item
 * of that name.
 */
export function assignLocks(directory: TreeNode, layouts: readonly QueueLayout[]): void {
  const [firstChild] = directory.children()
  if (firstChild === undefined || firstChild.session === null || !firstChild.name.startsWith('queue-')) return
  const locks = [...directory.children()]
  const precedes = (item: TreeNode | undefined, lock: TreeNode): boolean =>
    item !== undefined && (item.znode?.stat.czxid ?? 0n) < (lock.znode?.stat.czxid ?? 0n)
  const [bestMatch] = layouts
    .map((layout) => ({ layout, matches: locks.filter((lock) => precedes(layout.directory.child(lock.name), lock)) }))
    .filter(({ matches }) => matches.length > 0)
    .map((match) => ({ ...match, similarity: similarity(match.layout.path, directory.path) }))
    .sort((a, b) => b.matches.length - a.matches.length || b.similarity - a.similarity)
  if (bestMatch !== undefined) bestMatch.layout.locks = directory
}

/** The length of the common prefix, plus the length of the queue's name if the lock path has it (`/locks/NAME`). */
function similarity(queue: string, locks: string): number {
  let prefixLength = 0
  while (prefixLength < queue.length && queue[prefixLength] === locks[prefixLength]) prefixLength++
  const name = baseName(queue)
  return prefixLength + (locks.includes(name) ? name.length : 0)
}
