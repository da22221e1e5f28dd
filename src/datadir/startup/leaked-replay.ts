/* Applies transactions as a server does that still has the ephemerals of a failed snapshot in memory. */
import { stringSetOrder } from '../../config/java/hash-order.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { pathsOf, textOf } from '../../formats/txnlog/filter.ts'
import type { RecordBatch } from '../../formats/txnlog/scan.ts'
import type { Tree } from '../../tree/tree.ts'
import type { Leak } from './judge-snapshot.ts'

/** Applies rows [row, end) of a batch; returns the next one, as TreeKernel.replay does. */
export type ApplyRows = (batch: RecordBatch, row: number, end: number, source: number) => number

/**
 * Replays on top of the state that failed snapshots leaked. A closeSession also deletes the leaked paths of its
 * session, even if they now refer to other znodes. Deleting an ephemeral removes its path from the leaked state.
 */
export function leakedReplay(tree: Tree, leak: Leak): ApplyRows {
  const { kernel } = tree
  if (leak.paths.size === 0) return (batch, row, end, source) => kernel.replay(row, end, batch.base, source)
  const statAt = (path: string) => tree.lookup(path)?.stat
  // Rows are applied one at a time, because each may change the leaked state.
  return (batch, row, _end, source) => {
    const { header, body } = txnAt(batch, row)
    const { session, zxid } = header
    const paths = [...pathsOf(body)].flatMap((path) => (path === null ? [] : [textOf(path)]))
    const before = paths.map((path) => [path, statAt(path)] as const)
    const next = kernel.replay(row, row + 1, batch.base, source)
    for (const [path, stat] of before) {
      const wasDeleted = stat !== undefined && statAt(path)?.czxid !== stat.czxid
      if (wasDeleted) leak.paths.get(stat.ephemeralOwner)?.delete(path)
    }
    if (body.kind === 'closeSession') {
      for (const path of stringSetOrder(leak.paths.get(session) ?? [])) deletePath(tree, leak, path, zxid)
      leak.paths.delete(session)
    }
    return next
  }
}

/** Returns whether the znode existed. */
export function deletePath({ kernel }: Tree, leak: Leak, path: string, zxid: bigint): boolean {
  const row = kernel.find(new Uint8Array(Buffer.from(path)))
  const exists = row !== 0
  if (exists) kernel.deleteRow(row, zxid)
  else leak.touched = true
  return exists
}
