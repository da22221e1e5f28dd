/*
 * Keeps the contenders of a lock or an election in order, so that a change costs no more with a long wait queue.
 *
 * By the rules of recipes/wait-queue.ts, only the front can hold the role: the leases, the queue up to its first
 * writer, and the readers in the session of the queue's head. Every other contender waits. So only the contenders that
 * have changed, or are at the front before or after the change, are evaluated.
 */

import { baseName } from '../../support/znode-path.ts'
import { parseContender } from '../recipes/names.ts'
import { compareEntries, type WaitQueueEntry } from '../recipes/wait-queue.ts'
import type { Tenure, Tenures } from './events.ts'
import type { TrackedNode } from './tracker.ts'

interface Contender extends WaitQueueEntry {
  readonly node: TrackedNode
  /** Orders the contenders that the recipe does not. */
  readonly arrival: number
  tenure: Tenure | undefined
}

const inQueueOrder = (a: Contender, b: Contender): number => compareEntries(a, b) || a.arrival - b.arrival

export class Contenders {
  readonly #byPath = new Map<string, Contender>()
  /** All but the leases, in order, from `#headAt` on. Removing the head would move the entire array. */
  #queue: Contender[] = []
  #headAt = 0
  readonly #leases = new Set<Contender>()
  readonly #readersBySession = new Map<bigint | null, Set<Contender>>()
  /** The front at the last update, and the contenders that have come or gone since. */
  #unsettled = new Set<Contender>()
  #arrivals = 0
  #isSemaphore = false

  /** Adds the znode, or replaces the one with its path. */
  put(node: TrackedNode): void {
    const { path, session, czxid } = node
    const arrival = this.#byPath.get(path)?.arrival ?? this.#arrivals++
    this.remove(path)
    const { role, library, mode, sequence, readWrite } = parseContender(baseName(path))!
    const contender = { role, library, mode, sequence, readWrite, session, czxid, node, arrival, tenure: undefined }
    this.#byPath.set(path, contender)
    this.#unsettled.add(contender)
    if (mode === 'shared') this.#readersBySession.getOrInsertComputed(session, () => new Set()).add(contender)
    if (role === 'lease') this.#addLease(contender)
    else this.#queue.splice(this.#positionOf(contender), 0, contender)
  }

  remove(path: string): void {
    const contender = this.#byPath.get(path)
    if (contender === undefined) return
    this.#byPath.delete(path)
    this.#unsettled.add(contender)
    const readers = this.#readersBySession.get(contender.session)
    readers?.delete(contender)
    if (readers?.size === 0) this.#readersBySession.delete(contender.session)
    if (!this.#leases.delete(contender)) this.#dequeue(contender)
  }

  /** `evaluate` gets the znodes whose role may have changed, and their tenures: holders first, each part in order. */
  update(evaluate: (nodes: readonly TrackedNode[], before: Tenures) => Tenures): void {
    const front = this.#front()
    const candidates = [...this.#unsettled.union(front)].sort(inQueueOrder)
    const remaining = candidates.filter((contender) => this.#byPath.get(contender.node.path) === contender)
    const before = candidates
      .flatMap(({ tenure }) => tenure ?? [])
      .sort((a, b) => Number(a.occupant.waiting) - Number(b.occupant.waiting))
    const after = evaluate(
      remaining.map(({ node }) => node),
      new Map(before.map((tenure) => [tenure.occupant.node.path, tenure])),
    )
    for (const contender of remaining) contender.tenure = after.get(contender.node.path)
    this.#unsettled = front
  }

  #dequeue(contender: Contender): void {
    if (contender === this.#queue[this.#headAt]) this.#headAt++
    else this.#queue.splice(this.#positionOf(contender), 1)
    if (2 * this.#headAt < this.#queue.length) return
    this.#queue = this.#queue.slice(this.#headAt)
    this.#headAt = 0
  }

  #addLease(lease: Contender): void {
    this.#leases.add(lease)
    // The first lease can turn a supposed mutex into a semaphore, which changes what every waiter waits for.
    if (!this.#isSemaphore) this.#unsettled = this.#unsettled.union(new Set(this.#byPath.values()))
    this.#isSemaphore = true
  }

  #front(): Set<Contender> {
    const head = this.#queue[this.#headAt]
    const front = new Set([...this.#leases, ...((head && this.#readersBySession.get(head.session)) ?? [])])
    for (let at = this.#headAt; at < this.#queue.length; at++) {
      const contender = this.#queue[at]!
      front.add(contender)
      if (contender.mode === 'exclusive') break
    }
    return front
  }

  /** The index of the first contender in the queue that does not precede this one. */
  #positionOf(contender: Contender): number {
    let low = this.#headAt
    let high = this.#queue.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (inQueueOrder(this.#queue[middle]!, contender) < 0) low = middle + 1
      else high = middle
    }
    return low
  }
}
