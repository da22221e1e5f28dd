/*
 * Detects a running member that cannot reach its peers. A wait is a period in which a member has no leader: its rounds
 * are the starts of its elections, and it has no end if it lasts until the log ends. A wait is an isolation if its
 * last election was stuck because the member was cut off.
 */

import type { History, Member, MemberEvent } from '../../../serverlog/members.ts'
import type { Problem } from '../problem.ts'
import { failuresDuring, wasPeerRunning } from './election-failures.ts'
import { isolationProblem } from './isolation-problem.ts'
import { ELECTION_MS, JOINING_MS, type Wait, waitsOf } from './waits.ts'

/** A peer that began to serve this long before the end of an election did not need that election. */
const HEAD_START_MS = JOINING_MS / 2
/** Only a member's latest waits for a leader are examined, which bounds the work on a long log. */
const MAX_WAITS = 100

export interface Isolation {
  readonly member: Member
  readonly wait: Wait
  readonly peerErrors: readonly MemberEvent[]
  readonly stalls: readonly MemberEvent[]
  /** Whether other logs show that peers were running. */
  readonly isWitnessed: boolean
}

export function isolatedMembers({ members }: History): readonly Problem[] {
  const isolations = members.flatMap((member) => lastIsolation(member, members) ?? [])
  const pastIsolations = isolations.filter(({ wait }) => wait.end !== undefined)
  // If several members still cannot reach any peer, none is isolated: the ports are blocked for all of them.
  const isGeneralOutage = isolations.length - pastIsolations.length > 1
  return (isGeneralOutage ? pastIsolations : isolations).map(isolationProblem)
}

function lastIsolation(member: Member, members: readonly Member[]): Isolation | undefined {
  const others = members.filter(({ id }) => id !== member.id)
  const hasDuplicateId = others.length < members.length - 1
  if (hasDuplicateId) return undefined
  return waitsOf(member)
    .slice(-MAX_WAITS)
    .map((wait) => isolationOf(member, wait, others))
    .findLast((isolation) => isolation !== undefined)
}

/**
 * A long election alone does not show isolation, because the peers may have been down. It counts if other logs show
 * that a quorum served meanwhile, or that an unreachable peer was running. Without other logs, it counts if the
 * attempts to reach every peer still get no answer at all.
 */
function isolationOf(member: Member, wait: Wait, others: readonly Member[]): Isolation | undefined {
  const { rounds, end } = wait
  const start = rounds.at(-1)!
  const next = member.states[member.states.indexOf(start) + 1]
  if (!isStuckElection(member, wait, next)) return undefined

  const { peerErrors, stalls, missesAll } = failuresDuring(member, wait, others)
  if (peerErrors.length + stalls.length === 0) return undefined

  // The time after the election is spent syncing with the leader.
  const electedAt = next?.time ?? end?.time ?? member.lastTime
  // A member that has just started and then joined was slow, but not cut off from a quorum.
  const isCompletedStart = end !== undefined && wait.hasServed === false
  const missedQuorum =
    othersServed(member, start, electedAt, others) && electedAt - start.time >= JOINING_MS && !isCompletedStart
  const missedRunningPeer = missesAll && peerErrors.some((error) => wasPeerRunning(error, others))
  const isWitnessed = missedQuorum || missedRunningPeer
  const hasNoAnswer = missesAll && peerErrors.every(({ advice }) => advice?.variant === 'no-answer')
  const isUnansweredInOnlyLog = hasNoAnswer && others.length === 0 && end === undefined
  return isWitnessed || isUnansweredInOnlyLog ? { member, wait, peerErrors, stalls, isWitnessed } : undefined
}

/** Whether the last election of a wait took long, and either succeeded or shows no progress. `next` is the state after it. */
function isStuckElection(member: Member, { rounds, end }: Wait, next: MemberEvent | undefined): boolean {
  const start = rounds.at(-1)!.time
  const isLong = (end?.time ?? member.lastTime) - start >= JOINING_MS
  if (!isLong) return false
  if (end !== undefined) return end.kind === 'serving'
  const hasReceivedVote = [...member.votes].some(([peer, time]) => peer !== member.id && time > start + ELECTION_MS)
  return !hasReceivedVote && next === undefined
}

/** Whether another member was serving during the election that began with `start` and lasted until `electedAt`. */
function othersServed(member: Member, start: MemberEvent, electedAt: number, others: readonly Member[]): boolean {
  const earlierLeaderships = others.flatMap(({ states }) =>
    states.filter(({ kind, time }) => kind === 'leading' && time < start.time),
  )
  const role = member.states.findLast(({ kind, time }) => time <= start.time && !/looking|serving/.test(kind))
  const wasLastLeader = role?.kind === 'leading' && earlierLeaderships.every(({ time }) => time <= role.time)
  return others.some(({ states }) => {
    const state = states.findLast(({ time }) => time <= electedAt - HEAD_START_MS)
    if (state?.kind !== 'serving') return false
    // A frozen follower seems to serve on, but it has no quorum if this member was its leader.
    if (wasLastLeader && state.time < start.time - JOINING_MS) return false
    // A member that was serving already must have outlived a normal election.
    const marginMs = state.time > start.time ? 0 : ELECTION_MS
    return state.run.lastTime > start.time + marginMs
  })
}
