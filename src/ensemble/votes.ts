/*
 * Counts the voters of an observed ensemble: how many exist, serve and are needed. Pure.
 *
 * A voter is seen if it responds and serves, and unseen if it cannot be queried from here. The leader's count of
 * synced voters decides about the unseen ones: if 2 voters are seen and the leader counts 3, one of the others serves.
 */

import { type Ensemble, spareVoters, votersOf } from '../config/ensemble.ts'
import { isKeeper } from '../net/observe/keeper.ts'
import { idOf, isInQuorum, type MemberState, type ObservedMember, stateOf } from '../net/observe/model.ts'
import { listGroups } from '../net/observe/server-lists.ts'
import type { Count } from '../support/json-types.ts'

export interface QuorumView {
  readonly voters: Count
  /** The number of voters that a quorum needs. With groups and weights, it depends on which voters are serving. */
  readonly needed: Count
  /** The leader and the voters that follow it. */
  readonly serving: Count
  /** The number of further failures that the quorum tolerates. */
  readonly canLose: Count
  /** @description Serving voters with weight 0, if any. Both serving and needed include them. */
  readonly weightless?: Count
}

const SERVING: readonly MemberState[] = ['leading', 'following', 'serving']

/** Matches no entry of a server list. */
const NO_ID = -1

export interface Votes {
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
  const distinctMembers = onePerId(members)
  if (membership === null) {
    return distinctMembers.filter((member) => member.address.role !== 'observer' && stateOf(member) !== 'observing')
  }
  const ids = votersOf(membership).map(({ id }) => Number(id))
  const identifiedVoters = distinctMembers.filter((member) => ids.includes(voterId(member) ?? NO_ID))
  const unidentifiedMembers = distinctMembers.filter((member) => idOf(member) === null && member.answer === null)
  return [...identifiedVoters, ...unidentifiedMembers.slice(0, Math.max(0, ids.length - identifiedVoters.length))]
}

/** If several addresses have the same id, one that serves is kept. All members without an id are kept. */
function onePerId(members: readonly ObservedMember[]): readonly ObservedMember[] {
  const servingFirst = [...members.filter(isServingVoter), ...members.filter((member) => !isServingVoter(member))]
  const seenIds = new Set<number | null>()
  const distinctMembers: ObservedMember[] = []
  for (const member of servingFirst) {
    const id = voterId(member)
    if (!id || !seenIds.has(id)) distinctMembers.push(member)
    seenIds.add(id)
  }
  return distinctMembers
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
  const tally = tallyVoters(members, membership, unlisted)
  const isSizeKnown = membership !== null || reportedVoterCount(members) !== undefined
  return {
    quorum: quorumViewOf(tally, membership),
    unseenVoters: tally.undecided,
    moreVoters: !isSizeKnown && isIncomplete(members),
  }
}

/** From 3.6 on, the leader reports the number of voters. */
function reportedVoterCount(members: readonly ObservedMember[]): number | undefined {
  return leaderMetrics(members)?.get('quorum_size')
}

interface Tally extends Pick<QuorumView, 'voters' | 'serving'> {
  /** The voters that respond and serve. */
  readonly seen: readonly ObservedMember[]
  /** The seen voters, and the unseen ones that are assumed to serve. */
  readonly active: readonly ObservedMember[]
  /** The number of unseen voters about which no leader's count decides. */
  readonly undecided: number
}

function tallyVoters(members: readonly ObservedMember[], membership: Ensemble | null, unlisted: number): Tally {
  const knownVoters = votingMembers(members, membership)
  // Some specified members that are down may be observers, so the leader's number is preferred to theirs.
  const voters = membership === null ? (reportedVoterCount(members) ?? knownVoters.length) : votersOf(membership).length
  // A lone standalone server is reported as a quorum of one.
  const isAlone = members.length === 1 && voters === 1 && stateOf(members[0]!) === 'standalone'
  const seen = isAlone ? knownVoters : knownVoters.filter(isServingVoter).slice(0, keeperLimit(members))

  const unseen = knownVoters.filter((member) => stateOf(member) === 'unknown')
  const unseenCount = unseen.length + unlisted
  const syncedCount = syncedVoters(members, membership)
  if (syncedCount === null || unseenCount === 0) {
    return { voters, serving: seen.length, seen, active: seen, undecided: unseenCount }
  }

  // Responses are more recent than the leader's count, so it decides only about the unseen voters.
  const assumedCount = Math.min(Math.max(0, syncedCount - seen.length), unseenCount)
  // The leader does not report which voters are synced, so those with the lowest weights are assumed.
  const assumed = unseen.sort((a, b) => weightOf(a, membership) - weightOf(b, membership)).slice(0, assumedCount)
  return { voters, serving: seen.length + assumedCount, seen, active: [...seen, ...assumed], undecided: 0 }
}

function weightOf(member: ObservedMember, membership: Ensemble | null): number {
  return Number(membership?.weights.get(serverIdOf(member)) ?? 1)
}

function quorumViewOf(tally: Tally, membership: Ensemble | null): QuorumView {
  const { voters, serving, active } = tally
  const needed = neededVoters(tally, membership)
  const quorum = { voters, needed, serving, canLose: Math.max(0, serving - needed) }
  if (!membership?.groups.size) return quorum

  const weightless = active.filter((member) => weightOf(member, membership) === 0).length
  return weightless === 0 ? quorum : { ...quorum, weightless }
}

/** The size of a quorum, given that the active voters are serving. */
function neededVoters({ voters, serving, seen, active }: Tally, membership: Ensemble | null): number {
  const activeIds = new Set(active.map(serverIdOf))
  const hasGroups = membership !== null && membership.groups.size > 0
  const quorumSize = hasGroups ? serving - spareVoters(membership, activeIds) : Math.floor(voters / 2) + 1
  const lists = listGroups(seen)
  if (lists.length <= 1) return quorumSize

  // Each member uses its own server list in elections, so a failure is tolerated only if every list tolerates it.
  const sizesByList = lists.map(({ list }) => serving - Math.max(0, spareVoters(list, activeIds)))
  return Math.max(quorumSize, ...sizesByList)
}

const serverIdOf = (member: ObservedMember): bigint => BigInt(voterId(member) ?? NO_ID)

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

/** These states occur only in an ensemble. A standalone server never runs an election. */
export const hasEnsembleState = (member: ObservedMember): boolean => isInQuorum(member) || stateOf(member) === 'looking'
