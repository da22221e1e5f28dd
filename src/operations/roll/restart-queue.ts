/* Runs the restarts of a roll, and verifies each member when it is back. */

import type { HeldLock } from '../../change/ensemble/held-lock.ts'
import type { OpenJournal } from '../../change/ensemble/journal.ts'
import type { StepAction } from '../../change/ensemble/runner.ts'
import { type Comparisons, regressionOf } from '../../change/restart/aspects.ts'
import { compareWith } from '../../change/restart/compare-baseline.ts'
import { haveSameVersion } from '../../change/restart/rejoin-gate.ts'
import { traceOf } from '../../change/restart/trace.ts'
import { hasQuorumWithout, type RollMember, type RollView } from '../../change/restart/view.ts'
import { reopenPaths } from '../../change/secrets/protection.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
import { clock } from '../../support/clock.ts'
import { secondsText } from '../../support/duration.ts'
import { ZkopsError } from '../../support/errors.ts'
import { beginRestart, completeRestart } from './announce.ts'
import { hostOf } from './members/host-access.ts'
import { waitUntilReachable } from './next-restart.ts'
import { type Attempt, restartMember, type Step, stepLimitMs } from './step.ts'
import type { RolledMember, RollPhase, RollStep, RollWork } from './work.ts'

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

/** A step with its number in the plan. */
type NumberedStep = RollStep & { readonly n: number }

/** Hands out the remaining restarts one at a time, and collects their results. */
export class RestartQueue {
  readonly remainingSteps: NumberedStep[]
  readonly rolledMembers: RolledMember[] = []
  readonly baselines = new BaselineChecks()
  lastAttempt: Attempt | undefined
  readonly #work: RollWork
  readonly #journal: OpenJournal
  readonly #lock: HeldLock

  constructor(work: RollWork, journal: OpenJournal, lock: HeldLock) {
    this.#work = work
    this.#journal = journal
    this.#lock = lock
    this.remainingSteps = work.steps.map((step, i) => ({ n: i + 1, ...step })).filter(({ n }) => !work.done.has(n))
  }

  /** Chooses the member only now, because the leader may have changed since the plan was made. */
  async next(): Promise<StepAction> {
    const work = this.#work
    const dueSteps = this.remainingSteps.filter((step) => step.phase === this.remainingSteps[0]!.phase)
    const { member, view, pid, baseline: freshBaseline } = await waitUntilReachable(work, dueSteps)
    const plannedStep = dueSteps.find(({ id }) => id === member.id)!
    const phase = work.kind.phases[plannedStep.phase]!
    const trace = await traceOf(member)
    // A resumed step keeps the baseline of its earlier attempt, which may already have changed the member.
    const hadSameVersion = await haveSameVersion(view, work)
    const baseline = { ...freshBaseline, hadSameVersion, ...work.baselines?.get(plannedStep.n) }
    const attempt = { n: plannedStep.n, member, view, pid, baseline, last: this.remainingSteps.length === 1 }
    this.lastAttempt = attempt

    // The runner calls `after` only when `run` has succeeded.
    let outcome: Step
    return {
      n: plannedStep.n,
      detail: `${phase.verb} ${member.name}`,
      evidence: { server: member.id, state: member.state, leader: view.leaders[0] ?? null, trace, ...baseline },
      run: async () => {
        const restart = await beginRestart(this.#lock, attempt, work.plan.kind, stepLimitMs(attempt, work))
        outcome = await restartMember(attempt, trace, work, this.#journal)
        await this.#verify(attempt, phase, outcome.view)
        await completeRestart(this.#lock, restart, outcome.view)
        const undone = work.pathChanges?.reopening.find(({ id }) => id === member.id)
        if (undone !== undefined) await reopenPaths(hostOf(member, work), undone)
        return { commandsMs: outcome.rolled.commandsMs, readyMs: outcome.rolled.readyMs }
      },
      after: () => this.#complete(plannedStep, attempt, outcome),
    }
  }

  /** Throws unless the member works as before, and has the phase's change in effect. */
  async #verify({ member, baseline }: Attempt, phase: RollPhase, viewAfter: RollView): Promise<void> {
    const restartedMember = viewAfter.members.find(({ id }) => id === member.id)!
    this.baselines.add(member.id, baseline)
    await this.baselines.compareServing(viewAfter, this.#work)
    const problem = await phase.after?.(restartedMember)
    if (problem !== undefined) throw new ZkopsError('stopped.not-as-planned', `${member.name} is up, but ${problem}`)
  }

  /**
   * Records the finished step, checks for an unexpected election, and lets the ensemble settle before the next step.
   */
  async #complete(step: NumberedStep, { member, view }: Attempt, outcome: Step): Promise<void> {
    const { outage, progress, settleMs, signal } = this.#work
    const rolledMember = { ...outcome.rolled }
    this.remainingSteps.splice(this.remainingSteps.indexOf(step), 1)
    this.rolledMembers.push(rolledMember)
    progress.step(`${member.name} is back after ${secondsText(rolledMember.commandsMs + rolledMember.readyMs)}`)

    // An election is expected in an accepted outage, and if the restart itself takes away the quorum.
    const expectsSameLeader = !outage && (view.rollout !== undefined || hasQuorumWithout(view, member.id))
    if (expectsSameLeader) throwIfLeaderChanged(member, view, outcome.view)

    if (this.remainingSteps.length === 0) return
    await clock.sleep(settleMs, signal)
    rolledMember.settleMs = settleMs
  }
}

/** Throws `stopped.leader-changed` after an election that the step did not cause. */
function throwIfLeaderChanged(member: RollMember, before: RollView, after: RollView): void {
  const [leader] = before.leaders
  if (leader === member.id || after.leaders[0] === leader) return
  const message = `the leader changed from server ${leader} to server ${after.leaders[0]} while ${member.name} was being restarted`
  throw new ZkopsError('stopped.leader-changed', message, { hint: 'Find the cause of the unexpected election.' })
}
