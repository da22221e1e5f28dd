/*
 * Applies a repair. New files are written outside version-2, checked by a simulated start, and then swapped in
 * together (change/files/swap-files.ts).
 */
import { mkdir, rm, rmdir, symlink, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import type { AssertUnchanged } from '../../../change/files/change-lock.ts'
import { runningRefusalAt } from '../../../change/files/guard.ts'
import { type FileChange, prepareSwap } from '../../../change/files/prepare-swap.ts'
import { applySwap, removeLeftovers } from '../../../change/files/swap-files.ts'
import { type Bundle, UNDO_DIRECTORY, undoCommand } from '../../../change/files/undo-bundle.ts'
import { removeBundle } from '../../../change/files/undo-files.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import type { DataLocation } from '../../../datadir/resolve/input.ts'
import { listDirectory } from '../../../datadir/startup/listing.ts'
import { SHORT_LOGS } from '../../../datadir/startup/log-refusals.ts'
import { type Loss, lossesOf } from '../../../datadir/startup/loss.ts'
import { predictStart } from '../../../datadir/startup/predict.ts'
import type { ServerPaths } from '../../../datadir/startup/server-paths.ts'
import { temporaryDirectory, temporaryError } from '../../../io/temporary-directory.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Applied, type Check, LOSES_NOTHING, throwIfRefused } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { warningChecks } from '../access-check.ts'
import { type DoctorOptions, type Examination, examine, remainingError } from '../doctor/doctor.ts'
import { highestIntactZxid } from '../doctor/proposals.ts'
import type { RepairPlan } from './plan.ts'

export interface SimulationResult {
  readonly serves: boolean
  /** The finding code and the file that prevent the start. */
  readonly reason: string | null
  readonly file: string | null
  /** The file name of the loaded snapshot. */
  readonly snapshot: string | null
  readonly lastZxid: bigint | null
  readonly nodes: number
  readonly losses: readonly Loss[]
}

/** Simulates a start on the repaired directory, which is staged as a temporary directory of symbolic links. */
export async function simulate(
  { serverPaths, settings }: Pick<Examination, 'serverPaths' | 'settings'>,
  changes: readonly FileChange[],
  { signal, progress }: ReadOptions,
): Promise<SimulationResult> {
  const stage = await temporaryDirectory('zkops-repair-')
  try {
    const snapshots = join(stage.directory, 'data/version-2')
    const hasSeparateLogDir = serverPaths.logs !== serverPaths.snapshots
    const logs = hasSeparateLogDir ? join(stage.directory, 'logs/version-2') : snapshots
    try {
      await stageDirectory(serverPaths.snapshots, snapshots, changes)
      if (hasSeparateLogDir) await stageDirectory(serverPaths.logs, logs, changes)
    } catch (error) {
      throw temporaryError(error)
    }
    const judgeOptions = { settings, signal, progress }
    const start = await predictStart({ ...serverPaths, dataDir: dirname(snapshots), snapshots, logs }, judgeOptions)
    const losses = await lossesOf(start, judgeOptions)
    return {
      serves: start.refusal === null,
      reason: start.refusal?.code ?? null,
      file: start.refusal?.file === undefined ? null : basename(start.refusal.file),
      snapshot: start.picked?.snapshot ? basename(start.picked.snapshot.file) : null,
      lastZxid: start.lastZxid,
      nodes: start.tree.counts().nodes + 1,
      losses,
    }
  } finally {
    await stage.remove()
  }
}

async function stageDirectory(directory: string, stage: string, changes: readonly FileChange[]): Promise<void> {
  const { names, state } = listDirectory(directory)
  // A missing directory stays missing in the staged copy, and an unlistable one appears empty, as it would to a server.
  await mkdir(state === 'there' ? stage : dirname(stage), { recursive: true })
  const own = changes.filter(({ target }) => dirname(resolve(target)) === resolve(directory))
  const changed = new Set(own.map(({ target }) => basename(target)))
  for (const name of names ?? []) {
    if (!changed.has(name)) await symlink(resolve(directory, name), join(stage, name))
  }
  for (const change of own) {
    const to = join(stage, basename(change.target))
    if (change.kind === 'put') await symlink(resolve(change.source), to)
    if (change.kind === 'write') await writeFile(to, change.bytes)
  }
}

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
    await rm(directory, { recursive: true, force: true })
    await rmdir(dirname(directory)).catch(() => {})
  })
}

/** Throws `stopped.*` or `refused.*`. Either nothing has changed, or the error explains how to resume or undo. */
export async function applyPlan(
  repairPlan: RepairPlan,
  examination: Examination,
  options: ApplyOptions,
  { unchanged, ...work }: ReadOptions & { readonly unchanged: AssertUnchanged },
): Promise<Applied> {
  const { serverPaths } = examination
  throwIfRefused(await runningRefusalAt(locationOf(serverPaths)))
  // A member's copy is changed directly after its plan, with no confirmation in between.
  const unsafe = options.remote === undefined ? await repairPlan.stillSafe?.() : undefined
  if (unsafe !== undefined) {
    const hint = 'No changes were made. Retry when a quorum of the other members is in sync.'
    throw new ZkopsError(
      'refused.loss',
      `the state of the other members changed after the repair was planned: ${unsafe}`,
      { hint },
    )
  }

  const bundle = await withStaging(serverPaths.dataDir, async (directory) => {
    const changes = await repairPlan.stageChanges(directory)
    if (repairPlan.writes) {
      const why = whyRepairFails(repairPlan, examination, await simulate(examination, changes, work))
      if (why !== undefined) {
        throw new ZkopsError('refused.no-help', `after this repair, ${why}: no changes were made`, {
          hint: 'Run zkops data doctor to see the other faults, and try another remedy.',
        })
      }
    }
    return prepareSwap(serverPaths.dataDir, 'data repair', changes, options.signal)
  })
  try {
    // The preparation may have taken a long time, so check again.
    throwIfRefused(await runningRefusalAt(locationOf(serverPaths)))
    await unchanged()
  } catch (error) {
    await removeBundle(bundle)
    throw error
  }
  const applied = await finishBundle(bundle, repairPlan.reaches, options)
  return { ...applied, stepsDone: repairPlan.steps.length }
}

/** Judges the simulated start on the new files. Undefined if the repair achieves what its plan promises. */
function whyRepairFails(repairPlan: RepairPlan, examination: Examination, after: SimulationResult): string | undefined {
  // Epoch files and short logs are repaired last, once the data is intact.
  const needsLaterRepair = after.reason?.startsWith('data.epoch-') || SHORT_LOGS.has(after.reason ?? '')
  if (!repairPlan.mustStartCleanly || needsLaterRepair) return undefined
  if (!after.serves) return repairPlan.mayLeaveDamage ? undefined : `a server would still not start (${after.reason})`
  if (after.losses.length > 0) return `startup would still discard transactions (${after.losses[0]!.why})`

  // Startup must replay every transaction except those that the user agreed to lose.
  const lossless = repairPlan.loses === LOSES_NOTHING && !repairPlan.mustReachExactly
  const wanted = lossless ? highestIntactZxid(examination.start) : (repairPlan.reaches ?? 0n)
  const reached = after.lastZxid!
  const isAsPlanned = repairPlan.mustReachExactly ? reached === wanted : reached >= wanted
  return isAsPlanned ? undefined : `startup would reach ${hex64(reached)}, not ${hex64(wanted)}`
}

/** Applies the remaining steps of a bundle and verifies the result. */
export async function finishBundle(bundle: Bundle, reaches: bigint | null, options: ApplyOptions): Promise<Applied> {
  const stepsDone = await applySwap(bundle)
  // The peers of a member's copy may be temporary copies too, which no printed command could name.
  const examination = await examine(options.remote === undefined ? options : { ...options, peers: [] })
  options.onExamined?.(examination, reaches)
  return {
    stepsDone,
    verified: startChecks(examination.result, reaches),
    journal: bundle.directory,
    undo: undoCommand(bundle),
  }
}

/** Whether a server starts, reaches the zxid `reaches` and drops nothing. */
export function startChecks(result: Examination['result'], reaches: bigint | null): readonly Check[] {
  return [...checksOf(result, reaches), ...warningChecks(result.findings)]
}

function checksOf(result: Examination['result'], reaches: bigint | null): readonly Check[] {
  const { prediction, loss, remedies } = result
  const { server, role, outcome, message, lastZxid, nodes } = prediction
  const next = remedies[0] === undefined ? '' : `; next: ${remedies[0].command}`
  if (outcome !== 'serves') {
    return [{ check: 'the next start', ok: false, detail: `${server} does not start yet: ${message}${next}` }]
  }

  const tree = nodes === null ? '' : ` with ${nodes} znodes`
  // A member without data has the zxid 0, or -1 with db.autocreate=false.
  const empty = role === 'quorum' && lastZxid !== null && BigInt.asIntN(64, lastZxid) <= 0n
  const detail = empty
    ? `${role}, starts without data and waits for a full copy from the leader`
    : `${server}, ${role}, serves at ${hex64(lastZxid ?? 0n)}${tree}`
  const reached = reaches === null || (lastZxid !== null && lastZxid >= reaches)
  const error = loss.length > 0 ? undefined : remainingError(result)
  return [
    { check: 'the next start', ok: reached && error === undefined, detail: error ? `${error.message}${next}` : detail },
    { check: 'what it drops', ok: loss.length === 0, detail: loss.length === 0 ? 'nothing' : `${loss[0]!.why}${next}` },
  ]
}
