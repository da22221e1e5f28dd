/* Findings for the peers that members could not resolve or reach. */

import type { LeaderlessPeriod } from '../../serverlog/leaderless.ts'
import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import { groupBy } from '../../support/group.ts'
import { servingAfter, statesAfter } from './later-states.ts'
import { lastOfEachMember, lastTime, namesOf, type Problem, recoveredAt } from './problem.ts'
import { incidentsOf } from './recency.ts'
import { ELECTION_MS, RESTART_MS, waitsOf, wasRunning } from './waits.ts'

/** In a shutdown of all members, one at a time, the last member is leaderless for less than this duration. */
export const SHUTDOWN_MS = 1200

const LONG_WAIT_MS = 60_000

/** A member in an election logs at least once a minute, so a longer silence means that it has stopped waiting. */
export const MAX_SILENCE_MS = 2 * LONG_WAIT_MS

const BLOCKED = {
  variant: 'blocked',
  remedy:
    'Allow the election port between all members in the firewall or network policy, and compare the address with the one that the peer listens on ("ss -ltn").',
}

export const lastsUntilLogEnd = ({ to }: LeaderlessPeriod): boolean => Number.isNaN(to)

/**
 * Members log connection errors for every peer that restarts, so these count only if they persist or the quorum is
 * lost. Other findings account for the events in `explained`.
 */
export function missingPeers(
  history: History,
  periods: readonly LeaderlessPeriod[],
  explained: ReadonlySet<MemberEvent>,
): readonly Problem[] {
  const peerErrors = history.events.filter((event) => event.kind.startsWith('peer-') && !explained.has(event))
  const outages = new Set(history.members.flatMap((member) => outagePeerErrors(member, peerErrors)))
  const hasPeerIds = peerErrors.some(({ kind, peer }) => kind === 'peer-unresolved' && peer !== undefined)
  const leaderless = periods.find(lastsUntilLogEnd)
  const isLeaderless = leaderless !== undefined && history.end - leaderless.from >= SHUTDOWN_MS

  // Errors that name no peer are dropped if the failed lookups name theirs: groupBy skips an undefined key.
  const unnamedKey = hasPeerIds ? undefined : 'unnamed'
  const byPeer = groupBy(peerErrors, ({ peer }) => peer ?? unnamedKey)
  return [...byPeer.values()].flatMap((errors): Problem[] => {
    const peerActivity = activityOfPeer(history, errors[0]!)
    const currentErrors = [...groupBy(errors, ({ member }) => member).values()]
      .filter((memberErrors) => !isOutdated(memberErrors.at(-1)!))
      .flat()
    const openErrors = currentErrors
      .filter((event) => !peerActivity.hasReturnedAfter(event))
      .sort((a, b) => a.order - b.order)
    if (openErrors.length === 0) {
      const pastErrors = errors.filter((event) => outages.has(event))
      return incidentsOf(pastErrors, servingAfter).map((events) => returnedPeer(absenceOf(events, history)))
    }

    const absence = absenceOf(openErrors, history)
    if (isLeaderless) return [peerProblem(absence, 'error')]
    const isRecent = peerActivity.wasUp && history.end - openErrors[0]!.time < RESTART_MS
    const caveat = caveatFor(absence, isRecent)
    return [peerProblem(absence, caveat === undefined ? 'warning' : 'info', caveat)]
  })
}

/** The failed attempts to reach one peer. */
interface Absence extends Pick<Problem, 'events' | 'shown'> {
  /** The peer's own log shows that it was running. */
  readonly isBlocked: boolean
}

function absenceOf(events: readonly MemberEvent[], { members }: History): Absence {
  const shown = events.findLast(({ kind }) => kind === 'peer-unresolved') ?? events.at(-1)!
  const isBlocked =
    shown.kind === 'peer-unreachable' && members.some((member) => member.id === shown.peer && wasRunning(member, shown))
  return { events, shown, isBlocked }
}

function returnedPeer(absence: Absence): Problem {
  const recovery = servingAfter(absence.events.at(-1)!) ?? recoveredAt('serving again', Number.NaN)
  return { ...peerProblem(absence, 'warning'), recovery }
}

function peerProblem({ events, shown, isBlocked }: Absence, severity: Problem['severity'], caveat?: string): Problem {
  const { code, kind, peer, subject } = shown
  const action = kind === 'peer-unresolved' ? 'resolve the host name of' : 'reach the election port of'
  const address = subject ? ` at ${subject}` : ''
  const target = peer === undefined ? 'a member' : `server ${peer}${address}`
  const remark = caveat ?? (isBlocked ? ', although that server was running' : '')
  const message = `${namesOf(events)} could not ${action} ${target}${remark}`
  return { code: code!, severity, message, events, shown, peer, ...(isBlocked && BLOCKED) }
}

/** Returns a caveat for the message if the open errors do not prove that the peer is still missing. */
function caveatFor({ events, shown, isBlocked }: Absence, isRecent: boolean): string | undefined {
  if (isBlocked && isStillWaiting(shown)) return undefined
  if (isRecent) return ' when the logs end; that is normal if it was just stopped'
  if (shown.kind === 'peer-unreachable' && lastOfEachMember(events).every(isFromServingObserver)) {
    return '; the log of an observer does not show whether it returned'
  }
  return undefined
}

/** Whether the member that made a failed attempt still waits for that peer. Its attempts back off to one a minute. */
function isStillWaiting({ kind, member, peer, until }: MemberEvent): boolean {
  const lastVoteTime = member.votes.get(peer!)
  const hasRecentVote = lastVoteTime !== undefined && lastVoteTime >= until - ELECTION_MS
  const hasAnswer = member.states.at(-1)?.kind !== 'looking' || hasRecentVote
  if (kind === 'peer-unreachable' && hasAnswer) return false
  const isRecent = member.lastTime - until <= MAX_SILENCE_MS
  if (!isRecent) return false
  const wait = waitsOf(member).at(-1)
  return wait !== undefined && wait.end === undefined && until - wait.rounds[0]!.time >= ELECTION_MS
}

/** A peer that restarts sends no vote to a serving observer. */
function isFromServingObserver({ member: { states } }: MemberEvent): boolean {
  return states.at(-1)?.kind === 'serving' && states.at(-2)?.kind === 'observing'
}

/** A later election that succeeds without the error shows that the peer is back, or no longer a member. */
function isOutdated(last: MemberEvent): boolean {
  const laterStates = statesAfter(last).map(({ kind }) => kind)
  return laterStates.includes('looking') && laterStates.lastIndexOf('serving') > laterStates.indexOf('looking')
}

interface PeerActivity {
  /** Whether the peer was running at any time in the logs. */
  readonly wasUp: boolean
  /** Whether the peer was back after this failed attempt to reach it. */
  hasReturnedAfter(event: MemberEvent): boolean
}

/** The evidence that a peer was running is its votes in any log, and its own elections. */
function activityOfPeer({ members }: History, { peer }: MemberEvent): PeerActivity {
  const peerMember = members.find(({ id }) => id === peer)
  const votes = members.flatMap((member) => (member === peerMember ? [] : (member.votes.get(peer!) ?? [])))
  const lastService = peerMember?.states.findLast(({ kind }) => kind === 'serving')
  const lastSeenAt = Math.max(...[...votes, lastService?.time ?? Number.NaN].filter((seenAt) => !Number.isNaN(seenAt)))
  return {
    wasUp: votes.length > 0 || lastService !== undefined,
    // A connection attempt that began before the peer was up can fail after its vote has arrived.
    hasReturnedAfter: (event) => {
      // The peer may be running for the others, and out of reach for this member.
      const servedAfterLogEnd = lastService !== undefined && lastService.time > event.member.lastTime
      if (isStillWaiting(event) && !servedAfterLogEnd) return false
      if (peer === undefined) return statesAfter(event).some(({ kind }) => kind === 'serving')
      // Without timestamps, only the order of the lines within one log can show the return.
      if (Number.isNaN(event.until)) return event.run.stream.returnedPeers.has(peer)
      if (lastSeenAt >= event.until) return true
      const isStillServing = lastService !== undefined && lastService === peerMember!.states.at(-1)
      return isStillServing && peerMember!.lastTime > event.until + ELECTION_MS
    },
  }
}

/** The connection errors that a member logged during leaderless periods not explained by a single peer's restart. */
function outagePeerErrors(member: Member, peerErrors: readonly MemberEvent[]): readonly MemberEvent[] {
  const memberErrors = peerErrors.filter((event) => event.member === member)
  return waitsOf(member).flatMap(({ rounds: [first], hasServed, end }) => {
    const isPastOutage = end?.kind === 'serving' && end.time - first!.time >= ELECTION_MS
    if (!isPastOutage) return []
    const errorsInWait = memberErrors.filter(({ order }) => order > first!.order && order < end.order)
    const persistentSeries = [...groupBy(errorsInWait, ({ peer }) => peer).values()].filter(
      (events) => lastTime(events) - first!.time >= ELECTION_MS,
    )
    const lostSeveralPeers = hasServed && persistentSeries.length >= 2
    const isLongWait = lastTime(errorsInWait) - first!.time >= LONG_WAIT_MS
    return lostSeveralPeers || isLongWait ? errorsInWait : []
  })
}
