import type { HealthResult } from '../../operations/health/check.ts'
import type { RuleCheck } from '../../operations/health/checks.ts'
import type { Finding } from '../../support/finding.ts'
import { groupDefinedBy } from '../../support/group.ts'
import { plural } from '../../support/plural.ts'

const isDiskUsage = ({ code }: RuleCheck): boolean => code === 'health.disk-usage'

/** One line per reason: disk usage first, then by the number of rules. */
export function notCheckedLines(checks: readonly RuleCheck[]): readonly string[] {
  const weight = (rules: readonly RuleCheck[]): number => (rules.some(isDiskUsage) ? checks.length : rules.length)
  const groups = [...groupDefinedBy(checks, ({ notChecked }) => notChecked)].sort(
    ([, a], [, b]) => weight(b) - weight(a),
  )
  return groups.map(([reason, rules]) => {
    const names = rules.map(({ code }) => code.slice('health.'.length))
    return `not checked: ${names.join(', ')} (${reason})`
  })
}

/** Whether a finding only says what this setup never checks. The summary counts those rules instead. */
export const isSetupLimit = ({ code, severity }: Finding): boolean =>
  severity === 'info' && (code === 'health.keeper' || code === 'health.next-start')

/** Readers assume that a health check covers these rules, so the summary names the first that was not checked. */
const ASSUMED_RULES = [
  ['health.disk-usage', 'disk-usage'],
  ['health.not-enabled', 'the return after a reboot or a redeployment'],
] as const

function assumedRuleNote(uncheckedRules: readonly RuleCheck[]): string {
  for (const [code, subject] of ASSUMED_RULES) {
    const rule = uncheckedRules.find((check) => check.code === code)
    if (rule === undefined) continue
    const members = rule.notCheckedOn === undefined ? '' : ` of ${rule.notCheckedOn}`
    return `, including ${subject}${members}`
  }
  return ''
}

/** At most one line. */
export function notCheckedSummary({ checks, findings, toCheckMore }: HealthResult): readonly string[] {
  const uncheckedRules = checks.filter(({ code, status }) => {
    const ruleFindings = findings.filter((finding) => finding.code === code)
    if (ruleFindings.some(isSetupLimit)) return true
    return status === 'unknown' && ruleFindings.every(({ severity }) => severity === 'info')
  })
  if (uncheckedRules.length === 0) return []
  const note = assumedRuleNote(uncheckedRules)
  // The step enables the check of the disks, but never that of the start at boot.
  const purpose = note === '' || uncheckedRules.some(isDiskUsage) ? 'to check more' : 'to check others'
  const step = toCheckMore === undefined ? '' : `; ${purpose}, ${toCheckMore}`
  return [`not checked: ${plural(uncheckedRules.length, 'rule')}${note}${step}`]
}
