/*
 * Applies a planned membership change:
 *
 * 1. Under the locks, the state that the plan is based on is checked again. Directories with secrets are closed to
 *    other users, and with --install, the joiners are started.
 * 2. Before each step, joiners are verified to be in sync by reading the newly written lock znode from them, and the
 *    preflight runs again.
 * 3. Each request is conditional on the version that the previous one produced. It is complete when the configuration
 *    that is read back matches the target.
 * 4. The result is verified, the removed servers are stopped if that was requested, and the journal is closed.
 *
 * After an interruption, the journal and the configuration show which steps were done (resume.ts).
 */

import { requireLock } from '../../../change/ensemble/held-lock.ts'
import { type Journal, progressOf } from '../../../change/ensemble/journal.ts'
import { LOCK_PATH } from '../../../change/ensemble/lock-znode.ts'
import { type ChangeStep, type OnlineChange, type Run, runChange } from '../../../change/ensemble/runner.ts'
import { portableFlags } from '../../../change/ensemble/unfinished.ts'
import { changeStepOf, type Phase } from '../../../change/install/job.ts'
import { selectingFlags } from '../../../config/inventory/target.ts'
import { ensembleName } from '../../../ensemble/identity.ts'
import { cutOffError, isCutOff } from '../../../ensemble/outage.ts'
import { idOf, type ObservedMember } from '../../../net/observe/model.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Applied, Check, Plan, PlanBase } from '../../../support/change.ts'
import { type ErrorCode, errorKind, isKind, ZkopsError } from '../../../support/errors.ts'
import { noProgress } from '../../../support/progress.ts'
import type { SecretJudgement } from '../checks/secrets.ts'
import type { Joining } from '../install/install.ts'
import { entriesOf } from '../observe/current-state.ts'
import { type CommittedConfig, type JoinerObservation, observeAgain, readCommittedConfig } from '../observe/observe.ts'
import type { ReconfigJournal } from '../plan/plan.ts'
import type { CompletedUndo } from '../plan/undo-request.ts'
import { verifyReconfig } from '../verify/verify.ts'
import { addressesAfter } from './addresses-after.ts'
import { type GateContext, joinersReady, requirePreflight } from './gates.ts'
import { request, versionChangedError } from './request.ts'
import { type MembershipStep, ofKind, planOf, type StepOf, settledNumbers, stepsOf } from './steps.ts'
import type { Stop } from './stop-plan.ts'
import { stopRemoved } from './stop-removed.ts'

export interface ReconfigWork<Base extends PlanBase = PlanBase> extends GateContext, Omit<CompletedUndo, 'undo'> {
  /** The plan, apart from its steps (steps.ts). */
  readonly draft: Omit<Plan<Base>, 'id' | 'steps'>
  readonly committed: CommittedConfig
  /** The members that the whole change removes. */
  readonly leaving: readonly ObservedMember[]
  readonly stops: readonly Stop[]
  /** Undefined if no request is left. */
  readonly secrets?: SecretJudgement
  readonly joining?: Omit<Joining, 'after'> & { readonly after: readonly Phase[] }
  /** Without --install, the phases that record containers in the inventory. */
  readonly record?: readonly Phase[]
  /** The journal being resumed, and the number of completed requests. */
  readonly resumed: { readonly journal: Journal; readonly done: number } | null
}

/** Throws `refused.*` if nothing was changed, and `stopped.*` if the change is incomplete. */
export function applyReconfig(work: ReconfigWork): Promise<Applied> {
  const { seen, requests, committed, accept, stops, resumed, signal } = work
  const plan = planOf(work)
  const steps = stepsOf(work)
  const storedRequests = requests.map(({ to, ...parts }) => ({ ...parts, to: entriesOf(to) }))
  const journalData = { accept, steps: storedRequests, stop: stops.length > 0, install: work.joining?.record }
  const settledSteps = resumed === null ? [] : settledNumbers(resumed.journal, resumed.done)
  // A step that the interrupted run settled does not count as done if this run repeats it.
  const doneNumbers = settledSteps.filter((n) => !steps.some((step) => step.n === n))
  const change: OnlineChange<ReconfigJournal> = {
    head: {
      kind: 'reconfig',
      ...ensembleName(seen.target, seen.sessions.addresses),
      flags: portableFlags(selectingFlags(seen.target)),
      hasUndoCommand: true,
      plan,
      data: journalData,
    },
    resumed:
      resumed === null ? null : { journal: resumed.journal, done: doneNumbers, changed: settledSteps.length > 0 },
    signal,
    withLock: (run) =>
      seen.sessions.with(async (session) => {
        const lock = await requireLock(session, plan.kind)
        const currentConfig = await readCommittedConfig(session)
        if (currentConfig?.version !== committed.version) {
          throw versionChangedError(currentConfig ?? committed, committed.version)
        }
        return run(lock)
      }),
  }
  return runChange(change, (run) => runSteps(work, steps, run))
}

const NO_LOCK_CHECK: Check = {
  check: 'PRE9 lock in the ensemble',
  ok: null,
  detail: `${LOCK_PATH} cannot be created, so only the local lock was held: changes from other hosts were not blocked`,
}

async function runSteps(work: ReconfigWork, steps: readonly MembershipStep[], run: Run): Promise<Applied> {
  const { seen, resumed, signal } = work
  const { journal, lock } = run
  await runPhases(ofKind(steps, 'install'), work, run)
  const { committed, joined } = await runRequests(ofKind(steps, 'request'), work, run)

  const postChecks = await verifyReconfig(committed, {
    target: seen.target,
    sessions: seen.sessions,
    addresses: addressesAfter(committed, seen, joined),
    signal,
    removed: work.leaving,
    forgetsRemoved: Boolean(work.record?.length),
    stopping: work.stops.length > 0,
    updatesInventory: work.joining !== undefined,
    down: new Set(seen.overview.members.filter(({ answer }) => answer === null).map((member) => idOf(member)!)),
  })

  const doneNumbers = resumed === null ? new Set<number>() : progressOf(resumed.journal).done
  const stops = await stopRemoved(ofKind(steps, 'stop'), postChecks, { seen, run, done: doneNumbers, signal })
  const lockChecks = lock.session === null ? [NO_LOCK_CHECK] : []
  const checks = [...lockChecks, ...postChecks, ...stops.verified]
  const result = { verified: checks, journal: journal.file, undo: work.draft.undo }
  const recordSteps = ofKind(steps, 'record')
  const { open: stopsLeft, stopped } = stops
  // `stopped` means that the change halted while stopping the removed servers, so the journal stays open.
  if (stopped !== undefined) return { stepsDone: steps.length - stopsLeft - recordSteps.length, ...result, stopped }
  await runPhases(recordSteps, work, run)
  await journal.end('done', `version ${hex64(committed.version)}`)
  return { stepsDone: steps.length, ...result }
}

/** Throws `stopped.*` if a phase fails. */
async function runPhases(steps: readonly StepOf<'install' | 'record'>[], work: ReconfigWork, run: Run): Promise<void> {
  const halt = await run.steps(
    steps.map(({ phase, n }) => ({ ...changeStepOf(phase, n, work.joining?.progress ?? noProgress), unlocked: true })),
  )
  if (halt !== null) throw stoppedError(halt.error, stepsDoneText(steps[halt.index]!))
}

/** Returns the last configuration and the servers that joined. Throws `stopped.*` if a request fails. */
async function runRequests(
  steps: readonly StepOf<'request'>[],
  work: ReconfigWork,
  run: Run,
): Promise<{ readonly committed: CommittedConfig; readonly joined: readonly JoinerObservation[] }> {
  const { seen, signal } = work
  const observe = () => observeAgain(seen, signal)
  const context = { sessions: seen.sessions, observe, signal }
  let { committed } = work
  const joined: JoinerObservation[] = []
  const changeStep = ({ n, shown, request: step }: StepOf<'request'>): ChangeStep => ({
    n,
    async gate() {
      const joiners = await joinersReady(work, step, committed, run.lock.session)
      await requirePreflight(work, { committed, path: [step.to], joiners }, joined)
      joined.push(...joiners)
      return {
        n,
        detail: shown.detail,
        evidence: { version: committed.version },
        atomic: true,
        async run() {
          committed = await request(step, committed.version, context)
          return { version: committed.version }
        },
      }
    },
  })
  // `halt` is null if all steps succeeded, and otherwise describes the failure.
  const halt = await run.steps(steps.map(changeStep))
  if (halt === null) return { committed, joined }

  const cutOff = isKind(halt.error, 'server') && isCutOff(await observe())
  const error = cutOff ? cutOffError() : halt.error
  if (!['refused', 'server'].includes(errorKind(error.code))) throw error
  // `halt.step` is set if the step had begun. After a server error, its request may or may not have been committed.
  const isUndecided = isKind(error, 'server') && halt.step !== undefined
  const progressText = isUndecided ? `the outcome of step ${halt.step} is unknown` : stepsDoneText(steps[halt.index]!)
  throw stoppedError(error, progressText)
}

function stepsDoneText({ n }: MembershipStep): string {
  const doneCount = Math.max(0, n - 1)
  return `${doneCount} ${doneCount === 1 ? 'step was' : 'steps were'} already done`
}

/** Converts the error `KIND.NAME` into `stopped.NAME`, and adds the progress and the commands to resume or abort. */
function stoppedError(error: ZkopsError, progressText: string): ZkopsError {
  const { code, message, hint } = error
  const resumeHint = `To continue, run "zkops reconfig resume". To abort, run "zkops reconfig abort".`
  const details = { hint: hint === undefined ? resumeHint : `${hint} ${resumeHint}`, cause: error }
  return new ZkopsError(
    `stopped${code.slice(errorKind(code).length)}` as ErrorCode,
    `${message}; ${progressText}`,
    details,
  )
}
