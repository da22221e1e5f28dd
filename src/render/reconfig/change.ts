import type { ChangeAborted, ChangeStatus, Changes } from '../../change/ensemble/status.ts'
import type { PreCheck } from '../../operations/reconfig/check-result.ts'
import type { PlanResult } from '../../support/change.ts'
import { groupBy } from '../../support/group.ts'
import { precheckMessage, soleReasonOf } from '../../support/plan-phrases.ts'
import { checksText, countsText, isReminder, isSetupGap } from '../common/checks.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'

export type PreChecks = readonly PreCheck[]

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
  const { color, verbose } = style
  const labels = {
    passed: color.green('passed'),
    warned: color.yellow('warned'),
    refused: color.red('refused'),
    'not checked': 'not checked',
  }

  const withResult = (result: PreCheck['result']): PreChecks => checks.filter((check) => check.result === result)
  const isFinding = ({ check, detail }: PreCheck): boolean =>
    findings.some(({ message }) => message === precheckMessage({ check, detail }))
  const unchecked = withResult('not checked').filter(({ check }) => !isReminder(check))
  const shown = verbose
    ? checks
    : [
        ...withResult('refused'),
        ...withResult('warned').filter((check) => !isFinding(check)),
        ...byReason(unchecked.filter(({ detail }) => !isSetupGap(detail))),
      ]
  const rows = shown.map(({ check, about, result, detail }) => {
    const padding = ' '.repeat('not checked'.length - result.length)
    const text = refused?.why === precheckMessage({ check, detail }) ? 'see below' : printable(detail)
    const name = checkName(check, style)
    return `  ${labels[result]}${padding}  ${name}${about}: ${text}\n`
  })

  const title = color.bold('Pre-checks:')
  const counts = (['refused', 'warned', 'passed'] as const).flatMap((result) =>
    withResult(result).length === 0 ? [] : `${withResult(result).length} ${result}`,
  )
  const reasons = unchecked.map(({ detail }) => detail)
  return `${title}${verbose ? '\n' : ` ${countsText(counts, reasons, style)}`}${rows.join('')}`
}

/** Without --verbose, a check is named only if its name identifies a server. */
function checkName(check: string, { verbose }: Style): string {
  if (verbose) return `${check.padEnd(8)}  `
  return /^(joiner|member) \d+$/.test(check) ? `${check}  ` : ''
}

/** Merges the checks whose details end with the same reason. */
function byReason(checks: PreChecks): PreChecks {
  const groups = groupBy(checks, (check) => soleReasonOf(check.detail) ?? check)
  return [...groups].map(([reason, group]) => {
    if (typeof reason !== 'string' || group.length === 1) return group[0]!
    const all = (field: 'check' | 'about'): readonly string[] => [...new Set(group.map((check) => check[field]))]
    return { ...group[0]!, check: all('check').join(', '), about: all('about').join('; '), detail: reason }
  })
}

export function reconfigStatusText({ ensemble, changes, findings }: Changes, style: Style): string {
  const findingsOutput = findingsText(findings, style)
  if (changes.length === 0 && findings.some(({ code }) => code === 'journal.unreadable')) return findingsOutput
  if (changes.length === 0) return `${findingsOutput}${style.color.bold(printable(ensemble))}: no unfinished change\n`
  return `${findingsOutput}${style.color.bold(printable(ensemble))}:\n${changes.map((change) => changeText(change, style)).join('')}`
}

function changeText(change: ChangeStatus, { color }: Style): string {
  const { id, kind, startedAt, by, running, outcome, steps, resume, undo } = change
  const state = outcome ?? (running === true ? 'running' : 'unfinished')
  const sign = state === 'unfinished' ? color.yellow(state) : state
  const rows = steps.map((step) => `  ${step.n}. ${step.state.padEnd(7)}  ${printable(step.detail)}\n`)
  const next = resume === null ? '' : `  resume: ${printable(resume)}\n`
  return `${kind}, started ${startedAt} by ${printable(by)}: ${sign} (${id})\n${rows.join('')}${next}  undo:   ${printable(undo)}\n`
}

export function abortedText({ ensemble, change, undo, verified = [] }: ChangeAborted, style: Style): string {
  if (change === null) return `${style.color.bold(printable(ensemble))}: no unfinished change\n`
  const undoText = undo === null ? 'Nothing to undo.' : `To undo the applied steps, run: ${printable(undo)}`
  return `${changeText(change, style)}${checksText(verified, { ...style, verbose: true })}${undoText}\n`
}
