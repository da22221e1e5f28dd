/* The collections of a Solr cluster, from their own state.json or from the shared clusterstate.json of Solr 8 and older. */
import { LIMITS } from '../../support/plan-phrases.ts'
import { bytesOf, type Context, jsonObject, readParsed, stringOrNull } from '../application.ts'
import { compareText, type TreeNode } from '../node.ts'
import { ALIASES, currentShards, type Request, STATE, type StoredCollection, type StoredShard } from './formats.ts'
import { descendant, type LiveNodes } from './layout.ts'
import { HEALTHS, type Health, readShard, type SolrShard } from './shard.ts'

/** Describes what a config set lacks. The schema file can have any name, but the usual ones contain "schema". */
function configSetProblem(root: TreeNode, name: string): string | undefined {
  const configSet = descendant(root, 'configs', name)
  if (configSet === undefined) return 'does not exist'
  if (configSet === null || configSet.someChild((file) => /schema/i.test(file.name))) return undefined
  return 'has no schema file'
}

/** Reports the aliases of missing collections, and returns the names of all aliases. */
async function checkAliases(
  root: TreeNode,
  collections: ReadonlySet<string>,
  context: Context,
): Promise<readonly string[]> {
  const file = descendant(root, 'aliases.json')
  const aliases = file && file.dataBytes > 0 ? await readParsed(context, file.path, ALIASES) : undefined
  for (const [alias, targets] of aliases ?? []) {
    // An alias can name another alias.
    const missing = targets.filter((name) => !collections.has(name) && (name === alias || !aliases!.has(name)))
    if (missing.length === 0) continue
    const message = `alias ${alias} refers to the collection ${missing.join(', ')}, which does not exist: its requests fail`
    context.report.add('solr.missing-target', 'warning', message, { path: root.path, evidence: { alias } })
  }
  return [...(aliases?.keys() ?? [])]
}

/** The missing collections to which the active shards still forward updates after a MIGRATE. */
function missingTargets(shards: readonly StoredShard[], names: ReadonlySet<string>, { nowMs }: Context): string[] {
  const rules = shards.flatMap(({ state, routingRules }) => (state === 'active' ? routingRules : []))
  const broken = rules.filter(({ target, expiresMs }) => expiresMs >= (nowMs ?? 0) && !names.has(target))
  return [...new Set(broken.map(({ target }) => target))]
}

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

interface ClusterWithNames extends Cluster {
  /** The names of all collections and aliases. Null if some may be unknown. */
  readonly names: ReadonlySet<string> | null
}

const COLLECTION_CHANGES: ReadonlySet<string> = new Set(['create', 'delete', 'restore'])
const SHARD_CHANGES: ReadonlySet<string> = new Set(['createshard', 'deleteshard'])
const REPLICA_CHANGES: ReadonlySet<string> = new Set(['addreplica', 'movereplica', 'deletereplica'])
/** These operations have no target collection. */
const NODE_CHANGES: ReadonlySet<string> = new Set(['replacenode', 'migrate_replicas', 'balance_replicas'])
/** The size of a terms znode without entries. */
const EMPTY_TERMS_BYTES = 3

/** Null if the list of collections is unreadable. */
export async function readCollections(
  baseCluster: Cluster,
  context: Context,
): Promise<readonly SolrCollection[] | null> {
  const { root, requests } = baseCluster
  const parent = descendant(root, 'collections')
  if (parent === null) return null
  if (parent === undefined) {
    const message = `${root.below('collections')} does not exist, so the state of all collections is lost`
    context.report.add('solr.no-state', 'error', message, { path: root.path })
  }

  const file = descendant(root, 'clusterstate.json')
  const legacy = file && (file.dataBytes === 0 ? undefined : await readParsed(context, file.path, STATE))
  const names = new Set([...(parent?.childNames() ?? []), ...(legacy?.keys() ?? [])])
  const known = new Set([...names, ...requests.flatMap(({ collection }) => collection ?? [])])
  const aliases = legacy === null || parent === undefined ? null : await checkAliases(root, known, context)
  const cluster = { ...baseCluster, names: aliases && new Set([...known, ...aliases]) }
  const collections = [...names].sort(compareText).map(async (name) => {
    const directory = parent?.child(name)
    const stateFile = directory && descendant(directory, 'state.json')
    // Solr prefers the entry in clusterstate.json while a collection has both.
    if (legacy?.has(name)) return readCollection(name, directory, legacy.get(name), cluster, context)
    if (stateFile === undefined) {
      return readCollection(name, directory, legacy === null ? null : undefined, cluster, context)
    }
    const format = { name: STATE.name, parse: (bytes: Uint8Array) => STATE.parse(bytes)?.get(name) ?? null }
    const stored = stateFile && (await readParsed(context, stateFile.path, format))
    // On a live server, the collection can be deleted after its znodes were listed.
    return stored === undefined ? [] : readCollection(name, directory, stored, cluster, context)
  })
  return (await Promise.all(collections)).flat()
}

/** `stored` is undefined if the collection has no state, and null if that is unknown. */
async function readCollection(
  name: string,
  directory: TreeNode | undefined,
  stored: StoredCollection | null | undefined,
  cluster: ClusterWithNames,
  context: Context,
): Promise<SolrCollection> {
  const { root, live, requests } = cluster
  const path = root.below(`collections/${name}`)
  const ownRequests = requests.filter(({ collection }) => collection === name)
  const file = directory?.child('state.json')
  const operation =
    ownRequests.find((request) => COLLECTION_CHANGES.has(request.operation))?.operation ??
    operationFromLock(root, name, file, stored)
  if (operation !== undefined) {
    const message = `collection ${name} was ${LIMITS.notChecked}, because ${operation.toUpperCase()} is in progress`
    context.report.add('solr.in-progress', 'info', message, { path })
  }
  if (!stored) {
    const problem = stored === undefined && operation === undefined ? reportNoState(directory!, context) : null
    return { name, path, health: null, configName: null, perReplicaState: null, readOnly: null, problem, shards: null }
  }

  const scope = {
    name,
    path,
    directory,
    live,
    isChanging: (shard: StoredShard) =>
      operation !== undefined ||
      ownRequests.some((request) => SHARD_CHANGES.has(request.operation) && request.shard === shard.name),
    isBusy: ownRequests.length > 0 || hasSession(descendant(root, 'distributedapi', 'collectionlocks', name)),
    isScaling:
      ownRequests.some((request) => REPLICA_CHANGES.has(request.operation)) ||
      requests.some((request) => NODE_CHANGES.has(request.operation)),
  }
  const children = [...(file?.children() ?? [])].map((child) => child.name)
  const [configName, shards] = await Promise.all([
    stored.configName ?? configNameOf(directory, context),
    Promise.all(currentShards(stored, children).map((shard) => readShard(shard, scope, context))),
  ])
  const facts = { name, path, stored, configName, operation, hasRequests: ownRequests.length > 0 }
  const ownProblem = checkCollection(facts, cluster, context)
  const worst = shards.reduce((index, { health }) => Math.max(index, HEALTHS.indexOf(health ?? 'GREEN')), 0)
  return {
    name,
    path,
    health: live && HEALTHS[worst]!,
    configName,
    perReplicaState: stored.perReplicaState,
    readOnly: stored.readOnly,
    problem: shards.find(({ problem }) => problem !== null)?.problem ?? ownProblem,
    shards,
  }
}

interface CollectionFacts extends Pick<SolrCollection, 'name' | 'path' | 'configName'> {
  readonly stored: StoredCollection
  /** The operation that is creating, restoring or deleting the collection. */
  readonly operation: string | undefined
  readonly hasRequests: boolean
}

/** Reports the problems of the collection as a whole, and returns the code of the most serious one. */
function checkCollection(facts: CollectionFacts, { root, names }: ClusterWithNames, context: Context): string | null {
  const { name, path, stored, configName, operation, hasRequests } = facts
  const configProblem = operation === undefined && configName !== null ? configSetProblem(root, configName) : undefined
  if (configProblem !== undefined) {
    const message = `collection ${name} uses the config set ${configName}, which ${configProblem}: its cores cannot be loaded again`
    context.report.add('solr.no-config', 'warning', message, { path })
  }

  const gap = operation === undefined && !hasRequests ? gapIn(stored.shards) : undefined
  if (gap !== undefined) context.report.add('solr.missing-shard', 'error', `collection ${name} ${gap}`, { path })
  const targets = names === null ? [] : missingTargets(stored.shards, names, context)
  if (targets.length > 0) {
    const message = `collection ${name} forwards updates to ${targets.join(', ')}, which does not exist: updates of the migrated keys fail`
    context.report.add('solr.missing-target', 'warning', message, { path })
  }
  if (stored.readOnly) context.report.add('solr.read-only', 'info', `collection ${name} is read-only`, { path })
  if (gap !== undefined) return 'solr.missing-shard'
  if (configProblem !== undefined) return 'solr.no-config'
  return targets.length > 0 ? 'solr.missing-target' : null
}

function hasSession(node: TreeNode | null | undefined): boolean {
  return node?.someChild((child) => child.session !== null || hasSession(child)) ?? false
}

const MIN_HASH = -(2 ** 31)
const MAX_HASH = 2 ** 31 - 1

/** Describes the hash range that no active shard covers, if there is one. */
function gapIn(shards: readonly StoredShard[]): string | undefined {
  const active = shards.filter(({ state }) => state === 'active')
  if (active.length === 0) return 'has no active shard'
  const ranges = active.flatMap(({ range }) => (range === null ? [] : [range])).sort(([a], [b]) => a - b)
  let next = MIN_HASH
  for (const [from, to] of ranges) if (from <= next) next = Math.max(next, to + 1)
  const isCovered = ranges.length === 0 || next === MAX_HASH + 1
  return isCovered ? undefined : `has no active shard for the hashes from ${(next >>> 0).toString(16)}`
}

async function configNameOf(directory: TreeNode | undefined, { values }: Context): Promise<string | null> {
  const bytes = directory && bytesOf(await values.one(directory.path))
  return bytes ? stringOrNull(jsonObject(bytes)?.configName) : null
}

/**
 * A cluster that runs commands without the overseer has locks instead of queued requests. A lock does not name its
 * operation, but only CREATE takes it before the state exists, and only DELETE removes every replica of a shard.
 */
function operationFromLock(
  root: TreeNode,
  name: string,
  file: TreeNode | undefined,
  stored: StoredCollection | null | undefined,
): string | undefined {
  const locks = descendant(root, 'distributedapi', 'collectionlocks', name, 'Locks')
  const lock = locks?.sortedChildren().find((child) => child.name.startsWith('W_') && child.session !== null)
  if (lock === undefined) return undefined
  if (stored === undefined) return 'create or delete'
  if ((file?.znode?.stat.czxid ?? 0n) > lock.znode!.stat.czxid) return 'create'
  return stored?.shards.some(({ replicas }) => replicas.length === 0) ? 'delete' : undefined
}

/** Returns the finding's code, unless the directory is an empty leftover of a deletion, which Solr ignores. */
function reportNoState(directory: TreeNode, { report }: Context): string | null {
  const { name, path } = directory
  const hasShardLeader = directory.child('leaders')?.someChild((shard) => shard.has('leader'))
  const hasTerms = directory.child('terms')?.someChild(({ dataBytes }) => dataBytes > EMPTY_TERMS_BYTES)
  if (!hasShardLeader && !hasTerms) {
    const message = `collection ${name} has neither a state.json nor replicas, so Solr ignores it`
    report.add('solr.no-state', 'info', message, {
      path,
      remedy: 'If the collection was deleted, no action is needed.',
    })
    return null
  }
  const message = `collection ${name} has no state.json, although ${hasShardLeader ? 'a shard has a leader' : 'its replicas have terms'}`
  report.add('solr.no-state', hasShardLeader ? 'error' : 'warning', message, { path })
  return 'solr.no-state'
}
