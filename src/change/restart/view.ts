/* A roll's view of the ensemble, which it polls repeatedly at the same addresses. */

import { isQuorum } from '../../config/ensemble.ts'
import { accessOf } from '../../ensemble/access.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import type { ActionMember } from '../../ensemble/member-actions.ts'
import { observeFound } from '../../ensemble/observe-target.ts'
import { isUnreached } from '../../ensemble/outage.ts'
import { differingLists, type Overview, overviewOf, syncedObservers } from '../../ensemble/overview.ts'
import type { Rollout } from '../../ensemble/preflight/rollout.ts'
import { writeHazard } from '../../ensemble/stop/write-guard.ts'
import { observeEnsemble, withOwnLists } from '../../net/observe/ensemble.ts'
import { type Membership, peersText } from '../../net/observe/membership.ts'
import {
  idOf,
  isInQuorum,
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
import { ZkopsError } from '../../support/errors.ts'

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

/** `soleId` is the id of the only server in a journal. Throws as `observeFound` does, and `refused.forgetful`. */
export async function observerOf(
  found: FoundTarget,
  signal: AbortSignal,
  accept: readonly string[] = [],
  soleId?: number,
): Promise<Observer> {
  const { target } = found
  const access = await accessOf(target)
  const initial = await observeFound(found, {
    access,
    observers: true,
    ownLists: true,
    signal,
    writeHazard: (members) => writeHazard(members, target, { includeLocal: true, opensSessions: true, signal }),
  })
  if (initial.writeHazard !== undefined) throw new ZkopsError('refused.forgetful', initial.writeHazard)
  const overview = withSoleServer(initial.overview, soleId)
  const memberAddresses = overview.members.map(({ address }) => address)
  const allowDifferentLists = accept.includes('membership')
  const first = { ...viewOf(overview), allowDifferentLists }
  // A discovered member stays known, even while the member that reported it is down.
  const poll = async (lists = false) => {
    const options = { ...access, discover: false, signal }
    const observed = await observeEnsemble(memberAddresses, options)
    const isStatic = first.membership !== null && !first.membership.version
    const members = lists && isStatic ? await withOwnLists(observed.members, options) : observed.members
    return { ...viewOf(overviewOf({ ...observed, members }), first), allowDifferentLists }
  }
  return { first, poll }
}

/** A standalone server that no inventory lists becomes server 1. While it is down, only `soleId` identifies it. */
function withSoleServer(overview: Overview, soleId: number | undefined): Overview {
  const isDown = soleId !== undefined && overview.members.every(({ answer }) => answer === null)
  const [only, ...others] = overview.members.filter((member) => !isDown || (idOf(member) ?? soleId) === soleId)
  if (only === undefined || others.length > 0) return overview
  if (!isDown && stateOf(only) !== 'standalone') return overview
  const id = only.address.id ?? soleId ?? (only.answer?.id || 1)
  return { ...overview, members: [{ ...only, address: { ...only.address, id } }] }
}

/** Later polls open no session, so data that requires a session is copied from the `first` view. */
export function viewOf(overview: Overview, first?: RollView): RollView {
  const known = first?.membership ?? null
  const reported = overview.membership
  const membership = !isComplete(reported) && isComplete(known) ? known : (reported ?? known)
  const all = overview.members.flatMap((member) => memberOf(member, membership) ?? [])
  // An only server that was down has not shown whether it is standalone.
  const wasDown = first?.members.length === 1 && first.members[0]!.answer === null
  const standalone = standaloneOf(first === undefined || wasDown ? all : first.members)
  const members =
    standalone === undefined
      ? all.filter(isMemberOf(membership))
      : all
          .filter(({ id }) => id === standalone.id)
          .map((member) => ({ ...member, ready: member.ready || member.state === 'standalone' }))
  const leaders = members.filter(({ state, ready }) => state === 'leading' || (ready && state === 'standalone'))
  // The voting view has no groups or weights, so the quorum is judged by the complete membership.
  const votes = membership === reported ? {} : overviewOf({ ...overview, tookMs: 0, membership })
  return {
    members,
    leaders: leaders.map(({ id }) => id),
    membership,
    overview: { ...overview, ...votes, membership: reported },
  }
}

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
    ready: isInQuorum(member) && (answer?.zabState ?? 'broadcast').toLowerCase() === 'broadcast',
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

/** Omits the version, because without reconfigEnabled each leader has its own. */
export function configText(membership: Membership | null): string | null {
  if (membership === null || membership.from === 'voting-view') return null
  const { groups, weights } = membership
  return [
    peersText(membership),
    ...[...groups].map(([id, ids]) => `group.${id}=${ids.join(':')}`).sort(),
    ...[...weights].map(([id, weight]) => `weight.${id}=${weight}`).sort(),
  ].join('\n')
}

/** Describes how the members' server lists differ. Returns undefined if all reported lists agree. */
export function listsDiffer({ members }: RollView): string | undefined {
  return differingLists(members.map(({ address, answer }) => ({ address, answer, failures: [] })))
}

const withoutHosts = (config: string): string =>
  config.replace(/^server\..*/gm, (line) => line.replace(/(?<=[=|])(\[.*?\]|[^:]*):/g, ':'))

/** Compares results of `configText`. Hosts are ignored, because they may have aliases; the path probes check them. */
export function sameConfig(...configs: readonly (string | null)[]): boolean {
  return new Set(configs.flatMap((config) => (config === null ? [] : [withoutHosts(config)]))).size <= 1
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
  const left = votersIn(view).filter((member) => member.ready && member.id !== id)
  const { membership } = view
  if (membership !== null) return isQuorum(membership, new Set(left.map((member) => BigInt(member.id))))
  return left.length * 2 > votersIn(view).length
}

/** Announces the restarts of `ids` that make the service unavailable even if all other members serve. */
export function downtimeNotes(view: RollView, ids: readonly number[]): readonly string[] {
  const healthy = { ...view, members: view.members.map((member) => ({ ...member, ready: true })) }
  const needed = ids.flatMap((id) => (hasQuorumWithout(healthy, id) ? [] : [`server ${id}`])).join(' or ')
  return needed === '' ? [] : [`downtime: ZooKeeper is unavailable to all clients while ${needed} restarts`]
}

/** Compares the leader's count of synced followers with the observed one. Undefined if it agrees or is unknown. */
export function syncCountMismatch(view: RollView): string | undefined {
  const leader = view.members.find(({ state }) => state === 'leading')
  const metric = (name: string) => leader?.answer?.metrics.get(name)
  const following = votersIn(view).filter(({ state, ready }) => ready && state === 'following').length
  const synced = metric('synced_followers')
  const counted = synced === undefined ? undefined : synced - (metric('synced_non_voting_followers') ?? 0)
  if (counted !== undefined && counted < following) {
    return `the leader reports ${counted} synced followers, but ${following} voters are following`
  }
  const observing = view.members.filter(
    (member) => member.ready && member.state === 'observing' && isCountable(member, view),
  ).length
  const observers = syncedObservers(view.overview.members)
  if (observers === null || observers >= observing) return undefined
  const subject =
    observers === metric('synced_observers') ? 'the leader reports' : 'the leader and the observer masters report'
  return `${subject} ${observers} synced observers, but ${observing} are observing`
}

/** An observer is counted by the server that it follows, which may be an observer master that reports no metrics. */
function isCountable({ answer }: RollMember, { members }: RollView): boolean {
  const master = members.find(({ id }) => id === answer?.metrics.get('observer_master_id'))
  return master?.answer?.metrics.has('synced_observers') ?? true
}
