/* The steps that repair, resync and start members, in a safe order. Pure. */

import { latestFirst } from '../../../ensemble/start-order.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Draft } from '../draft.ts'
import { isSymptom } from '../order.ts'
import { isDataFault } from '../problem.ts'
import type { MemberCondition } from '../result.ts'
import { type Evidence, isError, type MemberFacts } from './evidence.ts'
import { damageOf, isDamage, isObstacle, isUnstartedPod, obstaclesOf } from './obstacles.ts'
import {
  ensembleStep,
  memberStep,
  readingStep,
  reasonOf,
  remedyStep,
  resolving,
  type Step,
  startOrderStep,
  startStep,
} from './steps.ts'

const NETWORK = /^diagnose\.(?:isolated|election-loop|peer-un|sync-timeout|tls|sasl|server-lists)/
const BROKEN_PROCESS = /^diagnose\.fatal-error|^health\.unrecoverable-errors/
const NEEDS_NO_RESTART = /^health|client-port/
const WITHOUT_LEADER: ReadonlySet<MemberCondition> = new Set(['cut-off', 'no-leader'])

/** What ends with the old process and its files. An obstacle that is still there has had its own step. */
export function endedByRepair(member: MemberFacts): readonly Draft[] {
  return member.faults.filter((fault) => {
    const { code, source } = fault
    if (source !== 'log') return isDamage(fault, member) || BROKEN_PROCESS.test(code) || source === 'doctor'
    return !isSymptom(fault) && (isError(fault) || isDataFault(code))
  })
}

/** The member with the latest data starts first, even if it needs a repair, because a quorum without it would lose that. */
export function repairSteps(members: readonly MemberFacts[], hasLeader: boolean, evidence: Evidence): readonly Step[] {
  const inStartOrder = members.toSorted(startOrder)
  const [latestMember] = inStartOrder.toSorted((a, b) => latestFirst(a.lastZxid, b.lastZxid))
  const runningHasLatest = members.some(
    ({ condition, lastZxid }) => condition !== 'down' && lastZxid === latestMember!.lastZxid,
  )
  const stepsOf = (member: MemberFacts): readonly Step[] =>
    repairOf(member, evidence).map((step) => resolving(step, endedByRepair(member)))
  if (latestMember?.lastZxid === undefined || runningHasLatest) {
    const steps = inStartOrder.flatMap(stepsOf)
    const isByHand = evidence.bundleFlags === undefined || steps.some(({ manual }) => manual !== undefined)
    const isOrderUnknown =
      latestMember?.lastZxid === undefined && members.filter(({ condition }) => condition === 'down').length > 1
    return !hasLeader && isByHand && isOrderUnknown ? [startOrderStep, ...steps] : steps
  }

  const reason = `; it has the latest data (${hex64(latestMember.lastZxid)}), so it starts first`
  const firstSteps = stepsOf(latestMember).map((step) => ({ ...step, why: step.why + reason }))
  return [...firstSteps, ...inStartOrder.filter((member) => member !== latestMember).flatMap(stepsOf)]
}

/** Intact members with the latest data complete the quorum, against which the others are then repaired. */
function startOrder(a: MemberFacts, b: MemberFacts): number {
  const isUp = ({ condition }: MemberFacts): boolean => condition !== 'down'
  const needsRepair = (member: MemberFacts): boolean => member.hasData === false || damageOf(member) !== undefined
  return (
    Number(isUp(a)) - Number(isUp(b)) ||
    Number(needsRepair(a)) - Number(needsRepair(b)) ||
    latestFirst(a.lastZxid, b.lastZxid) ||
    (b.epoch || 0) - (a.epoch || 0)
  )
}

/** The network is suspect if members without a fault of their own do not join a quorum, or are enough to form one. */
export function networkSteps(
  members: readonly MemberFacts[],
  faults: readonly Draft[],
  evidence: Evidence,
): readonly Step[] {
  const waitingMembers = members.filter(
    (member) =>
      WITHOUT_LEADER.has(member.condition) &&
      [...repairOf(member, evidence), ...obstaclesOf(member, evidence)].length === 0,
  )
  const hasLeader = members.some(({ state, outsider }) => state === 'leading' && !outsider)
  const shouldHaveJoined = hasLeader ? waitingMembers.length > 0 : waitingMembers.length > members.length / 2
  if (!shouldHaveJoined) return []
  const cause = faults.find(({ code, consequenceOf }) => NETWORK.test(code) && !consequenceOf)
  const why = `the evidence does not decide which path ${waitingMembers[0]!.name} lacks`
  return [...(cause === undefined ? [] : [remedyStep(cause)]), ensembleStep('health network', why, evidence)]
}

function repairOf(member: MemberFacts, evidence: Evidence): readonly Step[] {
  const { name, faults, condition } = member
  if (isUnstartedPod(member, evidence)) return []
  const damage = damageOf(member)
  const refusal = faults.find(({ code }) => code === 'diagnose.leader-epoch-behind')
  // A member that runs has loaded its files, so no repair of them would make it accept the leader.
  if (refusal !== undefined && (damage === undefined || condition !== 'down')) {
    return [memberStep('resync', member, reasonOf(refusal), evidence)]
  }
  if (damage !== undefined) {
    const why = `the files of ${name} need a repair (${damage.code})`
    const hasNextCommand = damage.next !== undefined || damage.inquiry !== undefined
    const isLocal = evidence.bundleFlags === undefined && hasNextCommand
    return isLocal
      ? [{ ...readingStep(damage), why }, startStep(member)]
      : [memberStep('repair', member, why, evidence)]
  }
  if (condition === 'down') {
    const isBlocked = obstaclesOf(member, evidence).length > 0
    const why = isBlocked ? `once that is corrected, ${name} has to start` : `${name} is not running`
    return [memberStep('repair', member, why, evidence)]
  }
  return restartOf(member, evidence)
}

/** A running member needs a restart if a thread has died, or if an obstacle has kept its process from serving. */
function restartOf({ id, name, faults, condition }: MemberFacts, evidence: Evidence): readonly Step[] {
  const isStuck = WITHOUT_LEADER.has(condition) || condition === 'unreachable'
  const blocksProcess = (fault: Draft): boolean => isObstacle(fault) && !NEEDS_NO_RESTART.test(fault.code)
  const processFault = faults.find((fault) => BROKEN_PROCESS.test(fault.code) || (isStuck && blocksProcess(fault)))
  if (processFault === undefined || evidence.bundleFlags === undefined) return []
  const scope = evidence.present?.members.length === 1 ? '--accept downtime' : `--member ${id}`
  return [ensembleStep(`roll restart ${scope}`, `${name} needs a new process after ${processFault.code}`, evidence)]
}
