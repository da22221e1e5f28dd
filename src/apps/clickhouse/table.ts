/* A table of the ReplicatedMergeTree family. Each shard is a separate table in the tree. */

import { textOf } from '../../formats/txnlog/filter.ts'
import type { Count } from '../../support/json-types.ts'
import { ageAt, type Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { Report } from '../report.ts'
import { bytesOf, type Value } from '../values.ts'
import { hasBacklog, withAges } from './backlog.ts'
import { checkTable } from './checks.ts'
import { type CounterBehind, confirmCounters, suspectCounters } from './counters.ts'
import { sequenceName, sequenceNumbers } from './formats.ts'
import { TABLE_CHILDREN, type TableLayout, type TableNodes } from './layout.ts'
import { MUTATION_STALL_MS } from './limits.ts'
import { findLogHolder, hasOldEntries, isLongLog, readLogTail } from './log.ts'
import { checkRejections } from './rejections.ts'
import {
  type Logs,
  parseReplica,
  type QueueEntry,
  type Replica,
  type ReplicaFacts,
  type ReplicaLayout,
  replicaAt,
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

interface TableContents {
  readonly mutations: readonly number[]
  readonly layouts: readonly ReplicaLayout[]
  /** The path of the leader's election znode, or nothing if there is no candidate. */
  readonly leaderPaths: readonly string[]
}

export function listContents(nodes: TableNodes): TableContents {
  const mutations = sequenceNumbers(nodes.mutations, '')
  const layouts = (nodes.replicas?.sortedChildren() ?? []).map((node) => replicaAt(node, mutations.length > 0))
  return { mutations, layouts, leaderPaths: leaderPathsIn(nodes.leader_election) }
}

/**
 * `rawValues` contains the value of the leader znode, followed by the values of each replica. Every `await` is
 * conditional, because thousands of suspended reads of idle tables would take more memory than the tree.
 */
export async function readTable(
  { root, nodes }: TableLayout,
  rawValues: readonly Value[],
  context: Context,
): Promise<Table> {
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
  if (drop === null) {
    const pendingChecks = checkRejections({ root, nodes }, replicaFacts, { ...context, report })
    if (pendingChecks !== undefined) await pendingChecks
  }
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
  const mutations: Mutation[] = []
  for (const number of numbers) {
    const replicas = replicaFacts.filter((facts) => hasYetToApply(facts, number)).map(({ replica }) => replica.name)
    if (replicas.length > 0) mutations.push({ id: sequenceName('', number), replicas })
  }
  return mutations
}

function hasYetToApply({ replica, mutationPointer }: ReplicaFacts, mutation: number): boolean {
  const isHalfDropped = replica.missing.length > 0
  return !isHalfDropped && mutationPointer !== null && mutationPointer < mutation
}
