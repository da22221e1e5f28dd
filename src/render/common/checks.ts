/* The text of the checks before and after a change, and the rules for which of them are only counted. */

import type { ChangeResult, Check } from '../../support/change.ts'
import { VERIFIED_EARLIER } from '../../support/plan-phrases.ts'
import { plural } from '../../support/plural.ts'
import { findingsText } from './findings.ts'
import { countsText } from './setup-gaps.ts'
import { printable, type Style } from './style.ts'

/** Formats the checks after a change: failed checks, then skipped ones, then a count of the rest. */
export function checksText(verified: readonly Check[], style: Style): string {
  if (style.verbose) return checkListText(verified, style)
  const reminders = verified.filter(({ check }) => isReminder(check))
  const checks = verified.filter(({ check }) => !isReminder(check))
  return briefChecksText(checks, style) + reminders.map(reminderText).join('')
}

/** Lists every check. `ok` is false for a failed check, null for one that was not run, and true for a passed one. */
function checkListText(checks: readonly Check[], style: Style): string {
  const failedChecks = checks.filter(({ ok }) => ok === false)
  const skippedChecks = checks.filter(({ ok }) => ok === null)
  const passedChecks = checks.filter(({ ok }) => ok === true)
  return [...failedChecks, ...skippedChecks, ...passedChecks].map((check) => checkLine(check, style)).join('')
}

/** Counts the unremarkable passes, names the checks that this setup never runs, and lists all others. */
function briefChecksText(checks: readonly Check[], style: Style): string {
  const setupGaps = checks.filter(({ ok, gap }) => ok !== false && gap !== undefined)
  const otherChecks = checks.filter((check) => !setupGaps.includes(check))
  const listedChecks = otherChecks.filter((check) => !isOnlyCounted(check))
  const list = checkListText(listedChecks, style)
  if (listedChecks.length === checks.length) return list

  // A warning is stored as a passed check with the name `warning`, but is not shown as a pass.
  const isAnyPassListed = listedChecks.some(({ ok, check }) => ok && check !== 'warning')
  const passCount = plural(otherChecks.length - listedChecks.length, isAnyPassListed ? 'more check' : 'check')
  const gaps = setupGaps.map(({ check, gap }) => ({ subject: withoutLabels(check, style), gap }))
  return `${list}${style.color.green('verified')}: ${countsText([`${passCount} passed`], gaps, style, { isDone: true })}`
}

/** A reminder begins with the same clause on every run, so only the step that follows it is printed. */
const reminderText = ({ next }: Check): string => (next === undefined ? '' : `next: ${printable(next)}\n`)

/** Prints the results of the checks, then the findings. */
export function verifiedText(
  { verified, findings }: Pick<ChangeResult, 'verified' | 'findings'>,
  style: Style,
): string {
  return checksText(verified, style) + findingsText(findings, style)
}

/** Whether a check has passed and has nothing more to say. */
const isOnlyCounted = ({ check, ok, isNotable }: Check): boolean => ok === true && check !== 'warning' && !isNotable

function checkLine({ check, ok, detail }: Check, style: Style): string {
  if (check === 'warning') return `${style.color.yellow(check)}: ${printable(detail)}\n`
  const outcome = outcomeLabel(ok, style)
  const label = withoutLabels(check, style)
  const name = detail.startsWith(`${label}: `) ? '' : `${label}: `
  return `${outcome}: ${name}${printable(withoutLabels(detail, style))}\n`
}

function outcomeLabel(ok: Check['ok'], { color }: Style): string {
  if (ok === null) return 'not checked'
  return ok ? color.green('verified') : color.red('FAILED')
}

/** The checks of a reconfig are numbered. PRE8 and POST8 test nothing, and only carry a reminder for the user. */
export const isReminder = (check: string): boolean => /^(PRE|POST)8\b/.test(check)

const NUMBERED_LABEL = /(?<=^|[ (])(PRE|POST)\d+:? /g

/** Removes labels such as PRE1 and POST4, which identify a check in JSON and with --verbose. */
export const withoutLabels = (text: string, { verbose }: Style): string =>
  verbose ? text : text.replace(`${VERIFIED_EARLIER}; `, '').replace(NUMBERED_LABEL, '')
