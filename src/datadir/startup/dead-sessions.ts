import { longMapOrder, stringSetOrder } from '../../config/java/hash-order.ts'
import { nodeKind } from '../../formats/snapshot/node.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import type { Tree } from '../../tree/tree.ts'
import type { Leak } from './judge-snapshot.ts'
import { deletePath } from './leaked-replay.ts'
import type { Start } from './predict.ts'

/**
 * ZooKeeperServer.loadData: ends the sessions that own ephemerals but are not in the session table, without a
 * transaction. The order matters, because a znode whose parent is already deleted stays in the tree.
 */
export function endDeadSessions(tree: Tree, leak: Leak, lastZxid: bigint): Start['deleted'] {
  const { kernel } = tree
  const deadSessionPaths = new Map<bigint, string[]>()
  for (const [owner, rows] of kernel.deadEphemerals()) {
    const paths = rows.map((row) => textOf(kernel.pathOf(row)))
    deadSessionPaths.set(owner, paths)
  }
  const liveSessions = kernel.sessions()
  const leakedSessions = [...leak.paths.keys()].filter((session) => !liveSessions.has(session))

  const deleted = { ephemerals: 0, leaked: 0, ttls: 0 }
  for (const owner of longMapOrder([...deadSessionPaths.keys(), ...leakedSessions])) {
    const paths = deadSessionPaths.get(owner) ?? []
    const kind = nodeKind(owner) === 'ttl' ? 'ttls' : 'ephemerals'
    const sessionPaths = new Set(paths)
    const leakedPaths = leak.paths.get(owner) ?? []
    for (const path of stringSetOrder([...paths, ...leakedPaths])) {
      if (!deletePath(tree, leak, path, lastZxid)) continue
      if (sessionPaths.has(path)) deleted[kind]++
      else deleted.leaked++
    }
  }
  return deleted
}
