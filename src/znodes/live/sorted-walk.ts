/*
 * Visits a live subtree in the order of its paths, with several batches in flight.
 *
 * A znode is read first, and listed only if it has children. Pending work is kept sorted by the first path that it can
 * produce, and the smallest is always started first. A znode is delivered as soon as no pending work can produce a
 * smaller path. Memory therefore depends on the longest child list and not on the size of the tree, and a consumer that
 * stops early has caused few requests.
 */

import type { LazyStat } from '../../net/client/session.ts'
import type { RateLimiter } from '../../support/rate-limit.ts'
import { baseName } from '../../support/znode-path.ts'
import { isAbsent } from '../source.ts'
import { BATCH_OPS, type BatchReader } from './batches.ts'

const IN_FLIGHT = 4
const PACED_IN_FLIGHT = 2
const FIRST_BATCH = 16
/** The maximum number of children that one batch may list, unless a single parent has more. */
const LISTED_PER_BATCH = 2000
/** How far the walk reads ahead of the next znode to deliver. */
const LOOKAHEAD = 10_000

export interface VisitedZnode {
  readonly path: string
  readonly name: string
  readonly parent: VisitedZnode | null
  /** Null if the znode is unreadable. */
  readonly stat: LazyStat | null
  /** The position in the walk. It is set on delivery, and a parent is delivered before its children. */
  index: number
}

export interface WalkParts {
  readonly reader: BatchReader
  readonly real: (path: string) => string
  readonly limiter: RateLimiter
}

/** Unread children of one parent or, if `names` is null, a parent that has not been listed yet. */
interface Task {
  /** The first path that the task can produce, or a prefix of it. */
  readonly path: string
  readonly parent: VisitedZnode
  /** The sorted child names, as an array or joined by slashes. */
  readonly names: readonly string[] | string | null
  /** The index of the first name that has not been read. */
  readonly from: number
}

interface Outcome {
  readonly visited: VisitedZnode[]
  readonly tasks: Task[]
}

/** Yields nothing if `start` does not exist. Znodes that are deleted during the walk are omitted. */
export async function* sortedWalk(parts: WalkParts, start: string): AsyncGenerator<readonly VisitedZnode[]> {
  const { limiter } = parts
  // Both are sorted in descending order, so that the next item is the last.
  const tasks: Task[] = []
  const buffered: VisitedZnode[] = []
  const inFlight: { readonly path: string; readonly outcome: Promise<Outcome> }[] = []
  // Waiting for the limiter delays delivery, so a paced walk starts fewer batches ahead.
  const maxInFlight = limiter.batchSize === Number.POSITIVE_INFINITY ? IN_FLIGHT : PACED_IN_FLIGHT
  let deliveredCount = 0
  await limiter.take()
  const root = { path: start, name: baseName(start), parent: null }
  let outcome = await readZnodes(parts, [root])
  for (;;) {
    merge(tasks, outcome.tasks)
    merge(buffered, outcome.visited)

    const bound = firstPendingPath(tasks, inFlight)
    const ready: VisitedZnode[] = []
    while (buffered.length > 0 && (bound === undefined || buffered[buffered.length - 1]!.path < bound)) {
      const visited = buffered.pop()!
      visited.index = deliveredCount++
      ready.push(visited)
    }
    if (ready.length > 0) yield ready
    if (bound === undefined) return

    // No task beyond this path is started. It is undefined until LOOKAHEAD znodes are waiting for delivery.
    const horizon = buffered.at(-LOOKAHEAD)?.path
    // Batches grow by half of the work done, so a search that ends early has not read much more than it needed.
    const size = Math.min(FIRST_BATCH + Math.floor(deliveredCount / 2), BATCH_OPS, limiter.batchSize)
    while (inFlight.length < maxInFlight && isDue(tasks, horizon)) {
      const { path } = tasks.at(-1)!
      const batch = takeBatch(tasks, size, horizon)
      await limiter.take(batch.reads.length)
      const pendingOutcome = runBatch(parts, batch)
      // An error is thrown when its batch is awaited, or ignored if the consumer has stopped.
      pendingOutcome.catch(() => {})
      inFlight.push({ path, outcome: pendingOutcome })
    }
    outcome = await inFlight.shift()!.outcome
  }
}

/** The smallest path that queued or running work can still produce. Undefined if there is no such work. */
function firstPendingPath(tasks: readonly Task[], inFlight: readonly { readonly path: string }[]): string | undefined {
  let first = tasks.at(-1)?.path
  for (const { path } of inFlight) {
    if (first === undefined || path < first) first = path
  }
  return first
}

type PendingRead = Pick<VisitedZnode, 'path' | 'name' | 'parent'>

interface Batch {
  readonly reads: readonly PendingRead[]
  readonly listings: readonly Task[]
}

const prefixOf = ({ path }: VisitedZnode): string => (path === '/' ? path : `${path}/`)

function isDue(tasks: readonly Task[], horizon: string | undefined): boolean {
  return tasks.length > 0 && (horizon === undefined || tasks[tasks.length - 1]!.path <= horizon)
}

/** Removes up to `size` operations from `tasks`. If only some names of a task fit, the rest is queued again. */
function takeBatch(tasks: Task[], size: number, horizon: string | undefined): Batch {
  const reads: PendingRead[] = []
  const listings: Task[] = []
  let listedChildren = 0
  while (reads.length + listings.length < size && isDue(tasks, horizon)) {
    const { parent, names: storedNames, from } = tasks.at(-1)!
    if (storedNames === null) {
      listedChildren += parent.stat!.numChildren
      if (listedChildren > LISTED_PER_BATCH && listings.length > 0) break
      listings.push(tasks.pop()!)
      continue
    }
    tasks.pop()
    const names = typeof storedNames === 'string' ? storedNames.split('/') : storedNames
    const prefix = prefixOf(parent)
    const to = Math.min(names.length, from + size - reads.length - listings.length)
    for (let i = from; i < to; i++) reads.push({ path: prefix + names[i]!, name: names[i]!, parent })
    if (to < names.length) merge(tasks, [{ path: prefix + names[to]!, parent, names, from: to }])
  }
  return { reads, listings }
}

async function runBatch(parts: WalkParts, { reads, listings }: Batch): Promise<Outcome> {
  const [outcome, lists] = await Promise.all([
    readZnodes(parts, reads),
    parts.reader.children(listings.map(({ parent }) => parts.real(parent.path))),
  ])
  for (const [i, list] of lists.entries()) {
    // The parent was deleted or became unreadable after it was read.
    if (isAbsent(list) || list.length === 0) continue
    const { parent } = listings[i]!
    // The list is not shared, so it is sorted in place to avoid a large copy.
    const names = (list as string[]).sort()
    for (let from = 0; from < names.length; from += LISTED_PER_BATCH) {
      const part = names.slice(from, from + LISTED_PER_BATCH)
      // Later parts of a long list stay queued for a long time, and one joined string takes far less memory than many.
      outcome.tasks.push({
        path: prefixOf(parent) + part[0]!,
        parent,
        names: from === 0 ? part : part.join('/'),
        from: 0,
      })
    }
  }
  return outcome
}

async function readZnodes({ reader, real }: WalkParts, reads: readonly PendingRead[]): Promise<Outcome> {
  const stats = await reader.stats(reads.map(({ path }) => real(path)))
  const outcome: Outcome = { visited: [], tasks: [] }
  for (let i = 0; i < reads.length; i++) {
    const stat = stats[i]!
    if (stat === 'missing') continue
    const { path, name, parent } = reads[i]!
    const visited = { path, name, parent, stat: stat === 'unreadable' ? null : stat, index: -1 }
    outcome.visited.push(visited)
    // No name contains NUL, so this sorts after the parent, even the root, and before all its children.
    if (visited.stat?.numChildren) {
      outcome.tasks.push({ path: `${prefixOf(visited)}\0`, parent: visited, names: null, from: 0 })
    }
  }
  return outcome
}

const descending = (a: { readonly path: string }, b: { readonly path: string }): number => (a.path < b.path ? 1 : -1)

/** Adds items to a list in descending order. They belong near its end, so only that part is touched. */
function merge<T extends { readonly path: string }>(sorted: T[], items: T[]): void {
  if (items.length === 0) return
  // The items usually arrive in ascending order, so reversing them saves the sort.
  items.reverse()
  if (items.some((item, i) => i > 0 && items[i - 1]!.path < item.path)) items.sort(descending)
  let from = sorted.length
  while (from > 0 && sorted[from - 1]!.path < items[0]!.path) from--
  const smaller = sorted.splice(from)
  let next = 0
  for (const item of items) {
    while (next < smaller.length && smaller[next]!.path > item.path) sorted.push(smaller[next++]!)
    sorted.push(item)
  }
  while (next < smaller.length) sorted.push(smaller[next++]!)
}
