/* The state of one shard, and the problems that follow from it, such as why it has no leader. */

import { spanText } from '../../support/duration.ts'
import type { Severity } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import type { SOLR_FINDINGS } from './findings.ts'
import type { LeaderRecord, StoredShard } from './formats.ts'
import type { Candidate, LiveNodes } from './layout.ts'
import { blockedText, reportBlocker, unblockRemedy } from './overseer.ts'

export const HEALTHS = ['GREEN', 'YELLOW', 'ORANGE', 'RED'] as const
export type Health = (typeof HEALTHS)[number]

export interface SolrReplica {
  readonly name: string
  readonly core: string | null
  readonly node: string
  /** @description NRT, TLOG or PULL. */
  readonly type: string
  /** @description As in CLUSTERSTATUS: `down` if the node is not live, and otherwise the recorded state. */
  readonly state: string
  readonly term: Count | null
  /** @description Whether it has the highest term and is not recovering. Null if it has no term. */
  readonly current: boolean | null
}

export interface SolrShard {
  readonly name: string
  /** @description Only an `active` shard serves requests. The parent of a split stays as `inactive`. */
  readonly state: string
  /** @description As in CLUSTERSTATUS, which relies on state.json. Null if the live nodes are unreadable. */
  readonly health: Health | null
  /** @description The replica in the ephemeral leader znode. */
  readonly leader: string | null
  readonly leaderSince: Date | null
  /** @description The replica that state.json marks as the leader, and to which clients send updates. */
  readonly recordedLeader: string | null
  /** @description The code of its warning or error. */
  readonly problem: string | null
  readonly replicas: readonly SolrReplica[]
}

/** The collection that a shard is in. */
export interface Scope {
  readonly name: string
  readonly path: string
  readonly directory: TreeNode | undefined
  readonly live: LiveNodes | null
  /** Whether the shard is being created or deleted. */
  isChanging(shard: StoredShard): boolean
  /** Whether replicas are being added, moved or deleted. */
  readonly isScaling: boolean
  /** Whether a request or a lock shows that an operation on the collection is in progress. */
  readonly isBusy: boolean
}

interface Problem {
  readonly code: keyof typeof SOLR_FINDINGS
  readonly severity: Severity
  /** Appended to the name of the shard. */
  readonly text: string
  readonly remedy?: string | undefined
}

interface Evidence {
  readonly shard: Omit<SolrShard, 'problem'>
  /** Undefined if there is no leader znode, and null if that is unknown. */
  readonly record: LeaderRecord | null | undefined
  /** Whether the leader znode is persistent instead of ephemeral. */
  readonly isPersistent: boolean
  /** Null if the election is unreadable. */
  readonly candidates: readonly Candidate[] | null
  /** The first candidate in the election that no live node owns. */
  readonly blocker: Candidate | undefined
  readonly live: ReadonlySet<string>
}

/** Reports the shard's problems, and returns the code of its warning or error. */
export function checkShard(
  storedShard: StoredShard,
  evidence: Evidence,
  scope: Scope,
  context: Context,
): string | null {
  const { path } = scope
  const { blocker } = evidence
  const { name, state, replicas } = evidence.shard
  const problem =
    findSplitProblem(storedShard, replicas, scope, context) ??
    findLeaderProblem(evidence) ??
    findReplicaProblem(evidence, scope.isScaling)
  const subject = `${name} of collection ${scope.name}`
  if (problem !== undefined) {
    const { code, severity, text, remedy } = problem
    context.report.add(code, severity, `${subject} ${text}`, { path, evidence: { shard: name }, remedy })
  }

  const isAtRisk = state === 'active' && blocker !== undefined && problem?.code !== 'solr.no-leader'
  if (isAtRisk) reportBlocker(`the election of ${subject}`, blocker, path, context)
  if (problem !== undefined && problem.severity !== 'info') return problem.code
  return isAtRisk ? 'solr.stale-candidate' : null
}

/** The new shards of a split change their state within this time, unless their replicas are recovering. */
const SPLIT_STEP_MS = 600_000

function findSplitProblem(
  { state, stateSinceMs }: StoredShard,
  replicas: readonly SolrReplica[],
  { isBusy }: Scope,
  { nowMs }: Context,
): Problem | undefined {
  if (state === 'active') return undefined
  if (state === 'recovery_failed') return { code: 'solr.split-failed', severity: 'warning', text: 'failed to recover' }
  const ageMs = stateSinceMs === null || nowMs === null ? 0 : nowMs - stateSinceMs
  if (ageMs > SPLIT_STEP_MS && !isBusy && replicas.every((replica) => replica.state !== 'recovering')) {
    const text = `has been in state ${state} for ${spanText(Math.floor(ageMs))}, and no request or lock continues its split`
    return { code: 'solr.split-failed', severity: 'warning', text }
  }
  return { code: 'solr.in-progress', severity: 'info', text: `is in state ${state} and does not serve requests yet` }
}

function findLeaderProblem(evidence: Evidence): Problem | undefined {
  const { shard, record } = evidence
  const { health, leader, recordedLeader } = shard
  // The leader znode cannot be read, so only state.json is available as evidence.
  if (record === null) {
    const text = 'has no active leader according to state.json'
    return health === 'RED' ? { code: 'solr.no-leader', severity: 'error', text } : undefined
  }

  const noLeaderReason = record === undefined ? whyNoLeaderIsElected(evidence) : whyLeaderIsInvalid(record, evidence)
  if (noLeaderReason) {
    return {
      code: 'solr.no-leader',
      severity: 'error',
      ...noLeaderReason,
      text: `has no leader: ${noLeaderReason.text}`,
    }
  }
  if (health !== 'RED' && recordedLeader === leader) return undefined

  // A valid leader is elected (a missing record always has a reason above), but state.json does not agree.
  const state = shard.replicas.find(({ name }) => name === leader)?.state
  const recordedText = recordedLeader === leader ? `has it as ${state}` : `names ${recordedLeader ?? 'no leader'}`
  const text = `has elected ${leader} on ${record!.node}, but state.json ${recordedText}, so updates can fail`
  return { code: 'solr.stale-state', severity: 'error', text }
}

type Reason = Pick<Problem, 'text' | 'remedy'>

function whyLeaderIsInvalid({ node }: LeaderRecord, { shard, live, isPersistent }: Evidence): Reason | undefined {
  const { leader, replicas } = shard
  if (isPersistent) {
    const remedy = `Check whether ${node} still acts as the leader, and which tool copied the tree.`
    return { text: 'its leader znode is persistent, which blocks every election', remedy }
  }
  const remedy = `Start ${node}, or stop it completely so that its session ends.`
  if (!live.has(node)) return { text: `${leader} still holds the leader znode, but ${node} is not live`, remedy }
  if (replicas.some(({ name }) => name === leader)) return undefined
  return { text: `${leader} holds the leader znode, but is not in state.json`, remedy: `Restart ${node}.` }
}

function whyNoLeaderIsElected({ shard: { replicas }, candidates, blocker, live }: Evidence): Reason {
  const nodeListText = (subset: readonly SolrReplica[]): string =>
    [...new Set(subset.map(({ node }) => node))].join(', ')
  const eligibleReplicas = replicas.filter(({ type }) => type !== 'PULL')
  const liveReplicas = eligibleReplicas.filter(({ node }) => live.has(node))
  // `current` is null for a replica without a term, which is therefore not ruled out.
  const currentReplicas = eligibleReplicas.filter((replica) => replica.current !== false)
  const startAdvice = `Start Solr on ${nodeListText(currentReplicas.length > 0 ? currentReplicas : eligibleReplicas)}.`
  if (eligibleReplicas.length === 0) {
    const text = replicas.length === 0 ? 'it has no replica' : 'it has only PULL replicas, which cannot lead'
    return {
      text,
      remedy: 'Check whether a node or a backup still has the index of the shard. A new replica would start empty.',
    }
  }
  if (liveReplicas.length === 0) {
    const hasLivePullReplica = replicas.some(({ node }) => live.has(node))
    const text = hasLivePullReplica
      ? 'only PULL replicas are live, which cannot lead'
      : 'none of its replicas is on a live node'
    return { text: `${text} (down: ${nodeListText(eligibleReplicas)})`, remedy: startAdvice }
  }
  if (candidates === null) return { text: 'its election is unreadable' }

  const [head] = candidates
  if (head === undefined) {
    const remedy = `Check the Solr log on ${nodeListText(liveReplicas)} for cores that failed to load.`
    return { text: 'no replica on a live node has joined the election', remedy }
  }
  if (blocker === head) return { text: blockedText(head), remedy: unblockRemedy(head) }
  if (liveReplicas.every((replica) => replica.current === false)) {
    const remedy =
      currentReplicas.length > 0
        ? startAdvice
        : `Check the Solr log on ${nodeListText(liveReplicas)} for recoveries that fail.`
    return { text: 'no live replica is current according to the terms of the shard', remedy }
  }
  return { text: `${head.name} heads the election but has not taken over yet` }
}

function findReplicaProblem({ shard: { replicas }, live }: Evidence, isScaling: boolean): Problem | undefined {
  const inactiveReplicas = replicas.filter(({ state }) => state !== 'active')
  if (inactiveReplicas.length === 0) return undefined
  const states = inactiveReplicas.map(
    ({ name, node, state }) => `${name} is ${state} on ${node}${live.has(node) ? '' : ' (not live)'}`,
  )
  const text = `has ${replicas.length - inactiveReplicas.length} of ${replicas.length} replicas active: ${states.join(', ')}`
  const isExpected =
    isScaling && inactiveReplicas.every(({ node, state }) => live.has(node) && state !== 'recovery_failed')
  return isExpected
    ? { code: 'solr.in-progress', severity: 'info', text }
    : { code: 'solr.degraded', severity: 'warning', text }
}
