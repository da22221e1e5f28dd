/* The steps for members that are running and intact, but have no leader. Pure. */

import type { Draft } from '../draft.ts'
import type { Evidence, MemberFacts } from './evidence.ts'
import { obstaclesOf } from './obstacles.ts'
import { repairOf, WITHOUT_LEADER } from './repairs.ts'
import { ensembleStep, remedyStep, type Step } from './steps.ts'

const NETWORK = new Set([
  'diagnose.election-loop',
  'diagnose.isolated',
  'diagnose.peer-unreachable',
  'diagnose.peer-unresolved',
  'diagnose.sasl',
  'diagnose.server-lists-differ',
  'diagnose.sync-timeout',
  'diagnose.tls',
])

/** The network is suspect if members without a fault of their own do not join a quorum, or are enough to form one. */
export function networkSteps(
  members: readonly MemberFacts[],
  faults: readonly Draft[],
  evidence: Evidence,
): readonly Step[] {
  const waitingMembers = members.filter(
    (member) => WITHOUT_LEADER.has(member.condition) && !hasOwnFault(member, evidence),
  )
  const hasLeader = members.some(({ state, outsider }) => state === 'leading' && !outsider)
  const shouldHaveJoined = hasLeader ? waitingMembers.length > 0 : waitingMembers.length > members.length / 2
  if (!shouldHaveJoined) return []

  const cause = faults.find(({ code, consequenceOf }) => NETWORK.has(code) && !consequenceOf)
  const why = `the evidence does not decide which path ${waitingMembers[0]!.name} lacks`
  const networkCheck = ensembleStep('health network', why, evidence)
  return cause === undefined ? [networkCheck] : [remedyStep(cause), networkCheck]
}

function hasOwnFault(member: MemberFacts, evidence: Evidence): boolean {
  return repairOf(member, evidence).length > 0 || obstaclesOf(member, evidence).length > 0
}
