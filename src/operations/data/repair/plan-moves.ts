/* Remedies that only move files: into quarantine, or to their correct name or directory. */

import { existsSync, lstatSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { FileChange } from '../../../change/files/prepare-swap.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { isDirectorySync, snapshotFilesIn } from '../../../datadir/startup/listing.ts'
import type { Loss } from '../../../datadir/startup/loss.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import { ascending, maxOf } from '../../../support/bigint.ts'
import { LOSES_NOTHING, refusal, reversibleStep } from '../../../support/change.ts'
import type { Examination } from '../doctor/examine.ts'
import { isShort } from '../doctor/log-chain.ts'
import type { RepairOperation } from '../doctor/remedy.ts'
import { quarantinedZxids } from './named-zxids.ts'
import { lossOf, movingPlan, quarantineStep, type RepairPlan, refusedPlan, removal } from './plan.ts'
import { type SimulationResult, simulate } from './simulate.ts'

type MoveOperation = RepairOperation & { readonly kind: 'quarantine' | 'rename' }

/** Every start reaches this zxid. */
const ANY_ZXID = 0n
const BAD_SNAPSHOT: ReadonlySet<unknown> = new Set(['data.snapshot-refused', 'data.acl-missing'])

/** Simulates a start with the files moved, to determine the effect in advance. */
export async function planMoves(
  proposedOperation: MoveOperation,
  examination: Examination,
  work: ReadOptions,
): Promise<RepairPlan> {
  const { operation, simulation } = await includeOlderBadSnapshots(proposedOperation, examination, work)
  const renames = operation.kind === 'rename' ? operation.moves : []
  // An existing destination is no obstacle if that file is itself renamed.
  const blockedRename = renames.find(({ to }) => existsSync(to) && !renames.some(({ from }) => from === to))
  if (blockedRename !== undefined) {
    return refusedPlan(refusal('target-exists', `${blockedRename.to} already exists`), LOSES_NOTHING)
  }

  const targetZxid = await requiredZxid(operation, examination)
  const toQuarantine = operation.kind === 'quarantine' ? operation.files : operation.toQuarantine
  const renameSteps = renames.map(({ from, to }) => reversibleStep('rename', from, `to ${to}`))
  const steps = [...renameSteps, ...toQuarantine.map((file) => quarantineStep(file, sizeOf(file)))]
  const plan = movingPlan(steps, changesOf(operation))
  // Files without data may be quarantined even if that alone does not fix the start.
  const areAllEmpty =
    operation.kind === 'quarantine' && operation.files.every((file) => isShort({ file }) || isDirectorySync(file))
  if (!removesFault(examination.start, simulation) && !areAllEmpty) {
    const where = simulation.file === null ? '' : ` (${simulation.file})`
    const why = `a server would still not start after this repair: ${simulation.reason}${where}`
    return { ...plan, refused: refusal('no-help', why, { reason: simulation.reason, file: simulation.file }) }
  }
  // Another fault prevents the start. It is reported after the repair.
  if (!simulation.serves) {
    const uncounted = `transactions that cannot be checked until ${simulation.reason} is repaired`
    return areAllEmpty ? plan : { ...plan, loses: { ...LOSES_NOTHING, uncounted } }
  }
  return { ...plan, ...outcomeOfMoves(examination.result.loss, simulation, targetZxid) }
}

/** Whether the server starts after the moves, or at least fails on a different fault. */
function removesFault(start: Start, simulation: SimulationResult): boolean {
  // The epoch files are repaired last, once the data is intact.
  if (simulation.serves || simulation.reason?.startsWith('data.epoch-')) return true
  const faultyFile = start.refusal?.file ? basename(start.refusal.file) : null
  return simulation.reason !== start.refusal?.code || simulation.file !== faultyFile
}

/** The moves lose what the start newly drops, and the zxids up to `targetZxid` that it does not reach. */
function outcomeOfMoves(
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

/** Also quarantines older snapshots that make the start fail, so that their loss is confirmed only once. */
async function includeOlderBadSnapshots(
  operation: MoveOperation,
  examination: Examination,
  work: ReadOptions,
): Promise<{ operation: MoveOperation; simulation: SimulationResult }> {
  const simulation = await simulate(examination, changesOf(operation), work)
  const isAnotherBadSnapshot = BAD_SNAPSHOT.has(examination.start.refusal?.code) && BAD_SNAPSHOT.has(simulation.reason)
  if (operation.kind !== 'quarantine' || !isAnotherBadSnapshot) return { operation, simulation }

  // A missing ACL is a fault of the loaded snapshot, whichever file the start was reading when it failed.
  const badSnapshotName = simulation.reason === 'data.acl-missing' ? simulation.snapshot : simulation.file
  if (badSnapshotName === null) return { operation, simulation }
  const nextSnapshot = join(examination.serverPaths.snapshots, badSnapshotName)
  if (operation.files.includes(nextSnapshot)) return { operation, simulation }
  return includeOlderBadSnapshots({ ...operation, files: [...operation.files, nextSnapshot] }, examination, work)
}

function changesOf(operation: MoveOperation): readonly FileChange[] {
  if (operation.kind === 'quarantine') return operation.files.map(removal)

  const changes: FileChange[] = []
  for (const { from, to } of operation.moves) {
    changes.push({ kind: 'put', target: to, source: from, own: false })
    const isReplacedByOtherMove = operation.moves.some((move) => move.to === from)
    if (!isReplacedByOtherMove) changes.push(removal(from))
  }
  return [...changes, ...operation.toQuarantine.map(removal)]
}

/** The zxid that a start must reach to lose nothing: the current one, and that of every quarantined snapshot. */
async function requiredZxid(operation: MoveOperation, examination: Examination): Promise<bigint> {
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

function sizeOf(file: string): string {
  const stat = lstatSync(file, { throwIfNoEntry: false })
  return stat === undefined || stat.isDirectory() ? 'directory' : `${stat.size} B`
}
