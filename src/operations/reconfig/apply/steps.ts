/* The steps of a membership change. The plan shows this list, and apply.ts runs it. Pure. */

import type { Journal } from '../../../change/ensemble/journal.ts'
import { VERIFY_STEP } from '../../../change/ensemble/unfinished.ts'
import { type Phase, planStepOf } from '../../../change/install/job.ts'
import { makePlan, type Plan, type PlanBase, type PlanStep, withNotes } from '../../../support/change.ts'
import { type ReconfigStep, requestNumbers, requestStep } from '../plan/plan.ts'
import type { ReconfigWork } from './apply.ts'
import { type Stop, stopStep } from './stop-plan.ts'

type Shown = Omit<PlanStep, 'n'>

type UnnumberedStep = { readonly shown: Shown } & (
  | { readonly kind: 'install' | 'record'; readonly phase: Phase }
  | { readonly kind: 'request'; readonly request: ReconfigStep }
  | { readonly kind: 'verify' }
  | ({ readonly kind: 'stop' } & Stop)
)

/** `n` is the number under which the journal records the step. */
export type MembershipStep = UnnumberedStep & { readonly n: number }

export type StepOf<Kind extends MembershipStep['kind']> = MembershipStep & { readonly kind: Kind }

export function stepsOf({
  requests,
  stops,
  secrets,
  joining,
  record,
  resumed,
  seen,
}: ReconfigWork): readonly MembershipStep[] {
  const phaseSteps = (kind: 'install' | 'record', phases: readonly Phase[] = []): readonly UnnumberedStep[] =>
    phases.map((phase) => ({ kind, phase, shown: planStepOf(phase) }))
  const hasOnlyChecksLeft = resumed !== null && requests.length === 0
  const steps: readonly UnnumberedStep[] = [
    ...phaseSteps('install', secrets?.phases),
    ...phaseSteps('install', joining?.before(secrets?.protectJoiner)),
    ...requests.map((request) => ({ kind: 'request' as const, request, shown: requestStep(seen.name, request) })),
    ...(hasOnlyChecksLeft ? [{ kind: 'verify' as const, shown: VERIFY_STEP }] : []),
    ...stops.map((stop) => ({ kind: 'stop' as const, ...stop, shown: stopStep(stop) })),
    ...phaseSteps('record', joining?.after ?? record),
  ]
  if (resumed === null) return steps.map((step, i) => ({ ...step, n: i + 1 }))
  return withRecordedNumbers(steps, resumed.journal, resumed.done)
}

/** The number of a step that a resume adds, and that the journal's plan therefore lacks. */
const UNRECORDED_STEP = 0

/** A resume continues the journal of the first run, whose plan has more steps. `applied` counts its completed requests. */
function withRecordedNumbers(steps: readonly UnnumberedStep[], journal: Journal, applied: number): MembershipStep[] {
  const openRequests = requestNumbers(journal).slice(applied)
  const numberOf = ({ kind, shown }: UnnumberedStep): number | undefined => {
    if (kind === 'request') return openRequests.shift()
    return journal.plan.steps.find(({ action, target }) => action === shown.action && target === shown.target)?.n
  }
  return steps.map((step) => ({ ...step, n: numberOf(step) ?? UNRECORDED_STEP }))
}

/** The recorded steps that the committed membership shows as done: its requests, and all that preceded the next one. */
export function settledNumbers(journal: Journal, applied: number): readonly number[] {
  const requests = requestNumbers(journal)
  const firstOpen = applied < requests.length ? requests[applied]! : requests.at(-1)! + 1
  return journal.plan.steps.map(({ n }) => n).filter((n) => n < firstOpen)
}

export function ofKind<Kind extends MembershipStep['kind']>(
  steps: readonly MembershipStep[],
  kind: Kind,
): readonly StepOf<Kind>[] {
  return steps.filter((step): step is StepOf<Kind> => step.kind === kind)
}

export function planOf<Base extends PlanBase>(work: ReconfigWork<Base>): Plan<Base> {
  const steps = stepsOf(work).map(({ shown }) => shown)
  const notes = work.joining?.notes ?? [work.undoNote ?? []].flat()
  return withNotes(makePlan({ ...work.draft, steps }), notes) as Plan<Base>
}
