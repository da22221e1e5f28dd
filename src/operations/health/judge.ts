/* Applies the rules to a view, and derives the findings and the overall status. */

import { isCutOff } from '../../ensemble/outage.ts'
import { memberKey } from '../../ensemble/overview.ts'
import { remedyText } from '../../ensemble/remedies.ts'
import type { Silence } from '../../ensemble/state/silence.ts'
import { isKeeper } from '../../net/observe/keeper.ts'
import { type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { bySeverity, type Finding, hasError } from '../../support/finding.ts'
import { applicableRules, forKeeper, keeperRemedy } from './keeper.ts'
import type { LimitsOf } from './limits.ts'
import type { Issue, Rule } from './rule.ts'
import type { HealthView } from './view.ts'

export type HealthStatus = 'ok' | 'warning' | 'critical' | 'unknown'

/**
 * `silence` is the current maintenance window, and `expired` are earlier ones. A fault that is expected in a window
 * becomes a note.
 */
export function judge(
  view: HealthView,
  rules: readonly Rule[],
  limitsOf: LimitsOf,
  silence: Silence | null,
  expired: readonly Silence[] = [],
): readonly Finding[] {
  const windowOf = ({ event }: Rule, { member }: Issue): Silence | null => {
    // An event may be found only after the window in which it happened has expired.
    if (silence === null && event) return windowOfRole(member ?? view.leader, view, expired)
    return silence
  }
  const findings = applicableRules(rules, view)
    .flatMap((rule) =>
      [...rule.check(view, limitsOf(rule))].map((issue) => findingOf(rule, issue, windowOf(rule, issue), view)),
    )
    .sort(bySeverity)
  return forKeeper(findings, rules, view)
}

/** The window in which the member took its role since the previous run. A restart or an election resets the uptime. */
function windowOfRole(member: ObservedMember | null, view: HealthView, windows: readonly Silence[]): Silence | null {
  const uptimeMs = member?.answer?.metrics.get('uptime')
  if (member === null || uptimeMs == null || view.before === null) return null
  const roleStartMs = view.at.getTime() - uptimeMs
  // A member that was added since then has no sample of its own.
  if (roleStartMs <= Date.parse((view.lastSample(member) ?? view.before).at)) return null
  return windows.find(({ from, until }) => roleStartMs >= Date.parse(from) && roleStartMs < Date.parse(until)) ?? null
}

function remedyOf(rule: Rule, { remedy = rule.remedy, member }: Issue, { members, expected }: HealthView): string {
  const key = member && memberKey(member)
  if (!members.some(isKeeper)) return remedyText(remedy, expected.target, key)
  return remedyText(keeperRemedy(rule.code) ?? remedy, { ...expected.target, omitsDiagnose: true }, key)
}

function findingOf(rule: Rule, issue: Issue, silence: Silence | null, view: HealthView): Finding {
  const { severity, member, message, evidence } = issue
  const { expectedInMaintenance = rule.expectedInMaintenance } = issue
  const isSilenced = silence !== null && expectedInMaintenance && severity !== 'info'
  return {
    code: rule.code,
    severity: isSilenced ? 'info' : severity,
    message: isSilenced ? `${message} (expected: ${silence.why})` : message,
    ...(member === undefined ? {} : { member: memberKey(member) }),
    evidence: { ...evidence, ...(isSilenced ? { silenced: severity, silencedUntil: silence.until } : {}) },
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
