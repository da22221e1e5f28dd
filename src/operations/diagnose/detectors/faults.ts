/*
 * The faults of a running member that a single log message identifies. The events of the same fault are grouped across
 * members, and split into incidents at each recovery. Each incident becomes one problem.
 */

import type { History, Member, MemberEvent } from '../../../serverlog/members.ts'
import type { Severity } from '../../../support/finding.ts'
import { recoveryAfter } from '../incidents/fault-recovery.ts'
import { recoveryOfAll } from '../incidents/later-states.ts'
import { incidentsOf } from '../incidents/recency.ts'
import { mayBeAtLeast } from '../incidents/unknown-times.ts'
import { lastOfEachMember, namesOf, occurrences, type Problem, type Recovery, seriesOf } from '../problem.ts'
import { leaderAt, otherSide, peerOf } from './counterparts.ts'
import { FAULTS, isStaleSnapshotDigest, recurs } from './fault-kinds.ts'
import { isOccasionalProbe } from './probes.ts'
import { MAX_PAUSE_MS, rhythmOf } from './rhythm.ts'
import { adviceText } from './start-failures.ts'
import { withoutVague } from './vague-records.ts'

const HARMLESS: ReadonlySet<string> = new Set(['diagnose.admin-port-in-use', 'diagnose.foreign-protocol'])
/** zkops and monitors cause these too. */
const HARMLESS_VARIANTS: ReadonlySet<string | undefined> = new Set(['feature-probe', 'without-login'])
/** A lag is harmless below this many transactions, and up to this many refused connections in a series. */
const BRIEF_LAG = { transactions: 1000, refusals: 2 }

export function runtimeFaults(history: History): readonly Problem[] {
  const endOf = (event: MemberEvent): Recovery | undefined => endOfFault(event, history.members)
  const eventsByFault = Map.groupBy(withoutVague(history.events.filter(isFault)), faultKey)
  return [...eventsByFault.values()]
    .flatMap((events) => splitIntoIncidents(events, endOf))
    .filter((events) => !isOccasionalProbe(events))
    .map((events) => ({
      ...faultProblem(events, recoveryOfAll(events, endOf), history),
      sharedBy: sharers(events, endOf),
    }))
}

function sharers(
  events: readonly MemberEvent[],
  endOf: (event: MemberEvent) => Recovery | undefined,
): Problem['sharedBy'] {
  const lastEvents = lastOfEachMember(events)
  if (lastEvents.length === 1) return undefined
  return lastEvents.filter((event) => endOf(event) === undefined).map(({ member }) => member)
}

function isFault({ kind, value }: MemberEvent): boolean {
  return kind in FAULTS && mayBeAtLeast(value, FAULTS[kind]!.threshold ?? 0)
}

function faultKey(event: MemberEvent): string {
  return `${event.kind} ${event.code} ${event.advice?.phrase} ${isStaleSnapshotDigest(event)}`
}

/** A leader keeps its role when it drops a follower, so that incident ends when the follower serves again. */
function endOfFault(event: MemberEvent, members: readonly Member[]): Recovery | undefined {
  const follower = peerOf(event, members)
  if (follower === undefined) return recoveryAfter(event)
  return recoveryAfter(event) ?? recoveryAfter({ ...event, member: follower })
}

function splitIntoIncidents(
  events: readonly MemberEvent[],
  endOf: (event: MemberEvent) => Recovery | undefined,
): readonly (readonly MemberEvent[])[] {
  const mayBePeriodic = recurs(events[0]!) && events[0]!.kind !== 'foreign-protocol'
  if (!mayBePeriodic) return incidentsOf(events, endOf)

  // A recurring fault that logs no recovery ends with a long pause.
  const endOrPause = (event: MemberEvent): Recovery => endOf(event) ?? { text: '', time: event.until + MAX_PAUSE_MS }
  return incidentsOf(events, endOrPause, rhythmOf(events)?.since)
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
    HARMLESS.has(code!) || HARMLESS_VARIANTS.has(advice?.variant) || isBriefLag(events) || isStaleSnapshotDigest(worst)
  if (isHarmless) return 'info'
  if (recovery !== undefined) return code === 'diagnose.peer-unresolved' ? 'info' : 'warning'
  // A server can skip a snapshot or file that it cannot use, so these two data errors are not fatal in themselves.
  const isFatal = kind === 'data-error' && code !== 'data.snapshot-failed' && code !== 'data.unreadable'
  return isFatal ? 'error' : (FAULTS[kind]!.severity ?? 'warning')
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
