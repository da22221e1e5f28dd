/* The steps that protect the members' data and bring the members back. Pure. */

import { forbidsStop } from '../../../support/finding.ts'
import { listText } from '../../../support/plural.ts'
import type { Draft } from '../draft.ts'
import type { MemberCondition } from '../result.ts'
import { type Evidence, isError, type MemberFacts } from './evidence.ts'
import { hasOtherHistory, historyChoice } from './histories.ts'
import { networkSteps } from './network-steps.ts'
import { isDamage, obstaclesOf, serverListFaults } from './obstacles.ts'
import { endedByRepair, repairSteps } from './repairs.ts'
import { isMissing, type StepMarkers, stepMarkers } from './step-markers.ts'
import { memberStep, resolving, type Step } from './steps.ts'

const MAY_BE_SERVING: ReadonlySet<MemberCondition> = new Set(['serving', 'standalone', 'unknown'])
const RESPONDING: ReadonlySet<MemberCondition> = new Set(['serving', 'cut-off', 'no-leader', 'syncing'])

interface MemberSteps {
  /** These keep writes from being lost, so nothing comes before them. */
  readonly protect: readonly Step[]
  /** These remove what would fail a start, so they come before anything that may restart a member. */
  readonly correct: readonly Step[]
  readonly restore: readonly Step[]
}

/** What the steps are planned from. */
interface Outage {
  readonly members: readonly MemberFacts[]
  readonly leader: MemberFacts | undefined
  readonly faults: readonly Draft[]
  readonly evidence: Evidence
  /** These record on a step the findings that it resolves. */
  readonly markers: StepMarkers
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
  const leader = members.find(({ state, outsider }) => state === 'leading' && !outsider)
  const outage: Outage = { members, leader, faults, evidence, markers: stepMarkers(members, faults) }
  const choice = historyChoice(members, leader, faults, evidence)
  const steps = choice === undefined ? fullRecovery(outage) : stepsUpToChoice(choice, outage)
  return { ...steps, correct: obstacleSteps(outage) }
}

function stepsUpToChoice(choice: readonly Step[], outage: Outage): Omit<MemberSteps, 'correct'> {
  const { members, leader, markers } = outage
  // A member must not be connected to a leader that may have the wrong history.
  const hasRival = leader !== undefined || members.some(({ isOverruled }) => isOverruled)
  const reconnection = hasRival ? [] : reconnectionSteps(outage)
  return {
    protect: saveSteps(outage).immediate,
    restore: [...reconnection, ...choice.map(markers.markEndsConflict)],
  }
}

function fullRecovery(outage: Outage): Omit<MemberSteps, 'correct'> {
  const { members, leader, evidence } = outage
  const outsiders = members.filter((member) => hasOtherHistory(member, leader))
  const repairableMembers = members.filter((member) => !outsiders.includes(member) && !hasUnsavedData(member))

  const saves = saveSteps(outage)
  const setAside = outsiders.map((member) => setAsideStep(member, outage))
  const quorumSteps = [
    ...reconnectionSteps(outage),
    ...repairableMembers.filter(mayWriteToTornLog).map((member) => failedWriteStep(member, evidence)),
    ...markedRepairSteps(repairableMembers, outage),
  ]
  const rejoins = outsiders.map((member) => rejoinStep(member, evidence))

  // Outsiders are set aside only once the others have a leader.
  if (leader === undefined) {
    return { protect: saves.immediate, restore: [...quorumSteps, ...saves.deferred, ...setAside, ...rejoins] }
  }
  return { protect: [...saves.immediate, ...setAside], restore: [...quorumSteps, ...saves.deferred, ...rejoins] }
}

function obstacleSteps({ members, evidence, markers }: Outage): readonly Step[] {
  const missingFirst = members.toSorted((a, b) => Number(isMissing(b)) - Number(isMissing(a)))
  const removals = missingFirst.flatMap((member) => {
    const steps = obstaclesOf(member, evidence)
    return isMissing(member) ? steps.map(markers.markEndsAbsence) : steps
  })
  return [...removals, ...lostMajoritySteps(members, evidence)]
}

/** If no host answers, the fault may be in this machine's network, and no survivor could be read anyway. */
function lostMajoritySteps(members: readonly MemberFacts[], { savedFlags = '' }: Evidence): readonly Step[] {
  const darkNames = members.filter(({ condition }) => condition === 'dark').map(({ name }) => name)
  const lacksMajority = 2 * darkNames.length >= members.length && darkNames.length < members.length
  if (!lacksMajority || members.some(({ condition }) => condition === 'serving')) return []

  const survivors = members.filter(({ condition }) => condition !== 'dark').map(({ id }) => id)
  const command = `zkops recover plan --member ${survivors.join(',')} --server ID=HOST --install${savedFlags}`
  const manual = `Only if they are lost for good, plan a new ensemble, with a new id for each of its hosts (zkops help recover): ${command}`
  return [{ why: `there is no majority without ${listText(darkNames)}`, manual }]
}

function reconnectionSteps({ members, faults, evidence, markers }: Outage): readonly Step[] {
  return networkSteps(members, faults, evidence).map(markers.markEndsAbsence)
}

function markedRepairSteps(members: readonly MemberFacts[], { leader, evidence, markers }: Outage): readonly Step[] {
  const steps = repairSteps(members, leader !== undefined, evidence)
  return members.some(isMissing) ? steps.map(markers.markEndsAbsence) : steps
}

function setAsideStep(member: MemberFacts, { evidence, markers }: Outage): Step {
  const why = `${member.name} may have writes from outside the quorum`
  return markers.markEndsConflict(memberStep('set aside', member, why, evidence))
}

const hasUnsavedData = ({ faults }: MemberFacts): boolean => faults.some(forbidsStop)

/** A snapshot needs a serving member, and disks that can take it. Without those, it is deferred. */
function saveSteps({ members, evidence }: Outage): { immediate: readonly Step[]; deferred: readonly Step[] } {
  const areDisksUsable = members.every(({ access }) => !access?.some(isError))
  const immediate: Step[] = []
  const deferred: Step[] = []
  for (const member of members.filter(hasUnsavedData)) {
    const step = saveStep(member, evidence)
    if (areDisksUsable && MAY_BE_SERVING.has(member.condition)) immediate.push(step)
    else deferred.push(step)
  }
  return { immediate, deferred }
}

function saveStep(member: MemberFacts, evidence: Evidence): Step {
  const step = memberStep('save', member, `${member.name} has data only in memory, so do not stop it`, evidence)
  const resolvedFaults = member.faults.filter((fault) => forbidsStop(fault) || isDamage(fault, member))
  return resolving(step, resolvedFaults)
}

/**
 * A process that survives a failed write appends to the same log once it can write again, whatever its role is at this
 * moment. Files without a fault rule that out only for a member that serves and can write.
 */
function mayWriteToTornLog({ readReason, fileFaults, condition, access = [] }: MemberFacts): boolean {
  if (readReason !== 'failed-write' || !RESPONDING.has(condition)) return false
  const isRuledOut = condition === 'serving' && fileFaults !== undefined && !access.some(isError)
  return !isRuledOut
}

/** The command reads the files, and saves the tree only if they would drop writes. */
function failedWriteStep(member: MemberFacts, evidence: Evidence): Step {
  const why = `a failed write may have damaged the log of ${member.name}, so check it before any stop`
  return { ...memberStep('save', member, why, evidence), isNextFor: [] }
}

function rejoinStep(member: MemberFacts, evidence: Evidence): Step {
  const step = memberStep('rejoin', member, `${member.name} has to rejoin`, evidence)
  return resolving(step, [...endedByRepair(member), ...serverListFaults(member)])
}
