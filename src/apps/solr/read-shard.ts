/* Reads one shard: what state.json records, and what the ephemeral znodes show. */

import { ageOf, type Context, readIfPresent } from '../application.ts'
import { LEADER, type LeaderRecord, type StoredShard, TERMS } from './formats.ts'
import { blockerOf, candidatesOf, descendant, type LiveNodes } from './layout.ts'
import type { Health, Scope, SolrReplica, SolrShard } from './shard.ts'
import { checkShard } from './shard-checks.ts'

export async function readShard(storedShard: StoredShard, scope: Scope, context: Context): Promise<SolrShard> {
  const { directory, live } = scope
  const { name, state } = storedShard
  const findInCollection = (...names: string[]) =>
    directory === undefined ? undefined : descendant(directory, ...names)
  const leaderZnode = findInCollection('leaders', name, 'leader')
  const termsNode = findInCollection('terms', name)
  const election = findInCollection('leader_elect', name, 'election')
  // `record` is the value of the leader znode. Znodes and values are undefined if missing, and null if unreadable.
  const [record, terms] = await Promise.all([
    readIfPresent(context, leaderZnode, LEADER),
    readIfPresent(context, termsNode, TERMS),
  ])
  const replicas = describeReplicas(storedShard, live, terms ?? new Map())
  // If state.json marks several replicas as the leader, an active one is preferred.
  const recordedLeaders = storedShard.replicas.filter(({ leader }) => leader).map((replica) => replica.name)
  const activeNames = replicas.filter((replica) => replica.state === 'active').map((replica) => replica.name)
  const recordedLeader = recordedLeaders.find((replica) => activeNames.includes(replica)) ?? recordedLeaders[0] ?? null
  const hasActiveLeader = activeNames.includes(recordedLeader ?? '')

  const shard = {
    name,
    state,
    health: live === null ? null : rateHealth(activeNames.length, replicas.length, hasActiveLeader),
    leader: record ? resolveLeaderName(record, replicas) : null,
    leaderSince: ageOf(record ? leaderZnode! : undefined, context).since,
    recordedLeader,
    replicas,
  }
  // The checks need the live nodes, and do not apply to the parent of a split or a shard being created or deleted.
  if (live === null || state === 'inactive' || scope.isChanging(storedShard)) return { ...shard, problem: null }
  const candidates = election === null ? null : candidatesOf(election)
  const blocker = blockerOf(candidates ?? [], live, context)
  const evidence = { shard, record, isPersistent: leaderZnode?.session === null, candidates, blocker, live: live.names }
  return { ...shard, problem: checkShard(storedShard, evidence, scope, context) }
}

/** Older releases record only the leader's core, so the replica is then looked up by its core and node. */
function resolveLeaderName(record: LeaderRecord, replicas: readonly SolrReplica[]): string | null {
  const replicaWithCore = replicas.find(({ core, node }) => core === record.core && node === record.node)
  return record.replica ?? replicaWithCore?.name ?? record.core
}

function describeReplicas(
  shard: StoredShard,
  live: LiveNodes | null,
  terms: ReadonlyMap<string, number>,
): SolrReplica[] {
  const highestTerm = [...terms.values()].reduce((a, b) => Math.max(a, b), 0)
  return shard.replicas.map(({ name, core, node, type, state }) => {
    const term = terms.get(name) ?? null
    // A replica is current if it has the highest term and is not recovering. Without a term, that is unknown.
    const current = term === null ? null : term === highestTerm && !terms.has(`${name}_recovering`)
    return { name, core, node, type, state: live?.names.has(node) === false ? 'down' : state, term, current }
  })
}

function rateHealth(activeCount: number, total: number, hasLeader: boolean): Health {
  if (!hasLeader) return 'RED'
  if (activeCount === total) return 'GREEN'
  const hasMajority = activeCount > total / 2
  return hasMajority ? 'YELLOW' : 'ORANGE'
}
