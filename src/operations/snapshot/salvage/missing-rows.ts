/*
 * Finds the znodes of the older tree (rows) that may have been in each lost range of a damaged snapshot. Snapshots are
 * written depth first, so a range can only continue the znode before it or one of that znode's ancestors. These are
 * open at the range. A missing row belongs to the range at which its parent is open, or to that of its missing parent.
 */

import type { LostRange } from '../../../formats/snapshot/salvage/node-survey.ts'
import type { TreeKernel } from '../../../tree/kernel/tree-kernel.ts'
import { NO_ROW } from '../../../tree/kernel/tree-kernel.ts'
import { rowOf } from '../../../tree/tree.ts'
import type { Intact } from './intact.ts'
import type { OlderReplay } from './older.ts'

/** Lists the candidate rows by the index of their lost range. `seen` has a 1 for each row that is intact in the file. */
export function missingRows({ restored }: OlderReplay, { survey }: Intact, seen: Uint8Array): Map<number, number[]> {
  const { tree } = restored
  const { kernel } = tree
  const rangeByOpenRow = openAtLostRanges(kernel, survey.lost)
  const rangeByLostRow = new Map<number, number>()
  const rows = new Map<number, number[]>()
  for (const row of tree.walkRows()) {
    const parent = kernel.parentOf(row)
    if (seen[row] || parent === NO_ROW) continue
    const isParentIntactOrRoot = seen[parent] === 1 || kernel.parentOf(parent) === NO_ROW
    const range = isParentIntactOrRoot ? rangeByOpenRow.get(parent) : rangeByLostRow.get(parent)
    if (range === undefined) continue
    rangeByLostRow.set(row, range)
    rows.getOrInsertComputed(range, () => []).push(row)
  }
  return rows
}

/** Maps the row before each lost range, and its ancestors, to the index of the first such range. */
function openAtLostRanges(kernel: TreeKernel, lost: readonly LostRange[]): Map<number, number> {
  const rangeByOpenRow = new Map<number, number>()
  for (const [i, { after }] of lost.entries()) {
    for (let path = after ?? ''; ; path = path.slice(0, path.lastIndexOf('/'))) {
      const row = rowOf(kernel, path)
      if (row !== NO_ROW && !rangeByOpenRow.has(row)) rangeByOpenRow.set(row, i)
      if (path.lastIndexOf('/') < 0) break
    }
  }
  return rangeByOpenRow
}
