/* A roll's view of the ensemble, which it polls repeatedly at the same addresses. */

import { isQuorum } from '../../config/ensemble.ts'
import type { ActionMember } from '../../ensemble/member-actions.ts'
import { isUnreached } from '../../ensemble/outage.ts'
import { differingLists, type Overview, overviewOf } from '../../ensemble/overview.ts'
import type { Rollout } from '../../ensemble/preflight/rollout.ts'
import type { Membership } from '../../net/observe/membership.ts'
import {
  idOf,
  isInQuorum,
  isSynced,
  type MemberAddress,
  type MemberResponse,
  type MemberState,
  type ObservedMember,
  platformOf,
  routeFailureOf,
  stateOf,
  tlsFailureOf,
} from '../../net/observe/model.ts'
import type { PlatformState } from '../../net/platform/model.ts'
import { configText } from './config-text.ts'

export interface RollMember {
  readonly id: number
  /** The display name, such as `server 2`. */
  readonly name: string
  readonly address: MemberAddress
  readonly role: 'participant' | 'observer'
  readonly state: MemberState
  /** Leading, following or observing, and in the broadcast phase if it reports a phase. */
  readonly ready: boolean
  readonly version: string | null
  readonly configVersion: bigint | null
  /** The members, groups and weights in canonical form. Null if the member does not report them. */
  readonly config: string | null
  readonly outstanding: number | null
  /** Null if the member does not respond. */
  readonly answer: MemberResponse | null
  /** The member's host is unreachable from this machine, so the member may be either down or serving. */
  readonly unreached: boolean
  /** The member's `exec` command failed, as it does for a container that has exited. */
  readonly relayFailed?: boolean
  readonly platform?: PlatformState | undefined
  /** Why the TLS handshake with its client port fails. The server is running, and may be serving. */
  readonly tlsFailure?: string | undefined
  /** The member's weight makes it part of every quorum. */
  readonly indispensable?: boolean
  /** The member serves outside the quorum. Only `withoutOutsiders` sets this. */
  readonly isOutsider?: boolean
}

export interface RollView {
  readonly members: readonly RollMember[]
  /** The leaders' ids. There are several until a deposed leader notices. */
  readonly leaders: readonly number[]
  /** Null if no member reports it. */
  readonly membership: Membership | null
  readonly overview: Overview
  /** Set while a deployed static server list is being rolled out. */
  readonly rollout?: Rollout
  /** The user has accepted that members run with different server lists. */
  readonly allowDifferentLists?: boolean
}

export interface Observer {
  readonly first: RollView
  /** `lists` also opens sessions to read the static server lists that members do not report otherwise. */
  poll(lists?: boolean): Promise<RollView>
}

/** Later polls open no session, so data that requires a session is copied from the `first` view. */
export function viewOf(overview: Overview, first?: RollView): RollView {
  const reportedMembership = overview.membership
  const membership = preferComplete(reportedMembership, first?.membership ?? null)
  const servers = overview.members.flatMap((member) => memberOf(member, membership) ?? [])
  const members = membersAmong(servers, membership, first)
  const leaders = members.filter(({ state, ready }) => state === 'leading' || (ready && state === 'standalone'))
  // The voting view has no groups or weights, so the quorum is judged by the complete membership.
  const recountedOverview = membership === reportedMembership ? {} : overviewOf({ ...overview, tookMs: 0, membership })
  return {
    members,
    leaders: leaders.map(({ id }) => id),
    membership,
    overview: { ...overview, ...recountedOverview, membership: reportedMembership },
  }
}

function preferComplete(current: Membership | null, initial: Membership | null): Membership | null {
  if (!isComplete(current) && isComplete(initial)) return initial
  return current ?? initial
}

/** If the roll began with a standalone server, that is the only member, and it counts as ready in that state. */
function membersAmong(
  servers: readonly RollMember[],
  membership: Membership | null,
  first: RollView | undefined,
): RollMember[] {
  // An only server that was down has not shown whether it is standalone.
  const wasDown = first?.members.length === 1 && first.members[0]!.answer === null
  const earliestKnownStates = first === undefined || wasDown ? servers : first.members
  const standalone = standaloneOf(earliestKnownStates)
  if (standalone === undefined) return servers.filter(isMemberOf(membership))
  return servers
    .filter(({ id }) => id === standalone.id)
    .map((member) => ({ ...member, ready: member.ready || member.state === 'standalone' }))
}

/** The AdminServer's voting view lacks observers, groups and weights. */
const isComplete = (membership: Membership | null): boolean => membership !== null && membership.from !== 'voting-view'

/** The standalone server, if no other server serves. The inventory may already list its future peers. */
function standaloneOf(members: readonly RollMember[]): RollMember | undefined {
  const serving = members.filter(({ ready, state }) => ready || state === 'standalone')
  return serving.length === 1 && serving[0]!.state === 'standalone' ? serving[0] : undefined
}

/** A server that is waiting to join also follows the leader, but is not a member. */
function isMemberOf(membership: Membership | null): (member: RollMember) => boolean {
  if (membership === null) return () => true
  // The voting view lists every voter but no observer.
  return ({ id, role }) => membership.servers.has(BigInt(id)) || (!isComplete(membership) && role === 'observer')
}

function memberOf(member: ObservedMember, membership: Membership | null): RollMember | undefined {
  const id = idOf(member)
  const { address, answer } = member
  if (id === null) return undefined
  const state = stateOf(member)
  const declaredRole = membership?.servers.get(BigInt(id))?.role ?? address.role
  return {
    id,
    name: `server ${id}`,
    address,
    state,
    answer,
    role: state === 'observing' ? 'observer' : (declaredRole ?? 'participant'),
    ready: isInQuorum(member) && isSynced(member),
    unreached: isUnreached(member),
    ...(routeFailureOf(member) === undefined ? {} : { relayFailed: true }),
    platform: platformOf(member),
    tlsFailure: tlsFailureOf(member),
    ...(isIndispensable(id, membership) ? { indispensable: true } : {}),
    version: answer?.version ?? null,
    configVersion: answer?.membership?.version ?? null,
    config: configText(answer?.membership ?? null),
    outstanding: answer?.metrics.get('outstanding_requests') ?? null,
  }
}

function isIndispensable(id: number, membership: Membership | null): boolean {
  if (membership === null || membership.groups.size === 0) return false
  return !isQuorum(membership, new Set([...membership.servers.keys()].filter((other) => other !== BigInt(id))))
}

/** Describes how the members' server lists differ. Returns undefined if all reported lists agree. */
export function listsDiffer({ members }: RollView): string | undefined {
  return differingLists(members.map(({ address, answer }) => ({ address, answer, failures: [] })))
}

export function actionMember({ id, address, answer }: RollMember): ActionMember {
  const directory = (name: string) => answer?.settings.get(name)?.replace(/\/version-2\/?$/, '') ?? null
  const clientPort = address.clientPort ?? address.securePort
  const directories = { dataDir: directory('dataDir'), dataLogDir: directory('dataLogDir') }
  return { id, host: address.host, clientPort, ...directories, up: answer !== null }
}

export const votersIn = ({ members }: RollView): readonly RollMember[] =>
  members.filter(({ role }) => role === 'participant')

/** Whether the ready voters form a quorum without `id`. */
export function hasQuorumWithout(view: RollView, id: number | null): boolean {
  const remainingVoters = votersIn(view).filter((member) => member.ready && member.id !== id)
  const { membership } = view
  if (membership !== null) return isQuorum(membership, new Set(remainingVoters.map((member) => BigInt(member.id))))
  return remainingVoters.length * 2 > votersIn(view).length
}

/** Announces the restarts of `ids` that make the service unavailable even if all other members serve. */
export function downtimeNotes(view: RollView, ids: readonly number[]): readonly string[] {
  const healthyView = { ...view, members: view.members.map((member) => ({ ...member, ready: true })) }
  const essentialIds = ids.filter((id) => !hasQuorumWithout(healthyView, id))
  if (essentialIds.length === 0) return []
  const names = essentialIds.map((id) => `server ${id}`).join(' or ')
  return [`downtime: ZooKeeper is unavailable to all clients while ${names} restarts`]
}
