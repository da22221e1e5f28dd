/* Counts what a conversion keeps and removes, for its plan. */

import { type ReadableSnapshot, type ReadSnapshotOptions, readSnapshot } from '../../../datadir/read/read-snapshot.ts'
import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { AFTER_DATA_BYTES, type NodeKind, pathAt } from '../../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import type { DigestBlock } from '../../../formats/snapshot/trailer.ts'
import { textOf } from '../../../formats/txnlog/filter.ts'
import { MAX_LOSS_ZNODES } from '../../../support/change.ts'
import { noProgress } from '../../../support/progress.ts'
import { kindAt, type Selection, selector } from './selection.ts'

/** Counts of the kept and removed znodes. */
export interface SelectionCounts {
  readonly keptByKind: Readonly<Record<NodeKind, number>>
  readonly nodes: number
  /** The serialized size of the kept znodes. */
  readonly keptBytes: number
  readonly removed: number
  readonly removedBytes: number
  /** The paths of the first MAX_LOSS_ZNODES removed znodes. */
  readonly removedZnodes: readonly string[]
  readonly unmatchedPath: string | undefined
  readonly block: DigestBlock | null
}

/** Reads the snapshot to its end. Throws `input.*`. */
export async function countSelection(
  file: ReadableSnapshot,
  selection: Selection,
  options: ReadSnapshotOptions,
): Promise<SelectionCounts> {
  const nodeSelector = selector(selection)
  const keptByKind = { persistent: 0, ephemeral: 0, container: 0, ttl: 0 }
  const removedZnodes: string[] = []
  const totals = { nodes: 0, keptBytes: 0, removed: 0, removedBytes: 0 }
  let block: DigestBlock | null = null
  // The sums are local, because V8 boxes a captured number on the heap at every update.
  const countBatch = (batch: NodeBatch): void => {
    let removedBytes = 0
    let keptBytes = 0
    let removedNodes = 0
    for (let row = 0; row < batch.count; row++) {
      const aclAt = batch.table[row * ROW_WORDS + ROW.aclAt]!
      if (!nodeSelector.selects || nodeSelector.keeps(batch, row)) {
        keptByKind[kindAt(batch, row)]++
        keptBytes += aclAt + AFTER_DATA_BYTES - batch.table[row * ROW_WORDS + ROW.at]!
        continue
      }
      removedNodes++
      removedBytes += aclAt - batch.table[row * ROW_WORDS + ROW.dataAt]! - INT_BYTES
      if (removedZnodes.length < MAX_LOSS_ZNODES) removedZnodes.push(textOf(pathAt(batch, row)))
    }
    totals.nodes += batch.count - removedNodes
    totals.keptBytes += keptBytes
    totals.removed += removedNodes
    totals.removedBytes += removedBytes
  }
  for await (const part of readSnapshot(file, { ...options, digest: false, progress: noProgress })) {
    if (part.kind === 'nodes') countBatch(part)
    else if (part.kind === 'end') block = part.end.trailer?.digest ?? null
  }
  return { ...totals, keptByKind, removedZnodes, unmatchedPath: nodeSelector.unmatchedPath(), block }
}
