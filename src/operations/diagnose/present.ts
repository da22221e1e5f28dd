/* The state of the ensemble at the time of the health check. */

import type { MemberState } from '../../net/observe/model.ts'
import { problemsOf, type StoredMember } from './collect/problems.ts'
import type { LogFinding } from './log-findings.ts'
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

export type Ids = readonly (number | null)[]

/** `hosts` holds the data collected from the members at the time of the check. */
export function presentOf(observation: Observation, hosts: readonly StoredMember[] = []): LiveState {
  const { at, hasQuorum, members } = observation
  const described = members.map((member): LiveMemberState => {
    const collected = hosts.find(({ id }) => id === member.id)
    const condition = conditionOf(member, collected, observation)
    const hasNoProcess = condition === 'down' && (collected?.process === 'absent' || member.failure === 'refused')
    const isStopped = hasNoProcess || condition === 'suspended' || condition === 'dark'
    const reportsServing = conditionOf({ ...member, isClientPortClosed: false }, collected, observation) === 'serving'
    const obstacles = collected?.disks.length ? collected.access?.map(({ code }) => code) : undefined
    const refusesConnections = member.failure === 'refused'
    return { id: member.id, host: member.host, condition, isStopped, refusesConnections, reportsServing, obstacles }
  })
  return { at, hasQuorum, members: described, endsLogs: hosts.length > 0 }
}

function conditionOf(
  { state, isClientPortClosed, failure }: ObservedState,
  host: StoredMember | undefined,
  { hasQuorum, members }: Observation,
): MemberCondition {
  if (state === undefined) return 'unknown'
  if (state === 'looking' || state === 'read-only') return hasQuorum ? 'cut-off' : 'no-leader'
  if (state === 'standalone' && members.length > 1) return 'standalone'
  if (state === 'down' || state === 'unknown') return conditionFromHost(host, failure) ?? state
  return isClientPortClosed ? 'unreachable' : 'serving'
}

/** What the host shows about a member that did not respond, if anything. */
function conditionFromHost(
  host: StoredMember | undefined,
  failure: ObservedState['failure'],
): MemberCondition | undefined {
  if (host === undefined) return undefined
  if (host.process === 'absent') return 'down'
  if (host.hostname === null && problemsOf(host).some(({ kind }) => kind === 'no-answer')) return 'dark'
  if (host.process === 'running') return failure === 'unresolved' || failure === 'relay' ? 'unknown' : 'unreachable'
  return host.process === 'suspended' ? 'suspended' : undefined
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
    const isSilent = condition === 'down' || condition === 'unreachable'
    const isAtLimit = isSilent && mayBe(member, idsWith('diagnose.connection-limit'), liveState)
    if (!isAtLimit || isStopped || refusesConnections) return member
    return { ...member, condition: reportsServing ? 'serving' : 'unknown' }
  })
  const isHidden = members.some((member, i) => member !== liveState.members[i] && member.condition === 'unknown')
  return { ...liveState, members, hasQuorum: isHidden && !liveState.hasQuorum ? null : liveState.hasQuorum }
}

/** A standalone server has no id, and one that is not serving may report none. It can then have any id that is free. */
export function mayBe({ id }: PresentMember, ids: Ids, { members }: Present): boolean {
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
