/*
 * Explains why a Solr shard has no usable leader. The winner of the election creates the ephemeral leader znode, whose
 * value is called the record. Clients send updates to the leader in state.json, so the two must agree.
 */

import { blockedText, unblockRemedy } from './blocker.ts'
import type { LeaderRecord } from './formats.ts'
import type { Evidence, Problem, SolrReplica } from './shard.ts'

export function findLeaderProblem(evidence: Evidence): Problem | undefined {
  const { shard, record } = evidence
  const { health, leader, recordedLeader } = shard
  // The leader znode cannot be read, so only state.json is available as evidence.
  if (record === null) {
    const text = 'has no active leader according to state.json'
    return health === 'RED' ? { code: 'solr.no-leader', severity: 'error', text } : undefined
  }

  if (record === undefined) return noLeaderProblem(whyNoLeaderIsElected(evidence))
  const invalidReason = whyLeaderIsInvalid(record, evidence)
  if (invalidReason !== undefined) return noLeaderProblem(invalidReason)
  if (health !== 'RED' && recordedLeader === leader) return undefined

  // A valid leader is elected, but state.json does not agree.
  const state = shard.replicas.find(({ name }) => name === leader)?.state
  const recordedText = recordedLeader === leader ? `has it as ${state}` : `names ${recordedLeader ?? 'no leader'}`
  const text = `has elected ${leader} on ${record.node}, but state.json ${recordedText}, so updates can fail`
  return { code: 'solr.stale-state', severity: 'error', text }
}

type Reason = Pick<Problem, 'text' | 'remedy'>

function noLeaderProblem({ text, remedy }: Reason): Problem {
  return { code: 'solr.no-leader', severity: 'error', text: `has no leader: ${text}`, remedy }
}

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

function nodeListText(replicas: readonly SolrReplica[]): string {
  return [...new Set(replicas.map(({ node }) => node))].join(', ')
}
