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
const PROGRESS_EVERY = 256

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
    const comparer = new TreeComparer(sources.length < 2 ? [] : sources, scope, found, failures)
    const { isPartial, ...read } = await comparer.run()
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

/** Walks the trees once, and adds each confirmed difference to `differences`. */
class TreeComparer {
  readonly #sources: readonly Source[]
  readonly #scope: TreeScope
  readonly #differences: Differences
  readonly #failures: ReadFailures
  readonly #comparePzxid: boolean
  readonly #unreadable = tally<string>()
  readonly #unservable = new Map<string, Tally<string>>()
  #isPartial = false
  #znodes = 0

  constructor(sources: readonly Source[], scope: TreeScope, differences: Differences, failures: ReadFailures) {
    this.#sources = sources
    this.#scope = scope
    this.#differences = differences
    this.#failures = failures
    // Before 3.6, replay over a fuzzy snapshot can leave a healthy member with a different pzxid (ZOOKEEPER-3125).
    this.#comparePzxid = sources.every(({ member }) => !/^3\.[0-5]\./.test(member.answer?.version ?? '3.4.'))
  }

  async run(): Promise<Pick<TreeComparison, 'znodes' | 'unreadable' | 'unservable'> & { readonly isPartial: boolean }> {
    const { path: root, progress = noProgress } = this.#scope
    const counts = this.#sources.map(({ member }) => member.answer?.metrics.get('znode_count') ?? 0)
    const expectedZnodes = root === '/' ? Math.max(0, ...counts) : 0
    progress.start(`znodes below ${root}`, expectedZnodes || undefined)
    try {
      for await (const suspects of batchesOf(this.#suspects(), ({ round }) => Math.max(...round.map(valueBytes)))) {
        const second = await this.#readAgain(suspects)
        const third = await this.#readAgain(suspects)
        for (const [i, suspect] of suspects.entries()) this.#confirm(suspect, second[i]!, third[i]!)
      }
    } finally {
      progress.finish()
    }

    const isPartial = this.#isPartial || this.#unreadable.count > 0
    return { znodes: this.#znodes, unreadable: this.#unreadable, unservable: this.#unservable, isPartial }
  }

  /** Yields the znodes whose copies look different in the first round. */
  async *#suspects(): AsyncGenerator<Suspect> {
    let unreadableRoot: string | undefined
    const ancestors: Row[] = []
    for await (const row of mergeWalks(this.#sources, this.#scope, this.#failures)) {
      const { path, round } = row
      if (isServerOwned(path) || (unreadableRoot !== undefined && isWithin(path, unreadableRoot))) continue
      this.#count(row)
      if (round.some((znode) => znode?.unreadable)) unreadableRoot = path
      while (ancestors.length > 0 && !isWithin(path, ancestors.at(-1)!.path)) ancestors.pop()
      if (!looksEqual(round)) yield { ...row, ancestorPzxids: this.#sources.map((_, i) => nearestPzxid(ancestors, i)) }
      if (round.some((znode) => znode?.stat?.numChildren)) ancestors.push(row)
    }
  }

  #count({ path, round }: Row): void {
    this.#znodes++
    if (this.#znodes % PROGRESS_EVERY === 0) this.#scope.progress?.update(this.#znodes)
    if (this.#znodes === MANY_ZNODES) limitOldSpaceGrowth()
    if (round.some(isHidden)) record(this.#unreadable, path)
  }

  async #readAgain(rows: readonly Row[]): Promise<readonly Round[]> {
    await catchUp(this.#sources, this.#failures)
    const paths = rows.map(({ path }) => path)
    const lists = await Promise.all(
      this.#sources.map((source) => attempt(source.member, this.#failures, () => readAll(source, paths))),
    )
    return paths.map((_, i) => lists.map((list) => list?.[i]))
  }

  #confirm({ path, round: first, ancestorPzxids }: Suspect, second: Round, third: Round): void {
    const rounds = [first, second, third] as const
    const confirmed = confirmDifference(path, rounds, this.#comparePzxid)
    const faulty = faultyMembers(rounds).map((member) => memberKey(this.#sources[member]!.member))
    for (const key of faulty) record(getOrInsert(this.#unservable, key, tally<string>), path)

    // A single member with a persistent fault differs from all others, so its hidden data is irrelevant.
    const toleratedCount = confirmed === null ? 0 : Math.min(faulty.length, 1)
    const failingCount = first.filter((_, member) => rounds.some((round) => round[member]?.fault !== undefined)).length
    if (failingCount > toleratedCount) this.#isPartial = true

    if (confirmed !== null) this.#differences.add(path, second, confirmed, ancestorPzxids)
    const becameHidden = !first.some(isHidden) && [...second, ...third].some(isHidden)
    if (becameHidden) record(this.#unreadable, path)
  }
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
    const path = nextPath(streams)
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

/** The first path in tree order among the next znodes of the walks. */
function nextPath(
  streams: readonly { readonly batch: readonly LiveZnode[]; readonly next: number }[],
): string | undefined {
  let first: string | undefined
  for (const { batch, next } of streams) {
    const path = batch[next]?.path
    if (path === undefined || path === first) continue
    if (first === undefined || comparePaths(path, first) < 0) first = path
  }
  return first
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
