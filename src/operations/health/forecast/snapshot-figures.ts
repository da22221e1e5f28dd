/* Reads the statistics that forecasts need from a snapshot in one pass: sizes and sequence counters. */

import { type ReadableSnapshot, type ReadSnapshotOptions, readSnapshot } from '../../../datadir/read/read-snapshot.ts'
import { ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { pathAt, STAT } from '../../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { textOf } from '../../../formats/txnlog/filter.ts'

export interface SnapshotFigures {
  readonly bytes: number
  readonly znodes: number
  readonly ephemerals: number
  /** The size of paths and values, as servers count it. */
  readonly dataBytes: number
  /** Sequence counters by path: the highest ones, or the requested ones. */
  readonly counters: ReadonlyMap<string, number>
}

/** The number of counters to track. */
const MAX_COUNTERS = 10
/** A lower counter is centuries away from overflow. */
const MIN_COUNTER = 1000

/** Returns null if the snapshot is damaged. `paths` selects the counters to return instead of the highest. */
export async function snapshotFigures(
  snapshot: ReadableSnapshot,
  options: ReadSnapshotOptions,
  paths?: ReadonlySet<string>,
): Promise<SnapshotFigures | null> {
  const counters = new Map<string, number>()
  const onCounter = paths === undefined ? keepHighest(counters) : keepSelected(counters, paths)
  let ephemerals = 0
  let dataBytes = 0
  for await (const part of readSnapshot(snapshot, options)) {
    if (part.kind === 'nodes') {
      const totals = scanBatch(part, onCounter)
      ephemerals += totals.ephemerals
      dataBytes += totals.dataBytes
    } else if (part.kind === 'end') {
      if (part.broken !== null || part.end.problem !== null) return null
      const { bytes, nodes } = part.end
      return { bytes, znodes: nodes, ephemerals, dataBytes, counters }
    }
  }
  return null
}

/** The path and the data are each preceded by their length. */
const LENGTH_BYTES = 4

function scanBatch(batch: NodeBatch, onCounter: SeeCounter): Pick<SnapshotFigures, 'ephemerals' | 'dataBytes'> {
  let ephemerals = 0
  let dataBytes = 0
  for (let row = 0; row < batch.count; row++) {
    const nodeAt = batch.table[row * ROW_WORDS + ROW.at]!
    const dataAt = batch.table[row * ROW_WORDS + ROW.dataAt]!
    const aclAt = batch.table[row * ROW_WORDS + ROW.aclAt]!
    dataBytes += aclAt - nodeAt - 2 * LENGTH_BYTES
    if (batch.view.getBigInt64(aclAt + STAT.ephemeralOwner) > 0n) ephemerals++
    // The counter is negative after an overflow, so read it as unsigned.
    onCounter(batch, row, dataAt - nodeAt - LENGTH_BYTES, batch.view.getInt32(aclAt + STAT.cversion) >>> 0)
  }
  return { ephemerals, dataBytes }
}

type SeeCounter = (batch: NodeBatch, row: number, pathBytes: number, counter: number) => void

function keepHighest(counters: Map<string, number>): SeeCounter {
  let threshold = MIN_COUNTER
  return (batch, row, _pathBytes, counter) => {
    if (counter < threshold) return
    counters.set(textOf(pathAt(batch, row)) || '/', counter)
    if (counters.size <= MAX_COUNTERS) return
    const [lowestPath] = [...counters].reduce((a, b) => (b[1] < a[1] ? b : a))
    counters.delete(lowestPath)
    threshold = Math.min(...counters.values())
  }
}

function keepSelected(counters: Map<string, number>, paths: ReadonlySet<string>): SeeCounter {
  const lengths = new Set([...paths].map((path) => (path === '/' ? 0 : Buffer.byteLength(path))))
  return (batch, row, pathBytes, counter) => {
    if (!lengths.has(pathBytes)) return
    const path = textOf(pathAt(batch, row)) || '/'
    if (paths.has(path)) counters.set(path, counter)
  }
}
