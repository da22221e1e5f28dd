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
  const unchecked = checks.filter(({ code, status }) => {
    const own = findings.filter((finding) => finding.code === code)
    return own.some(isSetupLimit) || (status === 'unknown' && own.every(({ severity }) => severity === 'info'))
  })
  if (unchecked.length === 0) return []
  const disk = unchecked.find(isDiskUsage)
  const members = disk?.notCheckedOn === undefined ? '' : ` of ${disk.notCheckedOn}`
  const disks = disk === undefined ? '' : `, including disk-usage${members}`
  const step = toCheckMore === undefined ? '' : `; to check more, ${toCheckMore}`
  return [`not checked: ${plural(unchecked.length, 'rule')}${disks}${step}`]
}
