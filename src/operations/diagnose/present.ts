/* The state of the ensemble at the time of the health check, which is used to reassess the problems in the logs. */

import type { MemberState } from '../../net/observe/model.ts'
import type { MemberEvent } from '../../serverlog/members.ts'
import { problemsOf, type StoredMember } from './collect/problems.ts'
import type { LogFinding } from './log-findings.ts'
import {
  asSecondInstance,
  atTime,
  isSecondInstance,
  lastOfEachMember,
  lastTime,
  type Problem,
  recoveryOfAll,
  restartAfter,
  statesAfter,
} from './problem.ts'
import { QUIET_MS, RETRY_MS, rhythmOf } from './recency.ts'
import type { MemberCondition, Present, PresentMember } from './result.ts'

/** The parts of a health check that a diagnosis uses. */
export interface Observation {
  readonly at: string
  readonly hasQuorum: boolean | null
  readonly members: readonly ObservedState[]
}

export interface ObservedState {
  readonly id: number | null
  readonly host: string
  /** Undefined if the member answered, but its state was not recorded. */
  readonly state: MemberState | undefined
  /** The member answered through its AdminServer, but not on its client port. */
  readonly isClientPortClosed?: boolean
  readonly outsider?: true | undefined
  readonly emptyTree?: true | undefined
  /** Why the member did not respond: connection refused, name not resolvable from this machine, or relay failure. */
  readonly failure?: 'refused' | 'unresolved' | 'relay' | undefined
}

/** The current state, with internal fields that are not part of the result. */
export interface LiveState extends Present {
  readonly members: readonly LiveMemberState[]
  /** Whether the logs were collected at the time of the check, and so are complete up to that time. */
  readonly endsLogs: boolean
}

interface LiveMemberState extends PresentMember {
  /** The member has no process, so nothing that it logged earlier explains why it does not answer. */
  readonly isStopped: boolean
  readonly reportsServing: boolean
  /** The kernel accepts connections for a server that is stalled or at its limit, so neither explains this. */
  readonly refusesConnections: boolean
  /** The codes of what keeps the server from using its disks and files. Undefined unless they were examined. */
  readonly obstacles: readonly string[] | undefined
}

type Ids = readonly (number | null)[]

/** The default maxSessionTimeout, and the time to start serving. */
const EXPIRY_DELAY_MS = 60_000
/** Faults that count as resolved once the affected members are serving. */
const OUTAGE = /peer-un|no-leader|election-loop|isolated|sync-timeout|leader-epoch-behind|other-id/

/** `hosts` holds the data collected from the members at the time of the check. */
export function presentOf({ at, hasQuorum, members }: Observation, hosts: readonly StoredMember[] = []): LiveState {
  const conditionOf = (
    { state, isClientPortClosed, failure }: ObservedState,
    host: StoredMember | undefined,
  ): MemberCondition => {
    if (state === undefined) return 'unknown'
    if (state === 'looking' || state === 'read-only') return hasQuorum ? 'cut-off' : 'no-leader'
    if (state === 'standalone' && members.length > 1) return 'standalone'
    if (state !== 'down' && state !== 'unknown') return isClientPortClosed ? 'unreachable' : 'serving'
    if (
      host?.hostname === null &&
      host.process !== 'absent' &&
      problemsOf(host).some(({ kind }) => kind === 'no-answer')
    ) {
      return 'dark'
    }
    if (host?.process === 'running') return failure === 'unresolved' || failure === 'relay' ? 'unknown' : 'unreachable'
    return host?.process === 'suspended' ? 'suspended' : host?.process === 'absent' ? 'down' : state
  }
  const described = members.map((member): LiveMemberState => {
    const collected = hosts.find(({ id }) => id === member.id)
    const condition = conditionOf(member, collected)
    const hasNoProcess = condition === 'down' && (collected?.process === 'absent' || member.failure === 'refused')
    const isStopped = hasNoProcess || condition === 'suspended' || condition === 'dark'
    const reportsServing = conditionOf({ ...member, isClientPortClosed: false }, collected) === 'serving'
    const obstacles = collected?.disks.length ? collected.access?.map(({ code }) => code) : undefined
    const refusesConnections = member.failure === 'refused'
    return { id: member.id, host: member.host, condition, isStopped, refusesConnections, reportsServing, obstacles }
  })
  return { at, hasQuorum, members: described, endsLogs: hosts.length > 0 }
}

export function resultOf({ at, hasQuorum, members }: LiveState): Present {
  return { at, hasQuorum, members: members.map(({ id, host, condition }) => ({ id, host, condition })) }
}

/**
 * Refines the conditions with what the logs show. A member at its connection limit closes connections from this machine,
 * but still serves other addresses. One that receives a snapshot answers like one that is cut off.
 */
export function withLoggedConditions(liveState: LiveState, logs: readonly LogFinding[]): LiveState {
  const idsWith = (code: string): Ids =>
    logs.flatMap(({ finding, isActive, memberIds }) => (isActive && finding.code === code ? memberIds : []))
  const members = liveState.members.map((member): LiveMemberState => {
    const { condition, isStopped, refusesConnections, reportsServing } = member
    if (condition === 'cut-off' && mayBe(member, idsWith('diagnose.syncing'), liveState)) {
      return { ...member, condition: 'syncing' }
    }
    const isRefusing =
      /^(?:down|unreachable)$/.test(condition) && mayBe(member, idsWith('diagnose.connection-limit'), liveState)
    return isRefusing && !isStopped && !refusesConnections
      ? { ...member, condition: reportsServing ? 'serving' : 'unknown' }
      : member
  })
  const isHidden = members.some((member, i) => member !== liveState.members[i] && member.condition === 'unknown')
  return { ...liveState, members, hasQuorum: isHidden && !liveState.hasQuorum ? null : liveState.hasQuorum }
}

/** A standalone server has no id, and one that is not serving may report none. It can then have any id that is free. */
function mayBe({ id }: PresentMember, ids: Ids, { members }: Present): boolean {
  const isFree = (wanted: number | null): boolean => wanted === null || members.every((other) => other.id !== wanted)
  return id === null ? ids.some(isFree) : ids.includes(id) || (members.length === 1 && ids.includes(null))
}

/** The conditions of the members that may have these ids. */
export function conditionsOf(present: Present | undefined, ids: Ids): readonly MemberCondition[] {
  return present?.members.flatMap((member) => (mayBe(member, ids, present) ? member.condition : [])) ?? []
}

/** Whether a stall on these members could explain why the ensemble, or one of these members, is not serving. */
export function canBeStalled(liveState: LiveState, ids: Ids): boolean {
  const { members, hasQuorum } = liveState
  const running = members.filter(({ isStopped }) => !isStopped)
  const stuck = running
    .filter(({ refusesConnections }) => !refusesConnections)
    .filter(({ reportsServing }) => hasQuorum === false || !reportsServing)
  return 2 * running.length > members.length && stuck.some((member) => mayBe(member, ids, liveState))
}

/** Whether one of these members has no process or refuses connections, which no load on it explains. */
export function isShutOut(liveState: LiveState, ids: Ids): boolean {
  return liveState.members.some(
    (member) => (member.isStopped || member.refusesConnections) && mayBe(member, ids, liveState),
  )
}

/** Whether the health check found all of these members serving. */
export function areServing(present: Present, ids: Ids): boolean {
  const named = present.members.filter(({ id }) => id !== null || present.members.length === 1)
  return ids.every((id) => named.some((member) => member.condition === 'serving' && mayBe(member, [id], present)))
}

/** The members that are known not to serve their clients. */
export function unavailableMembers(present: Present | undefined): readonly PresentMember[] {
  return present?.members.filter(({ condition }) => condition !== 'serving' && condition !== 'unknown') ?? []
}

/** Whether the hosts of all these members were examined, and do not show the fault. */
function isRuledOut({ code, shown }: Problem, present: LiveState, ids: Ids): boolean {
  const members = present.members.filter((member) => mayBe(member, ids, present))
  // The free space says nothing about a quota.
  const isVisible = members.length > 0 && !shown.text.includes('quota exceeded')
  return isVisible && members.every(({ obstacles }) => obstacles?.includes(code) === false)
}

/** Whether a fault is over if its members are serving now. */
function endsWithService(problem: Problem, present: LiveState, ids: Ids): boolean {
  const { code, events, stopsStart, variant } = problem
  // Members whose election port is blocked keep serving until the next election.
  if (variant === 'blocked') return false
  if (stopsStart || events[0]!.kind === 'exited' || OUTAGE.test(code)) return true
  if (code === 'data.not-writable') return isRuledOut(problem, present, ids)
  // A new role replaces the threads that died.
  if (/out-of-memory|fatal-error/.test(code)) return lastOfEachMember(events).every(hasRejoined)
  // The server needed a file descriptor to answer.
  return code === 'diagnose.open-files'
}

/**
 * Refusals end when no client tries again, an error with the process that logged it, and a flood of routine warnings when
 * no member is missing.
 */
function hasCeased({ code, recurs, events, shown }: Problem, present: LiveState, ids: Ids): boolean {
  if (!recurs || !present.endsLogs || rhythmOf(events)) return false
  if (/connection-limit|client-ahead/.test(code)) return Date.parse(present.at) - lastTime(events) > RETRY_MS
  if (!areServing(present, ids)) return false
  if (shown.kind === 'session-expired') return followsOutage(events.at(-1)!)
  if (!/unknown-|log-flood|tls|sasl/.test(code)) return false
  if (shown.kind === 'flood' && present.members.every(({ condition }) => condition === 'serving')) return true
  return recoveryOfAll(events, restartAfter) !== undefined
}

/** The sessions of clients that gave up during an outage expire one timeout after the service has returned. */
function followsOutage({ member, order, until }: MemberEvent): boolean {
  const began = member.states.findLast((state) => state.order < order && state.kind !== 'serving')
  return began !== undefined && until - began.time <= EXPIRY_DELAY_MS
}

function hasRejoined(event: MemberEvent): boolean {
  return statesAfter(event).some(({ kind }) => kind === 'looking')
}

/** Marks a fault as recovered if the present state of all members that it concerns rules it out. */
export function withLiveRecovery(problem: Problem, present: LiveState | undefined): Problem {
  const { code, events, recovery, shown, peer = shown.peer, severity } = problem
  if (present === undefined || recovery !== undefined) return problem
  const concerned = [...new Set(events.map(({ member }) => member.id)), ...(peer === undefined ? [] : [peer])]
  // The logs are collected after the check, so they can show a later crash. Much later times are in another zone.
  const afterCheckMs = lastTime(events) - Date.parse(present.at)
  const isLater = present.endsLogs && !OUTAGE.test(code) && afterCheckMs > 0 && afterCheckMs < QUIET_MS
  if (isLater) return problem
  const when = atTime(Date.parse(present.at))
  if (code === 'data.disk-full' && isRuledOut(problem, present, concerned)) {
    return { ...problem, severity: 'warning', recovery: { text: `the disk had space${when}`, time: Number.NaN } }
  }
  if (hasCeased(problem, present, concerned)) return { ...problem, hasCeased: true }
  if (!areServing(present, concerned) || !endsWithService(problem, present, concerned)) return problem
  if (present.endsLogs && isSecondInstance(shown)) return asSecondInstance(problem)
  // With INFO lines, the waits of an ordinary start or restart would not have been reported at all.
  const isOrdinary =
    /peer-un|no-leader/.test(code) && (severity !== 'error' || events.every(({ member }) => member.states.length === 0))
  const text = `the health check found ${concerned.length > 1 ? 'these members' : 'it'} serving${when}`
  return {
    ...problem,
    severity: isOrdinary || severity === 'info' ? 'info' : 'warning',
    recovery: { text, time: Number.NaN },
  }
}
