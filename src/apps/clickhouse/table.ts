/* A table of the ReplicatedMergeTree family. Each shard is a separate table in the tree. */
import { textOf } from '../../formats/txnlog/filter.ts'
import { limitHeapGrowth } from '../../support/heap-growth.ts'
import type { Count } from '../../support/json-types.ts'
import { ageAt, type Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { Report } from '../report.ts'
import { bytesOf, type Value } from '../values.ts'
import { checkTable } from './checks.ts'
import { type CounterBehind, confirmCounters, suspectCounters } from './counters.ts'
import { sequenceName, sequenceNumbers } from './formats.ts'
import { TABLE_CHILDREN, type TableLayout, type TableNodes } from './layout.ts'
import { MAX_CLEANUP_DELAY_MS, MAX_CONSUMED_ENTRIES, MUTATION_STALL_MS } from './limits.ts'
import { checkRejections } from './rejections.ts'
import {
  hasBacklog,
  type Logs,
  parseReplica,
  type QueueEntry,
  type Replica,
  type ReplicaFacts,
  type ReplicaLayout,
  readEntries,
  replicaAt,
  withAges,
} from './replica.ts'

export interface Mutation {
  /** @description The mutation_id of system.mutations. */
  readonly id: string
  /** @description The replicas that have not finished it. */
  readonly replicas: readonly string[]
}

export interface Table {
  readonly kind: 'table'
  readonly path: string
  /** @description The number of its warnings and errors. */
  readonly problems: Count
  /** @description Null if there is none. Since 20.6, every replica acts as a leader and none is elected. */
  readonly leader: string | null
  readonly totalReplicas: Count | null
  readonly activeReplicas: Count | null
  readonly replicas: readonly Replica[]
  readonly logEntries: Count | null
  /** @description Null if the log is empty. */
  readonly logMaxIndex: Count | null
  /** @description The replica that keeps old log entries from being removed. */
  readonly logHeldBy: string | null
  readonly unfinishedMutations: readonly Mutation[]
  /** @description The age of the oldest unfinished mutation. */
  readonly mutationAgeMs: Count | null
  readonly countersBehind: readonly CounterBehind[]
  /** @description The znodes that a half-dropped or damaged table lacks. */
  readonly missing: readonly string[]
}

export interface TableFacts {
  readonly table: Omit<Table, 'problems'>
  readonly replicas: readonly ReplicaFacts[]
  /** `running`: a server is removing the table now. `abandoned`: a server began the removal and has disconnected. */
  readonly drop: 'running' | 'abandoned' | null
  readonly isCleanupOverdue: boolean
  /** The newest log entries, if a mutation is old. They show its progress when the queues are briefly empty. */
  readonly logTail: readonly QueueEntry[]
}

const MANY_TABLES = 500
const LOG_TAIL_ENTRIES = 100

/**
 * Reads the values of all tables in one batch, on the first call. Thousands of suspended reads would take more memory
 * than the tree, so an idle table is then checked without another wait.
 */
export function tableReader(tables: readonly TableLayout[]): (index: number, context: Context) => Promise<Table> {
  // The values of table i are those from starts[i] up to starts[i + 1].
  const starts = [0]
  let pendingValues: Promise<readonly Value[]> | undefined
  const readAllValues = ({ values }: Context): Promise<readonly Value[]> => {
    if (tables.length >= MANY_TABLES) limitHeapGrowth()
    const paths: string[] = []
    for (const { nodes } of tables) {
      const { leaderPaths, layouts } = listContents(nodes)
      paths.push(...leaderPaths, ...layouts.flatMap((layout) => layout.paths))
      starts.push(paths.length)
    }
    return values.all(paths)
  }

  return (index, context) => {
    pendingValues ??= readAllValues(context)
    return pendingValues.then((rawValues) =>
      readTable(tables[index]!, rawValues.slice(starts[index], starts[index + 1]), context),
    )
  }
}

interface TableContents {
  readonly mutations: readonly number[]
  readonly layouts: readonly ReplicaLayout[]
  /** The path of the leader's election znode, or nothing if there is no candidate. */
  readonly leaderPaths: readonly string[]
}

function listContents(nodes: TableNodes): TableContents {
  const mutations = sequenceNumbers(nodes.mutations, '')
  const layouts = (nodes.replicas?.sortedChildren() ?? []).map((node) => replicaAt(node, mutations.length > 0))
  return { mutations, layouts, leaderPaths: leaderPathsIn(nodes.leader_election) }
}

/** `rawValues` contains the value of the leader znode, followed by the values of each replica. */
async function readTable({ root, nodes }: TableLayout, rawValues: readonly Value[], context: Context): Promise<Table> {
  const { mutations, layouts, leaderPaths } = listContents(nodes)
  const leaderBytes = leaderPaths.length === 0 ? null : bytesOf(rawValues[0])
  const log = isReadable(nodes.log) ? sequenceNumbers(nodes.log, 'log-') : null
  const logs = { root, log, mutations }
  let replicaFacts = parseReplicas(layouts, rawValues.slice(leaderPaths.length), logs, context.report)
  if (replicaFacts.some(hasBacklog)) {
    replicaFacts = await Promise.all(replicaFacts.map((replica) => withAges(replica, logs, context)))
  }

  const replicas = replicaFacts.map(({ replica }) => replica)
  const pendingMutations = findUnfinishedMutations(mutations, replicaFacts)
  const suspects = suspectCounters(nodes, { log: log ?? [], mutations, replicas: replicaFacts }, context.report)
  const table = {
    kind: 'table' as const,
    path: root.path,
    // Set after the checks. It is listed here for the order of the JSON keys.
    problems: 0,
    leader: findLeaderName(replicas, leaderBytes),
    ...countReplicas(nodes.replicas, replicas),
    replicas,
    logEntries: log?.length ?? null,
    logMaxIndex: log?.at(-1) ?? null,
    logHeldBy: findLogHolder(replicas)?.name ?? null,
    unfinishedMutations: pendingMutations,
    mutationAgeMs: pendingMutations[0] ? await ageAt(root.below(`mutations/${pendingMutations[0].id}`), context) : null,
    countersBehind: suspects.size === 0 ? [] : await confirmCounters(root, suspects, context),
    missing: TABLE_CHILDREN.filter((name) => nodes[name] === undefined),
  }

  const drop = dropState(nodes.dropped)
  const isCleanupOverdue = isLongLog(log) && (await hasOldEntries(logs, replicas, context))
  const logTail = (table.mutationAgeMs ?? 0) > MUTATION_STALL_MS ? await readLogTail(logs, context) : []
  const report = new Report(context.report)
  checkTable({ table, replicas: replicaFacts, drop, isCleanupOverdue, logTail }, report)
  // A table that is being dropped is not checked. The result is also undefined if no check has to be awaited.
  const pendingRejectionChecks =
    drop === null ? checkRejections({ root, nodes }, replicaFacts, { ...context, report }) : undefined
  if (pendingRejectionChecks !== undefined) await pendingRejectionChecks
  table.problems = report.problems
  return table
}

function parseReplicas(
  layouts: readonly ReplicaLayout[],
  values: readonly Value[],
  logs: Logs,
  report: Report,
): ReplicaFacts[] {
  let end = 0
  return layouts.map((layout) => {
    const start = end
    end += layout.paths.length
    return parseReplica(layout, values.slice(start, end), logs, report)
  })
}

function countReplicas(
  directory: TreeNode | undefined,
  replicas: readonly Replica[],
): Pick<Table, 'totalReplicas' | 'activeReplicas'> {
  if (!isReadable(directory)) return { totalReplicas: null, activeReplicas: null }
  const isActiveCountKnown = replicas.every(({ active }) => active !== null)
  return {
    totalReplicas: replicas.length,
    activeReplicas: isActiveCountKnown ? replicas.filter(({ active }) => active).length : null,
  }
}

function findLeaderName(replicas: readonly Replica[], leaderBytes: Uint8Array | null): string | null {
  if (leaderBytes === null) return null
  return replicas.find(({ name }) => name === textOf(leaderBytes))?.name ?? null
}

function dropState(dropped: TreeNode | undefined): TableFacts['drop'] {
  if (dropped === undefined) return null
  return dropped.childCount > 0 ? 'running' : 'abandoned'
}

function isLongLog(log: Logs['log']): boolean {
  return log !== null && log.length > MAX_CONSUMED_ENTRIES
}

function readLogTail({ root, log }: Logs, context: Context): Promise<readonly QueueEntry[]> {
  const paths = (log ?? []).slice(-LOG_TAIL_ENTRIES).map((number) => root.below(sequenceName('log/log-', number)))
  return readEntries(paths, context)
}

function isReadable(directory: TreeNode | undefined): boolean {
  return directory !== undefined && !directory.unreadable
}

/** In releases that elect a leader, the first candidate znode contains the leader's name. */
function leaderPathsIn(election: TreeNode | undefined): string[] {
  const [first] = sequenceNumbers(election, 'leader_election-')
  return first === undefined ? [] : [election!.below(sequenceName('leader_election-', first))]
}

function findUnfinishedMutations(
  numbers: readonly number[],
  replicaFacts: readonly ReplicaFacts[],
): readonly Mutation[] {
  return numbers.flatMap((number) => {
    const replicas = replicaFacts
      .filter(
        ({ replica, mutationPointer }) =>
          replica.missing.length === 0 && mutationPointer !== null && mutationPointer < number,
      )
      .map(({ replica }) => replica.name)
    return replicas.length === 0 ? [] : [{ id: sequenceName('', number), replicas }]
  })
}

/**
 * The replica that keeps old entries in the log. ReplicatedMergeTreeCleanupThread fails if a replica lacks `host` or
 * `log_pointer`. Otherwise it waits for the slowest one that is not both lost and inactive.
 */
function findLogHolder(replicas: readonly Replica[]): Replica | undefined {
  const blocker = replicas.find(({ missing }) => missing.includes('host') || missing.includes('log_pointer'))
  const laggingReplicas = replicas.filter(({ lag, lost, active }) => (lag ?? 0) > 0 && (!lost || active))
  return blocker ?? laggingReplicas.sort((a, b) => b.lag! - a.lag!)[0]
}

/** Whether the log has many old entries that no replica needs. */
async function hasOldEntries({ root, log }: Logs, replicas: readonly Replica[], context: Context): Promise<boolean> {
  const firstNeededEntry = findLogHolder(replicas)?.logPointer ?? Number.POSITIVE_INFINITY
  const consumedEntries = log?.filter((entry) => entry < firstNeededEntry) ?? []
  const excessCount = consumedEntries.length - MAX_CONSUMED_ENTRIES
  if (excessCount <= 0) return false
  const newestExcessEntry = consumedEntries[excessCount - 1]!
  const ageMs = await ageAt(root.below(sequenceName('log/log-', newestExcessEntry)), context)
  return ageMs !== null && ageMs > MAX_CLEANUP_DELAY_MS
}
