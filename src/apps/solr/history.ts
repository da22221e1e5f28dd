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
  const nodes = singleZnodeTracker({
    kind: 'solr',
    role: 'node',
    levels: 2,
    matches: isLiveNode,
    holderName: (_, path) => baseName(path),
  })
  return [{ ...nodes, ...markedBy('/overseer_elect', '/aliases.json') }, overseer, leaders, replicaTracker()]
}

function isLiveNode(path: string, isEphemeral: boolean): boolean {
  return isEphemeral && parentPath(path).endsWith(LIVE_NODES)
}

/** Returns the cluster root, given the path of live_nodes, clusterstate.json or a state.json. */
function rootOf(group: string): string {
  return group.endsWith('/state.json') ? parentPath(parentPath(parentPath(group))) : parentPath(group)
}

/** A replica is present while it is active on a live node. A node that is killed does not update state.json. */
function replicaTracker(): Tracker {
  const statesByFile = new WeakMap<TrackedNode, ReturnType<typeof STATE.parse>>()
  return {
    groupOf(path, isEphemeral) {
      if (isEphemeral) return isLiveNode(path, isEphemeral) ? parentPath(path) : undefined
      if (path.endsWith(LEGACY_FILE)) return path
      return path.includes('/state.json') ? STATE_FILE.exec(path)?.[1] : undefined
    },
    dependents(group) {
      const root = rootOf(group)
      return group.endsWith(LIVE_NODES) ? (other) => other !== group && rootOf(other) === root : undefined
    },
    occupants(group, nodes, nodesOf): readonly Occupant[] {
      const file = nodes.find(({ path }) => path === group)
      if (!file?.data) return []
      if (!statesByFile.has(file)) statesByFile.set(file, STATE.parse(file.data))
      const root = rootOf(group)
      const liveNodesPath = childPath(root, 'live_nodes')
      const children = nodes.map(({ path }) => baseName(path))
      const liveNodeOf = (name: string) => nodesOf(liveNodesPath)?.get(`${liveNodesPath}/${name}`)
      const collections = [...(statesByFile.get(file) ?? [])]
      return collections.flatMap(([name, collection]) => {
        const path = childPath(root, `collections/${name}`)
        return currentShards(collection, children).flatMap((shard) => activeReplicas(path, shard, liveNodeOf))
      })
    },
  }
}

/** `path` is that of the shard's collection. */
function activeReplicas(
  path: string,
  { name: part, replicas }: StoredShard,
  liveNodeOf: (name: string) => TrackedNode | undefined,
): Occupant[] {
  const occupants: Occupant[] = []
  for (const replica of replicas) {
    const liveNode = replica.state === 'active' ? liveNodeOf(replica.node) : undefined
    if (liveNode === undefined) continue
    // A replica has no znode, so that of its live node stands in, under a path that is unique to the replica.
    const node = { ...liveNode, path: `${path}/${part}/${replica.name}` }
    const who = `${replica.name} on ${replica.node}`
    occupants.push({ kind: 'solr', path, part, role: 'replica', node, who, waiting: false, derived: true })
  }
  return occupants
}
