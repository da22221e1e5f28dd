/* Determines a lock's holders and waiters by the rules of each recipe. Used for the current state and the history. */
import { ascending } from '../../support/bigint.ts'
import type { ContenderName } from './names.ts'

export interface WaitQueueEntry extends ContenderName {
  /** Null for a persistent or unreadable znode. */
  readonly session: bigint | null
  readonly czxid: bigint
}

export interface WaitQueue<T> {
  readonly holders: readonly T[]
  /** In order of acquisition. */
  readonly waiters: readonly T[]
}

/** Since Curator 5.5, a writer's re-entrant read lock has the writer's sequence number. Creation order breaks ties. */
export function compareEntries(a: WaitQueueEntry, b: WaitQueueEntry): number {
  return ascending(a.sequence, b.sequence) || Number(a.czxid - b.czxid)
}

export function inOrder<T extends WaitQueueEntry>(entries: readonly T[]): T[] {
  return entries.toSorted(compareEntries)
}

/**
 * A writer holds the lock if it is first in the wait queue. A reader holds it if no writer precedes it, or if it
 * re-enters Curator's write lock.
 */
export function lockWaitQueue<T extends WaitQueueEntry>(entries: readonly T[]): WaitQueue<T> {
  const queue = inOrder(entries)
  const [head] = queue
  const firstWriterAt = queue.findIndex(({ mode }) => mode === 'exclusive')
  const holds = (entry: T, index: number): boolean => {
    if (index === 0 || firstWriterAt === -1 || index < firstWriterAt) return true
    const isCuratorReader = entry.mode === 'shared' && entry.library === 'curator'
    return firstWriterAt === 0 && isCuratorReader && entry.session !== null && entry.session === head!.session
  }
  return { holders: queue.filter(holds), waiters: queue.filter((entry, index) => !holds(entry, index)) }
}

/**
 * A client acquires the semaphore's inner lock, creates its lease znode, and releases the lock. Curator creates the
 * znode before a lease is free, so a client that has both is still waiting. kazoo creates it only once a lease is free,
 * so a client that has both is a holder.
 */
export function semaphoreWaitQueue<T extends WaitQueueEntry>(
  leases: readonly T[],
  contenders: readonly T[],
): WaitQueue<T> {
  const holders = inOrder(leases)
  const waiters = inOrder(contenders)
  const head = waiters[0]
  const newestLease = holders.at(-1)
  if (head !== undefined && newestLease?.session === head.session && newestLease.czxid > head.czxid) {
    if (newestLease.library === 'curator') holders.pop()
    else waiters.shift()
  }
  return { holders, waiters }
}
