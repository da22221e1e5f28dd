/*
 * An event, such as a restart, is the difference between two runs, so only one run finds it. That suits cron. Nagios and
 * Prometheus notify only of a state that lasts, so events are stored and repeated for them.
 */

import type { Silence } from '../../ensemble/state/silence.ts'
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
  readonly stored: readonly StoredEvent[]
}

interface EventOptions {
  readonly rules: readonly Rule[]
  readonly holdMs: number
  readonly silence: Silence | null
}

export function eventsOf(
  { at, before }: Pick<HealthView, 'at' | 'before'>,
  findings: readonly Finding[],
  { rules, holdMs, silence }: EventOptions,
): Events {
  const ruleOf = (code: string): Rule | undefined => rules.find((rule) => rule.code === code)
  const newEvents = findings
    .filter(({ code, severity }) => severity !== 'info' && ruleOf(code)?.event)
    .map(
      ({ evidence, ...finding }): StoredEvent => ({
        ...finding,
        ...(ruleOf(finding.code)?.lasts && { evidence }),
        at: at.toISOString(),
      }),
    )

  const isWithin = (event: StoredEvent, ms: number): boolean => at.getTime() - Date.parse(event.at) < ms
  const hasRecurred = ({ code, member, severity }: StoredEvent): boolean =>
    newEvents.some((event) => event.code === code && event.member === member && event.severity === severity)
  const earlierEvents = (before?.events ?? []).filter(
    (event) => isWithin(event, Math.max(holdMs, DAY_MS)) && !hasRecurred(event),
  )
  const heldEvents = earlierEvents.filter((event) => {
    const rule = ruleOf(event.code)
    if (rule === undefined || !isWithin(event, holdMs)) return false
    return silence === null || !rule.expectedInMaintenance
  })
  return { held: heldEvents.map(heldFinding), stored: [...earlierEvents, ...newEvents] }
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
  return distinctBy(events, ({ code, severity }) => code + severity).map(heldFinding)
}

function heldFinding({ at, ...finding }: StoredEvent): Finding {
  return { ...finding, message: `at ${at}: ${finding.message}`, evidence: { detectedAt: at } }
}
