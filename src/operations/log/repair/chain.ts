import { epochOf, follows } from '../../../formats/zxid.ts'
import type { Run } from './runs.ts'

/** A gap in the zxids of two adjacent records. */
export interface ZxidGap {
  readonly after: bigint
  readonly before: bigint
  /** The number of missing transactions. Null across epochs, because the length of the older epoch is unknown. */
  readonly txns: bigint | null
}

/** Returns undefined if `before` is the next zxid or has counter 1 in a later epoch. */
export function gapBetween(after: bigint, before: bigint): ZxidGap | undefined {
  if (follows(after, before)) return undefined
  return { after, before, txns: epochOf(after) === epochOf(before) ? before - after - 1n : null }
}

/**
 * Finds the SNAP sync snapshot that explains a zxid jump. It must end immediately before `before`, and there must be no
 * snapshot near the start of the jump, where a server that kept running would have taken one.
 */
export function syncSnapshot(snapshots: readonly bigint[], after: bigint, before: bigint): bigint | undefined {
  // A directory may have been specified twice.
  const inside = [...new Set(snapshots.filter((zxid) => zxid >= after - 2n && zxid < before))]
  const [only] = inside
  return inside.length === 1 && only! > after && gapBetween(only!, before) === undefined ? only : undefined
}

/** How far back to search for a run's predecessor. This bounds the time spent on a heavily fragmented log. */
const MAX_LOOKBACK = 2000

/**
 * Selects the sequence of runs with ascending zxids that has the most records, in file order. This excludes remains of
 * an older, longer file after the end, and logs stored inside znode values.
 */
export function ascendingChain(runs: readonly Run[]): readonly Run[] {
  if (runs.every((run, i) => i === 0 || runs[i - 1]!.lastZxid < run.firstZxid)) return runs

  // For each run: the records of the best chain that ends with it, and the index of its predecessor in that chain.
  const chainRecords: number[] = []
  const predecessors: number[] = []
  let last = -1
  for (const [i, run] of runs.entries()) {
    let predecessor = -1
    for (let j = Math.max(0, i - MAX_LOOKBACK); j < i; j++) {
      if (runs[j]!.lastZxid < run.firstZxid && (predecessor < 0 || chainRecords[j]! > chainRecords[predecessor]!)) {
        predecessor = j
      }
    }
    chainRecords.push(run.records + (predecessor < 0 ? 0 : chainRecords[predecessor]!))
    predecessors.push(predecessor)
    if (last < 0 || chainRecords[i]! > chainRecords[last]!) last = i
  }
  const chain: Run[] = []
  for (let i = last; i >= 0; i = predecessors[i]!) chain.push(runs[i]!)
  return chain.reverse()
}
