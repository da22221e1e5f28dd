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
  /** The directory in which consumers lock items. For a Curator queue, `assignLocks` sets it later. */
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
  // kazoo's LockingQueue keeps its items in `entries`, and locks of the same names in `taken`. The queue is therefore
  // their parent, and `taken` is not a queue of its own.
  if (sample.kind === 'kazoo' && directory.name === 'taken' && directory.sibling('entries')) return undefined
  const locks = sample.kind === 'kazoo' && directory.name === 'entries' ? directory.sibling('taken') : undefined
  return { path: locks === undefined ? directory.path : parentPath(directory.path), directory, sample, locks }
}

/**
 * If `directory` contains item locks, sets it as the `locks` of the best matching queue. Curator locks an item with an
 * ephemeral znode of the same name, but nothing in the tree links the two directories. The queue with the most older
 * items of those names is chosen, and the more similar path breaks a tie.
 */
export function assignLocks(directory: TreeNode, layouts: readonly QueueLayout[]): void {
  const [firstChild] = directory.children()
  if (firstChild === undefined || firstChild.session === null || !firstChild.name.startsWith('queue-')) return
  const lockNodes = [...directory.children()]
  const matches = layouts.flatMap((layout) => {
    const lockedCount = lockNodes.filter((lock) => hasOlderItem(layout, lock)).length
    return lockedCount === 0 ? [] : [{ layout, lockedCount, similarity: pathSimilarity(layout.path, directory.path) }]
  })

  const [bestMatch] = matches.sort((a, b) => b.lockedCount - a.lockedCount || b.similarity - a.similarity)
  if (bestMatch !== undefined) bestMatch.layout.locks = directory
}

/** Whether the queue has an item of the lock's name that was created before the lock. */
function hasOlderItem({ directory }: QueueLayout, lock: TreeNode): boolean {
  const item = directory.child(lock.name)
  return item !== undefined && (item.znode?.stat.czxid ?? 0n) < (lock.znode?.stat.czxid ?? 0n)
}

/** The length of the common prefix, plus the length of the queue's name if the lock path has it (`/locks/NAME`). */
function pathSimilarity(queuePath: string, lockPath: string): number {
  let prefixLength = 0
  while (prefixLength < queuePath.length && queuePath[prefixLength] === lockPath[prefixLength]) prefixLength++
  const name = baseName(queuePath)
  return prefixLength + (lockPath.includes(name) ? name.length : 0)
}
