import type { HealthResult } from '../../operations/health/check.ts'
import type { RuleCheck } from '../../operations/health/checks.ts'
import type { Finding } from '../../support/finding.ts'
import { groupDefinedBy } from '../../support/group.ts'
import { listText } from '../../support/plural.ts'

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
  ['membership', /^(config|role)-differs$|^members-|-id$|^(learners-stuck|init-limit|even-voters)$/],
  ['placement', /^domain-majority$/],
  ['hosts', /^exec-failed$/],
  ['quorum', /./],
]

/** The members on which any of the rules was not checked. Empty if one was checked nowhere. */
function placeOf(rules: readonly RuleCheck[]): string {
  const lists = rules.map(({ notCheckedOn }) => notCheckedOn)
  if (lists.includes(undefined)) return ''
  const names = new Set(lists.flatMap((list) => list!.split(/, | and /)))
  return ` on ${listText([...names].sort(new Intl.Collator('en', { numeric: true }).compare))}`
}

/** Names each subject once, as in "backups, clocks; restart, disks on server 2". */
function subjectsText(uncheckedRules: readonly RuleCheck[]): string {
  const rulesByRow = Map.groupBy(uncheckedRules, ({ code }) => SUBJECTS.find(([, names]) => names.test(nameOf(code))))
  const rows = SUBJECTS.filter((row) => rulesByRow.has(row))
  return [...Map.groupBy(rows, (row) => placeOf(rulesByRow.get(row)!))]
    .sort(([a], [b]) => a.length - b.length)
    .map(([place, group]) => group.map(([subject]) => subject).join(', ') + place)
    .join('; ')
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
