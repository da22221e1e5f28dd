import type { HealthResult } from '../../operations/health/check.ts'
import type { RuleCheck } from '../../operations/health/checks.ts'
import type { Finding } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { plural } from '../../support/plural.ts'

const isDiskUsage = ({ code }: RuleCheck): boolean => code === 'health.disk-usage'

/** One line per reason: disk usage first, then by the number of rules. */
export function notCheckedLines(checks: readonly RuleCheck[]): readonly string[] {
  const weight = (rules: readonly RuleCheck[]): number => (rules.some(isDiskUsage) ? checks.length : rules.length)
  const groups = [...groupBy(checks, ({ notChecked }) => notChecked)].sort(([, a], [, b]) => weight(b) - weight(a))
  return groups.map(([reason, rules]) => {
    const names = rules.map(({ code }) => code.slice('health.'.length))
    return `not checked: ${names.join(', ')} (${reason})`
  })
}

/** Whether a finding only says what this setup never checks. The summary counts those rules instead. */
export const isSetupLimit = ({ code, severity }: Finding): boolean =>
  severity === 'info' && (code === 'health.keeper' || code === 'health.next-start')

/** At most one line. It names disk usage, because readers assume that a health check covers it. */
export function notCheckedSummary({ checks, findings, toCheckMore }: HealthResult): readonly string[] {
  const uncheckedRules = checks.filter(({ code, status }) => {
    const ruleFindings = findings.filter((finding) => finding.code === code)
    if (ruleFindings.some(isSetupLimit)) return true
    return status === 'unknown' && ruleFindings.every(({ severity }) => severity === 'info')
  })
  if (uncheckedRules.length === 0) return []
  const diskRule = uncheckedRules.find(isDiskUsage)
  const members = diskRule?.notCheckedOn === undefined ? '' : ` of ${diskRule.notCheckedOn}`
  const diskNote = diskRule === undefined ? '' : `, including disk-usage${members}`
  const step = toCheckMore === undefined ? '' : `; to check more, ${toCheckMore}`
  return [`not checked: ${plural(uncheckedRules.length, 'rule')}${diskNote}${step}`]
}
