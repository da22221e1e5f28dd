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

interface ChildList {
  /** The path of the parent, with a final slash. */
  readonly prefix: string
  readonly names: readonly string[]
  /** The index of the first name that is not in a window yet. */
  next: number
}

export interface WalkOptions {
  /** Omits these children of the root directory, if the walk reaches them. */
  readonly skip?: readonly string[] | undefined
  readonly rate?: RateLimiter | undefined
}

const NO_NAMES: readonly string[] = []

/** A queue of the znodes at one depth, in tree order. While one window is visited, the next one is read. */
class Level {
  private readonly connection: Connection
  private readonly options: WalkOptions
  private readonly windowSize: number
  /** The paths that begin the next window: the root, or those that did not fit into the last one. */
  private readonly firstPaths: string[]
  private readonly childLists: ChildList[] = []
  private window: readonly ListedZnode[] = []
  private visitedCount = 0
  private nextWindow: Promise<readonly ListedZnode[]> | undefined

  constructor(connection: Connection, options: WalkOptions, firstPaths: string[] = []) {
    this.connection = connection
    this.options = options
    this.windowSize = Math.min(WINDOW, options.rate?.batchSize ?? WINDOW)
    this.firstPaths = firstPaths
  }

  get needsWindow(): boolean {
    return this.visitedCount === this.window.length
  }

  takeZnode(): ListedZnode {
    return this.window[this.visitedCount++]!
  }

  /** Moves to the next window and returns it. The level must have an unvisited znode. */
  async advanceWindow(): Promise<readonly ListedZnode[]> {
    this.window = await (this.nextWindow ?? this.startReading()!)
    this.visitedCount = 0
    this.nextWindow = this.startReading()
    return this.window
  }

  queueChildrenOf(parents: readonly ListedZnode[]): void {
    for (const { znode, names } of parents) {
      if (names.length === 0) continue
      const prefix = znode.path === '/' ? '/' : `${znode.path}/`
      this.childLists.push({ prefix, names, next: 0 })
    }
  }

  /** Returns undefined if no path is waiting. */
  private startReading(): Promise<readonly ListedZnode[]> | undefined {
    const paths = this.takeWaitingPaths()
    if (paths.length === 0) return undefined
    const reading = this.readWindow(paths)
    // A failure is thrown when the consumer reaches it, or dropped if the consumer has stopped.
    reading.catch(() => {})
    return reading
  }

  private takeWaitingPaths(): string[] {
    const paths = this.firstPaths.splice(0)
    while (paths.length < this.windowSize && this.childLists.length > 0) {
      const childList = this.childLists[0]!
      paths.push(childList.prefix + childList.names[childList.next++])
      if (childList.next === childList.names.length) this.childLists.shift()
    }
    return paths
  }

  /** Reads the stats and then the child lists. Paths beyond the limit of child names are left for the next window. */
  private async readWindow(paths: readonly string[]): Promise<readonly ListedZnode[]> {
    await this.options.rate?.take(paths.length)
    const znodes: LiveZnode[] = []
    let childCount = 0
    for (const znode of await readStats(this.connection, paths)) {
      if (childCount < WINDOW_NAMES) znodes.push(znode)
      else this.firstPaths.push(znode.path)
      childCount += znode.stat?.numChildren ?? 0
    }
    return this.connection.read((session) =>
      Promise.all(
        znodes.map((znode) =>
          znode.stat?.numChildren ? this.listChildren(session, znode) : { znode, names: NO_NAMES },
        ),
      ),
    )
  }

  private async listChildren(session: Session, znode: LiveZnode): Promise<ListedZnode> {
    try {
      const { names, stat } = await session.children(this.connection.real(znode.path))
      if (names.length >= MANY_PATHS) limitHeapGrowth()
      const namesToVisit = znode.path === '/' ? names.filter((name) => !this.options.skip?.includes(`/${name}`)) : names
      const statAtListing = { ...znode.stat!, cversion: stat.cversion, numChildren: names.length }
      return { znode: { ...znode, stat: statAtListing }, names: namesToVisit.toSorted() }
    } catch (error) {
      const failedZnode = znodeFromError(this.connection, znode.path, error)
      // If only the listing is denied, the znode keeps the ACL and stat that were already read.
      return { znode: failedZnode.unreadable ? { ...znode, unreadable: true } : failedZnode, names: NO_NAMES }
    }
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
  const levels = [new Level(connection, options, [root])]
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
    if (level.needsWindow) {
      const parents = await level.advanceWindow()
      levels[depth + 1] ??= new Level(connection, options)
      levels[depth + 1]!.queueChildrenOf(parents)
    }
    const { znode, names } = level.takeZnode()
    yield znode
    if (names.length > 0) siblingsLeft.push(names.length)
  }
}
