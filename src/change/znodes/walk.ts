/* Walks a live subtree with pipelined reads. */

import type { Session } from '../../net/client/types.ts'
import { limitHeapGrowth } from '../../support/heap-growth.ts'
import type { RateLimiter } from '../../support/rate-limit.ts'
import type { Connection } from './connection.ts'
import type { LiveZnode } from './model.ts'
import { MANY_PATHS, readStats, WINDOW, znodeFromError } from './read.ts'

/** Limits the child names that one window reads ahead. A single child list may be longer. */
const WINDOW_NAMES = 20_000

interface ListedZnode {
  readonly znode: LiveZnode
  readonly names: readonly string[]
}

/** The walk's state at one depth: the known child names, and the znodes that are being read or have been read. */
interface Level {
  readonly lists: { readonly prefix: string; readonly names: readonly string[]; next: number }[]
  /** The paths deferred because the last window reached its limit of children. They precede the paths in `lists`. */
  readonly deferred: string[]
  reading: Promise<readonly ListedZnode[]> | undefined
  ready: readonly ListedZnode[]
  next: number
}

export interface WalkOptions {
  /** Omits this child of the root directory, if the walk reaches it. */
  readonly skip?: string | undefined
  readonly rate?: RateLimiter | undefined
}

const NO_NAMES: readonly string[] = []

const newLevel = (): Level => ({ lists: [], deferred: [], reading: undefined, ready: [], next: 0 })

/** Returns a function that begins to read the next window of a level, or returns undefined if no path is waiting. */
function windowReader(connection: Connection, { skip, rate }: WalkOptions): (level: Level) => Level['reading'] {
  const windowSize = Math.min(WINDOW, rate?.batchSize ?? WINDOW)

  const listChildren = async (session: Session, znode: LiveZnode): Promise<ListedZnode> => {
    try {
      const { names, stat } = await session.children(connection.real(znode.path))
      if (names.length >= MANY_PATHS) limitHeapGrowth()
      const namesToVisit = znode.path === '/' ? names.filter((name) => `/${name}` !== skip) : names
      const statAtListing = { ...znode.stat!, cversion: stat.cversion, numChildren: names.length }
      return { znode: { ...znode, stat: statAtListing }, names: namesToVisit.toSorted() }
    } catch (error) {
      const failed = znodeFromError(connection, znode.path, error)
      return { znode: failed.unreadable ? { ...znode, unreadable: true } : failed, names: NO_NAMES }
    }
  }

  const readWindow = async (paths: readonly string[], { deferred }: Level): Promise<readonly ListedZnode[]> => {
    await rate?.take(paths.length)
    const znodes: LiveZnode[] = []
    let childCount = 0
    for (const znode of await readStats(connection, paths)) {
      if (childCount < WINDOW_NAMES) znodes.push(znode)
      else deferred.push(znode.path)
      childCount += znode.stat?.numChildren ?? 0
    }
    return connection.read((session) =>
      Promise.all(
        znodes.map((znode) => (znode.stat?.numChildren ? listChildren(session, znode) : { znode, names: NO_NAMES })),
      ),
    )
  }

  return (level) => {
    const { lists } = level
    const paths = level.deferred.splice(0)
    while (paths.length < windowSize && lists.length > 0) {
      const childList = lists[0]!
      paths.push(childList.prefix + childList.names[childList.next++])
      if (childList.next === childList.names.length) lists.shift()
    }
    if (paths.length === 0) return undefined
    const reading = readWindow(paths, level)
    // A failure is thrown when the consumer reaches it, or dropped if the consumer has stopped.
    reading.catch(() => {})
    return reading
  }
}

function queueChildren(parents: readonly ListedZnode[], childLevel: Level): void {
  for (const { znode, names } of parents) {
    if (names.length > 0) childLevel.lists.push({ prefix: znode.path === '/' ? '/' : `${znode.path}/`, names, next: 0 })
  }
}

/**
 * Visits a subtree in tree order, without values. Each depth is read ahead separately, so that narrow and deep trees
 * also keep a full window of requests in flight. The walk is not atomic.
 */
export async function* walk(
  connection: Connection,
  root: string,
  options: WalkOptions = {},
): AsyncGenerator<LiveZnode> {
  const readAhead = windowReader(connection, options)
  const levels: Level[] = [{ ...newLevel(), deferred: [root] }]
  // The number of unvisited siblings at each depth of the current branch.
  const remaining = [1]
  while (remaining.length > 0) {
    const depth = remaining.length - 1
    if (remaining[depth] === 0) {
      remaining.pop()
      continue
    }
    remaining[depth]!--

    const level = levels[depth]!
    if (level.next === level.ready.length) {
      level.ready = await (level.reading ?? readAhead(level)!)
      level.next = 0
      level.reading = readAhead(level)
      levels[depth + 1] ??= newLevel()
      queueChildren(level.ready, levels[depth + 1]!)
    }
    const { znode, names } = level.ready[level.next++]!
    yield znode
    if (names.length > 0) remaining.push(names.length)
  }
}
