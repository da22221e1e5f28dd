/* The text view of a SolrCloud cluster: its nodes, the overseer with its queues, and the shards. */

import { collectionsText, type SolrCluster } from '../../apps/solr/cluster.ts'
import type { SolrCollection } from '../../apps/solr/collection.ts'
import type { OverseerQueue } from '../../apps/solr/overseer-queues.ts'
import type { SolrShard } from '../../apps/solr/shard.ts'
import { countOf } from '../common/amounts.ts'
import {
  ageText,
  blockView,
  firstNames,
  firstRows,
  listRow,
  MAX_ROWS,
  type Rows,
  sinceText,
  type View,
} from './common.ts'

export const SOLR_VIEW: View<SolrCluster> = blockView('Solr clusters', (cluster) => {
  const { downNodes, queues, collections } = cluster
  // The overseer has two queues: state updates, and requests to the Collections API.
  const [updateQueue, requestQueue] = queues
  return {
    title: `SolrCloud, ${collectionsText(collections)}`,
    rows: [
      ['live nodes', liveNodesText(cluster)],
      ...listRow('down nodes', downNodes),
      ['overseer', overseerText(cluster)],
      ['queued updates', queueText(updateQueue!)],
      ['queued requests', queueText(requestQueue!)],
      ...shardRows(collections ?? []),
    ],
  }
})

function liveNodesText({ liveNodes }: SolrCluster): string {
  if (liveNodes === null) return 'not checked'
  return liveNodes.length === 0 ? 'none' : firstNames(liveNodes)
}

function overseerText({ overseer }: SolrCluster): string {
  if (overseer === null) return 'none'
  return (overseer.node ?? 'not checked') + sinceText(overseer.since)
}

function queueText({ items: itemCount, oldest }: OverseerQueue): string {
  if (itemCount === null) return 'not checked'
  return oldest.ageMs === null ? String(itemCount) : `${itemCount}, oldest: ${ageText(oldest.ageMs)}`
}

/** The sort order of shards, worst first. `red` is a shard with a problem whose health is RED. */
const RANK = { red: 0, problem: 1, healthy: 2 } as const

function shardRank({ problem, health }: SolrShard): number {
  if (problem === null) return RANK.healthy
  return health === 'RED' ? RANK.red : RANK.problem
}

function collectionRows({ name, shards, problem, readOnly }: SolrCollection): { row: string[]; rank: number }[] {
  // A collection whose shards are unknown gets a single row, which is listed among the problems.
  if (shards === null) return [{ row: [name, problem === null ? 'not checked' : 'no state'], rank: RANK.problem }]
  return shards.map((shard) => ({
    row: [`${name}/${shard.name}`, shardText(shard) + (readOnly ? ', read-only' : '')],
    rank: shardRank(shard),
  }))
}

/** The shards with problems come first. The others are listed only if all of them fit, or if there is one collection. */
function shardRows(collections: readonly SolrCollection[]): Rows {
  const rankedRows = collections.flatMap(collectionRows)
  const hidesHealthyShards = rankedRows.length > MAX_ROWS && collections.length > 1
  const listedRows = rankedRows
    .filter(({ rank }) => !hidesHealthyShards || rank < RANK.healthy)
    .sort((a, b) => a.rank - b.rank)
  const omittedCount = rankedRows.length - listedRows.length
  const omissionNote = `${countOf(omittedCount, 'shard')} without findings (see --json, or pass a collection's path with --root)`
  const rows = firstRows(listedRows, ({ row }) => row)
  return omittedCount === 0 ? rows : [...rows, ['', omissionNote]]
}

function shardText({ state, health, leader, recordedLeader, replicas }: SolrShard): string {
  const leaderNode = replicas.find(({ name }) => name === leader)?.node
  const activeCount = replicas.filter((replica) => replica.state === 'active').length

  // An active shard is described by its health, and any other shard by its state.
  const parts: string[] = [state === 'active' ? (health ?? 'not checked') : state]
  if (leader === null) {
    parts.push('no leader found')
  } else {
    parts.push(leaderNode === undefined ? `leader ${leader}` : `leader ${leader} on ${leaderNode}`)
    if (leader !== recordedLeader) parts.push(`recorded leader ${recordedLeader ?? 'none'}`)
  }
  if (health !== null) parts.push(`${activeCount} of ${replicas.length} active`)
  return parts.join(', ')
}
