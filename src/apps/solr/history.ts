/* Trackers for Solr's shard leaders, overseer, nodes and replicas. */

import { baseName, childPath, parentPath } from '../../support/znode-path.ts'
import { markedBy, type Occupant, singleZnodeTracker, type TrackedNode, type Tracker } from '../history/tracker.ts'
import { currentShards, LEADER, OVERSEER, STATE, type StoredShard } from './formats.ts'

const SHARD_LEADER = /\/collections\/[^/]+\/leaders\/[^/]+\/leader$/
const STATE_FILE = /^(.*\/collections\/[^/]+\/state\.json)(?:\/[^/]+)?$/
const LIVE_NODES = '/live_nodes'
const LEGACY_FILE = '/clusterstate.json'

export function solrTrackers(): readonly Tracker[] {
  const leaders = singleZnodeTracker({
    kind: 'solr',
    role: 'leader',
    levels: 3,
    matches: (path, isEphemeral) => isEphemeral && SHARD_LEADER.test(path),
    part: (path) => baseName(parentPath(path)),
    holderName(data) {
      const leader = LEADER.parse(data)
      return leader === null ? null : `${leader.replica ?? leader.core} on ${leader.node}`
    },
  })
  const overseer = singleZnodeTracker({
    kind: 'solr',
    role: 'overseer',
    levels: 2,
    matches: (path, isEphemeral) => isEphemeral && path.endsWith('/overseer_elect/leader'),
    holderName: OVERSEER.parse,
  })
  const liveNodes = singleZnodeTracker({
    kind: 'solr',
    role: 'node',
    levels: 2,
    matches: isLiveNode,
    holderName: (_, path) => baseName(path),
  })
  return [{ ...liveNodes, ...markedBy('/overseer_elect', '/aliases.json') }, overseer, leaders, replicaTracker()]
}

function isLiveNode(path: string, isEphemeral: boolean): boolean {
  return isEphemeral && parentPath(path).endsWith(LIVE_NODES)
}

/** Returns the cluster root, given the path of live_nodes, clusterstate.json or a state.json. */
function clusterRootOf(group: string): string {
  return group.endsWith('/state.json') ? parentPath(parentPath(parentPath(group))) : parentPath(group)
}

/**
 * A replica is present while it is active on a live node. A killed node does not update state.json, so live_nodes is
 * tracked too. It forms one group, and each state file with its children forms another.
 */
function replicaTracker(): Tracker {
  const statesByFile = new WeakMap<TrackedNode, ReturnType<typeof STATE.parse>>()
  return {
    groupOf(path, isEphemeral) {
      if (isEphemeral) return isLiveNode(path, isEphemeral) ? parentPath(path) : undefined
      if (path.endsWith(LEGACY_FILE)) return path
      return path.includes('/state.json') ? STATE_FILE.exec(path)?.[1] : undefined
    },
    // A change of the live nodes affects every state file of the same cluster.
    dependents(group) {
      const root = clusterRootOf(group)
      return group.endsWith(LIVE_NODES)
        ? (otherGroup) => otherGroup !== group && clusterRootOf(otherGroup) === root
        : undefined
    },
    occupants(group, nodes, nodesOf): readonly Occupant[] {
      // The live_nodes group has no state file, and therefore no occupants.
      const stateFile = nodes.find(({ path }) => path === group)
      if (!stateFile?.data) return []
      if (!statesByFile.has(stateFile)) statesByFile.set(stateFile, STATE.parse(stateFile.data))
      const root = clusterRootOf(group)
      const liveNodesPath = childPath(root, 'live_nodes')
      const children = nodes.map(({ path }) => baseName(path))
      const findLiveNode = (name: string) => nodesOf(liveNodesPath)?.get(`${liveNodesPath}/${name}`)
      const collections = [...(statesByFile.get(stateFile) ?? [])]
      return collections.flatMap(([name, collection]) => {
        const path = childPath(root, `collections/${name}`)
        return currentShards(collection, children).flatMap((shard) => activeReplicas(path, shard, findLiveNode))
      })
    },
  }
}

/** The replicas of a shard that are active on a live node. `path` is the path of the collection. */
function activeReplicas(
  path: string,
  { name: part, replicas }: StoredShard,
  findLiveNode: (name: string) => TrackedNode | undefined,
): Occupant[] {
  const occupants: Occupant[] = []
  for (const replica of replicas) {
    const liveNode = replica.state === 'active' ? findLiveNode(replica.node) : undefined
    if (liveNode === undefined) continue
    // A replica has no znode, so the znode of its live node is used, under a path that is unique to the replica.
    const node = { ...liveNode, path: `${path}/${part}/${replica.name}` }
    const who = `${replica.name} on ${replica.node}`
    occupants.push({ kind: 'solr', path, part, role: 'replica', node, who, waiting: false, derived: true })
  }
  return occupants
}
