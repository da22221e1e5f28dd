/* The steps that protect the members' data and bring the members back. Pure. */

import { forbidsStop } from '../../../support/finding.ts'
import type { Draft } from '../draft.ts'
import { OUTAGE } from '../load.ts'
import { isSymptom } from '../order.ts'
import type { MemberCondition } from '../result.ts'
import { type Evidence, isError, type MemberFacts } from './evidence.ts'
import { hasOtherHistory, historyChoice, OTHER_HISTORY } from './histories.ts'
import { damageOf, isDamage, isObstacle, obstaclesOf, serverListFaults } from './obstacles.ts'
import { LOST_DATA } from './remaining.ts'
import { endedByRepair, networkSteps, repairSteps } from './repairs.ts'
import { memberStep, resolving, type Step } from './steps.ts'

const OUT_OF_QUORUM = new Set(['diagnose.not-running', 'health.learners-stuck', 'health.read-only'])

const MAY_BE_SERVING: ReadonlySet<MemberCondition> = new Set(['serving', 'standalone', 'unknown'])

/** The findings which show that the members disagree about who forms the quorum. */
const OTHER_QUORUM = new Set([
  'config.server-lists-differ',
  'health.config-differs',
  'health.epoch-differs',
  'health.members-differ',
  'health.role-differs',
])

interface MemberSteps {
  /** These keep writes from being lost, so nothing comes before them. */
  readonly protect: readonly Step[]
  readonly restore: readonly Step[]
}

/**
 * The order is: save data that exists only in memory, set aside members with another history, remove obstacles, repair
 * and start the other members, and let those that were set aside rejoin. If a history has to be chosen first, the
 * steps end with that choice.
 */
export function memberSteps(
  members: readonly MemberFacts[],
  faults: readonly Draft[],
  evidence: Evidence,
): MemberSteps {
  const { markEndsAbsence, markEndsConflict } = stepMarkers(members, faults)
  const unsavedMembers = members.filter((member) => member.faults.some(forbidsStop))

  const leader = members.find(({ state, outsider }) => state === 'leading' && !outsider)
  const outsiders = members.filter((member) => hasOtherHistory(member, leader))
  const setAside = outsiders.map((member) =>
    markEndsConflict(
      memberStep('set aside', member, `${member.name} may have writes from outside the quorum`, evidence),
    ),
  )
  // A snapshot needs a serving member, and disks that can take it.
  const canSave = ({ condition }: MemberFacts): boolean =>
    MAY_BE_SERVING.has(condition) && members.every(({ access }) => !access?.some(isError))

  const historySteps = historyChoice(members, leader, faults, evidence)
  // A member must not be connected to a leader that may have the wrong history.
  const hasRival = leader !== undefined || members.some(({ isOverruled }) => isOverruled)
  const network = historySteps && hasRival ? [] : networkSteps(members, faults, evidence)
  const obstacles = [
    ...members.flatMap((member) =>
      obstaclesOf(member, evidence).map((step) => (isMissing(member) ? markEndsAbsence(step) : step)),
    ),
    ...network.map(markEndsAbsence),
  ]

  const earlySaves = unsavedMembers.filter(canSave).map((member) => saveStep(member, evidence))
  if (historySteps !== undefined) {
    return { protect: earlySaves, restore: [...obstacles, ...historySteps.map(markEndsConflict)] }
  }

  const others = members.filter((member) => !outsiders.includes(member) && !unsavedMembers.includes(member))
  const hasLeader = leader !== undefined
  const repairs = repairSteps(others, hasLeader, evidence)
  const quorumSteps = [...obstacles, ...(others.some(isMissing) ? repairs.map(markEndsAbsence) : repairs)]
  const lateSaves = unsavedMembers.filter((member) => !canSave(member)).map((member) => saveStep(member, evidence))
  const rejoins = outsiders.map((member) => rejoinStep(member, evidence))
  // Outsiders are set aside only once the others have a leader.
  if (hasLeader) return { protect: [...earlySaves, ...setAside], restore: [...quorumSteps, ...lateSaves, ...rejoins] }
  return { protect: earlySaves, restore: [...quorumSteps, ...lateSaves, ...setAside, ...rejoins] }
}

/** Each function records on a step the findings that it resolves, so that these get no step of their own. */
interface StepMarkers {
  /** For a step that brings a missing member back. */
  readonly markEndsAbsence: (step: Step) => Step
  /** For a step that decides which history is kept. */
  readonly markEndsConflict: (step: Step) => Step
}

function stepMarkers(members: readonly MemberFacts[], faults: readonly Draft[]): StepMarkers {
  // These say only that members are missing, so they end with the steps that bring the members back.
  const absences = faults.filter((fault) => isAbsence(fault) && !isObstacle(fault))
  const conflicts = faults.filter(
    ({ code }) => OTHER_HISTORY.has(code) || OTHER_QUORUM.has(code) || LOST_DATA.test(code),
  )
  const markEndsAbsence = (step: Step): Step => resolving(step, [...(step.resolves ?? []), ...absences])
  // No files are repaired until it is decided which history to keep.
  const damage = members.flatMap(postponedDamage)
  const markEndsConflict = (step: Step): Step => resolving(step, [...conflicts, ...absences, ...damage])

  return { markEndsAbsence, markEndsConflict }
}

function postponedDamage(member: MemberFacts): readonly Draft[] {
  if (isMissing(member)) return endedByRepair(member)
  const damage = damageOf(member)
  return damage === undefined ? [] : [damage]
}

function saveStep(member: MemberFacts, evidence: Evidence): Step {
  const step = memberStep('save', member, `${member.name} has data only in memory, so do not stop it`, evidence)
  const resolvedFaults = member.faults.filter((fault) => forbidsStop(fault) || isDamage(fault, member))
  return resolving(step, resolvedFaults)
}

function rejoinStep(member: MemberFacts, evidence: Evidence): Step {
  const step = memberStep('rejoin', member, `${member.name} has to rejoin`, evidence)
  return resolving(step, [...endedByRepair(member), ...serverListFaults(member)])
}

const isMissing = ({ condition }: MemberFacts): boolean => condition !== 'serving' && condition !== 'unknown'

const isAbsence = (fault: Draft): boolean =>
  OUTAGE.test(fault.code) || isSymptom(fault) || OUT_OF_QUORUM.has(fault.code)
