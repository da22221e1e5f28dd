/*
 * Applies a rolling restart, one member at a time:
 *
 * 0. A roll that began in a maintenance window continues only within one.
 * 1. The ensemble is polled again to find the leader. Members that are not ready go first, and the leader goes last.
 * 2. The gates (gates.ts) must open within a few seconds, or the roll stops. The preflight runs again.
 * 3. The member is restarted and awaited (step.ts), and what worked on it before must work again (baseline.ts). During
 *    a step, only that step may cause a change of leader.
 * 4. A pause lets clients reconnect before the next restart.
 * 5. In a roll with several phases, each phase is completed on all members before the next begins.
 *
 * No second member is touched while one is down. Anything unexpected stops the roll, and the journal records the
 * completed steps. A member that fails with a new file is rolled back (failure.ts).
 */

import { unfinishedJournals } from '../../change/ensemble/find.ts'
import { isInProgress, type OpenJournal, resumeJournal } from '../../change/ensemble/journal.ts'
import { withOptionalLock } from '../../change/ensemble/lock-znode.ts'
import { requireWindowOpen } from '../../change/ensemble/maintenance.ts'
import { type OnlineChange, type Run, runChange, type StepAction } from '../../change/ensemble/runner.ts'
import { portableFlags } from '../../change/ensemble/unfinished.ts'
import {
  type Comparisons,
  compareWith,
  comparisonChecks,
  regressionOf,
  takeBaseline,
} from '../../change/restart/baseline.ts'
import { blockedBy, blockedInOutage, nextToRestart } from '../../change/restart/gates.ts'
import { DOWNTIME } from '../../change/restart/rollout.ts'
import { lockCheck, lockSession } from '../../change/restart/sessions.ts'
import { traceOf } from '../../change/restart/trace.ts'
import { hasQuorumWithout, type RollMember, type RollView } from '../../change/restart/view.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
import { maintenanceOf } from '../../ensemble/state/silence.ts'
import { clock } from '../../support/clock.ts'
import { secondsText } from '../../support/duration.ts'
import { nullOnFailure, ZkopsError } from '../../support/errors.ts'
import { checksAfterStop, handleFailure } from './failure.ts'
import { requirePaths } from './paths.ts'
import { requirePreflight, surveyMembers } from './preflight.ts'
import { type Attempt, restartMember, type Step } from './step.ts'
import { hasUndoCommand } from './undo.ts'
import { verifyRoll } from './verify.ts'
import type { RollApplied, RolledMember, RollJournal, RollStep, RollTiming, RollWork } from './work.ts'

/** How long to wait for the gates to open, because a single poll may miss a busy member. */
const GATE_WAIT_MS = 5000
const POLL_MS = 500

export function applyRoll(work: RollWork): Promise<RollApplied> {
  const { plan, kind, resumed, signal } = work
  const name = ensembleName(work.found.target)
  const { steps, settleMs, waitMs, bootMs, exec = null, to = null, accept, rollback } = work
  const data = { steps, settleMs, waitMs, bootMs, exec, to, accept, rollback, kind: kind.data ?? null }
  const change: OnlineChange<RollJournal> = {
    head: {
      kind: 'roll',
      ...name,
      flags: portableFlags(work.found.target.flags),
      hasUndoCommand: hasUndoCommand(work),
      plan,
      data,
    },
    resumed: resumed && { journal: resumed, done: work.done, changed: true },
    signal,
    withLock: (run) => withOptionalLock({ connect: () => lockSession(work), kind: plan.kind, signal }, run),
    async begin() {
      await kind.begin?.()
      for (const old of await unfinishedJournals(name)) {
        if (old.kind !== 'roll' || isInProgress(old) === true) continue
        await (await resumeJournal(old)).end('aborted', 'replaced by a new roll')
      }
    },
  }
  return runChange(change, (run) => runSteps(work, run))
}

/** Compares restarted members with their baselines. In an accepted outage, that has to wait until they serve again. */
class BaselineChecks {
  /** Undefined for a member that has not been compared since its last restart. */
  readonly results = new Map<number, Comparisons | undefined>()
  readonly #pending = new Map<number, Baseline>()

  add(id: number, baseline: Baseline): void {
    this.results.set(id, undefined)
    this.#pending.set(id, baseline)
  }

  /** Throws the first regression that is not accepted. */
  async compareServing(view: RollView, work: RollWork): Promise<void> {
    for (const member of view.members.filter(({ id, ready }) => ready && this.#pending.has(id))) {
      const comparisons = await compareWith(this.#pending.get(member.id)!, member, view, work)
      const regression = regressionOf(member, comparisons, work.accept)
      if (regression !== undefined) throw regression
      this.results.set(member.id, comparisons)
      this.#pending.delete(member.id)
    }
  }
}

async function runSteps(work: RollWork, { journal, lock, steps }: Run): Promise<RollApplied> {
  const maintenance = await maintenanceOf(work.found.target)
  const { done, kind, progress, signal } = work
  const started = clock.now()
  const rolled: RolledMember[] = []
  const remaining = work.steps.flatMap((step, i) => (done.has(i + 1) ? [] : [{ n: i + 1, ...step }]))
  const nothingLeft = remaining.length === 0
  const baselines = new BaselineChecks()
  let attempt: Attempt | undefined

  // The gate chooses the member, because the leader may have changed since the plan was made.
  const gate = async (): Promise<StepAction> => {
    const due = remaining.filter(({ phase }) => phase === remaining[0]!.phase)
    await requireWindowOpen(maintenance, work.found.target)
    const { member, view, pid, baseline: fresh } = await waitUntilReachable(work, due)
    const plannedStep = due.find(({ id }) => id === member.id)!
    const phase = kind.phases[plannedStep.phase]!
    const trace = await traceOf(member)
    const baseline = work.baselines?.get(plannedStep.n) ?? fresh
    attempt = { n: plannedStep.n, member, view, pid, baseline, last: remaining.length === 1 }
    let step: Step
    return {
      n: plannedStep.n,
      detail: `${phase.verb} ${member.name}`,
      evidence: { server: member.id, state: member.state, leader: view.leaders[0] ?? null, trace, ...baseline },
      async run() {
        step = await restartMember(attempt!, trace, work, journal)
        const restarted = step.view.members.find(({ id }) => id === member.id)!
        baselines.add(member.id, baseline)
        await baselines.compareServing(step.view, work)
        const problem = await phase.after?.(restarted)
        if (problem !== undefined) {
          throw new ZkopsError('stopped.not-as-planned', `${member.name} is up, but ${problem}`)
        }
        return { commandsMs: step.rolled.commandsMs, readyMs: step.rolled.readyMs }
      },
      async after() {
        remaining.splice(remaining.indexOf(plannedStep), 1)
        rolled.push(step.rolled)
        progress.step(`${member.name} is back after ${secondsText(step.rolled.commandsMs + step.rolled.readyMs)}`)
        const keepsLeader = !work.outage && (view.rollout !== undefined || hasQuorumWithout(view, member.id))
        if (keepsLeader) refuseNewLeader(member, view, step.view)
        if (remaining.length === 0) return
        await clock.sleep(work.settleMs, signal)
        rolled.splice(-1, 1, { ...step.rolled, settleMs: work.settleMs })
      },
    }
  }

  const halt = await steps(remaining.map(() => ({ gate })))
  const failure =
    halt && (await handleFailure(halt.error, halt.step === undefined ? undefined : attempt, work, journal))

  let closed = 0
  if (failure === null) {
    closed = await runClosingSteps(work, journal)
    await journal.end('done', `${rolled.length} members`)
  } else if (failure.isUndone && remaining.length === work.steps.length) {
    // No member is left changed, so the journal must not block other changes.
    await journal.end('aborted', 'rolled back')
  }

  const timing = timingOf(rolled, Math.round(clock.now() - started))
  return {
    // A resumed roll may have only the verification left.
    stepsDone: nothingLeft ? 1 : rolled.length + closed,
    verified:
      failure === null
        ? [...(await verifyRoll(work, rolled)), ...comparisonChecks(baselines.results), lockCheck(lock)]
        : await checksAfterStop(work),
    journal: journal.file,
    undo: hasUndoCommand(work) ? work.plan.undo : null,
    members: rolled,
    timing,
    ...failure?.result,
  }
}

/** Stops at the first failure, which the verification reports. Returns the number of completed steps. */
async function runClosingSteps({ kind, steps }: RollWork, journal: OpenJournal): Promise<number> {
  let completed = 0
  for (const { action, run } of kind.closing ?? []) {
    const result = await run().catch(nullOnFailure)
    if (result === null) break
    completed++
    await journal.step('done', steps.length + completed, action)
  }
  return completed
}

function timingOf(rolled: readonly RolledMember[], totalMs: number): RollTiming {
  const waitedMs = rolled.reduce((sum, member) => sum + member.commandsMs + member.readyMs + member.settleMs, 0)
  const waitedShare = totalMs === 0 ? 1 : Math.round((waitedMs / totalMs) * 1000) / 1000
  return { totalMs, waitedMs, waitedShare }
}

type NextRestart = Pick<Attempt, 'member' | 'view'>

/** A probe takes time, so the gates are checked again if it was slow. Throws `refused.*`. */
async function waitUntilReachable(
  work: RollWork,
  due: readonly RollStep[],
): Promise<NextRestart & Pick<Attempt, 'pid' | 'baseline'>> {
  let candidate = await waitForGates(work, due)
  for (;;) {
    const started = clock.now()
    const { view, member } = candidate
    const step = due.find(({ id }) => id === member.id)!
    const surveys = await surveyMembers(view, [member.id], work)
    await Promise.all([requirePreflight(view, step, surveys, work), requirePaths(view, member, work, surveys)])

    const survey = surveys.get(member.id)
    const pid = survey?.process?.pid
    const phase = work.kind.phases[step.phase]!
    const taken = await takeBaseline(member, view, { survey, newConfig: phase.newConfig?.(member) }, work)
    const baseline = withoutFlags(taken, phase.changedFlags?.(member) ?? [])
    if (clock.now() - started < POLL_MS) return { ...candidate, pid, baseline }

    const probed = candidate
    candidate = await waitForGates(work, due)
    if (candidate.member.id === probed.member.id && candidate.view.leaders[0] === probed.view.leaders[0]) {
      return { ...candidate, pid, baseline }
    }
  }
}

/** The flags that a step changes are verified against the request, not against the earlier process. */
function withoutFlags(baseline: Baseline, names: readonly string[]): Baseline {
  const { launch } = baseline
  if (launch === undefined || names.length === 0) return baseline
  // Without flags of its own, a member would be compared with peers that have not been changed yet.
  const kept = Object.entries(launch.flags ?? {}).filter(([property]) => !names.includes(`-D${property}`))
  return { ...baseline, launch: { ...launch, flags: Object.fromEntries(kept) } }
}

/** Waits until the gates open, and returns the next member to restart. Throws `refused.blocked`. */
async function waitForGates(work: RollWork, due: readonly RollStep[]): Promise<NextRestart> {
  const { observer, plan, kind, signal } = work
  const ids = new Set(due.map(({ id }) => id))
  const { gate } = kind.phases[due[0]!.phase]!
  const blocked = (view: RollView, id: number): string | undefined =>
    work.outage
      ? blockedInOutage(view, id)
      : blockedBy(view, id, plan.base.configuration, work.accept.includes(DOWNTIME))
  const started = clock.now()
  for (;;) {
    const view = await observer.poll(true)
    const member = nextToRestart(view, ids)
    const why =
      member === undefined ? 'no remaining member was found' : (blocked(view, member.id) ?? (await gate?.(view)))
    if (member !== undefined && why === undefined) return { member, view }
    if (clock.now() - started > GATE_WAIT_MS) {
      throw new ZkopsError('refused.blocked', `cannot restart ${member?.name ?? 'the next member'}: ${why}`, {
        hint: `Check the ensemble (zkops ensemble status${work.found.target.flags}).`,
      })
    }
    await clock.sleep(POLL_MS, signal)
  }
}

/** Throws `stopped.leader-changed` after an election that the step did not cause. */
function refuseNewLeader(member: RollMember, before: RollView, after: RollView): void {
  const [leader] = before.leaders
  if (leader === member.id || after.leaders[0] === leader) return
  const what = `the leader changed from server ${leader} to server ${after.leaders[0]} while ${member.name} was being restarted`
  throw new ZkopsError('stopped.leader-changed', what, { hint: 'Find the cause of the unexpected election.' })
}
