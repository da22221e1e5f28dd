/* The text of the checks before and after a change, and the rules for which of them are only counted. */

import type { ChangeResult, Check } from '../../support/change.ts'
import {
  hasReason,
  nextStepOf,
  QUORUM_CHECK,
  reasonText,
  STOP_REMOVED_LABEL,
  statesLimit,
  VERIFIED_EARLIER,
} from '../../support/plan-phrases.ts'
import { plural } from '../../support/plural.ts'
import { SETUP_GAPS, type SetupGap } from '../../support/setup-gaps.ts'
import { findingsText, hiddenText } from './findings.ts'
import { printable, type Style } from './style.ts'

/** Check names in the JSON output must not change. Text output replaces these names with standard terms. */
const CHECK_LABELS: ReadonlyMap<string, string> = new Map([
  ['the next start', 'next startup'],
  ['what it drops', 'data loss at startup'],
  ['the window', 'retention window'],
  ['the release', 'release'],
  ['meaning', 'settings'],
  ['proved complete', 'complete'],
  ['each has a new process', 'members restarted'],
  ['nobody else could change the ensemble', 'ensemble lock'],
  ['members speak plain with each other', 'quorum traffic is plaintext'],
  ['members speak TLS with each other, and refuse plain', 'quorum traffic uses TLS only'],
])

/** Formats the checks after a change: failed checks, then skipped ones, then a count of the rest. */
export function checksText(verified: readonly Check[], style: Style): string {
  const lines = (checks: readonly Check[]): string =>
    [false, null, true]
      .flatMap((ok) => checks.filter((check) => check.ok === ok).map((check) => checkLine(check, style)))
      .join('')
  if (style.verbose) return lines(verified)

  const checks = verified.filter(({ check }) => !isReminder(check))
  const gaps = checks.filter(({ ok, detail }) => ok !== false && isSetupGap(detail))
  const passed = checks.filter((check) => !gaps.includes(check) && isPlainPass(check))
  const shown = checks.filter((check) => !gaps.includes(check) && !passed.includes(check))

  const showsPass = shown.some(({ ok, check }) => ok && check !== 'warning')
  const count = plural(passed.length, showsPass ? 'more check' : 'check')
  const reasons = gaps.map(({ detail }) => detail)
  const summary = `${style.color.green('verified')}: ${countsText([`${count} passed`], reasons, style)}`

  // Only the first clause of a reminder is the same on every run.
  const next = verified.flatMap(({ check, detail }) => (isReminder(check) ? (nextStepOf(detail) ?? []) : []))
  const nextText = next.map((step) => `next: ${printable(step)}\n`).join('')
  return `${lines(shown)}${shown.length === checks.length ? '' : summary}${nextText}`
}

/** Prints the results of the checks, then the findings. */
export function verifiedText(
  { verified, findings }: Pick<ChangeResult, 'verified' | 'findings'>,
  style: Style,
): string {
  return checksText(verified, style) + findingsText(findings, style)
}

/** Warnings, the instruction to stop a removed server (POST7) and the state of a stopped roll are always printed. */
const isPlainPass = ({ check, ok, detail }: Check): boolean =>
  ok === true &&
  !statesLimit(detail) &&
  !detail.includes(STOP_REMOVED_LABEL) &&
  ![QUORUM_CHECK, 'warning'].includes(check)

function checkLine({ check, ok, detail }: Check, style: Style): string {
  if (check === 'warning') return `${style.color.yellow(check)}: ${printable(detail)}\n`
  const sign = outcomeLabel(ok, style)
  const label = CHECK_LABELS.get(check) ?? withoutLabels(check, style)
  const name = detail.startsWith(`${label}: `) ? '' : `${label}: `
  return `${sign}: ${name}${printable(withoutLabels(detail, style))}\n`
}

function outcomeLabel(ok: Check['ok'], { color }: Style): string {
  if (ok === null) return 'not checked'
  return ok ? color.green('verified') : color.red('FAILED')
}

/** The step that closes a gap. A gap that is not listed has none. */
const STEPS: readonly (readonly [step: string, ...gaps: SetupGap[]])[] = [
  ['set exec in zkops.yaml', 'noHost', 'noExec', 'noFiles'],
  ['set config in zkops.yaml', 'noConfig'],
  ['pass the recovery directory', 'noRecovery'],
  ['add mntr and conf to 4lw.commands.whitelist', 'noLeader', 'noMembership', 'noListInUse', 'noUptime'],
  ["let exec run as the server's user", 'noUser', 'noProcess', 'noEnvironment'],
  ['enable the AdminServer or set its port in zkops.yaml', 'noAdmin', 'noVotes'],
  ['install bash or nc on the members', 'noProbe'],
]

/** These checks are reminders that never run. */
export const isReminder = (check: string): boolean => /^(PRE|POST)8\b/.test(check)

/** Whether the setup is the only reason in a text. */
export function isSetupGap(text: string): boolean {
  const rest = Object.values(SETUP_GAPS).reduce(
    (left, gap) => left.replaceAll(reasonText(gap), '').replaceAll(gap, ''),
    text,
  )
  return rest !== text && !hasReason(rest)
}

/** `gaps` has the reason of each check that the setup never runs. */
export function countsText(counts: readonly string[], gaps: readonly string[], style: Style): string {
  const isPresent = (gap: SetupGap): boolean => gaps.some((text) => text.includes(SETUP_GAPS[gap]))
  const step = STEPS.find(([, ...closedGaps]) => closedGaps.some(isPresent))?.[0]
  const parts = [...counts]
  if (gaps.length > 0) parts.push(`${gaps.length} not checked`)
  const all = parts.join(', ')
  return hiddenText(step === undefined ? all : `${all}; to check more, ${step}`, style)
}

/** Removes labels such as PRE1 and POST4, which identify a check in JSON and with --verbose. */
export const withoutLabels = (text: string, { verbose }: Style): string =>
  verbose ? text : text.replace(`${VERIFIED_EARLIER}; `, '').replace(/(?<=^|[ (])(PRE|POST)\d+:? /g, '')
