/* Walks the tree of each member, and merges the walks by path. */

import { comparePaths, type LiveZnode } from '../../change/znodes/model.ts'
import { batchesOf, FAULTS, readStats, withValues } from '../../change/znodes/read.ts'
import { walk } from '../../change/znodes/walk.ts'
import { isCode } from '../../support/errors.ts'
import type { RateLimiter } from '../../support/rate-limit.ts'
import { childPath, isWithin } from '../../support/znode-path.ts'
import type { Round } from './copies.ts'
import { attempt, type MemberReader, type ReadFailures } from './readers.ts'
import type { TreeScope } from './trees.ts'

export interface Source extends MemberReader {
  readonly rate: RateLimiter
}

export interface Row {
  readonly path: string
  /** The znode on each member, in the order of the sources. An entry is undefined if it could not be read. */
  readonly round: Round
}

const MAX_SHALLOW_CHILDREN = 100

export const valueBytes = (znode: LiveZnode | undefined): number => znode?.data?.length ?? 0

/** The walk of one member. `batch[next]` is its next znode. */
interface WalkStream {
  readonly batches: AsyncGenerator<LiveZnode[]>
  batch: readonly LiveZnode[]
  next: number
  done: boolean
}

/** Yields every path that any member has, in tree order. */
export async function* mergeWalks(
  sources: readonly Source[],
  scope: TreeScope,
  failures: ReadFailures,
): AsyncGenerator<Row> {
  const shallowPaths = scope.shallow ? await listShallowPaths(sources, scope.path, failures) : undefined
  const streams = sources.map(({ connection, rate }): WalkStream => {
    const znodes =
      shallowPaths === undefined ? walk(connection, scope.path, { rate }) : streamStats(connection, shallowPaths)
    return {
      batches: batchesOf(withValues(connection, znodes), valueBytes),
      batch: [],
      next: 0,
      done: false,
    }
  })

  const refill = async (stream: WalkStream, i: number): Promise<void> => {
    if (stream.done || stream.next < stream.batch.length) return
    const result = await attempt(sources[i]!.member, failures, () => stream.batches.next())
    // `attempt` returns undefined for a member that has failed, which ends the walk of that member.
    stream.batch = result?.value ?? []
    stream.next = 0
    stream.done = result?.done ?? true
  }

  /** For each member, the last znode that it failed to serve. Its walk has skipped the descendants. */
  const faultyPaths: (string | undefined)[] = []
  for (;;) {
    if (streams.some(({ done, next, batch }) => !done && next === batch.length)) await Promise.all(streams.map(refill))
    const path = nextPath(streams)
    if (path === undefined) return

    // Each walk that is at this path advances. The other members lack the znode, unless they have failed or their walk
    // has skipped this subtree, in which case their copy is unknown (undefined).
    const missingZnode: LiveZnode = { path, state: 'missing' }
    const round = streams.map((stream, i) => {
      const znode = stream.batch[stream.next]?.path === path ? stream.batch[stream.next++]! : missingZnode
      const isBelowFault =
        znode === missingZnode && faultyPaths[i] !== undefined && isWithin(missingZnode.path, faultyPaths[i])
      if (znode.fault !== undefined) faultyPaths[i] = znode.path
      return isBelowFault || failures.has(sources[i]!.member) ? undefined : znode
    })
    if (round.some((znode) => znode !== undefined && znode.state !== 'missing')) yield { path, round }
  }
}

/** The first path in tree order among the next znodes of the walks. */
function nextPath(streams: readonly WalkStream[]): string | undefined {
  let first: string | undefined
  for (const { batch, next } of streams) {
    const path = batch[next]?.path
    if (path === undefined || path === first) continue
    if (first === undefined || comparePaths(path, first) < 0) first = path
  }
  return first
}

async function* streamStats(connection: Source['connection'], paths: readonly string[]): AsyncGenerator<LiveZnode> {
  yield* await readStats(connection, paths)
}

/**
 * The paths of a shallow comparison: the root, and its children on any member. A long child list is not requested,
 * because the stat of the root already shows whether the lists differ.
 */
async function listShallowPaths(
  sources: readonly Source[],
  root: string,
  failures: ReadFailures,
): Promise<readonly string[]> {
  const listChildren = ({ connection }: Source): Promise<readonly string[]> =>
    connection
      .read(async (session) => {
        const childCount = (await session.exists(root))?.numChildren ?? 0
        return childCount === 0 || childCount > MAX_SHALLOW_CHILDREN ? [] : (await session.children(root)).names
      })
      .catch((error) => (isCode(error, 'server.no-auth', 'server.no-node', ...FAULTS) ? [] : Promise.reject(error)))
  const lists = await Promise.all(sources.map((source) => attempt(source.member, failures, () => listChildren(source))))
  const names = new Set(lists.flatMap((childNames) => childNames ?? []))
  return [root, ...[...names].sort().map((name) => childPath(root, name))]
}
