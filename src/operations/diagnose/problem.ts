/* A problem in the logs, and the helpers that describe it. The times of a log without timestamps are NaN. */

import { numberedName } from '../../serverlog/member-names.ts'
import type { Member, MemberEvent } from '../../serverlog/members.ts'
import { DAY_MS, HOUR_MS } from '../../support/duration.ts'
import type { Severity } from '../../support/finding.ts'
import { runsOf } from '../../support/group.ts'
import { listText } from '../../support/plural.ts'

const DATA_FAULT = /^(data|log)\.|start-failed/

/** How and when a fault ended. The time is NaN if it is unknown. */
export interface Recovery {
  readonly text: string
  readonly time: number
  /** Nothing shows that the member has served since. It may be failing for another reason. */
  readonly mayBeDown?: true
}

/** The events that are reported as one finding. */
export interface Problem {
  readonly code: string
  readonly severity: Severity
  readonly message: string
  /** In time order. */
  readonly events: readonly MemberEvent[]
  /** The event that the finding quotes. */
  readonly shown: MemberEvent
  readonly recovery?: Recovery | undefined
  /** The id of the peer that the events are about. */
  readonly peer?: number | undefined
  /** Whether the events are failed starts. */
  readonly stopsStart?: boolean
  /** The fault's subtype within its code, and its remedy. Both default to the advice for the `shown` event. */
  readonly variant?: string | undefined
  readonly remedy?: string | undefined
  /** Members that the problem is about although they did not log its events. */
  readonly involved?: readonly Member[]
  /** The members that have logged no end of the fault, if several have logged the fault. */
  readonly sharedBy?: readonly Member[] | undefined
  /** The member that needs attention, if that is not the one that logged the events. */
  readonly suspect?: Member | undefined
  /** The fault is logged on every occurrence, so it has ended once the logs continue without it. */
  readonly recurs?: boolean
  /** The health check shows that such a fault has ended, however recently it was logged. */
  readonly hasCeased?: boolean
}

/** Whether the doctor can check a finding of this code against the files. */
export function isDataFault(code: string): boolean {
  return DATA_FAULT.test(code)
}

/** Whether an event is a start, a failed start or an exit. */
export function isStartOrExit(kind: MemberEvent['kind']): boolean {
  return /^start|exited/.test(kind)
}

export function lastOfEachMember(events: readonly MemberEvent[]): readonly MemberEvent[] {
  return [...Map.groupBy(events, ({ member }) => member).values()].map((memberEvents) => memberEvents.at(-1)!)
}

export function occurrences(events: readonly MemberEvent[]): number {
  return events.reduce((sum, { count }) => sum + count, 0)
}

/** The time of the latest occurrence of any of the events, or NaN if they have no timestamps. */
export function lastTime(events: readonly MemberEvent[]): number {
  let latest = Number.NaN
  for (const { until } of events) {
    if (Number.isNaN(latest) || until > latest) latest = until
  }
  return latest
}

/** Returns ` at 2026-01-02 03:04:05`, or an empty string if the time is unknown. */
export function atTime(time: number): string {
  return Number.isNaN(time) ? '' : ` at ${new Date(time).toISOString().slice(0, 19).replace('T', ' ')}`
}

export function recoveredAt(description: string, time: number): Recovery {
  return { text: `${description}${atTime(time)}`, time }
}

/** Formats a duration in a unit that suits its length, from milliseconds to days. */
export function secondsText(ms: number): string {
  if (ms < 1000) return `${Math.round(ms)} ms`
  if (ms >= 2 * DAY_MS) return `${Math.round(ms / DAY_MS)} days`
  if (ms >= 2 * HOUR_MS) return `${Math.round(ms / HOUR_MS)} h`
  return ms < 120_000 ? `${(ms / 1000).toFixed(1)} s` : `${Math.round(ms / 60_000)} min`
}

/** Names the members that logged the events, as in `server 1` or `servers 1 and 2`. */
export function namesOf(events: readonly Pick<MemberEvent, 'member'>[]): string {
  const members = [...new Set(events.map(({ member }) => member))].sort((a, b) => (a.id ?? 0) - (b.id ?? 0))
  if (members.length === 1) return members[0]!.name
  const areNumbered = members.every(({ id, name }) => id !== null && name === numberedName(id))
  const names = members.map(({ id, name }) => (areNumbered ? String(id) : name))
  return `${areNumbered ? 'servers ' : ''}${listText(names)}`
}

/**
 * Whether `event` is the failure of the member's last start on a port that is in use. This suggests that an earlier
 * process of the same server still has the port.
 */
export function isSecondInstance(event: MemberEvent): boolean {
  const lastStart = event.member.states.findLast(({ kind }) => kind === 'start')
  return event.kind === 'start-failed' && event.code === 'diagnose.port-in-use' && lastStart?.run === event.run
}

/** Rewords a failed start as a warning, for a member whose first process is known to be serving. */
export function asSecondInstance(problem: Problem): Problem {
  return {
    ...problem,
    variant: 'second-instance',
    severity: 'warning',
    message: `a second process of ${problem.shown.member.name} failed to start, because the first one is serving on the port`,
    remedy: 'Leave the serving process alone. Find the user, script or supervisor that launches the second one.',
    stopsStart: false,
    recurs: true,
  }
}

/** Splits time-ordered events into series at every gap longer than `gapMs`. */
export function seriesOf(events: readonly MemberEvent[], gapMs: number): readonly (readonly MemberEvent[])[] {
  return runsOf(events, (previous, event) => !(event.time - previous.until > gapMs))
}
