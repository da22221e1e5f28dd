/* The collections of a Solr cluster, from their own state.json or from the shared clusterstate.json of Solr 8 and older. */

import { LIMITS } from '../../support/plan-phrases.ts'
import type { Context } from '../application.ts'
import { jsonObject, stringOrNull } from '../format.ts'
import { compareText, type TreeNode } from '../node.ts'
import { bytesOf } from '../values.ts'
import { type ClusterNames, checkAliases, checkCollection, reportNoState } from './collection-checks.ts'
import { currentShards, type Request, STATE, type StoredCollection, type StoredShard } from './formats.ts'
import { descendant, type LiveNodes, readDescendant } from './layout.ts'
import { readShard } from './read-shard.ts'
import { HEALTHS, type Health, type SolrShard } from './shard.ts'

export interface SolrCollection {
  readonly name: string
  readonly path: string
  /** @description As in CLUSTERSTATUS: the worst of its shards, including inactive ones. Null if it is unknown. */
  readonly health: Health | null
  readonly configName: string | null
  readonly perReplicaState: boolean | null
  /**
   * @description Whether it rejects updates. Null if its state is unknown.
   * @optional
   */
  readonly readOnly: boolean | null
  /** @description The code of its first warning or error. */
  readonly problem: string | null
  /** @description Null if its state is missing, unreadable or unparsable. */
  readonly shards: readonly SolrShard[] | null
}

interface Cluster {
  readonly root: TreeNode
  readonly live: LiveNodes | null
  /** The Collections API requests that are being processed. */
  readonly requests: readonly Request[]
}

// `descendant` and `readDescendant` return undefined for a missing znode, and null for one that cannot be read.
const NO_STATE = undefined
const UNKNOWN_STATE = null
type CollectionState = StoredCollection | typeof NO_STATE | typeof UNKNOWN_STATE

const COLLECTION_CHANGES: ReadonlySet<string> = new Set(['create', 'delete', 'restore'])
const SHARD_CHANGES: ReadonlySet<string> = new Set(['createshard', 'deleteshard'])
const REPLICA_CHANGES: ReadonlySet<string> = new Set(['addreplica', 'movereplica', 'deletereplica'])
/** These operations have no target collection. */
const NODE_CHANGES: ReadonlySet<string> = new Set(['replacenode', 'migrate_replicas', 'balance_replicas'])

/** Null if the list of collections is unreadable. */
export async function readCollections(
  baseCluster: Cluster,
  context: Context,
): Promise<readonly SolrCollection[] | null> {
  const { root, requests } = baseCluster
  const collectionsNode = descendant(root, 'collections')
  if (collectionsNode === null) return null
  if (collectionsNode === undefined) {
    const message = `${root.below('collections')} does not exist, so the state of all collections is lost`
    context.report.add('solr.no-state', 'error', message, { path: root.path })
  }

  const legacyStateFile = descendant(root, 'clusterstate.json')
  const legacyStates =
    legacyStateFile?.dataBytes === 0 ? undefined : await readDescendant(legacyStateFile, STATE, context)
  const isLegacyUnknown = legacyStates === null
  const names = new Set([...(collectionsNode?.childNames() ?? []), ...(legacyStates?.keys() ?? [])])
  // Aliases may refer to a collection that a request is still creating. They are checked only if all names are known.
  const expectedNames = new Set([...names, ...requests.flatMap(({ collection }) => collection ?? [])])
  const aliases =
    isLegacyUnknown || collectionsNode === undefined ? null : await checkAliases(root, expectedNames, context)
  const cluster = { ...baseCluster, names: aliases === null ? null : new Set([...expectedNames, ...aliases]) }

  const pendingCollections = [...names].sort(compareText).map(async (name) => {
    const directory = collectionsNode?.child(name)
    const stateFile = directory === undefined ? undefined : descendant(directory, 'state.json')
    // Solr prefers the entry in clusterstate.json while a collection has both.
    if (legacyStates?.has(name)) return readCollection(name, directory, legacyStates.get(name), cluster, context)
    if (stateFile === undefined) {
      // The state may be in a clusterstate.json that could not be read.
      const state = isLegacyUnknown ? UNKNOWN_STATE : NO_STATE
      return readCollection(name, directory, state, cluster, context)
    }
    const format = { name: STATE.name, parse: (bytes: Uint8Array) => STATE.parse(bytes)?.get(name) ?? null }
    const storedState = await readDescendant(stateFile, format, context)
    // On a live server, the collection can be deleted after its znodes were listed.
    return storedState === NO_STATE ? [] : readCollection(name, directory, storedState, cluster, context)
  })
  return (await Promise.all(pendingCollections)).flat()
}

async function readCollection(
  name: string,
  directory: TreeNode | undefined,
  storedState: CollectionState,
  cluster: Cluster & ClusterNames,
  context: Context,
): Promise<SolrCollection> {
  const { root, live, requests } = cluster
  const path = root.below(`collections/${name}`)
  const collectionRequests = requests.filter(({ collection }) => collection === name)
  const stateFile = directory?.child('state.json')
  const operation =
    collectionRequests.find((request) => COLLECTION_CHANGES.has(request.operation))?.operation ??
    inferOperationFromLock(root, name, stateFile, storedState)
  if (operation !== undefined) {
    const message = `collection ${name} was ${LIMITS.notChecked}, because ${operation.toUpperCase()} is in progress`
    context.report.add('solr.in-progress', 'info', message, { path })
  }
  if (!storedState) {
    const problem = storedState === NO_STATE && operation === undefined ? reportNoState(directory!, context) : null
    return { name, path, health: null, configName: null, perReplicaState: null, readOnly: null, problem, shards: null }
  }

  const scope = {
    name,
    path,
    directory,
    live,
    isChanging: (shard: StoredShard) =>
      operation !== undefined ||
      collectionRequests.some((request) => SHARD_CHANGES.has(request.operation) && request.shard === shard.name),
    isBusy:
      collectionRequests.length > 0 ||
      hasEphemeralDescendant(descendant(root, 'distributedapi', 'collectionlocks', name)),
    isScaling:
      collectionRequests.some((request) => REPLICA_CHANGES.has(request.operation)) ||
      requests.some((request) => NODE_CHANGES.has(request.operation)),
  }
  const replicaStateNames = [...(stateFile?.children() ?? [])].map((child) => child.name)
  const [configName, shards] = await Promise.all([
    storedState.configName ?? readConfigName(directory, context),
    Promise.all(currentShards(storedState, replicaStateNames).map((shard) => readShard(shard, scope, context))),
  ])
  const facts = { name, path, stored: storedState, configName, operation, hasRequests: collectionRequests.length > 0 }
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

function hasEphemeralDescendant(node: TreeNode | null | undefined): boolean {
  return node?.someChild((child) => child.session !== null || hasEphemeralDescendant(child)) ?? false
}

/** Before Solr 9, the name of the config set is in the collection's own znode instead of its state. */
async function readConfigName(directory: TreeNode | undefined, { values }: Context): Promise<string | null> {
  if (directory === undefined) return null
  const bytes = bytesOf(await values.one(directory.path))
  return bytes ? stringOrNull(jsonObject(bytes)?.configName) : null
}

/**
 * A cluster that runs commands without the overseer has locks instead of queued requests. A lock does not name its
 * operation, but only CREATE takes it before the state exists, and only DELETE removes every replica of a shard.
 */
function inferOperationFromLock(
  root: TreeNode,
  name: string,
  stateFile: TreeNode | undefined,
  storedState: CollectionState,
): string | undefined {
  const locks = descendant(root, 'distributedapi', 'collectionlocks', name, 'Locks')
  const lock = locks?.sortedChildren().find((child) => child.name.startsWith('W_') && child.session !== null)
  if (lock === undefined) return undefined
  if (storedState === NO_STATE) return 'create or delete'
  if ((stateFile?.znode?.stat.czxid ?? 0n) > lock.znode!.stat.czxid) return 'create'
  return storedState?.shards.some(({ replicas }) => replicas.length === 0) ? 'delete' : undefined
}
