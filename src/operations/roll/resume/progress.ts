/* Determines from the journal and the members how far an interrupted roll has got. */

import { type Journal, progressOf } from '../../../change/ensemble/journal.ts'
import { regressionOf } from '../../../change/restart/aspects.ts'
import { compareWith } from '../../../change/restart/compare-baseline.ts'
import { haveSameVersion, whyNotBack } from '../../../change/restart/rejoin-gate.ts'
import { hasRestarted, type Trace, traceOf } from '../../../change/restart/trace.ts'
import type { RollMember } from '../../../change/restart/view.ts'
import type { Baseline } from '../../../ensemble/restart/compare.ts'
import type { RollJournal, RollPhase, Unplanned } from '../work.ts'

/** The last attempt at a step, as the journal records it. */
interface RecordedAttempt {
  /** The number of the step, from 1. */
  readonly step: number
  /** Identifies the member's process before the restart. */
  readonly oldTrace: Trace | undefined
  isRestartRecorded: boolean
}

/** The steps that the journal records as done, plus an interrupted step that is verified to be complete. */
export async function doneSteps(journal: RollJournal, roll: Unplanned): Promise<ReadonlySet<number>> {
  const done = new Set(progressOf(journal).done)
  const attempts = lastAttempts(journal)
  for (const attempt of attempts) {
    if (done.has(attempt.step)) continue
    if (await hasSucceeded(attempt, journal, roll)) done.add(attempt.step)
  }
  // The platform may have upgraded other members meanwhile, as Kubernetes does when the image changes.
  for (const [i, { id, phase }] of journal.data.steps.entries()) {
    const member = roll.members.find((candidate) => candidate.id === id)
    const isUntouched = !attempts.some(({ step }) => step === i + 1)
    const isUpgraded = roll.kind.kind === 'roll upgrade' && member && roll.kind.phases[phase]!.isDone?.(member)
    if (isUntouched && isUpgraded && (await isBack(member, undefined, roll))) done.add(i + 1)
  }
  return done
}

/** The other members are judged by the checks of the remaining steps, so the present view stands in for the earlier one. */
async function isBack({ id }: RollMember, baseline: Baseline | undefined, roll: Unplanned): Promise<boolean> {
  const { first } = roll.observer
  const hadSameVersion = baseline?.hadSameVersion ?? (await haveSameVersion(first, roll))
  return (await whyNotBack(first, id, { before: first, hadSameVersion }, roll)) === undefined
}

/** Only the last attempt at each step counts: the process may have changed because an earlier one was rolled back. */
function lastAttempts({ entries }: RollJournal): RecordedAttempt[] {
  let attempts: RecordedAttempt[] = []
  for (const entry of entries) {
    if (!('step' in entry)) continue
    if (entry.event === 'begin') {
      const oldTrace = entry.evidence?.trace as Trace | undefined
      attempts = attempts.filter(({ step }) => step !== entry.step)
      attempts.push({ step: entry.step, oldTrace, isRestartRecorded: false })
      continue
    }
    const attempt = attempts.find(({ step }) => step === entry.step)
    if (attempt !== undefined && entry.evidence?.restarted === true) attempt.isRestartRecorded = true
  }
  return attempts
}

/** Whether the member of an interrupted step has restarted, and works as planned. */
async function hasSucceeded(
  { step, oldTrace, isRestartRecorded }: RecordedAttempt,
  journal: RollJournal,
  roll: Unplanned,
): Promise<boolean> {
  const plannedStep = journal.data.steps[step - 1]
  const member = roll.members.find(({ id }) => id === plannedStep?.id)
  const baseline = baselinesOf(journal).get(step)
  if (member === undefined || oldTrace === undefined || !(await isBack(member, baseline, roll))) return false

  // `hasRestarted` returns undefined if the evidence is inconclusive. The step is then repeated.
  if (hasRestarted(oldTrace, await traceOf(member), member, isRestartRecorded) !== true) return false
  const phase = roll.kind.phases[plannedStep!.phase]!
  return worksAsPlanned(member, phase, baseline, roll)
}

/** Whether the phase's change is in effect on a restarted member, and what worked before still works. */
async function worksAsPlanned(
  member: RollMember,
  phase: RollPhase,
  baseline: Baseline | undefined,
  roll: Unplanned,
): Promise<boolean> {
  const problem = await phase.after?.(member)
  if (problem !== undefined) return false
  const comparisons = await compareWith(baseline ?? {}, member, roll.observer.first, roll)
  return regressionOf(member, comparisons, roll.accept) === undefined
}

/**
 * The baselines by step number, with which a repeated step is compared. Partial baselines are accepted, because earlier
 * zkops releases recorded only the login. They did not record the versions either, which normally agree.
 */
export function baselinesOf({ entries }: Journal): ReadonlyMap<number, Baseline> {
  const baselines = new Map<number, Baseline>()
  for (const entry of entries) {
    if (entry.event !== 'begin') continue
    const { ports, login, data, launch, hadSameVersion = true }: Baseline = entry.evidence ?? {}
    const measured = ports || login || launch ? { ports, login, data, launch } : {}
    baselines.set(entry.step, { ...measured, hadSameVersion })
  }
  return baselines
}
