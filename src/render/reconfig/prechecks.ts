/* The text of the checks before a membership change. */

import type { PreCheck } from '../../operations/reconfig/check-result.ts'
import type { PlanResult } from '../../support/change.ts'
import { groupBy } from '../../support/group.ts'
import { precheckMessage, soleReasonOf } from '../../support/plan-phrases.ts'
import { countsText, isReminder, isSetupGap } from '../common/checks.ts'
import { printable, type Style } from '../common/style.ts'

export type PreChecks = readonly PreCheck[]

const RESULT_COLORS = { passed: 'green', warned: 'yellow', refused: 'red' } as const

/**
 * Prints a count of all checks, then those that failed or could not run this time, worst first. A warning that is also
 * a finding is printed with the plan instead. The row that caused the refusal omits its detail, which the refusal prints.
 */
export function prechecksText(
  checks: readonly PreCheck[],
  { refused, findings }: Pick<PlanResult, 'refused' | 'findings'>,
  style: Style,
): string {
  if (checks.length === 0) return ''
  const title = style.color.bold('Pre-checks:')
  const rowsText = (rows: PreChecks): string => rows.map((row) => precheckLine(row, refused, style)).join('')
  if (style.verbose) return `${title}\n${rowsText(checks)}`

  const withResult = (result: PreCheck['result']): PreChecks => checks.filter((check) => check.result === result)
  const isFinding = (check: PreCheck): boolean => findings.some(({ message }) => message === precheckMessage(check))
  const skippedChecks = withResult('not checked').filter(({ check }) => !isReminder(check))
  const listedChecks = [
    ...withResult('refused'),
    ...withResult('warned').filter((check) => !isFinding(check)),
    ...mergeByReason(skippedChecks.filter(({ detail }) => !isSetupGap(detail))),
  ]

  const counts = (['refused', 'warned', 'passed'] as const)
    .filter((result) => withResult(result).length > 0)
    .map((result) => `${withResult(result).length} ${result}`)
  const reasons = skippedChecks.map(({ detail }) => detail)
  return `${title} ${countsText(counts, reasons, style)}${rowsText(listedChecks)}`
}

function precheckLine(
  { check, about, result, detail }: PreCheck,
  refusal: PlanResult['refused'],
  style: Style,
): string {
  const label = result === 'not checked' ? result : style.color[RESULT_COLORS[result]](result)
  const padding = ' '.repeat('not checked'.length - result.length)
  const text = refusal?.why === precheckMessage({ check, detail }) ? 'see below' : printable(detail)
  return `  ${label}${padding}  ${checkName(check, style)}${about}: ${text}\n`
}

/** Without --verbose, a check is named only if its name identifies a server. */
function checkName(check: string, { verbose }: Style): string {
  if (verbose) return `${check.padEnd(8)}  `
  return /^(joiner|member) \d+$/.test(check) ? `${check}  ` : ''
}

/** Merges the checks whose details end with the same reason. */
function mergeByReason(checks: PreChecks): PreChecks {
  // A check without a single reason is its own key, and so stays alone in its group.
  const groups = groupBy(checks, (check) => soleReasonOf(check.detail) ?? check)
  return [...groups.values()].map((group) => {
    if (group.length === 1) return group[0]!
    const reason = soleReasonOf(group[0]!.detail)!
    const distinctValues = (field: 'check' | 'about'): readonly string[] => [
      ...new Set(group.map((check) => check[field])),
    ]
    return {
      ...group[0]!,
      check: distinctValues('check').join(', '),
      about: distinctValues('about').join('; '),
      detail: reason,
    }
  })
}
