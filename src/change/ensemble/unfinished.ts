/* Refusals and plan parts that every kind of change uses when it finds an unfinished journal. */

import {
  LOSES_NOTHING,
  makePlan,
  type Plan,
  type PlanBase,
  type PlanStep,
  type Refusal,
  refusal,
} from '../../support/change.ts'
import { isInProgress, type Journal, lastAuthor } from './journal.ts'
import { flagsOf } from './resume-flags.ts'

/** Refuses a new change. `flags` select the ensemble; a resume also needs the login flags of the unfinished change. */
export function unfinishedRefusal(journal: Journal, flags: string): Refusal {
  const { id, kind, plan, startedAt } = journal
  const why =
    isInProgress(journal) === true
      ? `${plan.kind} is running on this ensemble (${id}): wait until it has finished`
      : `${plan.kind} of ${startedAt} is unfinished (${id}). Run "zkops ${kind} resume${flagsOf(journal, flags)}" or "zkops ${kind} abort${flags}" first`
  return refusal('unfinished', why)
}

/** Refuses to resume or abort a change whose process is still alive. */
export function runningRefusal(journal: Journal): Refusal | null {
  if (isInProgress(journal) !== true) return null
  return refusal('locked', `${journal.id} is still running in process ${lastAuthor(journal).pid}`)
}

type Steps = readonly Omit<PlanStep, 'n'>[]

const VERIFY_STEP = {
  action: 'verify',
  target: 'all members',
  detail: 'all steps are done: only the final checks remain',
  reversible: true,
}

/** If no step is left, the plan has one step that runs the final checks. */
export function resumePlan<Base extends PlanBase>(
  kind: string,
  base: Base,
  remainingSteps: Steps,
  undo: string,
): Plan<Base> {
  return makePlan({
    kind,
    base,
    steps: remainingSteps.length === 0 ? [VERIFY_STEP] : remainingSteps,
    loses: LOSES_NOTHING,
    undo,
  })
}
