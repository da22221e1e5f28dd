/*
 * Plans one recovery from all findings. Pure.
 *
 * The order is fixed: save the only copy, stop what serves outside the quorum, remove obstacles, repair or resync, start,
 * remove the other faults, verify. The planner only selects commands. Each has its own gates, which examine the files
 * and the ensemble again.
 */

import { diagnoseCommand } from '../../../ensemble/remedies.ts'
import { NEEDS_HOSTS } from '../../../support/advice.ts'
import { distinctBy } from '../../../support/group.ts'
import { listText } from '../../../support/plural.ts'
import { type Draft, worded } from '../draft.ts'
import { isCause } from '../finding-roles.ts'
import type { DiagnoseResult } from '../result.ts'
import { type Evidence, memberFacts } from './evidence.ts'
import { memberSteps } from './member-steps.ts'
import { withEditsHeldBack } from './obstacles.ts'
import { realizedRisks, remedySteps } from './remaining.ts'
import { ensembleStep, type Step } from './steps.ts'

const isPresentFault = (finding: Draft): boolean => isCause(finding) && !finding.past && !finding.recovered

export function planRecovery(
  allDrafts: readonly Draft[],
  evidence: Evidence,
): Pick<DiagnoseResult, 'findings' | 'recovery'> {
  const drafts = withEditsHeldBack(allDrafts, isPresentFault)
  const faults = drafts.filter(isPresentFault)
  const steps = faults.length === 0 ? [] : stepsFor(faults, realizedRisks(drafts, faults), evidence)
  const findings = drafts.map((finding) => {
    const next = steps.find(({ isNextFor }) => isNextFor?.includes(finding))?.command
    return worded(next === undefined ? finding : { ...finding, next })
  })
  const recovery = steps.map(({ resolves, isNextFor, byHandOn, ...step }) => step)
  return { findings, recovery: distinctBy(recovery, ({ command, why, manual }) => command ?? why + manual) }
}

/** Every fault is resolved by a step, or follows from one that is, or gets its remedy as a step. */
function stepsFor(faults: readonly Draft[], risks: readonly Draft[], evidence: Evidence): readonly Step[] {
  const { target, collected } = evidence
  if (collected === undefined && target?.servers.some(({ exec }) => exec)) {
    return [{ why: "the recovery depends on the state of the members' hosts", command: diagnoseCommand(target) }]
  }
  const members = memberFacts(faults, evidence)
  const { protect, correct, restore } = memberSteps(members, faults, evidence)
  const ownSteps = [...protect, ...correct, ...restore]

  const resolvedFaults = new Set(ownSteps.flatMap(({ resolves = [] }) => resolves))
  const unresolvedFaults = faults.filter(
    (fault) => !resolvedFaults.has(fault) && !faults.some(({ code }) => code === fault.consequenceOf),
  )
  const causes = unresolvedFaults.filter(({ code }) => faults.some(({ consequenceOf }) => consequenceOf === code))
  const others = unresolvedFaults.filter((fault) => !causes.includes(fault))
  return [
    ...(collected === undefined ? [] : accessSteps(ownSteps)),
    ...protect,
    ...correct,
    ...remedySteps(causes, faults[0]),
    ...restore,
    ...remedySteps([...others, ...risks], faults[0]),
    ensembleStep('health check', 'verify the result', evidence),
  ]
}

/** With access to a host, zkops finds the cause there, and a command with its own checks replaces the work by hand. */
function accessSteps(steps: readonly Step[]): readonly Step[] {
  const names = [...new Set(steps.flatMap(({ byHandOn }) => byHandOn ?? []))]
  if (names.length === 0) return []
  return [{ why: `zkops does not reach ${listText(names)}, so the steps below are manual work`, manual: NEEDS_HOSTS }]
}
