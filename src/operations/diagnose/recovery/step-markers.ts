/*
 * Decides which findings end as a side effect of a step. An absence says only that a member is missing. A conflict says
 * that the members disagree about their history or their quorum. Pure.
 */

import type { Draft } from '../draft.ts'
import { isSymptom } from '../finding-roles.ts'
import { OUTAGE } from '../ranking/load.ts'
import type { MemberFacts } from './evidence.ts'
import { OTHER_HISTORY } from './histories.ts'
import { damageOf, isObstacle } from './obstacles.ts'
import { LOST_DATA } from './remaining.ts'
import { endedByRepair } from './repairs.ts'
import { resolving, type Step } from './steps.ts'

const OUT_OF_QUORUM = new Set(['diagnose.not-running', 'health.learners-stuck', 'health.read-only'])

/** The findings which show that the members disagree about who forms the quorum. */
const OTHER_QUORUM = new Set([
  'config.server-lists-differ',
  'health.config-differs',
  'health.epoch-differs',
  'health.members-differ',
  'health.role-differs',
])

/** Each function records on a step the findings that it resolves, so that these get no step of their own. */
export interface StepMarkers {
  /** For a step that brings a missing member back. */
  readonly markEndsAbsence: (step: Step) => Step
  /** For a step that decides which history is kept. */
  readonly markEndsConflict: (step: Step) => Step
}

export function stepMarkers(members: readonly MemberFacts[], faults: readonly Draft[]): StepMarkers {
  // These say only that members are missing, so they end with the steps that bring the members back.
  const absences = [
    ...faults.filter((fault) => isAbsence(fault) && !isObstacle(fault)),
    ...members.filter(isMissing).flatMap((member) => member.faults.filter(isUnreachable)),
  ]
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

export const isMissing = ({ condition }: MemberFacts): boolean => condition !== 'serving' && condition !== 'unknown'

const isUnreachable = ({ code }: Draft): boolean => code === 'health.member-unreachable'

const isAbsence = (fault: Draft): boolean =>
  OUTAGE.test(fault.code) || isSymptom(fault) || OUT_OF_QUORUM.has(fault.code)
