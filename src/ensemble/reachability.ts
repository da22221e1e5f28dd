/* Uses the other members' responses to decide whether an unresponsive member is down or only unreachable from here. */

import type { Ensemble } from '../config/ensemble.ts'
import { type ObservedMember, platformOf, routeFailureOf, servesInEnsemble, stateOf } from '../net/observe/model.ts'
import { isKnownDown } from '../net/platform/model.ts'
import { isCutOff, isUnreached } from './outage.ts'
import type { Overview } from './overview.ts'
import { isServingVoter, syncedObservers, syncedVoters, votesOf, votingMembers } from './votes.ts'

const isSilent = ({ answer }: ObservedMember): boolean => answer === null
const isStopped = (member: ObservedMember): boolean => isKnownDown(platformOf(member))
export const isStalled = ({ failures }: ObservedMember): boolean => failures.at(-1)?.stalled === true

/** Returns a member that serves although the responding members lack a quorum or a leader. */
export function quorumWitness(
  members: readonly ObservedMember[],
  membership: Ensemble | null,
): ObservedMember | undefined {
  const voting = votingMembers(members, membership)
  const { quorum } = votesOf(members, membership)
  const hasLeader = members.some((member) => ['leading', 'serving'].includes(stateOf(member)))
  const hasVisibleQuorum = hasLeader && quorum.serving >= quorum.needed
  if (!voting.some(isSilent) || hasVisibleQuorum) return undefined
  // The leader's own count is better evidence than the fact that it still serves.
  const synced = syncedVoters(members, membership)
  if (synced !== null && synced <= voting.filter(isServingVoter).length) return undefined
  return members.find((member) => isSynced(member) && !member.answer?.refusesClients)
}

/** With `quorumConfirmed`, some of the unresponsive voters must be serving, so none of them is reported as down. */
export function markUnreachable(
  members: readonly ObservedMember[],
  membership: Ensemble | null,
  quorumConfirmed: boolean,
): readonly ObservedMember[] {
  const voting = votingMembers(members, membership)
  const observers = members.filter(({ address }) => address.role === 'observer')
  const mayServe = (member: ObservedMember): boolean => {
    if (voting.includes(member)) {
      return mayVoterServe(member, voting, syncedVoters(members, membership), quorumConfirmed)
    }
    return observers.includes(member) && mayObserverServe(member, observers, syncedObservers(members))
  }
  return members.map((member) => {
    if (!isSilent(member) || member.unreachable !== undefined) return member
    const isUnknown = stateOf(member) === 'unknown' || routeFailureOf(member) !== undefined
    return isUnknown || mayServe(member) ? { ...member, unreachable: 'network' } : member
  })
}

/** `synced` is the leader's count of voters, or null if it is not reported. */
function mayVoterServe(
  member: ObservedMember,
  voters: readonly ObservedMember[],
  synced: number | null,
  quorumConfirmed: boolean,
): boolean {
  if (isCertainlyStopped(member, voters)) return false
  if (quorumConfirmed) return true
  if (isStalled(member)) return false
  // Without a count, silence is excused only if the client port is bound to loopback, and so cannot be reached.
  if (synced === null) return member.address.loopbackOnly === true
  return synced > accountedFor(voters)
}

function mayObserverServe(
  member: ObservedMember,
  observers: readonly ObservedMember[],
  synced: number | null,
): boolean {
  if (isCertainlyStopped(member, observers) || isStalled(member)) return false
  // An observer may follow an observer master whose count cannot be read from here.
  if (member.address.loopbackOnly) return true
  return synced !== null && synced > accountedFor(observers)
}

/**
 * Whether to believe a platform, such as Docker, that reports the member as stopped. It is believed if another
 * unresponsive member can account for the quorum or the leader's count. Otherwise that evidence decides.
 */
function isCertainlyStopped(member: ObservedMember, peers: readonly ObservedMember[]): boolean {
  return isStopped(member) && peers.some((other) => isSilent(other) && !isStopped(other))
}

/** How many of `peers` the leader is known to count. It keeps counting a frozen member until syncLimit expires. */
function accountedFor(peers: readonly ObservedMember[]): number {
  return peers.filter((peer) => (isSilent(peer) ? isStalled(peer) : isSynced(peer))).length
}

/** If this host may have lost its own network, unreachable members are marked as unknown instead of down. */
export function markCutOff(members: readonly ObservedMember[], membership: Ensemble | null): readonly ObservedMember[] {
  if (!isCutOff({ members, membership })) return members
  return members.map((member) => (isUnreached(member) ? { ...member, unreachable: 'cut-off' } : member))
}

const isSynced = (member: ObservedMember): boolean => servesInEnsemble(stateOf(member))

/** Reports whether the leader's count is high enough to include every unreachable member of this member's role. */
export function isCountedByLeader(member: ObservedMember, { members, membership }: Overview): boolean {
  const observes = member.address.role === 'observer'
  const peers = observes
    ? members.filter(({ address }) => address.role === 'observer')
    : votingMembers(members, membership)
  const synced = observes ? syncedObservers(members) : syncedVoters(members, membership)
  return synced !== null && synced >= peers.filter((peer) => isSynced(peer) || stateOf(peer) === 'unknown').length
}

/** Reports whether the responses show that there are voters that were neither named nor discovered. */
export function hasUnlistedVoters({ members, membership, moreVoters, quorum }: Overview): boolean {
  if (membership !== null || !members.some(isSynced)) return false
  const listed = votingMembers(members, null).length
  // Further learners are observers if the leader's followers are all accounted for.
  return quorum.voters > listed || (moreVoters && (syncedVoters(members, membership) ?? Infinity) > listed)
}
