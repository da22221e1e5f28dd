/* Reads one shard: what state.json records, and what the ephemeral znodes show. */

import { ageOf, type Context } from '../application.ts'
import { LEADER, type LeaderRecord, type StoredShard, TERMS } from './formats.ts'
import { blockerOf, candidatesOf, descendant, type LiveNodes, readDescendant } from './layout.ts'
import { checkShard, type Health, type Scope, type SolrReplica, type SolrShard } from './shard.ts'

export async function readShard(storedShard: StoredShard, scope: Scope, context: Context): Promise<SolrShard> {
  const { directory, live } = scope
  const { name, state } = storedShard
  const inCollection = (...names: string[]) => (directory === undefined ? undefined : descendant(directory, ...names))
  const leaderZnode = inCollection('leaders', name, 'leader')
  const termsNode = inCollection('terms', name)
  const election = inCollection('leader_elect', name, 'election')
  const [record, terms] = await Promise.all([
    readDescendant(leaderZnode, LEADER, context),
    readDescendant(termsNode, TERMS, context),
  ])
  const replicas = replicasOf(storedShard, live, terms ?? new Map())
  const recordedLeaders = storedShard.replicas.filter(({ leader }) => leader).map((replica) => replica.name)
  const activeNames = replicas.filter((replica) => replica.state === 'active').map((replica) => replica.name)
  const recordedLeader = recordedLeaders.find((replica) => activeNames.includes(replica)) ?? recordedLeaders[0] ?? null
  const hasActiveLeader = activeNames.includes(recordedLeader ?? '')

  const shard = {
    name,
    state,
    health: live === null ? null : healthOf(activeNames.length, replicas.length, hasActiveLeader),
    leader: record ? leaderName(record, replicas) : null,
    leaderSince: ageOf(record ? leaderZnode! : undefined, context).since,
    recordedLeader,
    replicas,
  }
  if (live === null || state === 'inactive' || scope.isChanging(storedShard)) return { ...shard, problem: null }
  const candidates = election === null ? null : candidatesOf(election)
  const blocker = blockerOf(candidates ?? [], live, context)
  const evidence = { shard, record, isPersistent: leaderZnode?.session === null, candidates, blocker, live: live.names }
  return { ...shard, problem: checkShard(storedShard, evidence, scope, context) }
}

/** Older releases record only the leader's core. */
function leaderName(record: LeaderRecord, replicas: readonly SolrReplica[]): string | null {
  const replicaWithCore = replicas.find(({ core, node }) => core === record.core && node === record.node)
  return record.replica ?? replicaWithCore?.name ?? record.core
}

function replicasOf(shard: StoredShard, live: LiveNodes | null, terms: ReadonlyMap<string, number>): SolrReplica[] {
  const highestTerm = [...terms.values()].reduce((a, b) => Math.max(a, b), 0)
  return shard.replicas.map(({ name, core, node, type, state }) => {
    const term = terms.get(name) ?? null
    const current = term === null ? null : term === highestTerm && !terms.has(`${name}_recovering`)
    return { name, core, node, type, state: live?.names.has(node) === false ? 'down' : state, term, current }
  })
}

function healthOf(activeCount: number, total: number, hasLeader: boolean): Health {
  if (!hasLeader) return 'RED'
  if (activeCount === total) return 'GREEN'
  const hasMajority = activeCount > total / 2
  return hasMajority ? 'YELLOW' : 'ORANGE'
}
