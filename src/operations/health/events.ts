/*
 * An event, such as a restart, is the difference between two runs, so only one run finds it. That suits cron. Nagios and
 * Prometheus notify only of a state that lasts, so events are stored and repeated for them.
 */

import type { MaintenanceWindow } from '../../ensemble/maintenance-window.ts'
import type { StoredEvent } from '../../ensemble/state/state.ts'
import { DAY_MS } from '../../support/duration.ts'
import type { Finding } from '../../support/finding.ts'
import { distinctBy } from '../../support/group.ts'
import type { Rule } from './rule.ts'
import type { HealthView } from './view.ts'

/** The default for Nagios and Prometheus. It outlasts three attempts that are two minutes apart. */
export const HOLD_MS = 5 * 60_000

export interface Events {
  /** The findings of earlier runs to report again. */
  readonly held: readonly Finding[]
  /** The events to write to the state file. */
  readonly stored: readonly StoredEvent[]
}

interface EventOptions {
  readonly rules: readonly Rule[]
  readonly holdMs: number
  readonly silence: MaintenanceWindow | null
}

/** Decides which earlier events to repeat, and which events to store. `before` is the state of the previous run. */
export function eventsOf(
  { at, before }: Pick<HealthView, 'at' | 'before'>,
  findings: readonly Finding[],
  { rules, holdMs, silence }: EventOptions,
): Events {
  const findRule = (code: string): Rule | undefined => rules.find((rule) => rule.code === code)
  const newEvents = findings
    .filter(({ code, severity }) => severity !== 'info' && findRule(code)?.event)
    .map(
      ({ evidence, ...finding }): StoredEvent => ({
        ...finding,
        // Evidence is stored only for rules that later use it to check whether the effect lasts.
        ...(findRule(finding.code)?.lasts && { evidence }),
        at: at.toISOString(),
      }),
    )

  const isYoungerThan = (event: StoredEvent, ms: number): boolean => at.getTime() - Date.parse(event.at) < ms
  const hasRecurred = ({ code, member, severity }: StoredEvent): boolean =>
    newEvents.some((event) => event.code === code && event.member === member && event.severity === severity)
  // An event stays stored for at least a day, unless a new occurrence replaces it.
  const earlierEvents = (before?.events ?? []).filter(
    (event) => isYoungerThan(event, Math.max(holdMs, DAY_MS)) && !hasRecurred(event),
  )
  const heldEvents = earlierEvents.filter((event) => {
    const rule = findRule(event.code)
    if (rule === undefined || !isYoungerThan(event, holdMs)) return false
    // During a maintenance window (`silence`), the events that maintenance explains are not repeated.
    return silence === null || !rule.expectedInMaintenance
  })
  return { held: heldEvents.map(toRepeatedFinding), stored: [...earlierEvents, ...newEvents] }
}

/** The stored events whose effect has not been undone, unless this run has found them again. */
export function lastingEvents(
  view: HealthView,
  findings: readonly Finding[],
  rules: readonly Rule[],
): readonly Finding[] {
  const events = (view.before?.events ?? [])
    .filter(({ code }) => !findings.some((finding) => finding.code === code && finding.severity !== 'info'))
    .filter(({ code, evidence }) => evidence && rules.find((rule) => rule.code === code)?.lasts?.(evidence, view))
  return distinctBy(events, ({ code, severity }) => code + severity).map(toRepeatedFinding)
}

function toRepeatedFinding({ at, ...finding }: StoredEvent): Finding {
  return { ...finding, message: `at ${at}: ${finding.message}`, evidence: { detectedAt: at } }
}
