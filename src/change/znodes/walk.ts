/* Walks a live subtree with pipelined reads. A window is a group of znodes at one depth that are read together. */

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
  /** The child lists that have unread names. In each, `next` is the index of the first such name. */
  readonly lists: { readonly prefix: string; readonly names: readonly string[]; next: number }[]
  /** The paths deferred because the last window reached its limit of children. They precede the paths in `lists`. */
  readonly deferred: string[]
  /** The window that is being read ahead, or undefined if no path was waiting. */
  reading: Promise<readonly ListedZnode[]> | undefined
  /** The window that is being visited. */
  ready: readonly ListedZnode[]
  /** The index in `ready` of the next znode to visit. */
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
function createWindowReader(connection: Connection, { skip, rate }: WalkOptions): (level: Level) => Level['reading'] {
  const windowSize = Math.min(WINDOW, rate?.batchSize ?? WINDOW)

  const listChildren = async (session: Session, znode: LiveZnode): Promise<ListedZnode> => {
    try {
      const { names, stat } = await session.children(connection.real(znode.path))
      if (names.length >= MANY_PATHS) limitHeapGrowth()
      const namesToVisit = znode.path === '/' ? names.filter((name) => `/${name}` !== skip) : names
      const statAtListing = { ...znode.stat!, cversion: stat.cversion, numChildren: names.length }
      return { znode: { ...znode, stat: statAtListing }, names: namesToVisit.toSorted() }
    } catch (error) {
      const failedZnode = znodeFromError(connection, znode.path, error)
      // If only the listing is denied, the znode keeps the ACL and stat that were already read.
      return { znode: failedZnode.unreadable ? { ...znode, unreadable: true } : failedZnode, names: NO_NAMES }
    }
  }

  /**
   * Reads the stats and then the child lists. Paths beyond the limit of child names are deferred to the next window.
   */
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
  const readAhead = createWindowReader(connection, options)
  const levels: Level[] = [{ ...newLevel(), deferred: [root] }]
  // The number of unvisited siblings at each depth of the current branch.
  const siblingsLeft = [1]
  while (siblingsLeft.length > 0) {
    const depth = siblingsLeft.length - 1
    if (siblingsLeft[depth] === 0) {
      siblingsLeft.pop()
      continue
    }
    siblingsLeft[depth]!--

    const level = levels[depth]!
    if (level.next === level.ready.length) {
      // The window is used up. A sibling remains, so its path is either being read or waiting to be read.
      level.ready = await (level.reading ?? readAhead(level)!)
      level.next = 0
      level.reading = readAhead(level)
      levels[depth + 1] ??= newLevel()
      queueChildren(level.ready, levels[depth + 1]!)
    }
    const { znode, names } = level.ready[level.next++]!
    yield znode
    if (names.length > 0) siblingsLeft.push(names.length)
  }
}
