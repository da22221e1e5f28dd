/* Findings for a running member that cannot reach its peers. */

import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import { listText, type Problem, recoveredAt, secondsText } from './problem.ts'
import { ELECTION_MS, JOINING_MS, type Wait, waitsOf, wasRunning } from './waits.ts'

/** A peer that began to serve this long before the end of an election did not need that election. */
const HEAD_START_MS = JOINING_MS / 2
/** Only a member's latest waits for a leader are examined, which bounds the work on a long log. */
const MAX_WAITS = 100
/** How far back to search for the errors of an election whose beginning was not logged. */
const UNLOGGED_MS = 15 * 60_000

interface Isolation {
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

function wasPeerRunning(error: MemberEvent, others: readonly Member[]): boolean {
  return others.some((other) => other.id === error.peer && wasRunning(other, error))
}

interface Failures extends Pick<Isolation, 'peerErrors' | 'stalls'> {
  /** The member kept failing to reach every peer. */
  readonly missesAll: boolean
}

/** What a member logged in the last election of a wait. */
function failuresDuring(member: Member, { rounds, end }: Wait, others: readonly Member[]): Failures {
  const start = rounds.at(-1)!
  // If the log lacks the LOOKING line, the election began some time before the first line that indicates it.
  const since = start.time - (start.rule.kind === 'looking' ? 0 : UNLOGGED_MS)
  const electionEvents = member.events.filter(
    ({ time, order }) => time >= since && (end === undefined || order <= end.order),
  )
  const persistentErrors = (wanted: string): readonly MemberEvent[] =>
    electionEvents.filter(
      ({ kind, peer, until: last }) => kind === wanted && peer !== undefined && last - start.time >= ELECTION_MS,
    )

  // Failed name resolution is the cause, unless it affects only one peer that is gone.
  const lookupErrors = persistentErrors('peer-unresolved')
  const isDnsFailure =
    persistentErrors('peer-unreachable').length === 0 &&
    lookupErrors.some((error) => error.peer !== lookupErrors[0]!.peer || wasPeerRunning(error, others))
  const reason = isDnsFailure ? 'peer-unresolved' : 'peer-unreachable'

  const peerErrors = electionEvents.filter(({ kind, peer }) => kind === reason && peer !== undefined)
  const stalls = electionEvents.filter(({ kind }) => kind === 'election-stalled')
  const missedPeers = new Set(persistentErrors(reason).map(({ peer }) => peer))
  const missesAll = missedPeers.size >= 2 && others.every(({ id }) => id === null || missedPeers.has(id))
  return { peerErrors, stalls, missesAll }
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

function isolationProblem({ member, wait: { rounds, end }, peerErrors, stalls, isWitnessed }: Isolation): Problem {
  const start = rounds.at(-1)!
  const isDnsFailure = peerErrors[0]?.kind === 'peer-unresolved'
  const failure = isDnsFailure ? unresolvedText(peerErrors) : unreachableText(peerErrors)
  const span = secondsText((end?.time ?? member.lastTime) - start.time)
  const circumstances = isWitnessed
    ? ', while other members were running'
    : '; its network failed, or the hosts of all peers are down'
  return {
    code: isDnsFailure ? 'diagnose.peer-unresolved' : 'diagnose.isolated',
    severity: end === undefined ? 'error' : 'warning',
    message: `${member.name} ${failure} and was out of the quorum for ${span}${circumstances}`,
    events: [start, ...peerErrors, ...stalls].sort((a, b) => a.order - b.order),
    shown: peerErrors.at(-1) ?? stalls.at(-1) ?? start,
    recovery: end && recoveredAt('serving again', end.time),
  }
}

function unresolvedText(peerErrors: readonly MemberEvent[]): string {
  const names = peerErrors.map(({ subject, peer }) => subject?.replace(/(?:\/.*)?:\d+$/, '') ?? `server ${peer}`)
  return `could not resolve ${listText([...new Set(names)].sort())}`
}

function unreachableText(peerErrors: readonly MemberEvent[]): string {
  const peers = [...new Set(peerErrors.map(({ peer }) => String(peer)))].sort()
  if (peers.length < 2) return 'was isolated: it got no votes from its peers'
  return `was isolated: it could not reach the election ports of servers ${listText(peers)}`
}
