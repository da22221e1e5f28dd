/* Compares the trees of running members: one ordered walk per member, merged by path, with each difference confirmed. */

import { type LiveZnode, SYSTEM_PATH } from '../../change/znodes/model.ts'
import { batchesOf, readStats, withValues } from '../../change/znodes/read.ts'
import { record, type Tally, tally } from '../../change/znodes/tally.ts'
import { memberKey } from '../../ensemble/overview.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { limitOldSpaceGrowth } from '../../support/heap-growth.ts'
import { noProgress, type Progress, startPhase } from '../../support/progress.ts'
import { rateLimiter } from '../../support/rate-limit.ts'
import { isWithin } from '../../support/znode-path.ts'
import type { TreeEvidence } from '../../tree/verdict/znodes.ts'
import { confirmDifference, faultyMembers, isHidden, looksEqual, type Round } from './copies.ts'
import { Differences } from './differences.ts'
import { mergeWalks, type Row, type Source, valueBytes } from './merge-walks.ts'
import { attempt, catchUp, type ReaderOptions, type ReadFailures, withReaders } from './readers.ts'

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

/** A znode whose copies looked different at first. Two more reads show whether a client's write was the reason. */
interface Suspect extends Row {
  /** For each member, the pzxid of the nearest ancestor that it has. No deletion of this znode is newer. */
  readonly ancestorPzxids: readonly (bigint | undefined)[]
}

/** From this size on, the growth of the heap is limited, so that the garbage of a long walk is collected sooner. */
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
    const differences = new Differences(sources.map(({ member }) => memberKey(member)))
    // A single member has nothing to be compared with, so it is not read.
    const sourcesToRead = sources.length < 2 ? [] : sources
    const comparer = new TreeComparer(sourcesToRead, scope, differences, failures)
    const { isPartial, ...coverage } = await comparer.run()
    options.signal.throwIfAborted()
    const complete = !scope.shallow && !isPartial && !sources.some(({ member }) => failures.has(member))
    const evidence = differences.tally.evidence(zxid, complete)
    return {
      path: scope.path,
      evidence,
      ...coverage,
      differing: differences.znodes,
      exclusive: differences.exclusive,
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
    this.#comparePzxid = sources.every(({ member }) => isAtLeast36(member))
  }

  async run(): Promise<Pick<TreeComparison, 'znodes' | 'unreadable' | 'unservable'> & { readonly isPartial: boolean }> {
    const { path: root, progress = noProgress } = this.#scope
    const counts = this.#sources.map(({ member }) => member.answer?.metrics.get('znode_count') ?? 0)
    const expectedZnodes = root === '/' ? Math.max(0, ...counts) : 0
    using _phase = startPhase(progress, `znodes below ${root}`, expectedZnodes || undefined)
    for await (const suspects of batchesOf(this.#suspects(), ({ round }) => Math.max(...round.map(valueBytes)))) {
      const second = await this.#readAgain(suspects)
      const third = await this.#readAgain(suspects)
      for (const [i, suspect] of suspects.entries()) this.#confirm(suspect, second[i]!, third[i]!)
    }

    const isPartial = this.#isPartial || this.#unreadable.count > 0
    return { znodes: this.#znodes, unreadable: this.#unreadable, unservable: this.#unservable, isPartial }
  }

  /** Yields the znodes whose copies look different in the first round. */
  async *#suspects(): AsyncGenerator<Suspect> {
    let unreadableRoot: string | undefined
    // The stack of the rows from the root down to the parent of the current znode.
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
    const difference = confirmDifference(path, rounds, this.#comparePzxid)
    const faultyKeys = faultyMembers(rounds).map((member) => memberKey(this.#sources[member]!.member))
    for (const key of faultyKeys) record(this.#unservable.getOrInsertComputed(key, tally<string>), path)

    // A fault hides data, which makes the comparison partial. There is one exception:
    // a single member with a persistent fault differs from all others, so its hidden data is irrelevant.
    const hasConfirmedFault = difference !== null && faultyKeys.length > 0
    const toleratedCount = hasConfirmedFault ? 1 : 0
    const failingCount = first.filter((_, member) => rounds.some((round) => round[member]?.fault !== undefined)).length
    if (failingCount > toleratedCount) this.#isPartial = true

    if (difference !== null) this.#differences.add(path, second, difference, ancestorPzxids)
    const becameHidden = !first.some(isHidden) && [...second, ...third].some(isHidden)
    if (becameHidden) record(this.#unreadable, path)
  }
}

/** False if the release is unknown. */
function isAtLeast36({ answer }: ObservedMember): boolean {
  const version = answer?.version
  return version != null && !/^3\.[0-5]\./.test(version)
}

const nearestPzxid = (ancestors: readonly Row[], member: number): bigint | undefined =>
  ancestors.findLast(({ round }) => round[member]?.stat !== undefined)?.round[member]?.stat?.pzxid

/** Each server writes the membership and the quota usage itself, outside of transactions. Quota limits are compared. */
function isServerOwned(path: string): boolean {
  if (!path.startsWith(`${SYSTEM_PATH}/`)) return false
  return !isWithin(path, `${SYSTEM_PATH}/quota`) || path.endsWith('/zookeeper_stats')
}

async function readAll({ connection, rate }: Source, paths: readonly string[]): Promise<readonly LiveZnode[]> {
  await rate.take(paths.length)
  const stats = await readStats(connection, paths)
  return Array.fromAsync(withValues(connection, stats, { keepOrphans: true }))
}
