/* Reads and checks one Solr collection and its shards, given its stored state. */

import type { Context } from '../application.ts'
import { jsonObject, stringOrNull } from '../format.ts'
import type { TreeNode } from '../node.ts'
import { bytesOf } from '../values.ts'
import { type Cluster, type CollectionState, findActivity } from './activity.ts'
import { type ClusterNames, checkCollection, reportNoState } from './collection-checks.ts'
import { currentShards } from './formats.ts'
import { readShard } from './read-shard.ts'
import { HEALTHS, type Health, type SolrShard } from './shard.ts'

export interface SolrCollection {
  readonly name: string
  readonly path: string
  /** @description As in CLUSTERSTATUS: the worst of its shards, including inactive ones. Null if it is unknown. */
  readonly health: Health | null
  readonly configName: string | null
  readonly perReplicaState: boolean | null
  /** @description Whether it rejects updates. Null if its state is unknown. */
  readonly readOnly: boolean | null
  /** @description The code of its first warning or error. */
  readonly problem: string | null
  /** @description Null if its state is missing, unreadable or unparsable. */
  readonly shards: readonly SolrShard[] | null
}

export async function readCollection(
  name: string,
  directory: TreeNode | undefined,
  storedState: CollectionState,
  cluster: Cluster & ClusterNames,
  context: Context,
): Promise<SolrCollection> {
  const { root, live } = cluster
  const path = root.below(`collections/${name}`)
  const stateFile = directory?.child('state.json')
  const { operation, hasRequests, isChanging, isBusy, isScaling } = findActivity(cluster, name, stateFile, storedState)
  if (operation !== undefined) {
    const message = `collection ${name} was not checked, because ${operation.toUpperCase()} is in progress`
    context.report.add('solr.in-progress', 'info', message, { path, evidence: { checked: false } })
  }
  if (storedState === 'missing' || storedState === 'unreadable') {
    const problem = storedState === 'missing' && operation === undefined ? reportNoState(directory!, context) : null
    return { name, path, health: null, configName: null, perReplicaState: null, readOnly: null, problem, shards: null }
  }

  const scope = { name, path, directory, live, isChanging, isBusy, isScaling }
  const replicaStateNames = [...(stateFile?.children() ?? [])].map((child) => child.name)
  const [configName, shards] = await Promise.all([
    storedState.configName ?? readConfigName(directory, context),
    Promise.all(currentShards(storedState, replicaStateNames).map((shard) => readShard(shard, scope, context))),
  ])
  const facts = { name, path, stored: storedState, configName, operation, hasRequests }
  const collectionProblem = checkCollection(facts, cluster, context)
  return {
    name,
    path,
    health: live === null ? null : worstHealth(shards),
    configName,
    perReplicaState: storedState.perReplicaState,
    readOnly: storedState.readOnly,
    problem: shards.find(({ problem }) => problem !== null)?.problem ?? collectionProblem,
    shards,
  }
}

/** `HEALTHS` is ordered from best to worst. */
function worstHealth(shards: readonly SolrShard[]): Health {
  return HEALTHS.findLast((health) => shards.some((shard) => shard.health === health)) ?? 'GREEN'
}

/** Before Solr 9, the name of the config set is in the collection's own znode instead of its state. */
async function readConfigName(directory: TreeNode | undefined, { values }: Context): Promise<string | null> {
  if (directory === undefined) return null
  const bytes = bytesOf(await values.one(directory.path))
  return bytes ? stringOrNull(jsonObject(bytes)?.configName) : null
}
