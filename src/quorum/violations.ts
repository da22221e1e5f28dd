/*
 * Searches one intermediate state of a plan for two leaders, lost writes or an outage. The acting members are those
 * that run, have the latest writes and can acknowledge. A wiped member has lost writes that it acknowledged. `Members`
 * is a bit set, so `a & ~b` means "a without b".
 */

import type { Counterexample, QuorumPlan } from './check-plan.ts'
import { disjointQuorums, fatalLoss, type Members, type Membership, NO_MEMBERS, subsetsOf } from './quorum.ts'
import type { Context, StepState } from './step-states.ts'

export interface PlanContext extends Context, Pick<QuorumPlan, 'emptyReturns'> {}

export interface Violation {
  readonly kind: Counterexample['kind']
  readonly lost: Members
  readonly membership: Membership
  readonly quorums: readonly Members[]
}

export type SystemOf = Context['systemOf']

/** Returns the worst violation of a state. Its `budget` is the number of further failures that it must survive. */
export function findViolation(stepState: StepState, { systemOf, emptyReturns }: PlanContext): Violation | undefined {
  const maxWiped = emptyReturns ? stepState.budget : 0
  return (
    findTwoLeaders(stepState, systemOf) ??
    findLostWrites(stepState, systemOf, maxWiped) ??
    findOutage(stepState, systemOf)
  )
}

/** `electing` lists the memberships that can each elect a leader, so two leaders require two entries. */
function findTwoLeaders({ electing }: StepState, systemOf: SystemOf): Violation | undefined {
  const [oldMembership, newMembership] = electing
  if (newMembership === undefined) return undefined
  const quorums = disjointQuorums(systemOf(oldMembership!), systemOf(newMembership))
  if (quorums === undefined) return undefined
  return { kind: 'two-leaders', lost: NO_MEMBERS, membership: newMembership, quorums }
}

/** Tries every set of up to `maxWiped` members that fail and return with an empty disk, smallest first. */
function findLostWrites(stepState: StepState, systemOf: SystemOf, maxWiped: number): Violation | undefined {
  for (let size = 0; size <= maxWiped; size++) {
    for (const lost of subsetsOf(stepState.acting, size)) {
      const violation = lostWritesAfterWipe(lost, stepState, systemOf)
      if (violation !== undefined) return violation
    }
  }
  return undefined
}

/** Looks for a quorum that can elect a leader without the writes of another quorum, once `lost` are wiped too. */
function lostWritesAfterWipe(lost: Members, stepState: StepState, systemOf: SystemOf): Violation | undefined {
  const { electing, acting } = stepState
  const wipedMembers = stepState.wipedMembers | lost
  if (wipedMembers === NO_MEMBERS) return undefined
  for (const membership of electing) {
    for (const acknowledgingMembership of electing) {
      const quorums = disjointQuorums(systemOf(acknowledgingMembership), systemOf(membership), {
        certain: acting,
        wipedMembers,
      })
      if (quorums !== undefined) return { kind: 'lost-writes', lost, membership, quorums }
    }
  }
  return undefined
}

/** Looks for up to `budget` failures among the `acting` members that leave a `needed` membership without a quorum. */
function findOutage({ needed, acting, budget, phase }: StepState, systemOf: SystemOf): Violation | undefined {
  const lost = fatalLoss(needed.map(systemOf), acting, budget)
  if (lost === undefined) return undefined
  const membership = needed.find((candidate) => !systemOf(candidate).isQuorum(acting & ~lost))!
  // If only the new membership lacks a quorum, and without any failure, the leader rejects the change.
  const [oldMembership] = needed
  const isUndecided = phase === 'deciding' && lost === NO_MEMBERS && membership !== oldMembership
  return { kind: isUndecided ? 'undecided' : 'stopped', lost, membership, quorums: [] }
}
