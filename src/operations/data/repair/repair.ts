/*
 * data repair: applies a remedy that data doctor proposed.
 *
 * 1. The doctor examines the directory. An interrupted repair is finished before anything else.
 * 2. The remedy is selected by rank or code (default: the first that zkops can apply) and planned as file changes. A
 *    remedy that loses data is refused without consent to exactly that loss.
 * 3. New files are written outside version-2, and a start on them is simulated. The old files go into an undo bundle,
 *    the new ones are swapped in (apply.ts), and the doctor runs again.
 */

import { changeLockFor, type RunLocked } from '../../../change/files/change-lock.ts'
import type { OfflineChange } from '../../../change/files/guard.ts'
import { releaseFor } from '../../../config/release.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { blankError, isBlank } from '../../../datadir/resolve/blank.ts'
import { unknownRefusal } from '../../../datadir/resolve/layout-findings.ts'
import { findServerPaths } from '../../../datadir/startup/server-paths.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import { type Check, emptyPlan, idleChange, type Plan, refusal, refusedChange } from '../../../support/change.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import { isHarmless } from '../doctor/checks/harmless.ts'
import { type DoctorResult, remainingError, withPorts } from '../doctor/doctor.ts'
import { type Examination, examine, withLogDir } from '../doctor/examine.ts'
import type { Proposal, RepairOperation } from '../doctor/remedies/remedy.ts'
import { planEpochRepair, type RunningMembers } from '../epoch/repair.ts'
import { type ApplyOptions, locationOf, verifyStart } from './apply.ts'
import { choose, truncationInPlaceOf } from './choose.ts'
import type { EnsembleProof } from './ensemble-proof.ts'
import { planOperation } from './plan-operation.ts'
import { planResumption } from './plan-resumption.ts'
import { baseOf, commandOf, planWithConsent } from './remedy-change.ts'
import { planSeed } from './seed.ts'

export interface RepairOptions extends ApplyOptions {
  /** Selects a remedy by its rank, starting at 1. */
  readonly plan?: number | undefined
  /** Selects a remedy by its code. */
  readonly remedy?: string | undefined
  readonly acceptLoss: boolean
  /** Checks that the rest of the ensemble has the data. Without this check, discarded data counts as lost. */
  readonly proof?: EnsembleProof | undefined
  /** The running ensemble to query for that check. */
  readonly live?: FoundTarget | undefined
  /** Whether the other members serve, if the caller has already observed them. */
  readonly othersServe?: boolean | undefined
}

export interface RepairChange {
  readonly change: OfflineChange
  /** The text that the user must type to accept the loss; null if nothing is lost. */
  readonly typed: string | null
}

/** Throws `usage` for a remedy that was not proposed, and `input.*`. */
export async function planRepair(request: RepairOptions): Promise<RepairChange> {
  const change = await planChange(request)
  return { change, typed: change.typed ?? null }
}

async function planChange(request: RepairOptions): Promise<OfflineChange> {
  const options = withLogDir(request)
  const { dataDir, snapshots, logs } = findServerPaths(options, releaseFor(options.server))
  const runLocked = await changeLockFor(dataDir, [snapshots, logs])
  const examination = await examine(options)
  options.onExamined?.(examination, null)
  const resumption = await planResumption(examination, options)
  if (resumption !== undefined) return { ...resumption, apply: () => runLocked(resumption.apply) }

  const noRepair = emptyPlan('data repair', baseOf(examination, null, null))
  const layoutRefusal = unknownRefusal(examination.unknowns)
  if (layoutRefusal !== undefined) return refusedChange(noRepair, layoutRefusal)

  const proposal = await chooseForEnsemble(examination, options)
  if (proposal === undefined) {
    if (isBlank(options.layout)) throw blankError(options.dir)
    return planWithoutRemedy(noRepair, examination, options)
  }
  if (proposal.operation === null) {
    const faults = examination.result.findings.filter((finding) => !isHarmless(finding))
    return refusedChange(noRepair, refusal('other-command', otherCommandText(proposal, examination, options)), faults)
  }

  return planRemedy(proposal, proposal.operation, examination, options, runLocked)
}

/** A resync needs a leader, so without one the default is the repair that keeps the records before the damage. */
async function chooseForEnsemble(examination: Examination, options: RepairOptions): Promise<Proposal | undefined> {
  const { live, othersServe, signal } = options
  const proposal = choose(examination, options)
  const truncation = truncationInPlaceOf(proposal, examination.proposals, options)
  if (truncation === undefined || live === undefined) return proposal
  const { hasLeader } = await import('./ensemble-proof.ts')
  return (othersServe ?? (await hasLeader(live, signal))) ? proposal : truncation
}

/** Epoch repairs and seeds are also commands of their own, whose planners handle the consent. */
async function planRemedy(
  proposal: Proposal,
  operation: RepairOperation,
  examination: Examination,
  options: RepairOptions,
  runLocked: RunLocked,
): Promise<OfflineChange> {
  const { serverPaths, settings } = examination
  const { juteMaxbuffer } = settings
  const work: ReadOptions = { juteMaxbuffer, signal: options.signal, progress: options.progress }
  const location = locationOf(serverPaths)
  if (operation.kind === 'epochs') {
    const { directories, logDirs } = operation
    const { live, acceptLoss } = options
    const running = await queryRunningMembers(live, examination, work)
    const consent = { acceptLoss, running, command: commandOf(proposal, options) }
    // With --member, the repair works on a local copy of the member's files.
    const copy = options.remote === undefined ? undefined : location
    const change = await planEpochRepair({ ...work, ...consent, directories, logDirs, copy, firstOnly: true })
    return withStartVerified(change, options)
  }
  if (operation.kind === 'seed') {
    const { zookeeper } = operation
    const change = await planSeed({ ...work, location, zookeeper, acceptLoss: options.acceptLoss })
    return withStartVerified(change, options)
  }
  const repairPlan = await planOperation(operation, examination, work, options)
  return planWithConsent(proposal, repairPlan, examination, options, { ...work, runLocked })
}

/** The change verifies only its own files, but a repair succeeds only if no other fault remains. */
function withStartVerified(change: OfflineChange, options: RepairOptions): OfflineChange {
  return {
    ...change,
    async apply() {
      const applied = await change.apply()
      const startChecks = await verifyStart(null, options)
      const isSuperseded = ({ check, ok }: Check): boolean =>
        ok === true && startChecks.some((startCheck) => startCheck.check === check)
      return { ...applied, verified: [...applied.verified.filter((check) => !isSuperseded(check)), ...startChecks] }
    },
  }
}

async function queryRunningMembers(
  live: FoundTarget | undefined,
  examination: Examination,
  work: ReadOptions,
): Promise<RunningMembers | undefined> {
  if (live === undefined) return undefined
  const { runningMembers } = await import('./ensemble-proof.ts')
  return runningMembers(live, examination, work)
}

/** Without a remedy, the repair succeeds only if there is no error either. */
async function planWithoutRemedy(
  noRepair: Plan,
  examination: Examination,
  options: RepairOptions,
): Promise<OfflineChange> {
  // A repair with --member goes on to start the server, and reports why that fails.
  const isLocal = options.remote === undefined
  const result = isLocal ? await withPorts(examination, { signal: options.signal }) : examination.result
  const { findings } = result
  const error = remainingError(result)
  if (error === undefined) return idleChange(noRepair, isLocal ? [...findings, noRepairFinding(result)] : findings)
  return refusedChange(noRepair, refusal('no-help', `data repair has no remedy for ${error.code}`), findings)
}

/**
 * Explains a remedy that this command cannot apply. If that is only to copy the files, the text adds what to do next.
 */
function otherCommandText(proposal: Proposal, { proposals }: Examination, options: RepairOptions): string {
  const { kind, loses, command, why } = proposal
  if (kind === 'doctor') return `the remedy is manual work (${why}). To simulate its result, run: ${command}`
  if (kind !== 'copy') return `the remedy is another command, which loses ${loses}. Run: ${command} (${why})`
  const repair = proposals.find(({ operation }) => operation !== null)
  const next =
    repair === undefined
      ? 'follow the remedy of the finding, or restore a backup (zkops help restore)'
      : `to see what a repair loses, run: ${commandOf(repair, options)}`
  return `no repair is known to keep all data. Save the files with "${command}". Then ${next}`
}

function noRepairFinding({ ports }: DoctorResult): Finding {
  const limit = ports.unchecked === null ? '' : `; the ports were not checked (${ports.unchecked})`
  const remedy = 'If the server does not start, pass its log to "zkops diagnose LOG".'
  return makeFinding('data.no-repair', 'info', `no repair applies to the files${limit}`, { remedy })
}
