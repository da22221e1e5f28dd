/*
 * Finds the operations that are in progress on a Solr collection, from the overseer's requests and from locks. The
 * checks use them to distinguish a temporary state from a fault.
 */

import type { TreeNode } from '../node.ts'
import type { Request, StoredCollection, StoredShard } from './formats.ts'
import { type Absence, descendant, type LiveNodes } from './layout.ts'
import type { Scope } from './shard.ts'

export interface Cluster {
  readonly root: TreeNode
  readonly live: LiveNodes | null
  /** The Collections API requests that are being processed. */
  readonly requests: readonly Request[]
}

export type CollectionState = StoredCollection | Absence

const COLLECTION_CHANGES: ReadonlySet<string> = new Set(['create', 'delete', 'restore'])
const SHARD_CHANGES: ReadonlySet<string> = new Set(['createshard', 'deleteshard'])
const REPLICA_CHANGES: ReadonlySet<string> = new Set(['addreplica', 'movereplica', 'deletereplica'])
/** These operations have no target collection. */
const NODE_CHANGES: ReadonlySet<string> = new Set(['replacenode', 'migrate_replicas', 'balance_replicas'])

interface Activity extends Pick<Scope, 'isChanging' | 'isBusy' | 'isScaling'> {
  /** The operation that is creating, restoring or deleting the collection. */
  readonly operation: string | undefined
  readonly hasRequests: boolean
}

export function findActivity(
  { root, requests }: Cluster,
  name: string,
  stateFile: TreeNode | undefined,
  storedState: CollectionState,
): Activity {
  const collectionRequests = requests.filter(({ collection }) => collection === name)
  const operation =
    collectionRequests.find((request) => COLLECTION_CHANGES.has(request.operation))?.operation ??
    inferOperationFromLock(root, name, stateFile, storedState)
  const hasRequests = collectionRequests.length > 0
  return {
    operation,
    hasRequests,
    isChanging: (shard: StoredShard) =>
      operation !== undefined ||
      collectionRequests.some((request) => SHARD_CHANGES.has(request.operation) && request.shard === shard.name),
    isBusy: hasRequests || hasEphemeralDescendant(descendant(root, 'distributedapi', 'collectionlocks', name)),
    isScaling:
      collectionRequests.some((request) => REPLICA_CHANGES.has(request.operation)) ||
      requests.some((request) => NODE_CHANGES.has(request.operation)),
  }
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
  if (storedState === 'missing') return 'create or delete'
  if ((stateFile?.znode?.stat.czxid ?? 0n) > lock.znode!.stat.czxid) return 'create'
  if (storedState === 'unreadable') return undefined
  return storedState.shards.some(({ replicas }) => replicas.length === 0) ? 'delete' : undefined
}

function hasEphemeralDescendant(node: TreeNode | null | undefined): boolean {
  return node?.someChild((child) => child.session !== null || hasEphemeralDescendant(child)) ?? false
}
