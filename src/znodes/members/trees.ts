/* Compares the trees of running members: one ordered walk per member, merged by path, with each difference confirmed. */

import { comparePaths, type LiveZnode, record, SYSTEM_PATH, type Tally, tally } from '../../change/znodes/model.ts'
import { batchesOf, FAULTS, readStats, walk, withValues } from '../../change/znodes/read.ts'
import { memberKey } from '../../ensemble/overview.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { isCode } from '../../support/errors.ts'
import { getOrInsert } from '../../support/group.ts'
import { limitOldSpaceGrowth } from '../../support/heap-growth.ts'
import { noProgress, type Progress } from '../../support/progress.ts'
import { type RateLimiter, rateLimiter } from '../../support/rate-limit.ts'
import { childPath, isWithin } from '../../support/znode-path.ts'
import type { TreeEvidence } from '../../tree/verdict/znodes.ts'
import { confirmDifference, faultyMembers, isHidden, looksEqual, type Round } from './copies.ts'
import { Differences } from './differences.ts'
import { attempt, catchUp, type MemberReader, type ReaderOptions, type ReadFailures, withReaders } from './readers.ts'

export interface TreeScope {
  /** The path on the servers. */
  readonly path: string
  /** Compares only the znode at `path` and its direct children, if there are few. */
  readonly shallow?: boolean
  /** The maximum number of znodes to read per second from each member. */
  readonly rate?: number | undefined
  readonly progress?: Progress
}

export interface TreeComparison extends Pick<Differences, 'exclusive'> {
  readonly path: string
  /** `evidence.complete` applies only to the subtree at `path`. */
  readonly evidence: TreeEvidence
  readonly znodes: number
  readonly differing: Differences['znodes']
  /** Znodes whose value, ACL hashes or children are hidden. */
  readonly unreadable: Tally<string>
  /** The znodes that each member fails to serve. Their descendants on that member are not compared. */
  readonly unservable: ReadonlyMap<string, Tally<string>>
  readonly failures: ReadFailures
}

interface Source extends MemberReader {
  readonly rate: RateLimiter
}

interface Row {
  readonly path: string
  readonly round: Round
}

interface Suspect extends Row {
  /** For each member, the pzxid of the nearest ancestor that it has. No deletion of this znode is newer. */
  readonly ancestorPzxids: readonly (bigint | undefined)[]
}

const SHALLOW_CHILDREN = 100
const MANY_ZNODES = 100_000

/** A member that cannot be read is part of the result. */
export function compareTrees(
  members: readonly ObservedMember[],
  scope: TreeScope,
  options: ReaderOptions,
): Promise<TreeComparison> {
  const failures: ReadFailures = new Map()
  return withReaders(members, options, failures, async (readers) => {
    // The first sync serves only to learn each member's zxid.
    await catchUp(readers, failures)
    const zxid = await catchUp(readers, failures)
    const sources = readers
      .filter(({ member }) => !failures.has(member))
      .map((reader): Source => ({ ...reader, rate: rateLimiter(scope.rate, options.signal) }))
    const found = new Differences(sources.map(({ member }) => memberKey(member)))
    const { isPartial, ...read } = await compare(sources.length < 2 ? [] : sources, scope, found, failures)
    options.signal.throwIfAborted()
    const complete = !scope.shallow && !isPartial && !sources.some(({ member }) => failures.has(member))
    const evidence = found.tally.evidence(zxid, complete)
    return {
      path: scope.path,
      evidence,
      ...read,
      differing: found.znodes,
      exclusive: found.exclusive,
      failures,
    }
  })
}

async function compare(
  sources: readonly Source[],
  scope: TreeScope,
  found: Differences,
  failures: ReadFailures,
): Promise<Pick<TreeComparison, 'znodes' | 'unreadable' | 'unservable'> & { readonly isPartial: boolean }> {
  const { path: root, progress = noProgress } = scope
  const unreadable = tally<string>()
  const unservable = new Map<string, Tally<string>>()
  let isPartial = false
  let znodes = 0
  // Before 3.6, replay over a fuzzy snapshot can leave a healthy member with a different pzxid (ZOOKEEPER-3125).
  const comparePzxid = sources.every(({ member }) => !/^3\.[0-5]\./.test(member.answer?.version ?? '3.4.'))

  async function* suspects(): AsyncGenerator<Suspect> {
    let unreadableRoot: string | undefined
    const ancestors: Row[] = []
    for await (const row of mergeWalks(sources, scope, failures)) {
      const { path, round } = row
      if (isServerOwned(path) || (unreadableRoot !== undefined && isWithin(path, unreadableRoot))) continue
      if (++znodes % 256 === 0) progress.update(znodes)
      if (znodes === MANY_ZNODES) limitOldSpaceGrowth()
      if (round.some(isHidden)) record(unreadable, path)
      if (round.some((znode) => znode?.unreadable)) unreadableRoot = path
      while (ancestors.length > 0 && !isWithin(path, ancestors.at(-1)!.path)) ancestors.pop()
      if (!looksEqual(round)) yield { ...row, ancestorPzxids: sources.map((_, i) => nearestPzxid(ancestors, i)) }
      if (round.some((znode) => znode?.stat?.numChildren)) ancestors.push(row)
    }
  }

  const readAgain = async (rows: readonly Row[]): Promise<readonly Round[]> => {
    await catchUp(sources, failures)
    const paths = rows.map(({ path }) => path)
    const lists = await Promise.all(sources.map((one) => attempt(one.member, failures, () => readAll(one, paths))))
    return paths.map((_, i) => lists.map((list) => list?.[i]))
  }

  const counts = sources.map(({ member }) => member.answer?.metrics.get('znode_count') ?? 0)
  progress.start(`znodes below ${root}`, (root === '/' && Math.max(0, ...counts)) || undefined)
  try {
    for await (const rows of batchesOf(suspects(), ({ round }) => Math.max(...round.map(valueBytes)))) {
      const second = await readAgain(rows)
      const third = await readAgain(rows)
      for (const [i, { path, round, ancestorPzxids }] of rows.entries()) {
        const rounds = [round, second[i]!, third[i]!] as const
        const confirmed = confirmDifference(path, rounds, comparePzxid)
        const faulty = faultyMembers(rounds).map((member) => memberKey(sources[member]!.member))
        for (const key of faulty) record(getOrInsert(unservable, key, tally<string>), path)
        // A single member with a persistent fault differs from all others, so its hidden data is irrelevant.
        const failingCount = round.filter((_, member) => rounds.some((one) => one[member]?.fault !== undefined)).length
        isPartial ||= failingCount > (confirmed === null ? 0 : Math.min(faulty.length, 1))
        if (confirmed !== null) found.add(path, second[i]!, confirmed, ancestorPzxids)
        if (!round.some(isHidden) && [...second[i]!, ...third[i]!].some(isHidden)) record(unreadable, path)
      }
    }
  } finally {
    progress.finish()
  }
  return { znodes, unreadable, unservable, isPartial: isPartial || unreadable.count > 0 }
}

const nearestPzxid = (ancestors: readonly Row[], member: number): bigint | undefined =>
  ancestors.findLast(({ round }) => round[member]?.stat !== undefined)?.round[member]?.stat?.pzxid

const valueBytes = (znode: LiveZnode | undefined): number => znode?.data?.length ?? 0

/** Each server writes the membership and the quota usage itself, outside of transactions. Quota limits are compared. */
function isServerOwned(path: string): boolean {
  if (!path.startsWith(`${SYSTEM_PATH}/`)) return false
  return !isWithin(path, `${SYSTEM_PATH}/quota`) || path.endsWith('/zookeeper_stats')
}

async function readAll({ connection, rate }: Source, paths: readonly string[]): Promise<readonly LiveZnode[]> {
  await rate.take(paths.length)
  const znodes: LiveZnode[] = []
  for await (const znode of withValues(connection, await readStats(connection, paths), true)) znodes.push(znode)
  return znodes
}

/** Yields every path that any member has, in tree order. */
async function* mergeWalks(sources: readonly Source[], scope: TreeScope, failures: ReadFailures): AsyncGenerator<Row> {
  const paths = scope.shallow ? await topPaths(sources, scope.path, failures) : undefined
  const streams = sources.map(({ connection, rate }) => {
    const znodes = paths === undefined ? walk(connection, scope.path, { rate }) : statsOf(connection, paths)
    return {
      batches: batchesOf(withValues(connection, znodes), valueBytes),
      batch: [] as LiveZnode[],
      next: 0,
      done: false,
    }
  })
  const refill = async (stream: (typeof streams)[number], i: number): Promise<void> => {
    if (stream.done || stream.next < stream.batch.length) return
    const result = await attempt(sources[i]!.member, failures, () => stream.batches.next())
    Object.assign(stream, { batch: result?.value ?? [], next: 0, done: result?.done ?? true })
  }
  /** For each member, the last znode that it failed to serve. Its walk has skipped the descendants. */
  const skipped: (string | undefined)[] = []
  for (;;) {
    if (streams.some(({ done, next, batch }) => !done && next === batch.length)) await Promise.all(streams.map(refill))
    let path: string | undefined
    for (const { batch, next } of streams) {
      const own = batch[next]?.path
      if (own !== undefined && own !== path && (path === undefined || comparePaths(own, path) < 0)) path = own
    }
    if (path === undefined) return
    const absent: LiveZnode = { path, state: 'missing' }
    const round = streams.map((stream, i) => {
      const znode = stream.batch[stream.next]?.path === path ? stream.batch[stream.next++]! : absent
      const isSkipped = znode === absent && skipped[i] !== undefined && isWithin(absent.path, skipped[i])
      if (znode.fault !== undefined) skipped[i] = znode.path
      return isSkipped || failures.has(sources[i]!.member) ? undefined : znode
    })
    if (round.some((znode) => znode !== undefined && znode.state !== 'missing')) yield { path, round }
  }
}

async function* statsOf(connection: Source['connection'], paths: readonly string[]): AsyncGenerator<LiveZnode> {
  yield* await readStats(connection, paths)
}

/** A long child list is not requested, because the stat of the parent already shows whether it differs. */
async function topPaths(sources: readonly Source[], root: string, failures: ReadFailures): Promise<readonly string[]> {
  const list = ({ connection }: Source): Promise<readonly string[]> =>
    connection
      .read(async (session) => {
        const children = (await session.exists(root))?.numChildren ?? 0
        return children === 0 || children > SHALLOW_CHILDREN ? [] : (await session.children(root)).names
      })
      .catch((error) => (isCode(error, 'server.no-auth', 'server.no-node', ...FAULTS) ? [] : Promise.reject(error)))
  const lists = await Promise.all(sources.map((source) => attempt(source.member, failures, () => list(source))))
  const names = new Set(lists.flatMap((names) => names ?? []))
  return [root, ...[...names].sort().map((name) => childPath(root, name))]
}
