/* One shard: what state.json records, what the ephemeral znodes show, and why it has no leader. */
import { spanText } from '../../support/duration.ts'
import type { Severity } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { ageOf, type Context, readParsed } from '../application.ts'
import type { TreeNode } from '../node.ts'
import type { SOLR_FINDINGS } from './findings.ts'
import { LEADER, type LeaderRecord, type StoredShard, TERMS } from './formats.ts'
import { blockerOf, type Candidate, candidatesOf, descendant, type LiveNodes } from './layout.ts'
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
  readonly isPersistent: boolean
  /** Null if the election is unreadable. */
  readonly candidates: readonly Candidate[] | null
  readonly blocker: Candidate | undefined
  readonly live: ReadonlySet<string>
}

export async function readShard(stored: StoredShard, scope: Scope, context: Context): Promise<SolrShard> {
  const { directory, live } = scope
  const { name, state } = stored
  const znode = directory && descendant(directory, 'leaders', name, 'leader')
  const termsNode = directory && descendant(directory, 'terms', name)
  const election = directory && descendant(directory, 'leader_elect', name, 'election')
  const [record, terms] = await Promise.all([
    znode && readParsed(context, znode.path, LEADER),
    termsNode && readParsed(context, termsNode.path, TERMS),
  ])
  const replicas = replicasOf(stored, live, terms ?? new Map())
  const recorded = stored.replicas.filter(({ leader }) => leader).map((replica) => replica.name)
  const active = replicas.filter((replica) => replica.state === 'active').map((replica) => replica.name)
  const recordedLeader = recorded.find((replica) => active.includes(replica)) ?? recorded[0] ?? null

  const shard = {
    name,
    state,
    health: live && healthOf(active.length, replicas.length, active.includes(recordedLeader ?? '')),
    leader: record ? leaderName(record, replicas) : null,
    leaderSince: ageOf(record ? znode! : undefined, context).since,
    recordedLeader,
    replicas,
  }
  if (live === null || state === 'inactive' || scope.isChanging(stored)) return { ...shard, problem: null }
  const candidates = election === null ? null : candidatesOf(election)
  const blocker = blockerOf(candidates ?? [], live, context)
  const evidence = { shard, record, isPersistent: znode?.session === null, candidates, blocker, live: live.names }
  return { ...shard, problem: checkShard(stored, evidence, scope, context) }
}

/** Reports the shard's problems, and returns the code of its warning or error. */
function checkShard(stored: StoredShard, evidence: Evidence, scope: Scope, context: Context): string | null {
  const { path } = scope
  const { blocker } = evidence
  const { name, state, replicas } = evidence.shard
  const problem =
    splitProblem(stored, replicas, scope, context) ??
    leaderProblem(evidence) ??
    replicaProblem(evidence, scope.isScaling)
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

/** Older releases record only the leader's core. */
function leaderName(record: LeaderRecord, replicas: readonly SolrReplica[]): string | null {
  const byCore = replicas.find(({ core, node }) => core === record.core && node === record.node)
  return record.replica ?? byCore?.name ?? record.core
}

function replicasOf(shard: StoredShard, live: LiveNodes | null, terms: ReadonlyMap<string, number>): SolrReplica[] {
  const highest = [...terms.values()].reduce((a, b) => Math.max(a, b), 0)
  return shard.replicas.map(({ name, core, node, type, state }) => {
    const term = terms.get(name) ?? null
    const current = term === null ? null : term === highest && !terms.has(`${name}_recovering`)
    return { name, core, node, type, state: live?.names.has(node) === false ? 'down' : state, term, current }
  })
}

function healthOf(active: number, total: number, hasLeader: boolean): Health {
  if (!hasLeader) return 'RED'
  if (active === total) return 'GREEN'
  return active * 2 > total ? 'YELLOW' : 'ORANGE'
}

/** The new shards of a split change their state within this time, unless their replicas are recovering. */
const SPLIT_STEP_MS = 600_000

function splitProblem(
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

function leaderProblem(evidence: Evidence): Problem | undefined {
  const { shard, record } = evidence
  const absence = record === undefined ? whyNoLeader(evidence) : record && whyInvalid(record, evidence)
  if (absence) return { code: 'solr.no-leader', severity: 'error', ...absence, text: `has no leader: ${absence.text}` }
  const { health, leader, recordedLeader } = shard
  if (record === null) {
    const text = 'has no active leader according to state.json'
    return health === 'RED' ? { code: 'solr.no-leader', severity: 'error', text } : undefined
  }
  if (health !== 'RED' && recordedLeader === leader) return undefined

  const state = shard.replicas.find(({ name }) => name === leader)?.state
  const recorded = recordedLeader === leader ? `has it as ${state}` : `names ${recordedLeader ?? 'no leader'}`
  const text = `has elected ${leader} on ${record!.node}, but state.json ${recorded}, so updates can fail`
  return { code: 'solr.stale-state', severity: 'error', text }
}

type Reason = Pick<Problem, 'text' | 'remedy'>

function whyInvalid({ node }: LeaderRecord, { shard, live, isPersistent }: Evidence): Reason | undefined {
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

function whyNoLeader({ shard: { replicas }, candidates, blocker, live }: Evidence): Reason {
  const nodesOf = (subset: readonly SolrReplica[]): string => [...new Set(subset.map(({ node }) => node))].join(', ')
  const eligible = replicas.filter(({ type }) => type !== 'PULL')
  const running = eligible.filter(({ node }) => live.has(node))
  const current = eligible.filter((replica) => replica.current !== false)
  const start = `Start Solr on ${nodesOf(current.length > 0 ? current : eligible)}.`
  if (eligible.length === 0) {
    const text = replicas.length === 0 ? 'it has no replica' : 'it has only PULL replicas, which cannot lead'
    return {
      text,
      remedy: 'Check whether a node or a backup still has the index of the shard. A new replica would start empty.',
    }
  }
  if (running.length === 0) {
    const pull = replicas.some(({ node }) => live.has(node))
    const text = pull ? 'only PULL replicas are live, which cannot lead' : 'none of its replicas is on a live node'
    return { text: `${text} (down: ${nodesOf(eligible)})`, remedy: start }
  }
  if (candidates === null) return { text: 'its election is unreadable' }

  const [head] = candidates
  if (head === undefined) {
    const remedy = `Check the Solr log on ${nodesOf(running)} for cores that failed to load.`
    return { text: 'no replica on a live node has joined the election', remedy }
  }
  if (blocker === head) return { text: blockedText(head), remedy: unblockRemedy(head) }
  if (running.every((replica) => replica.current === false)) {
    const remedy = current.length > 0 ? start : `Check the Solr log on ${nodesOf(running)} for recoveries that fail.`
    return { text: 'no live replica is current according to the terms of the shard', remedy }
  }
  return { text: `${head.name} heads the election but has not taken over yet` }
}

function replicaProblem({ shard: { replicas }, live }: Evidence, isScaling: boolean): Problem | undefined {
  const inactive = replicas.filter(({ state }) => state !== 'active')
  if (inactive.length === 0) return undefined
  const states = inactive.map(
    ({ name, node, state }) => `${name} is ${state} on ${node}${live.has(node) ? '' : ' (not live)'}`,
  )
  const text = `has ${replicas.length - inactive.length} of ${replicas.length} replicas active: ${states.join(', ')}`
  const isExpected = isScaling && inactive.every(({ node, state }) => live.has(node) && state !== 'recovery_failed')
  return isExpected
    ? { code: 'solr.in-progress', severity: 'info', text }
    : { code: 'solr.degraded', severity: 'warning', text }
}
