import type { RuleCheck } from '../../operations/health/checks.ts'
import { groupBy } from '../../support/group.ts'

/** One line for each reason, with at most `most` rule names. Disks matter most, so their line comes first. */
export function notCheckedLines(checks: readonly RuleCheck[], most: number = Infinity): readonly string[] {
  const rank = ({ code }: RuleCheck): number => (code === 'health.disk-usage' ? 0 : 1)
  const sorted = checks.toSorted((a, b) => rank(a) - rank(b))
  return [...groupBy(sorted, ({ notChecked }) => notChecked)].map(([reason, rules]) => {
    const names = rules.slice(0, most).map(({ code }) => code.slice('health.'.length))
    const more = rules.length > most ? ` and ${rules.length - most} more` : ''
    return `not checked: ${names.join(', ')}${more} (${reason})`
  })
}
