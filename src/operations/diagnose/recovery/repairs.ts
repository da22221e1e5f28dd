/* The steps that repair, resync and start members, in a safe order. Pure. */

import { latestFirst } from '../../../ensemble/election.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Draft } from '../draft.ts'
import { isExit, isSymptom } from '../finding-roles.ts'
import { isDataFault } from '../problem.ts'
import type { MemberCondition } from '../result.ts'
import { type Evidence, hasHostAccess, isError, type MemberFacts } from './evidence.ts'
import {
  cannotBeStarted,
  damageOf,
  failsOnSettings,
  isDamage,
  isObstacle,
  obstaclesOf,
  purgeSteps,
} from './obstacles.ts'
import {
  ensembleStep,
  memberStep,
  readingStep,
  reasonOf,
  resolving,
  type Step,
  startOrderStep,
  startStep,
} from './steps.ts'

const BROKEN_PROCESS = new Set(['diagnose.fatal-error', 'health.unrecoverable-errors'])
/** These obstacles concern the client port or a future start, so they do not keep a process out of the quorum. */
const NEEDS_NO_RESTART = new Set(['diagnose.client-port', 'health.client-port', 'health.next-start'])
export const WITHOUT_LEADER: ReadonlySet<MemberCondition> = new Set(['cut-off', 'no-leader'])

/**
 * The findings that need no further step once the member has been repaired and restarted: damaged files, dead threads,
 * and the errors that the old process logged about itself. Obstacles are removed by earlier steps.
 */
export function endedByRepair(member: MemberFacts): readonly Draft[] {
  return member.faults.filter((fault) => {
    const { code, source } = fault
    if (source !== 'log') return isDamage(fault, member) || BROKEN_PROCESS.has(code) || source === 'doctor'
    return !isSymptom(fault) && (isError(fault) || isDataFault(code))
  })
}

/** The member with the latest data starts first, even if it needs a repair, because a quorum without it would lose that. */
export function repairSteps(members: readonly MemberFacts[], hasLeader: boolean, evidence: Evidence): readonly Step[] {
  const inStartOrder = members.toSorted(startOrder)
  const [latestMember] = inStartOrder.toSorted((a, b) => latestFirst(a.lastZxid, b.lastZxid))
  const stepsOf = (member: MemberFacts): readonly Step[] =>
    repairOf(member, evidence).map((step) => resolving(step, endedByRepair(member)))

  const runningHasLatest = members.some(
    ({ condition, lastZxid }) => condition !== 'down' && lastZxid === latestMember?.lastZxid,
  )
  const firstMember = latestMember?.lastZxid === undefined || runningHasLatest ? undefined : latestMember
  const firstSteps = firstMember === undefined ? [] : stepsOf(firstMember)
  const otherSteps = inStartOrder.filter((member) => member !== firstMember).flatMap(stepsOf)

  const stoppedMembers = members.filter(({ condition }) => condition === 'down')
  const unread = stoppedMembers.filter(({ lastZxid, hasData }) => lastZxid === undefined && hasData !== false)
  const isOrderUnknown = !hasLeader && stoppedMembers.length > 1 && unread.length > 0
  if (isOrderUnknown) return withUnknownOrder([...firstSteps, ...otherSteps], unread, evidence)

  const withReason = (step: Step): Step => ({
    ...step,
    why: `${step.why}; it has the latest data (${hex64(firstMember!.lastZxid!)}), so it starts first`,
  })
  return [...firstSteps.map(withReason), ...otherSteps]
}

/** An operator who starts members by hand has to compare their data first. A repair reads the files again itself. */
function withUnknownOrder(steps: readonly Step[], unread: readonly MemberFacts[], evidence: Evidence): readonly Step[] {
  const isByHand = !hasHostAccess(evidence) || steps.some(({ manual }) => manual !== undefined)
  if (isByHand) return [startOrderStep, ...steps]
  const names = unread.map(({ name }) => name).join(' and ')
  const note = `; the order of the starts is unknown, because the files of ${names} were not read`
  return steps.map((step, i) => (i === 0 ? { ...step, why: step.why + note } : step))
}

/** Intact members with the latest data complete the quorum, against which the others are then repaired. */
function startOrder(a: MemberFacts, b: MemberFacts): number {
  const isUp = ({ condition }: MemberFacts): boolean => condition !== 'down'
  const needsRepair = (member: MemberFacts): boolean => member.hasData === false || damageOf(member) !== undefined
  // Without a leader, nothing tells a low epoch file from the data of another ensemble.
  const mayBeForeign = ({ epoch = NaN, dataEpoch = 0 }: MemberFacts): boolean => dataEpoch > epoch
  return (
    Number(isUp(a)) - Number(isUp(b)) ||
    Number(needsRepair(a)) - Number(needsRepair(b)) ||
    Number(mayBeForeign(a)) - Number(mayBeForeign(b)) ||
    latestFirst(a.lastZxid, b.lastZxid) ||
    (b.epoch || 0) - (a.epoch || 0)
  )
}

export function repairOf(member: MemberFacts, evidence: Evidence): readonly Step[] {
  const { faults, condition } = member
  if (cannotBeStarted(member, evidence)) return []
  const damage = damageOf(member)
  const refusal = faults.find(({ code }) => code === 'diagnose.leader-epoch-behind')
  // A member that runs has loaded its files, so no repair of them would make it accept the leader.
  if (refusal !== undefined && (damage === undefined || condition !== 'down')) {
    return [memberStep('resync', member, reasonOf(refusal), evidence)]
  }
  if (damage !== undefined) return fileRepairOf(member, damage, evidence)
  // A server that has exited and does not answer may be between two exits.
  if (condition === 'down' || (condition === 'unreachable' && faults.some(isExit))) {
    return startOf(member, evidence)
  }
  const restart = restartOf(member, evidence)
  // A single server has no peer to wait for. It is still loading its files, or is between two failures to do so.
  const isStarting = WITHOUT_LEADER.has(condition) && evidence.present?.members.length === 1
  if (restart.length > 0 || !isStarting) return restart
  return [memberStep('repair', member, `${member.name} runs, but has not completed its start`, evidence)]
}

function startOf(member: MemberFacts, evidence: Evidence): readonly Step[] {
  // The purge of a full claim releases the pod, which then starts by itself.
  const purge = member.faults.flatMap((fault) => purgeSteps(fault, member, evidence))
  if (purge.length > 0 && member.platform?.state !== 'held') return purge
  const { name, composeRemedy, hasData } = member
  // An empty member is left to the repair, which decides whether it may vote.
  if (composeRemedy !== undefined && hasData !== false && obstaclesOf(member, evidence).some(failsOnSettings)) {
    const why = `${name} keeps its settings until its container is replaced`
    return [{ why, manual: `${composeRemedy}.`, isNextFor: member.faults }]
  }
  // The repair command checks the files, and also starts a member whose files are intact.
  return [memberStep('repair', member, startReason(member, evidence), evidence)]
}

function startReason(member: MemberFacts, evidence: Evidence): string {
  const { name, faults, condition } = member
  if (obstaclesOf(member, evidence).length > 0) return `once that is corrected, ${name} has to start`
  const variant = faults.find(({ code }) => code === 'diagnose.not-running')?.variant
  if (variant === 'held') return `the pod of ${name} is held by zkops`
  if (variant === 'crash-loop') return `${name} is in a crash loop`
  return condition === 'down' ? `${name} is not running` : `${name} has exited, and does not answer`
}

function fileRepairOf(member: MemberFacts, damage: Draft, evidence: Evidence): readonly Step[] {
  const why = `the files of ${member.name} need a repair (${damage.code})`
  const hasNextCommand = damage.next !== undefined || damage.inquiry !== undefined
  const isRepairedByHand = !hasHostAccess(evidence) && hasNextCommand
  if (isRepairedByHand) return [{ ...readingStep(damage), why }, startStep(member)]
  return [memberStep('repair', member, why, evidence)]
}

/** A running member needs a restart if a thread has died, or if an obstacle has kept its process from serving. */
function restartOf({ id, name, faults, condition }: MemberFacts, evidence: Evidence): readonly Step[] {
  const isStuck = WITHOUT_LEADER.has(condition) || condition === 'unreachable'
  const blocksProcess = (fault: Draft): boolean => isObstacle(fault) && !NEEDS_NO_RESTART.has(fault.code)
  // An exit was that of an earlier process.
  const hasDeadThread = (fault: Draft): boolean => BROKEN_PROCESS.has(fault.code) && !isExit(fault)
  const processFault = faults.find((fault) => hasDeadThread(fault) || (isStuck && blocksProcess(fault)))
  if (processFault === undefined || !hasHostAccess(evidence)) return []
  const scope = evidence.present?.members.length === 1 ? '--accept downtime' : `--member ${id}`
  return [ensembleStep(`roll restart ${scope}`, `${name} needs a new process after ${processFault.code}`, evidence)]
}
