/* Derives the quorum and the state of the whole ensemble from the observed members. */

import { type Ensemble, spareVoters, votersOf } from '../config/ensemble.ts'
import { epochOf } from '../formats/zxid.ts'
import type { ObservedEnsemble } from '../net/observe/ensemble.ts'
import { isKeeper } from '../net/observe/keeper.ts'
import type { Membership } from '../net/observe/membership.ts'
import { idOf, isInQuorum, type MemberState, type ObservedMember, stateOf } from '../net/observe/model.ts'
import { listDifferences, listGroups } from '../net/observe/server-lists.ts'
import { hostText } from '../support/host-port.ts'
import type { Count } from '../support/json-types.ts'

export interface QuorumView {
  readonly voters: Count
  /** The number of voters that a quorum needs. With groups and weights, it depends on which voters are serving. */
  readonly needed: Count
  /** The leader and the voters that follow it. */
  readonly serving: Count
  /** The number of further failures that the quorum tolerates. */
  readonly canLose: Count
  /**
   * @description Serving voters with weight 0, if any. Both serving and needed include them.
   * @optional
   */
  readonly weightless?: Count
}

const SERVING: readonly MemberState[] = ['leading', 'following', 'serving']

/** Matches no entry of a server list. */
const NO_ID = -1

interface Votes {
  readonly quorum: QuorumView
  /** Voters that may be serving: they cannot be queried, and no leader reports a count of its followers. */
  readonly unseenVoters: number
  /** There are further, unknown voters. `quorum` describes only the known ones. */
  readonly moreVoters: boolean
}

/** A response is attributed to the id that it reports, not to the id that the inventory expects at that address. */
function voterId(member: ObservedMember): number | null {
  const { answer } = member
  return answer?.id && answer.state !== 'standalone' ? answer.id : idOf(member)
}

/** The voters among the members, each id once. Unresponsive members without an id count as the missing voters. */
export function votingMembers(
  members: readonly ObservedMember[],
  membership: Ensemble | null,
): readonly ObservedMember[] {
  // If several addresses have the same id, one that serves is kept.
  const servingFirst = [...members.filter(isServingVoter), ...members.filter((member) => !isServingVoter(member))]
  const distinctMembers = servingFirst.filter((member, i) => {
    const id = voterId(member)
    if (!id) return true
    return servingFirst.findIndex((other) => voterId(other) === id) === i
  })
  if (membership === null) {
    return distinctMembers.filter((member) => member.address.role !== 'observer' && stateOf(member) !== 'observing')
  }
  const ids = votersOf(membership).map(({ id }) => Number(id))
  const identifiedVoters = distinctMembers.filter((member) => ids.includes(voterId(member) ?? NO_ID))
  const unidentifiedMembers = distinctMembers.filter((member) => idOf(member) === null && member.answer === null)
  return [...identifiedVoters, ...unidentifiedMembers.slice(0, Math.max(0, ids.length - identifiedVoters.length))]
}

/** A standalone server has its own data and no vote, even if the other members list it. */
export const isServingVoter = (member: ObservedMember): boolean => SERVING.includes(stateOf(member))

/** The number of synced voters that the leader reports, including itself; null if no leader reports it. */
export function syncedVoters(members: readonly ObservedMember[], membership: Ensemble | null): number | null {
  if (members.some(isKeeper)) return null
  const leader = leaderMetrics(members)
  const followers = leader?.get('synced_followers')
  if (followers === undefined) return null
  const nonVoters = leader!.get('synced_non_voting_followers') ?? nonVotingFollowers(members, membership)
  return 1 + followers - nonVoters
}

/** An upper bound: ClickHouse Keeper counts a dead follower as synced until it is stale_log_gap entries behind. */
function keeperLimit(members: readonly ObservedMember[]): number {
  if (!members.some(isKeeper)) return Infinity
  const followers = leaderMetrics(members)?.get('synced_followers')
  return followers === undefined ? Infinity : 1 + followers
}

function leaderMetrics(members: readonly ObservedMember[]): ReadonlyMap<string, number> | undefined {
  return members.find((member) => stateOf(member) === 'leading')?.answer?.metrics
}

/** The number of synced observers of the leader and of the observer masters; null if the leader does not report it. */
export function syncedObservers(members: readonly ObservedMember[]): number | null {
  if (leaderMetrics(members)?.get('synced_observers') === undefined) return null
  return members
    .filter(isServingVoter)
    .reduce((sum, { answer }) => sum + (answer?.metrics.get('synced_observers') ?? 0), 0)
}

/** Before 3.6, the leader's follower count includes joiners and removed servers, which are not reported separately. */
function nonVotingFollowers(members: readonly ObservedMember[], membership: Ensemble | null): number {
  if (membership === null) return 0
  const voters = votersOf(membership).map(({ id }) => Number(id))
  const following = members.filter((member) => stateOf(member) === 'following').map(voterId)
  return new Set(following.filter((id) => id !== null && !voters.includes(id))).size
}

/** `unlisted` is the number of voters that are known to exist but are not among `members`. */
export function votesOf(members: readonly ObservedMember[], membership: Ensemble | null, unlisted = 0): Votes {
  const knownVoters = votingMembers(members, membership)
  const leader = leaderMetrics(members)
  // From 3.6 on, the leader reports the number of voters. Some specified members that are down may be observers.
  const voters = membership === null ? (leader?.get('quorum_size') ?? knownVoters.length) : votersOf(membership).length
  // A lone standalone server is reported as a quorum of one.
  const isAlone = members.length === 1 && voters === 1 && stateOf(members[0]!) === 'standalone'
  const servingVoters = isAlone ? knownVoters : knownVoters.filter(isServingVoter).slice(0, keeperLimit(members))

  const weight = (member: ObservedMember) => Number(membership?.weights.get(serverIdOf(member)) ?? 1)
  // The leader does not report which voters are synced, so those with the lowest weights are assumed.
  const hiddenVoters = knownVoters
    .filter((member) => stateOf(member) === 'unknown')
    .sort((a, b) => weight(a) - weight(b))
  const seenCount = servingVoters.length
  const unseenCount = hiddenVoters.length + unlisted
  const syncedCount = syncedVoters(members, membership)
  const serving = seenCount + unseenServingCount(seenCount, unseenCount, syncedCount)

  const activeVoters = [...servingVoters, ...hiddenVoters.slice(0, serving - seenCount)]
  const needed = neededVoters({ voters, serving }, servingVoters, new Set(activeVoters.map(serverIdOf)), membership)
  const weightless = membership?.groups.size ? activeVoters.filter((member) => weight(member) === 0).length : 0
  return {
    quorum: {
      voters,
      needed,
      serving,
      canLose: Math.max(0, serving - needed),
      ...(weightless === 0 ? {} : { weightless }),
    },
    unseenVoters: syncedCount === null ? unseenCount : 0,
    moreVoters: membership === null && leader?.get('quorum_size') === undefined && isIncomplete(members),
  }
}

/**
 * How many of the voters that cannot be queried are serving. If 2 voters are seen serving and the leader counts 3, then
 * one of the others serves. Responses are more recent than the leader's count, so it decides only about those others.
 */
function unseenServingCount(seenCount: number, unseenCount: number, syncedCount: number | null): number {
  if (unseenCount === 0 || syncedCount === null) return 0
  return Math.min(Math.max(0, syncedCount - seenCount), unseenCount)
}

/** The size of a quorum, given that the voters in `activeIds` are serving. */
function neededVoters(
  { voters, serving }: Pick<QuorumView, 'voters' | 'serving'>,
  respondingVoters: readonly ObservedMember[],
  activeIds: ReadonlySet<bigint>,
  membership: Ensemble | null,
): number {
  const hasGroups = membership !== null && membership.groups.size > 0
  const quorumSize = hasGroups ? serving - spareVoters(membership, activeIds) : Math.floor(voters / 2) + 1
  const lists = listGroups(respondingVoters)
  if (lists.length <= 1) return quorumSize

  // Each member uses its own server list in elections, so a failure is tolerated only if every list tolerates it.
  const sizesByList = lists.map(({ list }) => serving - Math.max(0, spareVoters(list, activeIds)))
  return Math.max(quorumSize, ...sizesByList)
}

const serverIdOf = (member: ObservedMember): bigint => BigInt(voterId(member) ?? NO_ID)

/** Returns text such as `2 are needed`, to follow the number of serving voters in a message. */
export function neededText({ needed, weightless = 0 }: QuorumView): string {
  const text = `${needed - weightless} ${needed - weightless === 1 ? 'is' : 'are'} needed`
  return weightless === 0 ? text : `${text}, not counting the ${weightless} with weight 0`
}

/** Whether members are missing from the list: learners of the leader, or the leader of the followers. */
function isIncomplete(members: readonly ObservedMember[]): boolean {
  const states = members.map(stateOf)
  const isSoleMember = members.length === 1 && hasEnsembleState(members[0]!)
  const learners = leaderMetrics(members)?.get('learners')
  // `members` includes the leader, so a complete list is longer than the number of its learners.
  if (learners !== undefined) return learners >= members.length
  const hasOnlyLearners = states.every((state) => ['following', 'observing', 'looking'].includes(state))
  return isSoleMember || (hasOnlyLearners && states.some((state) => state !== 'looking'))
}

export interface Overview extends Votes {
  readonly at: Date
  readonly members: readonly ObservedMember[]
  readonly membership: Membership | null
  /** If several members claim to lead, the one with the highest epoch. */
  readonly leader: ObservedMember | null
  /** Whether the serving voters form a quorum. */
  readonly hasQuorum: boolean
  /** More than one member is specified or reported, or a server is in a state that only ensemble members have. */
  readonly isEnsemble: boolean
  /** Groups and weights are unknown, so `quorum` describes a simple majority. */
  readonly majorityAssumed?: boolean
  /** No member serves or shows its server list, so `quorum` counts the servers in the inventory. */
  readonly votersAssumed?: boolean
}

export function overviewOf({ at, members, membership }: ObservedEnsemble): Overview {
  const votes = votesOf(members, membership)
  const leaders = members.filter((member) => stateOf(member) === 'leading')
  const leader = leaders.sort((a, b) => (epochOrZero(a) < epochOrZero(b) ? 1 : -1))[0] ?? null
  return {
    at,
    members,
    membership,
    leader,
    ...votes,
    hasQuorum: votes.quorum.serving >= votes.quorum.needed,
    isEnsemble: members.length > 1 || (membership?.servers.size ?? 0) > 1 || members.some(hasEnsembleState),
  }
}

/** These states occur only in an ensemble. A standalone server never runs an election. */
const hasEnsembleState = (member: ObservedMember): boolean => isInQuorum(member) || stateOf(member) === 'looking'

const epochOrZero = ({ answer }: ObservedMember): bigint => epochOf(answer?.zxid ?? 0n)

/** `server 3`, or the queried address if the member has no id. */
export function memberName(member: ObservedMember): string {
  const id = idOf(member)
  const { host, clientPort, securePort } = member.address
  return id === null ? hostText(host, clientPort ?? securePort) : serverName(id)
}

const serverName = (id: number | string): string => `server ${id}`

/** A message whose subject is a member. `startsWithMember` recognizes it even if the member has no id. */
export const memberStateText = (name: string, state: string): string => `${name} is ${state}`

/** Whether a message begins with the name of the member that has this `memberKey`. */
export function startsWithMember(message: string, key: string): boolean {
  return message.startsWith(`${serverName(key)} `) || message.startsWith(memberStateText(key, ''))
}

/** Like memberName, but without the prefix `server`, which findings add themselves. */
export function memberKey(member: ObservedMember): string {
  const id = idOf(member)
  return id === null ? memberName(member) : String(id)
}

export const isStandalone = ({ members }: Overview): boolean =>
  members.length === 1 && stateOf(members[0]!) === 'standalone'

/** An unresponsive server that a dynamic configuration does not list: it was removed, or has not been added yet. */
export function isFormerMember(member: ObservedMember, membership: Membership | null): boolean {
  const id = idOf(member)
  if (member.answer !== null || id === null || !membership?.version) return false
  return !membership.servers.has(BigInt(id))
}

/** Describes the members whose server list differs from the most common one, and how. Undefined if all agree. */
export function differingLists(members: readonly ObservedMember[]): string | undefined {
  const [common, ...others] = listGroups(members)
  if (common === undefined || others.length === 0) return undefined
  const names = (group: readonly ObservedMember[]): string => group.map(memberName).join(' and ')
  const sentences = others.map(({ list, members: divergent }) => {
    const entries = listDifferences(list, common.list).join(', ')
    return `${names(divergent)} ${divergent.length === 1 ? 'has' : 'have'} a different server list than ${names(common.members)} (${entries})`
  })
  return sentences.join('; ')
}
