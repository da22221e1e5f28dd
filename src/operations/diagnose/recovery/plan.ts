/*
 * Plans one recovery from all findings. Pure.
 *
 * The order is fixed: save the only copy, stop what serves outside the quorum, remove obstacles, repair or resync, start,
 * remove the other faults, verify. The planner only selects commands. Each has its own gates, which examine the files
 * and the ensemble again.
 */

import { diagnoseCommand } from '../../../ensemble/remedies.ts'
import { forbidsStop } from '../../../support/finding.ts'
import { type Draft, worded } from '../draft.ts'
import { OUTAGE } from '../load.ts'
import { isCause, isSymptom } from '../order.ts'
import type { DiagnoseResult, MemberCondition } from '../result.ts'
import { type Evidence, isError, type MemberFacts, memberFacts } from './evidence.ts'
import { hasOtherHistory, historyChoice, OTHER_HISTORY } from './histories.ts'
import { damageOf, isDamage, isObstacle, obstaclesOf, serverListFaults } from './obstacles.ts'
import { LOST_DATA, realizedRisks, remedySteps } from './remaining.ts'
import { endedByRepair, networkSteps, repairSteps } from './repairs.ts'
import { ensembleStep, memberStep, resolving, type Step } from './steps.ts'

const OUT_OF_QUORUM = /^(?:diagnose\.not-running|health\.(?:read-only|learners-stuck))/

const MAY_BE_SERVING: ReadonlySet<MemberCondition> = new Set(['serving', 'standalone', 'unknown'])

const OTHER_QUORUM = /^(?:health\.(?:config|epoch|members|role)-differ|config\.server-lists-differ)/

export function planRecovery(all: readonly Draft[], evidence: Evidence): Pick<DiagnoseResult, 'findings' | 'recovery'> {
  const faults = all.filter((finding) => isCause(finding) && !finding.past && !finding.recovered)
  const steps = faults.length === 0 ? [] : stepsFor(faults, realizedRisks(all, faults), evidence)
  const findings = all.map((finding) => {
    const next = steps.find(({ isNextFor }) => isNextFor?.includes(finding))?.command
    return worded(next === undefined ? finding : { ...finding, next })
  })
  const distinct = new Map(
    steps.map(({ resolves, isNextFor, ...step }) => [step.command ?? step.why + step.manual, step]),
  )
  return { findings, recovery: [...distinct.values()] }
}

/** Every fault is resolved by a step, or follows from one that is, or gets its remedy as a step. */
function stepsFor(faults: readonly Draft[], risks: readonly Draft[], evidence: Evidence): readonly Step[] {
  const { target, collected } = evidence
  if (collected === undefined && target?.servers.some(({ exec }) => exec)) {
    return [{ why: "the recovery depends on the state of the members' hosts", command: diagnoseCommand(target) }]
  }
  const members = memberFacts(faults, evidence)
  const { protect, restore } = memberSteps(members, faults, evidence)

  const resolved = new Set([...protect, ...restore].flatMap(({ resolves = [] }) => resolves))
  const open = faults.filter(
    (fault) => !resolved.has(fault) && !faults.some(({ code }) => code === fault.consequenceOf),
  )
  const causes = open.filter(({ code }) => faults.some(({ consequenceOf }) => consequenceOf === code))
  const others = open.filter((fault) => !causes.includes(fault))
  return [
    ...protect,
    ...remedySteps(causes, faults[0]),
    ...restore,
    ...remedySteps([...others, ...risks], faults[0]),
    ensembleStep('health check', 'verify the result', evidence),
  ]
}

interface MemberSteps {
  /** These keep writes from being lost, so nothing comes before them. */
  readonly protect: readonly Step[]
  readonly restore: readonly Step[]
}

function memberSteps(members: readonly MemberFacts[], faults: readonly Draft[], evidence: Evidence): MemberSteps {
  // These say only that members are missing, so they end with the steps that bring the members back.
  const absences = faults.filter((fault) => isAbsence(fault) && !isObstacle(fault))
  const conflicts = faults.filter(({ code }) =>
    [OTHER_HISTORY, OTHER_QUORUM, LOST_DATA].some((codes) => codes.test(code)),
  )
  const endingAbsence = (step: Step): Step => resolving(step, [...(step.resolves ?? []), ...absences])
  // No files are repaired until it is decided which history to keep.
  const damage = members.flatMap((member) => (isMissing(member) ? endedByRepair(member) : (damageOf(member) ?? [])))
  const endingConflict = (step: Step): Step => resolving(step, [...conflicts, ...absences, ...damage])

  const unsaved = members.filter((member) => member.faults.some(forbidsStop))

  const leader = members.find(({ state, outsider }) => state === 'leading' && !outsider)
  const outsiders = members.filter((member) => hasOtherHistory(member, leader))
  const setAside = outsiders.map((member) =>
    endingConflict(memberStep('set aside', member, `${member.name} may have writes from outside the quorum`, evidence)),
  )
  // A snapshot needs a serving member, and disks that can take it.
  const canSave = ({ condition }: MemberFacts): boolean =>
    MAY_BE_SERVING.has(condition) && members.every(({ access }) => !access?.some(isError))

  const choice = historyChoice(members, leader, faults, evidence)
  // A member must not be connected to a leader that may have the wrong history.
  const hasRival = leader !== undefined || members.some(({ isOverruled }) => isOverruled)
  const network = choice && hasRival ? [] : networkSteps(members, faults, evidence)
  const obstacles = [
    ...members.flatMap((member) =>
      obstaclesOf(member, evidence).map((step) => (isMissing(member) ? endingAbsence(step) : step)),
    ),
    ...network.map(endingAbsence),
  ]

  const first = unsaved.filter(canSave).map((member) => saveStep(member, evidence))
  if (choice !== undefined) return { protect: first, restore: [...obstacles, ...choice.map(endingConflict)] }

  const others = members.filter((member) => !outsiders.includes(member) && !unsaved.includes(member))
  const repairs = repairSteps(others, leader !== undefined, evidence)
  return {
    protect: [...first, ...(leader === undefined ? [] : setAside)],
    restore: [
      ...obstacles,
      ...(others.some(isMissing) ? repairs.map(endingAbsence) : repairs),
      ...unsaved.filter((member) => !canSave(member)).map((member) => saveStep(member, evidence)),
      ...(leader === undefined ? setAside : []),
      ...outsiders.map((member) => rejoinStep(member, evidence)),
    ],
  }
}

function saveStep(member: MemberFacts, evidence: Evidence): Step {
  const step = memberStep('save', member, `${member.name} has data only in memory, so do not stop it`, evidence)
  const resolved = member.faults.filter((fault) => forbidsStop(fault) || isDamage(fault, member))
  return resolving(step, resolved)
}

function rejoinStep(member: MemberFacts, evidence: Evidence): Step {
  const step = memberStep('rejoin', member, `${member.name} has to rejoin`, evidence)
  return resolving(step, [...endedByRepair(member), ...serverListFaults(member)])
}

const isMissing = ({ condition }: MemberFacts): boolean => condition !== 'serving' && condition !== 'unknown'

const isAbsence = (fault: Draft): boolean =>
  OUTAGE.test(fault.code) || isSymptom(fault) || OUT_OF_QUORUM.test(fault.code)
