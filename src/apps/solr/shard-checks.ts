/*
 * Checks one Solr shard for an unfinished split, a missing leader and inactive replicas. Only the first of these
 * problems is reported.
 */

import { spanText } from '../../support/duration.ts'
import type { Context } from '../application.ts'
import { reportBlocker } from './blocker.ts'
import type { StoredShard } from './formats.ts'
import type { Evidence, Problem, Scope, SolrReplica } from './shard.ts'
import { findLeaderProblem } from './shard-leader.ts'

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
