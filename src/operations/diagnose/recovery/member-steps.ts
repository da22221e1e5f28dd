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

const OUT_OF_QUORUM = /^(?:diagnose\.not-running|health\.(?:read-only|learners-stuck))/

const MAY_BE_SERVING: ReadonlySet<MemberCondition> = new Set(['serving', 'standalone', 'unknown'])

const OTHER_QUORUM = /^(?:health\.(?:config|epoch|members|role)-differ|config\.server-lists-differ)/

interface MemberSteps {
  /** These keep writes from being lost, so nothing comes before them. */
  readonly protect: readonly Step[]
  readonly restore: readonly Step[]
}

export function memberSteps(
  members: readonly MemberFacts[],
  faults: readonly Draft[],
  evidence: Evidence,
): MemberSteps {
  // These say only that members are missing, so they end with the steps that bring the members back.
  const absences = faults.filter((fault) => isAbsence(fault) && !isObstacle(fault))
  const conflicts = faults.filter(({ code }) =>
    [OTHER_HISTORY, OTHER_QUORUM, LOST_DATA].some((codes) => codes.test(code)),
  )
  const endingAbsence = (step: Step): Step => resolving(step, [...(step.resolves ?? []), ...absences])
  // No files are repaired until it is decided which history to keep.
  const damage = members.flatMap(postponedDamage)
  const endingConflict = (step: Step): Step => resolving(step, [...conflicts, ...absences, ...damage])

  const unsavedMembers = members.filter((member) => member.faults.some(forbidsStop))

  const leader = members.find(({ state, outsider }) => state === 'leading' && !outsider)
  const outsiders = members.filter((member) => hasOtherHistory(member, leader))
  const setAside = outsiders.map((member) =>
    endingConflict(memberStep('set aside', member, `${member.name} may have writes from outside the quorum`, evidence)),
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
      obstaclesOf(member, evidence).map((step) => (isMissing(member) ? endingAbsence(step) : step)),
    ),
    ...network.map(endingAbsence),
  ]

  const earlySaves = unsavedMembers.filter(canSave).map((member) => saveStep(member, evidence))
  if (historySteps !== undefined) {
    return { protect: earlySaves, restore: [...obstacles, ...historySteps.map(endingConflict)] }
  }

  const others = members.filter((member) => !outsiders.includes(member) && !unsavedMembers.includes(member))
  const hasLeader = leader !== undefined
  const repairs = repairSteps(others, hasLeader, evidence)
  const quorumSteps = [...obstacles, ...(others.some(isMissing) ? repairs.map(endingAbsence) : repairs)]
  const lateSaves = unsavedMembers.filter((member) => !canSave(member)).map((member) => saveStep(member, evidence))
  const rejoins = outsiders.map((member) => rejoinStep(member, evidence))
  // Outsiders are set aside only once the others have a leader.
  if (hasLeader) return { protect: [...earlySaves, ...setAside], restore: [...quorumSteps, ...lateSaves, ...rejoins] }
  return { protect: earlySaves, restore: [...quorumSteps, ...lateSaves, ...setAside, ...rejoins] }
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
  OUTAGE.test(fault.code) || isSymptom(fault) || OUT_OF_QUORUM.test(fault.code)
