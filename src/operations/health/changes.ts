/* Decides what `--changes` reports, from the faults of this run and the alerts that the job has stored. */

import type { Alert, Fault } from '../../ensemble/state/state.ts'
import type { Count, IsoTime } from '../../support/json-types.ts'
import type { Faults } from './faults.ts'

export interface FaultChange {
  /**
   * @description event: it has no end, like a restart. recurring: it comes and goes. unchecked: its rule lacks data, so it
   * may have ended.
   */
  readonly kind: 'new' | 'event' | 'worse' | 'recurring' | 'lasting' | 'unchecked' | 'ended'
  readonly code: string
  readonly member?: string | undefined
  /** @description The directory, port or fault, for a rule that can find several on one member. */
  readonly subject?: string | undefined
  /** @description The first run that saw the fault. */
  readonly since: IsoTime
  /** @description The time until now, or until the first run without the fault. */
  readonly durationMs: Count
  /** @description How often the fault began in that time. */
  readonly times: Count
}

/** A fault is steady once it has been present, or absent, for this long and for this many runs. */
const STEADY_MS = 3_600_000
const STEADY_RUNS = 3

interface Step {
  readonly alert: Alert
  /** The reason for a message. */
  readonly news?: FaultChange['kind'] | undefined
  /** How the fault is listed in a reminder, or in a message about another fault. */
  readonly listed?: FaultChange['kind'] | undefined
  readonly isClosed?: boolean
}

const keyOf = ({ code, member, subject }: Fault): string => `${code} ${member} ${subject}`
const isRecurring = ({ times, isEvent }: Alert): boolean => times >= (isEvent ? 2 : 3)
const isSteady = ({ turnedAt, runs }: Alert, now: number): boolean => now - turnedAt >= STEADY_MS && runs >= STEADY_RUNS

/** `changes` is empty if there is nothing to report, and otherwise lists every open fault. A `remindMs` of 0 is never. */
export function changesOf(
  stored: readonly Alert[],
  { found, isHidden }: Faults,
  now: number,
  remindMs: number,
): { readonly changes: readonly FaultChange[]; readonly alerts: readonly Alert[] } {
  const known = new Map(stored.map((alert) => [keyOf(alert), alert]))
  // The faults are sorted by severity, so the worst of each key remains.
  const present = new Map(found.toReversed().map((fault) => [keyOf(fault), fault]))
  const steps = [
    ...[...present].reverse().map(([key, fault]) => whenPresent(fault, known.get(key), now)),
    ...stored
      .filter((alert) => !present.has(keyOf(alert)))
      .map((alert) => (alert.isOpen && isHidden(alert) ? whenHidden(alert, found, now) : whenAbsent(alert, now))),
  ]

  const needsReminder = ({ alert, listed }: Step): boolean =>
    listed !== undefined && remindMs > 0 && now - alert.toldAt >= remindMs
  const isDue = steps.some((step) => step.news !== undefined || needsReminder(step))
  return {
    changes: isDue ? steps.flatMap((step) => changeOf(step, now)) : [],
    alerts: steps
      .filter(({ isClosed }) => !isClosed)
      .map(({ alert, news, listed }) => (isDue && (news ?? listed) ? { ...alert, toldAt: now } : alert)),
  }
}

function whenPresent({ isSilenced, ...fault }: Faults['found'][number], known: Alert | undefined, now: number): Step {
  const last = known ?? { ...fault, isOpen: false, times: 0, runs: 0, since: now, errorAt: 0, toldAt: 0 }
  const begins = !last.isOpen || fault.isEvent
  const turn = begins ? { beganAt: now, turnedAt: now, runs: 1 } : { ...known!, runs: last.runs + 1 }
  const seen: Alert = { ...last, ...turn, isOpen: true, seenAt: now }
  if (isSilenced) return whenSilenced(seen, begins)

  const isNew = begins || last.toldAt === 0
  // Events that were reported as recurring stay so until they are steady.
  const isEvent = isRecurring(seen) && !isSteady(seen, now) ? seen.isEvent : fault.isEvent
  const errorAt = fault.isError ? now : last.errorAt
  const alert = { ...seen, ...fault, isEvent, times: last.times + Number(isNew), errorAt }
  if (isNew && !isRecurring(seen)) return { alert, news: kindAtOnset(alert) }
  const hasWorsened = fault.isError && !last.isError && now - last.errorAt >= STEADY_MS
  return hasWorsened ? { alert, news: 'worse' } : whenLasting(alert, isRecurring(seen), now)
}

/** A fault in a maintenance window is recorded for its start time, and counts only if it outlasts the window. */
function whenSilenced(alert: Alert, begins: boolean): Step {
  return { alert: begins && !isRecurring(alert) ? { ...alert, toldAt: 0 } : alert }
}

function kindAtOnset(alert: Alert): FaultChange['kind'] {
  if (isRecurring(alert)) return 'recurring'
  return alert.isEvent ? 'event' : 'new'
}

/** A fault that came and went is reported again once it has become steady. */
function whenLasting(alert: Alert, wasRecurring: boolean, now: number): Step {
  if (!isSteady(alert, now)) return { alert, listed: isRecurring(alert) ? 'recurring' : 'lasting' }
  const steady = { ...alert, times: 1, since: alert.turnedAt }
  return { alert: steady, news: wasRecurring ? 'lasting' : undefined, listed: 'lasting' }
}

/** Unless another fault explains the missing data, it may never return, so the alert is closed with a last message. */
function whenHidden(alert: Alert, found: Faults['found'], now: number): Step {
  const isClosed = found.length === 0 && now - alert.seenAt >= STEADY_MS
  const isQuiet = alert.toldAt === 0 || (found.length > 0 && found.every(({ isSilenced }) => isSilenced))
  const kind = isQuiet ? undefined : 'unchecked'
  return {
    alert: found.length > 0 ? { ...alert, seenAt: now } : alert,
    isClosed,
    news: isClosed ? kind : undefined,
    listed: kind,
  }
}

/** An alert is kept for a while after its end, to recognize a fault that comes and goes. */
function whenAbsent(last: Alert, now: number): Step {
  const alert = last.isOpen ? { ...last, isOpen: false, turnedAt: now, runs: 1 } : { ...last, runs: last.runs + 1 }
  const isClosed = isSteady(alert, now) || alert.times === 0
  if (isRecurring(alert)) return { alert, isClosed, news: isClosed ? 'ended' : undefined, listed: 'recurring' }
  return { alert, isClosed, news: last.isOpen && last.toldAt > 0 && !last.isEvent ? 'ended' : undefined }
}

function changeOf({ alert, news, listed }: Step, now: number): readonly FaultChange[] {
  const { code, member, subject } = alert
  const kind = news ?? listed
  if (kind === undefined) return []
  const since = isRecurring(alert) ? alert.since : alert.beganAt
  const times = isRecurring(alert) ? alert.times : 1
  const durationMs = (kind === 'ended' ? alert.turnedAt : now) - since
  return [{ kind, code, member, subject, since: new Date(since).toISOString(), durationMs, times }]
}
