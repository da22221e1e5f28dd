/*
 * Findings for the peers that members could not resolve or reach. A connection error is open until the logs show that
 * its peer has returned. A peer with open errors is reported as missing, and any other only for the past outages in
 * which it was absent.
 */

import type { LeaderlessPeriod } from '../../../serverlog/leaderless.ts'
import type { History, Member, MemberEvent } from '../../../serverlog/members.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { servingAfter } from '../incidents/later-states.ts'
import { incidentsOf } from '../incidents/recency.ts'
import { lastOfEachMember, lastTime, namesOf, type Problem, recoveredAt } from '../problem.ts'
import { activityOfPeer, isStillWaiting, LONG_WAIT_MS, openErrorsAmong, type PeerActivity } from './peer-activity.ts'
import { ELECTION_MS, RESTART_MS, waitsOf, wasRunning } from './waits.ts'

/** In a shutdown of all members, one at a time, the last member is leaderless for less than this duration. */
export const SHUTDOWN_MS = 1200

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
  const leaderless = periods.find(lastsUntilLogEnd)
  const isLeaderless = leaderless !== undefined && history.end - leaderless.from >= SHUTDOWN_MS

  return errorsByPeer(peerErrors).flatMap((errors): Problem[] => {
    const activity = activityOfPeer(history, errors[0]!)
    const openErrors = openErrorsAmong(errors, activity)
    if (openErrors.length === 0) {
      const pastErrors = errors.filter((event) => outages.has(event))
      return incidentsOf(pastErrors, servingAfter).map((events) => returnedPeer(absenceOf(events, history)))
    }

    const absence = absenceOf(openErrors, history)
    return [isLeaderless ? peerProblem(absence, 'error') : toleratedAbsence(absence, activity, history)]
  })
}

/** Errors that name no peer form a group of their own, unless the failed lookups name their peers. */
function errorsByPeer(peerErrors: readonly MemberEvent[]): readonly (readonly MemberEvent[])[] {
  const hasPeerIds = peerErrors.some(({ kind, peer }) => kind === 'peer-unresolved' && peer !== undefined)
  const errors = hasPeerIds ? peerErrors.filter(({ peer }) => peer !== undefined) : peerErrors
  return [...Map.groupBy(errors, ({ peer }) => peer ?? 'unnamed').values()]
}

/** While there is a leader, a missing peer is a warning, or only a note if its absence is in doubt. */
function toleratedAbsence(absence: Absence, { wasUp }: PeerActivity, { end }: History): Problem {
  const isRecent = wasUp && end - absence.events[0]!.time < RESTART_MS
  const caveat = caveatFor(absence, isRecent)
  return peerProblem(absence, caveat === undefined ? 'warning' : 'info', caveat)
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

/** A peer that restarts sends no vote to a serving observer. */
function isFromServingObserver({ member: { states } }: MemberEvent): boolean {
  return states.at(-1)?.kind === 'serving' && states.at(-2)?.kind === 'observing'
}

/** The connection errors that a member logged during leaderless periods not explained by a single peer's restart. */
function outagePeerErrors(member: Member, peerErrors: readonly MemberEvent[]): readonly MemberEvent[] {
  const memberErrors = peerErrors.filter((event) => event.member === member)
  return waitsOf(member).flatMap(({ rounds: [first], hasServed, end }) => {
    const isPastOutage = end?.kind === 'serving' && end.time - first!.time >= ELECTION_MS
    if (!isPastOutage) return []
    const errorsInWait = memberErrors.filter(({ order }) => order > first!.order && order < end.order)
    const persistentSeries = [...groupDefinedBy(errorsInWait, ({ peer }) => peer).values()].filter(
      (events) => lastTime(events) - first!.time >= ELECTION_MS,
    )
    const lostSeveralPeers = hasServed && persistentSeries.length >= 2
    const isLongWait = lastTime(errorsInWait) - first!.time >= LONG_WAIT_MS
    return lostSeveralPeers || isLongWait ? errorsInWait : []
  })
}
