/* SolrCloud clusters. Checks rely on the ephemeral znodes, because state.json goes stale without an overseer. */
import { ascending } from '../../support/bigint.ts'
import { plural } from '../../support/plural.ts'
import type { Context, Module } from '../application.ts'
import { type Coverage, covered, partsOfRoot } from '../coverage.ts'
import { distinctNodes, type TreeNode } from '../node.ts'
import type { Report } from '../report.ts'
import type { SolrCollection } from './collection.ts'
import { readCollections } from './collections.ts'
import { type LiveNodes, liveNodesOf } from './layout.ts'
import { type OverseerState, readOverseer } from './overseer.ts'

export interface SolrCluster extends OverseerState {
  readonly path: string
  /** @description Null if they are unreadable. */
  readonly liveNodes: readonly string[] | null
  /** @description The nodes that have a replica of an active shard and are not live. */
  readonly downNodes: readonly string[]
  /** @description Null if they are unreadable. */
  readonly collections: readonly SolrCollection[] | null
}

/** Two of these identify a cluster, so that it is still found after the third was deleted. */
const MAIN_PARTS = ['live_nodes', 'collections', 'overseer_elect']
/** A cluster must also have one of these, which are specific to Solr. */
const DISTINCTIVE_PARTS = ['overseer_elect', 'overseer', 'aliases.json', 'clusterstate.json']
const PARTS = [
  ...new Set([...MAIN_PARTS, ...DISTINCTIVE_PARTS]),
  ...'autoscaling autoscaling.json clusterprops.json configs distributedapi node_roles'.split(' '),
  ...'packages.json roles.json security.json'.split(' '),
]
const COVERAGE: Coverage = {
  ...covered('live_nodes collections overseer_elect configs node_roles'),
  ...covered('aliases.json clusterstate.json clusterprops.json security.json'),
  overseer: covered('queue collection-queue-work collection-map-running collection-map-completed async_ids'),
  distributedapi: { collectionlocks: true, async: {} },
}
/** The checks do not need these. Solr's ACLs also deny security.json even to its read-only user. */
const SKIPPED = /\/(security\.json|overseer\/(collection-map-completed|async_ids)|brokers\/topics)$/

export const solr: Module<SolrCluster> = {
  ownsRecipes: true,
  skips(path) {
    if (SKIPPED.test(path)) return true
    return path.includes('/overseer/collection-map-failure/') ? 'stat' : false
  },
  find(survey, report) {
    noteIfRootIsInsideCluster(survey.root, report)
    const parents = [...survey.parentsOf('live_nodes'), ...survey.parentsOf('overseer_elect')]
    return distinctNodes(parents)
      .filter((root) => root.childrenNamed(MAIN_PARTS).length > 1 && root.childrenNamed(DISTINCTIVE_PARTS).length > 0)
      .map((root) => ({
        ...partsOfRoot('solr', 'SolrCloud', root, PARTS, COVERAGE),
        running: root.child('live_nodes')?.hasEphemeralChild() ?? false,
        read: (context) => readCluster(root, context),
      }))
  },
  summarize({ liveNodes, overseer, collections }) {
    const liveNodesText = liveNodes === null ? 'live nodes unknown' : plural(liveNodes.length, 'live node')
    const overseerText = overseer === null ? ', no overseer' : ''
    return `${liveNodesText}${overseerText}, ${collectionsText(collections)}`
  },
}

export function collectionsText(collections: readonly SolrCollection[] | null): string {
  if (collections === null) return 'collections not checked'
  const problemCount = collections.filter(({ problem }) => problem !== null).length
  const uncheckedCount = collections.filter(({ problem, health }) => problem === null && health === null).length
  const parts = [plural(collections.length, 'collection')]
  if (problemCount > 0) parts.push(`${problemCount} with problems`)
  if (uncheckedCount > 0) parts.push(`${uncheckedCount} not checked`)
  return parts.join(', ')
}

function noteIfRootIsInsideCluster(root: TreeNode, report: Report): void {
  const isCollection = (node: TreeNode): boolean => node.has('state.json', 'leader_elect')
  if (!isCollection(root) && !(root.name === 'collections' && root.someChild(isCollection))) return
  const message = `${root.path} is part of a Solr cluster, which was not checked because it is above the root`
  const remedy = 'Run "zkops inspect solr" with the same --root, and without this path in a chroot.'
  report.notChecked(root.path, message, remedy)
}

async function readCluster(root: TreeNode, context: Context): Promise<SolrCluster> {
  const liveNodes = liveNodesOf(root)
  checkLiveNodes(root, liveNodes, context)
  const { requests, ...overseer } = await readOverseer(root, liveNodes, context)
  const collections = await readCollections({ root, live: liveNodes, requests }, context)
  const downNodes = checkDownNodes(root, collections ?? [], liveNodes, context)
  return {
    path: root.path,
    liveNodes: liveNodes === null ? null : [...liveNodes.names],
    downNodes,
    ...overseer,
    collections,
  }
}

/** Reports and returns the nodes that have replicas and are not live. */
function checkDownNodes(
  root: TreeNode,
  collections: readonly SolrCollection[],
  liveNodes: LiveNodes | null,
  context: Context,
): string[] {
  // If the live nodes are unreadable (null), no replica counts as offline.
  const offlineReplicas = collections
    .flatMap(({ shards }) => shards ?? [])
    .flatMap(({ state, replicas }) => (state === 'active' ? replicas : []))
    .filter(({ node }) => liveNodes?.names.has(node) === false)
  const replicasByNode = [...Map.groupBy(offlineReplicas, ({ node }) => node)].sort(([a], [b]) => ascending(a, b))
  const downNodes = replicasByNode.map(([node]) => node)
  // `checkLiveNodes` has reported a cluster without any live node, so its nodes are not reported one by one.
  if (liveNodes?.names.size === 0) return downNodes

  for (const [node, { length: replicaCount }] of replicasByNode) {
    const message = `node ${node} is not live and has ${plural(replicaCount, 'replica')}`
    context.report.add('solr.node-down', 'warning', message, {
      path: root.path,
      evidence: { node, replicas: replicaCount },
    })
  }
  return downNodes
}

function checkLiveNodes(root: TreeNode, liveNodes: LiveNodes | null, { report }: Context): void {
  const { path } = root
  if (liveNodes?.names.size === 0) {
    report.add('solr.no-live-nodes', 'error', `the Solr cluster at ${path} has no live node`, { path })
  }
  for (const node of root.child('live_nodes')?.sortedChildren() ?? []) {
    if (node.unreadable || node.session !== null) continue
    const message = `${node.path} is persistent, so Solr counts the node as live even if it is stopped`
    report.add('solr.persistent-node', 'error', message, { path, evidence: { node: node.name } })
  }
}
