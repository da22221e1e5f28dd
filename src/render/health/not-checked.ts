import type { HealthResult } from '../../operations/health/check.ts'
import type { RuleCheck } from '../../operations/health/checks.ts'
import type { Finding } from '../../support/finding.ts'
import { groupDefinedBy } from '../../support/group.ts'

const nameOf = (code: string): string => code.slice('health.'.length)
const isDiskUsage = ({ code }: RuleCheck): boolean => code === 'health.disk-usage'

/** One line per reason: disk usage first, then by the number of rules. */
export function notCheckedLines(checks: readonly RuleCheck[]): readonly string[] {
  const weight = (rules: readonly RuleCheck[]): number => (rules.some(isDiskUsage) ? checks.length : rules.length)
  const groups = [...groupDefinedBy(checks, ({ notChecked }) => notChecked)].sort(
    ([, a], [, b]) => weight(b) - weight(a),
  )
  return groups.map(([reason, rules]) => {
    const names = rules.map(({ code }) => nameOf(code))
    return `not checked: ${names.join(', ')} (${reason})`
  })
}

/** Whether a finding only says what this setup never checks. The summary names the subject instead. */
export const isSetupLimit = ({ code, severity }: Finding): boolean =>
  severity === 'info' && (code === 'health.keeper' || code === 'health.next-start')

/** What the rules are about, by their names, in the order of the summary. Any other rule is about the quorum. */
const SUBJECTS: readonly (readonly [subject: string, rules: RegExp])[] = [
  ['restart', /^next-start$/],
  ['reboot', /^(not-enabled|empty-dir|anonymous-volume)$/],
  ['disks', /^(disk-usage|purge)$/],
  ['heap', /^heap|^(tree-growth|watches|swapped)$/],
  ['backups', /^backup-/],
  ['pending changes', /^(file-differs|stale-store)$|-pending$/],
  ['client ports', /^client-port$|^tls-/],
  ['pods', /^pod-/],
  ['Services', /^service-/],
  ['certificates', /^certificate-/],
  ['logins', /^(login|auth)-/],
  ['connections', /connections$|^open-files$/],
  ['latency', /latency$|^fsync-|^(slow-answer|outstanding|no-session|jvm-pause)$/],
  ['data', /^(snapshot|zxid|digest|znodes|ephemerals|epoch|unrecoverable)-|^tree-shrank$/],
  ['interruptions', /^leader-|^(elections|restarted|sessions-collapse)$/],
  ['clocks', /^clock-/],
  ['releases', /^(release|versions)-/],
  ['membership', /^(config|role|members)-differ$|-id$|^(learners-stuck|init-limit|domain-majority)$/],
  ['quorum', /./],
]

function subjectsOf(rules: readonly RuleCheck[]): readonly string[] {
  const rows = rules.map(({ code }) => SUBJECTS.find(([, names]) => names.test(nameOf(code))))
  return SUBJECTS.filter((row) => rows.includes(row)).map(([subject]) => subject)
}

/** Such as "backups, clocks; restart, disks on server 2". */
function subjectsText(uncheckedRules: readonly RuleCheck[]): string {
  const everywhere = subjectsOf(uncheckedRules.filter(({ notCheckedOn }) => notCheckedOn === undefined))
  const parts = everywhere.length === 0 ? [] : [everywhere.join(', ')]
  for (const [members, rules] of groupDefinedBy(uncheckedRules, ({ notCheckedOn }) => notCheckedOn)) {
    const subjects = subjectsOf(rules).filter((subject) => !everywhere.includes(subject))
    if (subjects.length > 0) parts.push(`${subjects.join(', ')} on ${members}`)
  }
  return parts.join('; ')
}

/** At most one line. */
export function notCheckedSummary({ checks, findings, toCheckMore, restart }: HealthResult): readonly string[] {
  const isRestartDecided = restart?.members.every(({ answer }) => answer !== 'unknown')
  const uncheckedRules = checks.filter(({ code, status }) => {
    // The restart has a line of its own.
    if (code === 'health.next-start' && isRestartDecided) return false
    const ruleFindings = findings.filter((finding) => finding.code === code)
    if (ruleFindings.some(isSetupLimit)) return true
    return status === 'unknown' && ruleFindings.every(({ severity }) => severity === 'info')
  })
  if (uncheckedRules.length === 0) return []
  const step = toCheckMore === undefined ? '' : `; to check more, ${toCheckMore}`
  return [`not checked: ${subjectsText(uncheckedRules)}${step}`]
}
