/* Findings about connectivity between running members: an isolated member and a blocked quorum port. */
import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import { groupBy } from '../../support/group.ts'
import {
  lastTime,
  listText,
  namesOf,
  nextLastingService,
  type Problem,
  recoveredAt,
  recoveryOfAll,
  secondsText,
  servingAfter,
} from './problem.ts'
import { incidentsOf } from './recency.ts'
import { ELECTION_MS, type Wait, waitsOf, wasRunning } from './waits.ts'

/** A member finds an existing leader well within this time. */
const JOINING_MS = 6000
const MAX_WAITS = 100
const UNLOGGED_MS = 15 * 60_000
const RETRIES_EXHAUSTED = /Failed connect|exceeded|tries=[3-9]|timed out/

interface Isolation {
  readonly member: Member
  readonly wait: Wait
  readonly peerErrors: readonly MemberEvent[]
  readonly stalls: readonly MemberEvent[]
  /** Whether other logs show that peers were running. */
  readonly isWitnessed: boolean
}

export function isolatedMembers({ members }: History): readonly Problem[] {
  const found = members.flatMap((member) => {
    const others = members.filter(({ id }) => id !== member.id)
    if (others.length < members.length - 1) return []
    const last = waitsOf(member)
      .slice(-MAX_WAITS)
      .map((wait) => isolationOf(member, wait, others))
      .findLast((isolation) => isolation !== undefined)
    return last ?? []
  })
  // If several members cannot reach any peer, the ports are blocked for all of them.
  const open = found.filter(({ wait }) => wait.end === undefined)
  return found.filter((isolation) => open.length < 2 || !open.includes(isolation)).map(isolationProblem)
}

function isolationOf(member: Member, wait: Wait, others: readonly Member[]): Isolation | undefined {
  const { rounds, end } = wait
  const start = rounds.at(-1)!
  const next = member.states[member.states.indexOf(start) + 1]
  if (!isStuckElection(member, wait, next)) return undefined

  const { peerErrors, stalls, missesAll } = failuresDuring(member, wait, others)
  if (peerErrors.length + stalls.length === 0) return undefined

  // The time after the election is spent syncing with the leader.
  const elected = next?.time ?? end?.time ?? member.lastTime
  const isCompletedStart = end !== undefined && wait.hasServed === false
  const missedQuorum =
    othersServed(member, start, elected, others) && elected - start.time >= JOINING_MS && !isCompletedStart
  const missedRunningPeer = missesAll && peerErrors.some((error) => wasPeerRunning(error, others))
  const isWitnessed = missedQuorum || missedRunningPeer
  const hasNoAnswer = missesAll && peerErrors.every(({ advice }) => advice?.variant === 'no-answer')
  const isSilent = hasNoAnswer && others.length === 0 && end === undefined
  return isWitnessed || isSilent ? { member, wait, peerErrors, stalls, isWitnessed } : undefined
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
  const during = member.events.filter(({ time, order }) => time >= since && !(order > (end?.order ?? Number.NaN)))
  const persistent = (wanted: string): readonly MemberEvent[] =>
    during.filter(
      ({ kind, peer, until: last }) => kind === wanted && peer !== undefined && last - start.time >= ELECTION_MS,
    )

  // Failed name resolution is the cause, unless it affects only one peer that is gone.
  const unresolved = persistent('peer-unresolved')
  const isUnresolved =
    persistent('peer-unreachable').length === 0 &&
    unresolved.some((error) => error.peer !== unresolved[0]!.peer || wasPeerRunning(error, others))
  const reason = isUnresolved ? 'peer-unresolved' : 'peer-unreachable'

  const peerErrors = during.filter(({ kind, peer }) => kind === reason && peer !== undefined)
  const stalls = during.filter(({ kind }) => kind === 'election-stalled')
  const missed = new Set(persistent(reason).map(({ peer }) => peer))
  const missesAll = missed.size >= 2 && others.every(({ id }) => id === null || missed.has(id))
  return { peerErrors, stalls, missesAll }
}

/** Whether another member was serving during the election that began with `start` and lasted until `elected`. */
function othersServed(member: Member, start: MemberEvent, elected: number, others: readonly Member[]): boolean {
  const terms = others.flatMap(({ states }) =>
    states.filter(({ kind, time }) => kind === 'leading' && time < start.time),
  )
  const role = member.states.findLast(({ kind, time }) => time <= start.time && !/looking|serving/.test(kind))
  const wasLastLeader = role?.kind === 'leading' && terms.every(({ time }) => time <= role.time)
  return others.some(({ states }) => {
    const state = states.findLast(({ time }) => time <= elected - JOINING_MS / 2)
    // A frozen follower seems to serve on, but it has no quorum if this member was its leader.
    if (wasLastLeader && state !== undefined && state.time < start.time - JOINING_MS) return false
    return state?.kind === 'serving' && state.run.lastTime > start.time + (state.time > start.time ? 0 : ELECTION_MS)
  })
}

function isolationProblem({ member, wait: { rounds, end }, peerErrors, stalls, isWitnessed }: Isolation): Problem {
  const start = rounds.at(-1)!
  const isUnresolved = peerErrors[0]?.kind === 'peer-unresolved'
  const failure = isUnresolved ? unresolvedText(peerErrors) : unreachableText(peerErrors)
  const span = secondsText((end?.time ?? member.lastTime) - start.time)
  const rest = isWitnessed
    ? ', while other members were running'
    : '; its network failed, or the hosts of all peers are down'
  return {
    code: isUnresolved ? 'diagnose.peer-unresolved' : 'diagnose.isolated',
    severity: end === undefined ? 'error' : 'warning',
    message: `${member.name} ${failure} and was out of the quorum for ${span}${rest}`,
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

/**
 * Finds followers that elect a leader but cannot connect to it. One failed attempt is normal if the leader has just
 * stopped. The resulting election loops become part of this problem, and the other loops are returned unchanged.
 */
export function withBlockedQuorumPorts({ events }: History, loops: readonly Problem[]): readonly Problem[] {
  const attempts = events
    .filter(({ kind, subject }) => kind === 'join-failed' && subject)
    .filter(({ text, member }) => RETRIES_EXHAUSTED.test(text) || member.states.length === 0)
  const byOutcome = groupBy(attempts, (event) => nextLastingService(event) ?? event.member)
  const failures = [...byOutcome].flatMap(([outcome, own]) => {
    const elections = own[0]!.member.states.filter(
      ({ kind, order }) => kind === 'looking' && order > own[0]!.order && order < own.at(-1)!.order,
    )
    const neverServedAgain = 'states' in outcome
    return neverServedAgain || elections.length > 0 ? own : []
  })
  failures.sort((a, b) => a.order - b.order)

  const others = new Set(loops)
  const blocked = incidentsOf(failures, servingAfter).flatMap((own) => {
    const isDuring = ({ events: [first], recovery }: Problem): boolean =>
      !(first!.time > lastTime(own) + JOINING_MS) && !(own[0]!.time > (recovery?.time ?? Number.NaN))
    const loop = [...others].findLast(isDuring)
    const problem = blockedQuorumPort(own, loop)
    if (problem.recovery !== undefined && loop !== undefined && loop.recovery === undefined) return []
    others.delete(loop!)
    return [problem]
  })
  return [...blocked, ...others]
}

function blockedQuorumPort(failures: readonly MemberEvent[], loop: Problem | undefined): Problem {
  const shown = failures.at(-1)!
  const recovery = recoveryOfAll(failures)
  const addresses = [...new Set(failures.map(({ subject }) => subject!))].slice(-3)
  const isRefused = failures.some(({ text }) => /refused/.test(text))
  let reason = ''
  if (isRefused) reason = ' (connection refused)'
  else if (failures.some(({ text }) => /timed out/i.test(text))) reason = ' (timed out)'
  const advice = isRefused
    ? ', compare the server.N entries, and check in the log of the leader that it listens on this address'
    : ' in the firewall or network policy'

  return {
    code: 'diagnose.election-loop',
    variant: 'quorum-port',
    severity: recovery ? 'warning' : 'error',
    message: `${namesOf(failures)} could not connect to the quorum port of the leader at ${listText(addresses)}${reason}${loop ? `; ${loop.message}` : ''}`,
    remedy: `Votes arrive, so the election port is open. Allow the quorum port between all members${advice}.`,
    events: [...failures, ...(loop?.events ?? [])].sort((a, b) => a.order - b.order),
    shown,
    recovery,
  }
}
