/* The faults of a running member that a single log message identifies. */

import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import type { Severity } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { FAULTS, isStaleSnapshotDigest, recurs } from './fault-kinds.ts'
import { recoveryAfter } from './fault-recovery.ts'
import { recoveryOfAll } from './later-states.ts'
import { isOccasionalProbe } from './probes.ts'
import { lastTime, listText, namesOf, occurrences, type Problem, type Recovery, seriesOf } from './problem.ts'
import { incidentsOf, QUIET_MS } from './recency.ts'
import { MAX_PAUSE_MS, rhythmOf } from './rhythm.ts'
import { adviceText } from './start-failures.ts'
import { mayBeAtLeast, mayBeAtMost, mayBeBetween } from './unknown-times.ts'
import { ELECTION_MS } from './waits.ts'

const MAX_COUNTERPARTS = 3
const HARMLESS: ReadonlySet<string> = new Set(['diagnose.admin-port-in-use', 'diagnose.foreign-protocol'])
/** The records of one fault are at most this far apart. */
const SAME_FAULT_MS = 60_000
/** A lag is harmless below this many transactions, and up to this many refused connections in a series. */
const BRIEF_LAG = { transactions: 1000, refusals: 2 }

export function runtimeFaults(history: History): readonly Problem[] {
  const { members } = history
  const isFault = ({ kind, value }: MemberEvent): boolean =>
    kind in FAULTS && mayBeAtLeast(value, FAULTS[kind]!.threshold ?? 0)
  const keyOf = (event: MemberEvent): string =>
    `${event.kind} ${event.code} ${event.advice?.phrase} ${isStaleSnapshotDigest(event)}`
  // A leader keeps its role when it drops a follower, so that incident ends when the follower serves again.
  const endOf = (event: MemberEvent): Recovery | undefined => {
    const follower = peerOf(event, members)
    if (follower === undefined) return recoveryAfter(event)
    return recoveryAfter(event) ?? recoveryAfter({ ...event, member: follower })
  }

  // A recurring fault that logs no recovery ends with a long pause.
  const endOrPause = (event: MemberEvent): Recovery => endOf(event) ?? { text: '', time: event.until + MAX_PAUSE_MS }

  const eventsByFault = groupBy(withoutVague(history.events.filter(isFault)), keyOf)
  const incidents = [...eventsByFault.values()].flatMap((events) => {
    const mayBePeriodic = recurs(events[0]!) && events[0]!.kind !== 'foreign-protocol'
    return mayBePeriodic ? incidentsOf(events, endOrPause, rhythmOf(events)?.since) : incidentsOf(events, endOf)
  })
  return incidents
    .filter((events) => !isOccasionalProbe(events))
    .map((events) => faultProblem(events, recoveryOfAll(events, endOf), history))
}

function peerOf({ peer }: MemberEvent, members: readonly Member[]): Member | undefined {
  return members.find(({ id }) => id === peer)
}

function faultProblem(events: readonly MemberEvent[], recovery: Recovery | undefined, history: History): Problem {
  const { kind, code, advice } = events[0]!
  // The value measures the fault, such as the duration of a pause. Among equal values the first event is quoted.
  const worst = events.reduce((max, event) => (event.value > max.value ? event : max))
  const blamesLeader = /leader-silent|joining/.test(advice?.variant ?? '')
  const suspect = blamesLeader ? leaderAt(history.members, worst) : peerOf(worst, history.members)
  const description = adviceText(worst) ?? FAULTS[kind]!.describe(worst, events)
  const message = `${namesOf(events)} ${description}${otherSide(events, suspect, history)}`
  const severity = severityOf(events, worst, recovery)
  return { code: code!, severity, message, events, shown: worst, recovery, suspect, recurs: recurs(worst) }
}

function severityOf(events: readonly MemberEvent[], worst: MemberEvent, recovery: Recovery | undefined): Severity {
  const { kind, code, advice } = events[0]!
  const isHarmless =
    HARMLESS.has(code!) || advice?.variant === 'feature-probe' || isBriefLag(events) || isStaleSnapshotDigest(worst)
  if (isHarmless) return 'info'
  if (recovery !== undefined) return code === 'diagnose.peer-unresolved' ? 'info' : 'warning'
  // A server can skip a snapshot or file that it cannot use, so these two data errors are not fatal in themselves.
  const isFatal = kind === 'data-error' && code !== 'data.snapshot-failed' && code !== 'data.unreadable'
  return isFatal ? 'error' : (FAULTS[kind]!.severity ?? 'warning')
}

/** Names the member or the clients to examine, which the message itself does not show. */
function otherSide(events: readonly MemberEvent[], suspect: Member | undefined, history: History): string {
  const { kind, advice, time } = events[0]!
  if (advice?.variant === 'follower-silent') return counterpartClause(events, 'did not answer')
  if (kind === 'sync-timeout') {
    return suspect ? `: ${suspect.name} was leading` : counterpartClause(events.slice(-1), 'was leading')
  }
  if (kind !== 'session-expired') return ''

  const end = lastTime(events) + QUIET_MS
  const returns = history.events.filter(
    (event) => event.kind === 'session-invalid' && mayBeAtLeast(event.until, time) && mayBeAtMost(event.time, end),
  )
  return counterpartClause(returns, 'then tried to resume an expired session')
}

function counterpartClause(events: readonly MemberEvent[], predicate: string): string {
  const names = new Set(events.map(counterpartName).filter((name) => name !== undefined))
  return names.size === 0 ? '' : `: ${listText([...names].slice(-MAX_COUNTERPARTS))} ${predicate}`
}

/** The peer of an event, or the address of its client without the port. */
function counterpartName({ peer, subject }: MemberEvent): string | undefined {
  return peer === undefined ? subject?.replace(/:\d+$/, '') : `server ${peer}`
}

/** The leader of the event's member at the time of the event, if the leader's log is among the inputs. */
function leaderAt(members: readonly Member[], { time, member }: MemberEvent): Member | undefined {
  const elections = members.flatMap(
    ({ states }) => states.findLast((state) => state.kind === 'leading' && state.time < time) ?? [],
  )
  const lastJoin = member.states.findLast((state) => /following|observing/.test(state.kind) && state.time < time)
  // The log may be that of an earlier leader, so its term must begin with this member's, or last until the event.
  const joinedTerm = elections.find(
    (state) => lastJoin !== undefined && Math.abs(state.time - lastJoin.time) < ELECTION_MS,
  )
  const runningTerm = elections.find(({ member: { states }, run }) => {
    const role = states.findLast((state) => state.kind !== 'serving' && state.time < time)
    return role?.kind === 'leading' && run.lastTime > time
  })
  return (joinedTerm ?? runningTerm)?.member
}

/** One fault produces several records, and only some of them include the reason. */
function withoutVague(events: readonly MemberEvent[]): readonly MemberEvent[] {
  const reasons = events.filter((event) => !isVague(event) && event.code !== 'diagnose.admin-port-in-use')
  const reasonsByTopic = groupBy(reasons, topicOf)
  const isExplained = (event: MemberEvent): boolean => {
    const candidates = reasonsByTopic.get(topicOf(event)) ?? []
    return candidates.some((reason) => isLoggedNear(event, reason))
  }
  return events.filter((event) => !(isVague(event) && isExplained(event)))
}

/** A port in use is the reason for a failed bind, so both have one topic. */
const topicOf = ({ kind }: MemberEvent): string => (kind === 'port-in-use' ? 'bind-failed' : kind)

/** Whether a record lacks the reason. A variant that ends in "-port" says only which port could not be bound. */
function isVague({ kind, advice }: MemberEvent): boolean {
  if (kind === 'bind-failed') return advice === undefined || advice.variant.endsWith('-port')
  return kind === 'tls-failure' && advice === undefined
}

function isLoggedNear(event: MemberEvent, { run, time, until }: MemberEvent): boolean {
  return run.stream === event.run.stream && mayBeBetween(event.time, time - SAME_FAULT_MS, until + SAME_FAULT_MS)
}

/** A client that moves to another member can briefly be a few transactions ahead of it. */
function isBriefLag(events: readonly MemberEvent[]): boolean {
  const isMinorLag = ({ kind, member, value }: MemberEvent): boolean =>
    kind === 'client-ahead' && member.role === 'quorum' && value > 0 && value < BRIEF_LAG.transactions
  return (
    events.every(isMinorLag) &&
    seriesOf(events, MAX_PAUSE_MS).every((series) => occurrences(series) <= BRIEF_LAG.refusals)
  )
}
