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
import type { Examination } from '../doctor/doctor.ts'
import { isShort } from '../doctor/proposals.ts'
import type { RepairOperation } from '../doctor/remedy.ts'
import { type SimulationResult, simulate } from './apply.ts'
import { quarantinedZxids } from './named-zxids.ts'
import { lossOf, movingPlan, quarantineStep, type RepairPlan, refusedPlan, removal } from './plan.ts'

type MoveOperation = RepairOperation & { readonly kind: 'quarantine' | 'rename' }

const BAD_SNAPSHOT: ReadonlySet<unknown> = new Set(['data.snapshot-refused', 'data.acl-missing'])

/** Simulates a start with the files moved, to determine the effect in advance. */
export async function planMoves(
  given: MoveOperation,
  examination: Examination,
  work: ReadOptions,
): Promise<RepairPlan> {
  const { operation, after } = await includeOlderBadSnapshots(given, examination, work)
  const renames = operation.kind === 'rename' ? operation.moves : []
  const taken = renames.find(({ to }) => existsSync(to) && !renames.some(({ from }) => from === to))
  if (taken !== undefined) return refusedPlan(refusal('target-exists', `${taken.to} already exists`), LOSES_NOTHING)

  const wanted = await requiredZxid(operation, examination)
  const toQuarantine = operation.kind === 'quarantine' ? operation.files : operation.toQuarantine
  const renameSteps = renames.map(({ from, to }) => reversibleStep('rename', from, `to ${to}`))
  const steps = [...renameSteps, ...toQuarantine.map((file) => quarantineStep(file, sizeOf(file)))]
  const common = movingPlan(steps, changesOf(operation))
  // Files without data may be quarantined even if that alone does not fix the start.
  const areAllEmpty =
    operation.kind === 'quarantine' && operation.files.every((file) => isShort({ file }) || isDirectorySync(file))
  if (!removesFault(examination.start, after) && !areAllEmpty) {
    const where = after.file === null ? '' : ` (${after.file})`
    const why = `a server would still not start after this repair: ${after.reason}${where}`
    return { ...common, refused: refusal('no-help', why, { reason: after.reason, file: after.file }) }
  }
  // Another fault prevents the start. It is reported after the repair.
  if (!after.serves) {
    const uncounted = `transactions that cannot be checked until ${after.reason} is repaired`
    return areAllEmpty ? common : { ...common, loses: { ...LOSES_NOTHING, uncounted } }
  }
  return { ...common, ...outcomeOfMoves(examination.result.loss, after, wanted) }
}

/** Whether the server starts after the moves, or at least fails on a different fault. */
function removesFault(start: Start, after: SimulationResult): boolean {
  // The epoch files are repaired last, once the data is intact.
  if (after.serves || after.reason?.startsWith('data.epoch-')) return true
  const faultyFile = start.refusal?.file ? basename(start.refusal.file) : null
  return after.reason !== start.refusal?.code || after.file !== faultyFile
}

/** The moves lose what the start newly drops, and the zxids up to `wanted` that it does not reach. */
function outcomeOfMoves(
  before: readonly Loss[],
  after: SimulationResult,
  wanted: bigint,
): Pick<RepairPlan, 'loses' | 'reaches' | 'leavesGap' | 'mustStartCleanly'> {
  const last = after.lastZxid ?? wanted
  const isNew = (loss: Loss) =>
    !before.some((known) => known.firstZxid === loss.firstZxid && known.lastZxid === loss.lastZxid)
  const added = after.losses.filter(isNew)
  const lossBounds = added.flatMap(({ firstZxid, lastZxid }) => (firstZxid === null ? [] : [firstZxid, lastZxid!]))
  const unreachedRange = last < wanted ? [last + 1n, wanted] : []
  const lostZxids = [...lossBounds, ...unreachedRange].sort(ascending)
  const lossless = lostZxids.length === 0 && added.length === 0
  const loses = lossless ? LOSES_NOTHING : lossOf(lostZxids[0] ?? 0n, lostZxids.at(-1) ?? wanted)
  return {
    loses,
    reaches: after.lastZxid,
    leavesGap: after.losses.some(({ firstZxid }) => firstZxid === null || firstZxid <= last),
    mustStartCleanly: lossless && after.losses.length === 0,
  }
}

/** Also quarantines older snapshots that make the start fail, so that their loss is confirmed only once. */
async function includeOlderBadSnapshots(
  operation: MoveOperation,
  examination: Examination,
  work: ReadOptions,
): Promise<{ operation: MoveOperation; after: SimulationResult }> {
  const after = await simulate(examination, changesOf(operation), work)
  const name = after.reason === 'data.acl-missing' ? after.snapshot : after.file
  const next = join(examination.serverPaths.snapshots, name ?? '')
  const isAnotherBadSnapshot = [examination.start.refusal?.code, after.reason].every((code) => BAD_SNAPSHOT.has(code))
  if (operation.kind !== 'quarantine' || !isAnotherBadSnapshot) return { operation, after }
  if (name === null || operation.files.includes(next)) return { operation, after }
  return includeOlderBadSnapshots({ ...operation, files: [...operation.files, next] }, examination, work)
}

function changesOf(operation: MoveOperation): readonly FileChange[] {
  if (operation.kind === 'quarantine') return operation.files.map(removal)
  return [
    ...operation.moves.flatMap(({ from, to }): FileChange[] => [
      { kind: 'put', target: to, source: from, own: false },
      // A file that is the destination of another move is replaced, not removed.
      ...(operation.moves.some((move) => move.to === from) ? [] : [removal(from)]),
    ]),
    ...operation.toQuarantine.map(removal),
  ]
}

/** The zxid that a start must reach to lose nothing: the current one, and that of every quarantined snapshot. */
async function requiredZxid(operation: MoveOperation, examination: Examination): Promise<bigint> {
  const { start } = examination
  // A member that fails the epoch check has loaded its data by then.
  const currentZxid = maxOf(0n, start.lastZxid ?? (start.epochs && start.replayed?.lastZxid) ?? 0n)
  if (operation.kind === 'rename') {
    return operation.moves.some(({ from }) => from === start.picked?.snapshot?.file) ? 0n : currentZxid
  }
  const moved = snapshotFilesIn(start.listings.snapshots).filter(({ file }) => operation.files.includes(file))
  const isLoadedSnapshotMoved = moved.some(
    ({ file }) => file === start.picked?.snapshot?.file && start.refusal === null,
  )
  if (isLoadedSnapshotMoved) return 0n
  const zxids = [...moved.map(({ nameZxid }) => nameZxid), ...(await quarantinedZxids(examination))]
  return zxids.reduce(maxOf, currentZxid)
}

function sizeOf(file: string): string {
  const stat = lstatSync(file, { throwIfNoEntry: false })
  return stat === undefined || stat.isDirectory() ? 'directory' : `${stat.size} B`
}
