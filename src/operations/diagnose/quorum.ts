/* Findings that follow from the order of events: election loops, missing peers and a missing leader. */
import type { LeaderlessPeriod } from '../../serverlog/leaderless.ts'
import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import { groupBy } from '../../support/group.ts'
import { conditionsOf } from './present.ts'
import {
  atTime,
  lastOfEachMember,
  lastTime,
  namesOf,
  nextLastingService,
  type Problem,
  recoveredAt,
  recoveryOfAll,
  secondsText,
  servingAfter,
  statesAfter,
} from './problem.ts'
import { incidentsOf, MAX_PAUSE_MS } from './recency.ts'
import type { Present } from './result.ts'
import { rootCauseText } from './unexplained.ts'
import { ELECTION_MS, RESTART_MS, waitsOf, wasRunning } from './waits.ts'

const SIGNS_OF_NO_LEADER = /quorum-lost|election-stalled|not-serving/

const FAILED_ROUNDS = 3
const FREQUENT_ROUNDS = 8
const ROUND_GAP_MS = 60_000
/** In a shutdown of all members, one at a time, the last member is leaderless for less than this duration. */
const SHUTDOWN_MS = 1200
const LONG_WAIT_MS = 60_000
const BLOCKED = {
  variant: 'blocked',
  remedy:
    'Allow the election port between all members in the firewall or network policy, and compare the address with the one that the peer listens on ("ss -ltn").',
}

export function electionLoops({ members }: History): readonly Problem[] {
  const loops = members.flatMap((member) => {
    const failed = waitsOf(member).filter(({ rounds }) => rounds.length > FAILED_ROUNDS)
    return failed.length > 0 ? failed.map(({ rounds }) => rounds) : frequentElections(member)
  })
  const rounds = loops.flat().sort((a, b) => a.order - b.order)
  return incidentsOf(rounds, servingAfter).map((events): Problem => {
    const recovery = recoveryOfAll(events)
    const reasons = events[0]!.member.events.filter(
      ({ order }) => order > events[0]!.order && order < events.at(-1)!.order,
    )
    const shown =
      reasons.find(({ kind }) => kind === 'join-failed') ??
      reasons.find(({ kind }) => kind === 'leader-lost') ??
      events[0]!
    const own = new Set(events)
    const longest = Math.max(...loops.map((loop) => loop.filter((round) => own.has(round)).length))
    return {
      code: 'diagnose.election-loop',
      severity: recovery ? 'warning' : 'error',
      message: `${namesOf(events)} went through up to ${longest} elections in a row without keeping a role`,
      events,
      shown,
      recovery,
    }
  })
}

/** Finds members that failed to take their role after an election, if the logs end too early to show a loop. */
export function failedJoins({ members }: History): readonly Problem[] {
  return members.flatMap(({ name, events }): Problem[] => {
    const shown = events.findLast(({ kind, subject }) => kind === 'join-failed' && subject === undefined)
    if (shown === undefined || nextLastingService(shown) !== undefined) return []
    const message = `${name} failed to take its role after an election: ${rootCauseText(shown.text)}`
    return [{ code: shown.code!, severity: 'warning', message, events: [shown], shown }]
  })
}

function frequentElections({ states }: Member): MemberEvent[][] {
  const series: MemberEvent[][] = [[]]
  for (const event of states) {
    const gap = event.time - (series.at(-1)!.at(-1)?.time ?? Number.NaN)
    if (event.kind === 'start' || (event.kind === 'looking' && !(gap <= ROUND_GAP_MS))) series.push([])
    if (event.kind === 'looking') series.at(-1)!.push(event)
  }
  return series.filter(({ length }) => length >= FREQUENT_ROUNDS)
}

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
  const leaderless = periods.find(({ to }) => Number.isNaN(to))
  const isLeaderless = leaderless !== undefined && history.end - leaderless.from >= SHUTDOWN_MS

  const byPeer = groupBy(peerErrors, ({ peer }) => peer ?? (hasPeerIds ? undefined : 'unnamed'))
  return [...byPeer.values()].flatMap((errors): Problem[] => {
    const peerActivity = lastSeen(history, errors[0]!)
    const current = [...groupBy(errors, ({ member }) => member).values()]
      .filter((own) => !isOutdated(own.at(-1)!))
      .flat()
    const open = current.filter((event) => !peerActivity.isAfter(event)).sort((a, b) => a.order - b.order)
    if (open.length === 0) {
      const past = errors.filter((event) => outages.has(event))
      return incidentsOf(past, servingAfter).map((events) => returnedPeer(absenceOf(events, history)))
    }

    const absence = absenceOf(open, history)
    if (isLeaderless) return [peerProblem(absence, 'error')]
    const isRecent = peerActivity.wasUp && history.end - open[0]!.time < RESTART_MS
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

/** Returns a caveat for the message if the unresolved errors do not prove that the peer is still missing. */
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
  const hasAnswer = member.states.at(-1)?.kind !== 'looking' || member.votes.get(peer!)! >= until - ELECTION_MS
  if ((kind === 'peer-unreachable' && hasAnswer) || !(member.lastTime - until <= 2 * LONG_WAIT_MS)) return false
  const wait = waitsOf(member).at(-1)
  return wait !== undefined && wait.end === undefined && until - wait.rounds[0]!.time >= ELECTION_MS
}

/** A peer that restarts sends no vote to a serving observer. */
function isFromServingObserver({ member: { states } }: MemberEvent): boolean {
  return states.at(-1)?.kind === 'serving' && states.at(-2)?.kind === 'observing'
}

/** A later election that succeeds without the error shows that the peer is back, or no longer a member. */
function isOutdated(last: MemberEvent): boolean {
  const later = statesAfter(last).map(({ kind }) => kind)
  return later.includes('looking') && later.lastIndexOf('serving') > later.indexOf('looking')
}

/** The evidence that a peer was running is its votes in any log, and its own elections. */
function lastSeen(
  { members }: History,
  { peer }: MemberEvent,
): { wasUp: boolean; isAfter(event: MemberEvent): boolean } {
  const own = members.find(({ id }) => id === peer)
  const votes = members.flatMap((member) => (member === own ? [] : (member.votes.get(peer!) ?? [])))
  const served = own?.states.findLast(({ kind }) => kind === 'serving')
  const time = Math.max(...[...votes, served?.time ?? Number.NaN].filter((seenAt) => !Number.isNaN(seenAt)))
  return {
    wasUp: votes.length > 0 || served !== undefined,
    // A connection attempt that began before the peer was up can fail after its vote has arrived.
    isAfter: (event) => {
      // The peer may be running for the others, and out of reach for this member.
      if (isStillWaiting(event) && !(served && served.time > event.member.lastTime)) return false
      if (peer === undefined) return statesAfter(event).some(({ kind }) => kind === 'serving')
      if (Number.isNaN(event.until)) return event.run.stream.returnedPeers.has(peer)
      if (time >= event.until) return true
      const isStillServing = served !== undefined && served === own!.states.at(-1)
      return isStillServing && own!.lastTime > event.until + ELECTION_MS
    },
  }
}

/** The connection errors that a member logged during leaderless periods not explained by a single peer's restart. */
function outagePeerErrors(member: Member, peerErrors: readonly MemberEvent[]): readonly MemberEvent[] {
  const own = peerErrors.filter((event) => event.member === member)
  return waitsOf(member).flatMap(({ rounds: [first], hasServed, end }) => {
    if (end?.kind !== 'serving' || !(end.time - first!.time >= ELECTION_MS)) return []
    const during = own.filter(({ order }) => order > first!.order && order < end.order)
    const persistent = [...groupBy(during, ({ peer }) => peer).values()].filter(
      (events) => lastTime(events) - first!.time >= ELECTION_MS,
    )
    return (hasServed && persistent.length >= 2) || lastTime(during) - first!.time >= LONG_WAIT_MS ? during : []
  })
}

/** Finds the members that are still receiving a snapshot. The logs alone show that only for a plausible duration. */
export function snapshotTransfers(history: History, present: Present | undefined): readonly Problem[] {
  const { members, departures, end } = history
  return members.flatMap(({ id, name, events }): Problem[] => {
    const shown = events.findLast(({ kind }) => kind === 'syncing')
    if (shown === undefined || statesAfter(shown).length > 0) return []
    if (departures.some(({ peer, time }) => peer === id && time > shown.time + ELECTION_MS)) return []
    const known = conditionsOf(present, [id]).filter((condition) => condition !== 'unknown')
    const isWaiting = known.includes('cut-off') || known.includes('no-leader')
    const ageMs = end - shown.time
    const isUnderWay = known.length > 0 ? isWaiting : ageMs >= RESTART_MS && ageMs < MAX_PAUSE_MS
    if (!isUnderWay) return []

    const since = atTime(shown.time).replace('at', 'since')
    const peer = id ?? undefined
    const message = `${name} has been receiving a snapshot from the leader${since}`
    return [{ code: shown.code!, severity: 'warning', message, events: [shown], shown, peer }]
  })
}

export function missingLeader({ members, end }: History, periods: readonly LeaderlessPeriod[]): readonly Problem[] {
  const isLeaderless = periods.some(({ to }) => Number.isNaN(to))
  const events = members.flatMap((member) => {
    if (member.states.length === 0) {
      return member.events.filter(({ kind }) => SIGNS_OF_NO_LEADER.test(kind)).slice(-1)
    }
    const wait = waitsOf(member).at(-1)
    if (wait === undefined || wait.end !== undefined || member.states.at(-1)!.kind !== 'looking') return []
    const waited = member.lastTime - wait.rounds[0]!.time
    const leaderlessLimit = wait.hasServed ? SHUTDOWN_MS : 0
    const limit = isLeaderless ? leaderlessLimit : RESTART_MS
    // The log of a member that was stopped in the LOOKING state is no evidence for the time after that.
    const isCurrent = !(end - member.lastTime > 2 * LONG_WAIT_MS)
    return isCurrent && !(waited < limit) ? [wait.rounds[0]!] : []
  })
  if (events.length === 0) return []
  events.sort((a, b) => a.order - b.order)
  const waited = events[0]!.member.lastTime - events[0]!.time
  const message = `${namesOf(events)} had no leader when the logs end${waited > 0 ? `, after ${secondsText(waited)}` : ''}`
  return [{ code: 'diagnose.no-leader', severity: 'error', message, events, shown: events[0]! }]
}
