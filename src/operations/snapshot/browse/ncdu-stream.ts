/*
 * Exports a subtree for ncdu while a snapshot is being read. The target is the top znode of the export, and a level is
 * a depth below it. A batch's `table` has one row for each znode, with the offsets of its fields in `bytes`.
 */

import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { DEPTH_SHIFT, NODE_FLAG, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { ncduItems, type WriteItem } from './ncdu-items.ts'

const ROOT = Buffer.from('/')
const OUTSIDE_TARGET = -1

export interface NcduStream {
  /** Accepts only batches that `usageStream` has accepted. */
  add(batch: NodeBatch): void
  end(): void
}

/** Servers write snapshots in depth-first order, so the export can be streamed. */
export function ncduStream(path: string, write: WriteItem): NcduStream {
  const target = Buffer.from(path === '/' ? '' : path)
  const items = ncduItems(write)
  /** The depth of the target while the stream is inside its subtree, and otherwise OUTSIDE_TARGET. */
  let targetDepth = OUTSIDE_TARGET
  let hasSeenTarget = false
  /** The path length at each level. */
  const pathLengths: number[] = []

  /**
   * The path of the znode is at [start, dataAt). The top item is named by its full path, which is stored empty for the
   * root. All others are named by what follows their parent's path.
   */
  const addItem = (level: number, bytes: Uint8Array, start: number, dataAt: number, size: number): void => {
    pathLengths[level] = dataAt - start
    if (level > 0) items.item(level, bytes, start + pathLengths[level - 1]! + 1, dataAt, size)
    else if (dataAt === start) items.item(0, ROOT, 0, 1, size)
    else items.item(0, bytes, start, dataAt, size)
  }

  return {
    add({ bytes, table, view, count }) {
      for (let row = 0; row < count; row++) {
        const at = row * ROW_WORDS
        const start = table[at + ROW.at]! + INT_BYTES
        const dataAt = table[at + ROW.dataAt]!
        const depth = table[at + ROW.flags]! >>> DEPTH_SHIFT
        if (targetDepth === OUTSIDE_TARGET) {
          const isTarget = dataAt - start === target.length && target.compare(bytes, start, dataAt) === 0
          if (hasSeenTarget || !isTarget || table[at + ROW.flags]! & NODE_FLAG.parentNotOpen) continue
          hasSeenTarget = true
          targetDepth = depth
        } else if (depth <= targetDepth) {
          targetDepth = OUTSIDE_TARGET
          continue
        }
        // Null data has the length -1, and is exported with the size 0.
        addItem(depth - targetDepth, bytes, start, dataAt, Math.max(0, view.getInt32(dataAt)))
      }
    },
    end: () => items.end(),
  }
}
