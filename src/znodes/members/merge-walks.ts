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

/** A cursor in the walk of one member, which is read one batch at a time. */
class MemberWalk {
  readonly #member: Source['member']
  readonly #failures: ReadFailures
  readonly #batches: AsyncGenerator<LiveZnode[]>
  #batch: readonly LiveZnode[] = []
  #next = 0
  #isDone = false
  /** The last znode that the member failed to serve. The walk has skipped its descendants. */
  #faultyPath: string | undefined

  constructor(member: Source['member'], batches: AsyncGenerator<LiveZnode[]>, failures: ReadFailures) {
    this.#member = member
    this.#batches = batches
    this.#failures = failures
  }

  get nextPath(): string | undefined {
    return this.#batch[this.#next]?.path
  }

  get needsRefill(): boolean {
    return !this.#isDone && this.#next === this.#batch.length
  }

  async refill(): Promise<void> {
    if (!this.needsRefill) return
    const result = await attempt(this.#member, this.#failures, () => this.#batches.next())
    // `attempt` returns undefined for a member that has failed, which ends its walk.
    this.#batch = result?.value ?? []
    this.#next = 0
    this.#isDone = result?.done ?? true
  }

  /** Advances past `path`, and returns the member's copy of that znode. Undefined if the copy is unknown. */
  take(path: string): LiveZnode | undefined {
    const hasFailed = this.#failures.has(this.#member)
    if (this.nextPath !== path) {
      const wasSkipped = this.#faultyPath !== undefined && isWithin(path, this.#faultyPath)
      return hasFailed || wasSkipped ? undefined : { path, state: 'missing' }
    }

    const znode = this.#batch[this.#next++]!
    if (znode.fault !== undefined) this.#faultyPath = path
    return hasFailed ? undefined : znode
  }
}

/** Yields every path that any member has, in tree order. */
export async function* mergeWalks(
  sources: readonly Source[],
  scope: TreeScope,
  failures: ReadFailures,
): AsyncGenerator<Row> {
  const shallowPaths = scope.shallow ? await listShallowPaths(sources, scope.path, failures) : undefined
  const walks = sources.map(({ member, connection, rate }) => {
    const znodes =
      shallowPaths === undefined ? walk(connection, scope.path, { rate }) : streamStats(connection, shallowPaths)
    return new MemberWalk(member, batchesOf(withValues(connection, znodes), valueBytes), failures)
  })

  for (;;) {
    if (walks.some(({ needsRefill }) => needsRefill)) await Promise.all(walks.map((memberWalk) => memberWalk.refill()))
    const path = firstPath(walks)
    if (path === undefined) return

    const round = walks.map((memberWalk) => memberWalk.take(path))
    if (round.some((znode) => znode !== undefined && znode.state !== 'missing')) yield { path, round }
  }
}

/** The first path in tree order among the next znodes of the walks. */
function firstPath(walks: readonly MemberWalk[]): string | undefined {
  let first: string | undefined
  for (const { nextPath: path } of walks) {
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
