import { nodeKind } from '../../formats/snapshot/node.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import type { Tree } from '../../tree/tree.ts'

/** The sessions and ephemerals that were removed. */
export interface Dropped {
  readonly sessions: number
  /** The number of ephemerals. */
  readonly count: number
  /** The paths of at most 1000 of them. */
  readonly znodes: readonly string[]
  /** The total size of their values. */
  readonly bytes: number
}

const MAX_ZNODES = 1000

/** Deletes every ephemeral, as a starting server does for unknown sessions. */
export function dropSessions(tree: Tree, zxid: bigint): Dropped {
  const { kernel } = tree
  const sessions = kernel.sessions()
  // A session id of server 255 can look like a TTL.
  const isEphemeral = (owner: bigint): boolean => nodeKind(owner) === 'ephemeral' || sessions.has(owner)
  const rows = [...kernel.rows()].filter((row) => isEphemeral(kernel.ownerOf(row)))
  const znodes: string[] = []
  let bytes = 0
  for (const row of rows) {
    if (znodes.length < MAX_ZNODES) znodes.push(textOf(kernel.pathOf(row)))
    bytes += Math.max(0, kernel.value(row).length)
    kernel.deleteRow(row, zxid)
  }
  return { sessions: sessions.size, count: rows.length, znodes: znodes.sort(), bytes }
}
