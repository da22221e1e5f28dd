/*
 * Determines what is lost by renaming or quarantining files. It compares the simulated start after the moves with the
 * zxid that the member is known to have reached before them.
 */

import { snapshotFilesIn } from '../../../datadir/startup/listing.ts'
import type { Loss } from '../../../datadir/startup/loss.ts'
import { ascending, maxOf } from '../../../support/bigint.ts'
import { LOSES_NOTHING } from '../../../support/change.ts'
import type { Examination } from '../doctor/examine.ts'
import { quarantinedZxids } from './named-zxids.ts'
import { lossOf, type RepairPlan } from './plan.ts'
import type { MoveOperation } from './plan-moves.ts'
import type { SimulationResult } from './simulate.ts'

/** Every start reaches this zxid. */
const ANY_ZXID = 0n

/** The zxid that a start must reach to lose nothing: the current one, and that of every quarantined snapshot. */
export async function requiredZxid(operation: MoveOperation, examination: Examination): Promise<bigint> {
  const { start } = examination
  // A member that fails the epoch check has loaded its data by then.
  const zxidAtEpochCheck = start.epochs === null ? undefined : start.replayed?.lastZxid
  const currentZxid = maxOf(0n, start.lastZxid ?? zxidAtEpochCheck ?? 0n)
  // The current zxid depends on the loaded snapshot, so it is not required if that snapshot is the faulty file.
  if (operation.kind === 'rename') {
    return operation.moves.some(({ from }) => from === start.picked?.snapshot?.file) ? ANY_ZXID : currentZxid
  }
  const movedSnapshots = snapshotFilesIn(start.listings.snapshots).filter(({ file }) => operation.files.includes(file))
  const isLoadedSnapshotMoved = movedSnapshots.some(
    ({ file }) => file === start.picked?.snapshot?.file && start.refusal === null,
  )
  if (isLoadedSnapshotMoved) return ANY_ZXID
  const zxids = [...movedSnapshots.map(({ nameZxid }) => nameZxid), ...(await quarantinedZxids(examination))]
  return zxids.reduce(maxOf, currentZxid)
}

/** The moves lose what the start newly drops, and the zxids up to `targetZxid` that it does not reach. */
export function outcomeOfMoves(
  earlierLosses: readonly Loss[],
  simulation: SimulationResult,
  targetZxid: bigint,
): Pick<RepairPlan, 'loses' | 'reaches' | 'leavesGap' | 'mustStartCleanly'> {
  const reachedZxid = simulation.lastZxid ?? targetZxid
  const isNew = (loss: Loss) =>
    !earlierLosses.some(
      (earlierLoss) => earlierLoss.firstZxid === loss.firstZxid && earlierLoss.lastZxid === loss.lastZxid,
    )
  const newLosses = simulation.losses.filter(isNew)
  const lossBounds = newLosses.flatMap(({ firstZxid, lastZxid }) => (firstZxid === null ? [] : [firstZxid, lastZxid!]))
  const unreachedRange = reachedZxid < targetZxid ? [reachedZxid + 1n, targetZxid] : []
  const lostZxids = [...lossBounds, ...unreachedRange].sort(ascending)
  const isLossless = lostZxids.length === 0 && newLosses.length === 0
  // The loss is reported as one range. If no bound is known, it spans everything up to the target.
  const loses = isLossless ? LOSES_NOTHING : lossOf(lostZxids[0] ?? 0n, lostZxids.at(-1) ?? targetZxid)
  return {
    loses,
    reaches: simulation.lastZxid,
    // A loss before the reached zxid, or at an unknown place, is a gap rather than a shortened end.
    leavesGap: simulation.losses.some(({ firstZxid }) => firstZxid === null || firstZxid <= reachedZxid),
    mustStartCleanly: isLossless && simulation.losses.length === 0,
  }
}
