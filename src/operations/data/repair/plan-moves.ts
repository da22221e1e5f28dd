/* Remedies that only move files: into quarantine, or to their correct name or directory. */

import { existsSync, lstatSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { FileChange } from '../../../change/files/prepare-swap.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { isDirectorySync } from '../../../datadir/startup/listing.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import { LOSES_NOTHING, refusal, reversibleStep } from '../../../support/change.ts'
import { isShort } from '../doctor/checks/log-chain.ts'
import type { Examination } from '../doctor/examine.ts'
import type { RepairOperation } from '../doctor/remedies/remedy.ts'
import { outcomeOfMoves, requiredZxid } from './move-loss.ts'
import { movingPlan, quarantineStep, type RepairPlan, refusedPlan, removal } from './plan.ts'
import { type SimulationResult, simulate } from './simulate.ts'

export type MoveOperation = RepairOperation & { readonly kind: 'quarantine' | 'rename' }

const BAD_SNAPSHOT: ReadonlySet<unknown> = new Set(['data.snapshot-refused', 'data.acl-missing'])

/** Simulates a start with the files moved, to determine the effect in advance. */
export async function planMoves(
  proposedOperation: MoveOperation,
  examination: Examination,
  work: ReadOptions,
): Promise<RepairPlan> {
  const { operation, simulation } = await includeOlderBadSnapshots(proposedOperation, examination, work)
  const blockedRename = findBlockedRename(operation)
  if (blockedRename !== undefined) {
    return refusedPlan(refusal('target-exists', `${blockedRename.to} already exists`), LOSES_NOTHING)
  }

  const targetZxid = await requiredZxid(operation, examination)
  const plan = movingPlan(stepsOf(operation), changesOf(operation))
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

/** An existing destination blocks a rename, unless that file is itself renamed. */
function findBlockedRename(operation: MoveOperation): { readonly to: string } | undefined {
  if (operation.kind === 'quarantine') return undefined
  const sources = operation.moves.map(({ from }) => from)
  return operation.moves.find(({ to }) => existsSync(to) && !sources.includes(to))
}

function stepsOf(operation: MoveOperation): RepairPlan['steps'] {
  const toQuarantineStep = (file: string) => quarantineStep(file, sizeOf(file))
  if (operation.kind === 'quarantine') return operation.files.map(toQuarantineStep)
  const renameSteps = operation.moves.map(({ from, to }) => reversibleStep('rename', from, `to ${to}`))
  return [...renameSteps, ...operation.toQuarantine.map(toQuarantineStep)]
}

/** Whether the server starts after the moves, or at least fails on a different fault. */
function removesFault(start: Start, simulation: SimulationResult): boolean {
  // The epoch files are repaired last, once the data is intact.
  if (simulation.serves || simulation.reason?.startsWith('data.epoch-')) return true
  const faultyFile = start.refusal?.file ? basename(start.refusal.file) : null
  return simulation.reason !== start.refusal?.code || simulation.file !== faultyFile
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

function sizeOf(file: string): string {
  const stat = lstatSync(file, { throwIfNoEntry: false })
  return stat === undefined || stat.isDirectory() ? 'directory' : `${stat.size} B`
}
