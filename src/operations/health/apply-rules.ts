/*
 * Evaluates one sample of a health check, in three steps: apply the rules, add the events of earlier runs that are
 * still to be reported, and determine which rules lacked their data.
 */

import type { PlannedWork } from '../../change/ensemble/planned-work.ts'
import { activeWindow } from '../../ensemble/maintenance-window.ts'
import type { Alert, StoredEvent } from '../../ensemble/state/state.ts'
import { bySeverity, type Finding } from '../../support/finding.ts'
import { checksOf, type RuleCheck } from './checks.ts'
import { eventsOf, lastingEvents } from './events.ts'
import { isAbsencePlanned } from './excuses.ts'
import { type Faults, faultsOf, withAftermathAsNotes } from './faults.ts'
import { type HealthStatus, judge, statusOf } from './judge.ts'
import { chosenRules } from './limits.ts'
import type { Run } from './prepare-run.ts'
import type { Rule } from './rule.ts'
import { execFailed } from './rules/visibility.ts'
import type { HealthView } from './view.ts'

export interface Judgement {
  /** What this run has found. */
  readonly ownFindings: readonly Finding[]
  /** The same, together with the events that are repeated from earlier runs. */
  readonly reportedFindings: readonly Finding[]
  /** The events to store for later runs. */
  readonly events: readonly StoredEvent[]
  /** The alerts of the previous run. */
  readonly alerts: readonly Alert[]
  /** The findings of this run in the form that --changes compares with the alerts. */
  readonly faults: Faults
  readonly checks: readonly RuleCheck[]
  /** The step that would give the most rules their missing data. */
  readonly toCheckMore: string | undefined
  /** A rule of --only was not checked. */
  readonly lacksAnswer: boolean
}

export function applyRules({ rules, limits, options }: Run, view: HealthView, planned: PlannedWork): Judgement {
  const alerts = options.readOnly ? [] : (view.before?.alerts ?? [])
  const findings = judge(view, withImpliedRules(rules, options.skip), limits, planned)
  const ownFindings = withAftermathAsNotes(findings, alerts)

  const silence = activeWindow(planned.windows, view.at) ?? null
  const { held, stored: events } = eventsOf(view, ownFindings, { rules, holdMs: options.holdMs ?? 0, silence })
  const lastingFindings = options.readOnly ? lastingEvents(view, ownFindings, rules) : []
  const reportedFindings = [...ownFindings, ...held, ...lastingFindings].sort(bySeverity)

  const { checks, gaps, toCheckMore, isUnanswered } = checksOf(view, rules, limits, reportedFindings)
  const lacksAnswer = isUnanswered(options.only) && !isAbsencePlanned(view, planned)
  const faults = faultsOf(view, ownFindings, gaps, verdictOf(view, ownFindings, lacksAnswer))
  return { ownFindings, reportedFindings, events, alerts, faults, checks, toCheckMore, lacksAnswer }
}

/** Adds exec-failed unless it is skipped: a rule that --only selects must not pass in silence because exec failed. */
function withImpliedRules(rules: readonly Rule[], skip: readonly string[]): readonly Rule[] {
  const isSkipped = !chosenRules([], skip).includes(execFailed)
  return isSkipped || rules.includes(execFailed) ? rules : [...rules, execFailed]
}

/** `lacksAnswer` means that a rule of --only was not checked. The verdict is then unknown, unless there is a fault. */
export function verdictOf(view: HealthView, findings: readonly Finding[], lacksAnswer: boolean): HealthStatus {
  const ruleFindings = findings.filter(({ code }) => code !== execFailed.code)
  return lacksAnswer && statusOf(view, ruleFindings) === 'ok' ? 'unknown' : statusOf(view, findings)
}
