/* The text of the checks before a membership change. */

import type { PreCheck } from '../../operations/reconfig/checks/check-result.ts'
import type { PlanResult } from '../../support/change.ts'
import { precheckMessage, soleReasonOf } from '../../support/plan-phrases.ts'
import { isReminder } from '../common/checks.ts'
import { countsText, uncheckedFor } from '../common/setup-gaps.ts'
import { printable, type Style } from '../common/style.ts'

export type PreChecks = readonly PreCheck[]

const RESULT_COLORS = { passed: 'green', warned: 'yellow', refused: 'red' } as const

/** Prints a count of the checks, then those that need attention. --verbose lists every check instead. */
export function prechecksText(
  checks: readonly PreCheck[],
  { refused, findings }: Pick<PlanResult, 'refused' | 'findings'>,
  style: Style,
): string {
  if (checks.length === 0) return ''
  const title = style.color.bold('Pre-checks:')
  const rowsText = (rows: PreChecks): string => rows.map((row) => precheckLine(row, refused, style)).join('')
  if (style.verbose) return `${title}\n${rowsText(checks)}`
  return `${title} ${summaryText(checks, style)}${rowsText(checksToList(checks, findings))}`
}

function withResult(checks: PreChecks, result: PreCheck['result']): PreChecks {
  return checks.filter((check) => check.result === result)
}

function skippedChecks(checks: PreChecks): PreChecks {
  return withResult(checks, 'not checked').filter(({ check }) => !isReminder(check))
}

function summaryText(checks: PreChecks, style: Style): string {
  const counts: string[] = []
  for (const result of ['refused', 'warned', 'passed'] as const) {
    const count = withResult(checks, result).length
    if (count > 0) counts.push(`${count} ${result}`)
  }
  const unchecked = skippedChecks(checks).flatMap(({ gap }) => (gap === undefined ? [] : uncheckedFor(gap)))
  return countsText(counts, unchecked, style)
}

/** The checks that failed or could not run this time, worst first. */
function checksToList(checks: PreChecks, findings: PlanResult['findings']): PreChecks {
  // A warning that is also a finding is printed with the plan instead.
  const findingMessages = new Set(findings.map(({ message }) => message))
  const warnings = withResult(checks, 'warned').filter((check) => !findingMessages.has(precheckMessage(check)))
  // A check that this setup can never run is only named, in the summary.
  const skippedThisTime = skippedChecks(checks).filter(({ gap }) => gap === undefined)
  return [...withResult(checks, 'refused'), ...warnings, ...mergeByReason(skippedThisTime)]
}

/** The check that caused the refusal omits its detail, which the refusal prints. */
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
  const groups = Map.groupBy(checks, (check) => soleReasonOf(check.detail) ?? check)
  return [...groups.values()].map(mergeChecks)
}

function mergeChecks(group: PreChecks): PreCheck {
  const first = group[0]!
  if (group.length === 1) return first
  const names = new Set(group.map(({ check }) => check))
  const subjects = new Set(group.map(({ about }) => about))
  return {
    ...first,
    check: [...names].join(', '),
    about: [...subjects].join('; '),
    detail: soleReasonOf(first.detail)!,
  }
}
