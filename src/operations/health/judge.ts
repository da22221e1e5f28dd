/* Applies the rules to a view, and derives the findings and the overall status. */

import type { PlannedWork } from '../../change/ensemble/planned-work.ts'
import type { MaintenanceWindow } from '../../ensemble/maintenance-window.ts'
import { isCutOff } from '../../ensemble/outage.ts'
import { memberKey } from '../../ensemble/overview.ts'
import { remedyText } from '../../ensemble/remedies.ts'
import { isKeeper } from '../../net/observe/keeper.ts'
import { stateOf } from '../../net/observe/model.ts'
import { bySeverity, type Finding, hasError } from '../../support/finding.ts'
import { excuseOf } from './excuses.ts'
import { applicableRules, forKeeper, keeperRemedy } from './keeper.ts'
import type { LimitsOf } from './limits.ts'
import type { Issue, Rule } from './rule.ts'
import type { HealthView } from './view.ts'

export type HealthStatus = 'ok' | 'warning' | 'critical' | 'unknown'

/** A fault that the `planned` work explains becomes a note. */
export function judge(
  view: HealthView,
  rules: readonly Rule[],
  limitsOf: LimitsOf,
  planned: PlannedWork | null,
): readonly Finding[] {
  const excuse = (rule: Rule, issue: Issue): MaintenanceWindow | undefined =>
    planned === null || issue.severity === 'info' ? undefined : excuseOf(rule, issue, view, planned)
  const findings = applicableRules(rules, view)
    .flatMap((rule) =>
      [...rule.check(view, limitsOf(rule))].map((issue) => findingOf(rule, issue, excuse(rule, issue), view)),
    )
    .sort(bySeverity)
  return forKeeper(findings, rules, view)
}

function remedyOf(rule: Rule, { remedy = rule.remedy, member }: Issue, { members, expected }: HealthView): string {
  const key = member && memberKey(member)
  if (!members.some(isKeeper)) return remedyText(remedy, expected.target, key)
  return remedyText(keeperRemedy(rule.code) ?? remedy, { ...expected.target, omitsDiagnose: true }, key)
}

function findingOf(rule: Rule, issue: Issue, excuse: MaintenanceWindow | undefined, view: HealthView): Finding {
  const { severity, member, message, evidence } = issue
  const isSilenced = excuse !== undefined
  return {
    code: rule.code,
    severity: isSilenced ? 'info' : severity,
    message: isSilenced ? `${message} (expected: ${excuse.why})` : message,
    ...(member === undefined ? {} : { member: memberKey(member) }),
    evidence: { ...evidence, ...(isSilenced ? { silenced: severity, silencedUntil: excuse.until } : {}) },
    remedy: remedyOf(rule, issue, view),
  }
}

export function statusOf(view: HealthView, findings: readonly Finding[]): HealthStatus {
  const cutOff = !view.expected.singleMember && isCutOff(view)
  // If this host is cut off from the ensemble, the lack of answers says nothing about the members.
  const conclusiveFindings = cutOff ? findings.filter(({ code }) => code !== 'health.no-answer') : findings
  if (hasError(conclusiveFindings)) return 'critical'
  if (cutOff) return 'unknown'
  // Members that reject all queries count as neither healthy nor faulty.
  const states = view.members.map(stateOf)
  if (states.includes('unknown') && states.every((state) => state === 'unknown' || state === 'down')) return 'unknown'
  const warnings = findings.filter(({ severity }) => severity === 'warning')
  if (warnings.length === 0) return 'ok'
  return warnings.every(({ code }) => code === 'health.members-unknown') ? 'unknown' : 'warning'
}
