/*
 * Applies a repair. New files are written outside version-2, checked by a simulated start, and then swapped in
 * together (change/files/swap-files.ts).
 */

import { dirname, join } from 'node:path'
import type { AssertUnchanged } from '../../../change/files/change-lock.ts'
import { runningRefusalAt } from '../../../change/files/guard.ts'
import { prepareSwap } from '../../../change/files/prepare-swap.ts'
import { applySwap, removeLeftovers } from '../../../change/files/swap-files.ts'
import { type Bundle, UNDO_DIRECTORY, undoCommand } from '../../../change/files/undo-bundle.ts'
import { removeBundle } from '../../../change/files/undo-files.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import type { DataLocation } from '../../../datadir/resolve/input.ts'
import { SHORT_LOGS } from '../../../datadir/startup/log-refusals.ts'
import type { ServerPaths } from '../../../datadir/startup/server-paths.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Applied, type Check, LOSES_NOTHING, throwIfRefused } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { removeTree, rmdir } from '../../../support/owner/fs.ts'
import { highestIntactZxid } from '../doctor/checks/log-chain.ts'
import type { DoctorOptions } from '../doctor/doctor.ts'
import { type Examination, examine } from '../doctor/examine.ts'
import type { RepairPlan } from './plan.ts'
import { type SimulationResult, simulate } from './simulate.ts'
import { startChecks } from './start-checks.ts'

export interface ApplyOptions extends DoctorOptions {
  /** Receives the examinations before and after the repair, so that the caller need not repeat them. */
  onExamined?(examination: Examination, reaches: bigint | null): void
}

export const locationOf = ({ dir, snapshots, logs }: ServerPaths): DataLocation => ({ directory: dir, snapshots, logs })

/** The staging directory for new files. */
export function stagingDirectory(root: string): string {
  return join(root, UNDO_DIRECTORY, `.zkops-work-${process.pid}`)
}

/** Runs `work` with the staging directory, and removes it afterwards, together with those of killed runs. */
export async function withStaging<T>(root: string, work: (directory: string) => Promise<T>): Promise<T> {
  const directory = stagingDirectory(root)
  await removeLeftovers(dirname(directory))
  return work(directory).finally(async () => {
    await removeTree(directory)
    await rmdir(dirname(directory)).catch(() => {})
  })
}

/**
 * Stages the new files, simulates a start on them, and swaps them in. Throws `stopped.*` or `refused.*`; either nothing
 * has changed then, or the error explains how to resume or undo.
 */
export async function applyPlan(
  repairPlan: RepairPlan,
  examination: Examination,
  options: ApplyOptions,
  { unchanged: assertUnchanged, ...work }: ReadOptions & { readonly unchanged: AssertUnchanged },
): Promise<Applied> {
  const { serverPaths } = examination
  throwIfRefused(await runningRefusalAt(locationOf(serverPaths)))
  // The other members may have changed while the user confirmed a local repair, so they are checked again. The copy of
  // a remote member's files is changed directly after planning, and needs no second check.
  const objection = options.remote === undefined ? await repairPlan.stillSafe?.() : undefined
  if (objection !== undefined) {
    const hint = 'No changes were made. Retry when a quorum of the other members is in sync.'
    throw new ZkopsError(
      'refused.loss',
      `the state of the other members changed after the repair was planned: ${objection}`,
      { hint },
    )
  }

  const bundle = await withStaging(serverPaths.dataDir, async (directory) => {
    const changes = await repairPlan.stageChanges(directory)
    if (repairPlan.writes) {
      const why = whyRepairFails(repairPlan, examination, await simulate(examination, changes, work))
      if (why !== undefined) {
        throw new ZkopsError('refused.no-help', `after this repair, ${why}: no changes were made`, {
          hint: 'Run "zkops data doctor" to see the other faults, and try another remedy.',
        })
      }
    }
    return prepareSwap(serverPaths.dataDir, 'data repair', changes, options.signal, repairPlan.createdDirectory)
  })
  try {
    // The preparation may have taken a long time, so check again.
    throwIfRefused(await runningRefusalAt(locationOf(serverPaths)))
    await assertUnchanged()
  } catch (error) {
    await removeBundle(bundle)
    throw error
  }
  const applied = await finishBundle(bundle, repairPlan.reaches, options)
  return { ...applied, stepsDone: repairPlan.steps.length }
}

/** Judges the simulated start on the new files. Undefined if the repair achieves what its plan promises. */
function whyRepairFails(
  repairPlan: RepairPlan,
  examination: Examination,
  simulation: SimulationResult,
): string | undefined {
  // Epoch files and short logs are repaired last, so a start that fails on them does not count against this repair.
  const needsLaterRepair = simulation.reason?.startsWith('data.epoch-') || SHORT_LOGS.has(simulation.reason ?? '')
  if (!repairPlan.mustStartCleanly || needsLaterRepair) return undefined
  if (!simulation.serves) {
    return repairPlan.mayLeaveDamage ? undefined : `a server would still not start (${simulation.reason})`
  }
  if (simulation.losses.length > 0) return `startup would still discard transactions (${simulation.losses[0]!.why})`

  // Startup must replay every transaction except those that the user agreed to lose.
  const isLossless = repairPlan.loses === LOSES_NOTHING && !repairPlan.mustReachExactly
  const plannedZxid = isLossless ? highestIntactZxid(examination.start) : (repairPlan.reaches ?? 0n)
  const reachedZxid = simulation.lastZxid!
  const isAsPlanned = repairPlan.mustReachExactly ? reachedZxid === plannedZxid : reachedZxid >= plannedZxid
  return isAsPlanned ? undefined : `startup would reach ${hex64(reachedZxid)}, not ${hex64(plannedZxid)}`
}

/** Applies the remaining steps of a bundle and verifies the result. */
export async function finishBundle(bundle: Bundle, reaches: bigint | null, options: ApplyOptions): Promise<Applied> {
  const stepsDone = await applySwap(bundle)
  return {
    stepsDone,
    verified: await verifyStart(reaches, options),
    journal: bundle.directory,
    undo: undoCommand(bundle),
  }
}

/** Runs the doctor on the repaired files. */
export async function verifyStart(reaches: bigint | null, options: ApplyOptions): Promise<readonly Check[]> {
  // The peers of a remote member may be temporary copies, which no printed command could name, so they are omitted.
  const examination = await examine(options.remote === undefined ? options : { ...options, peers: [] })
  options.onExamined?.(examination, reaches)
  return startChecks(examination.result, reaches)
}
