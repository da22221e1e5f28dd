/* The one line that replaces the checks that passed and those that the setup never runs. */
import type { Finding } from '../../support/finding.ts'
import { SETUP_GAPS, type SetupGap } from '../../support/setup-gaps.ts'
import { hiddenText } from './findings.ts'
import type { Style } from './style.ts'

/** The step that closes a gap. A gap that is not listed has none. */
const STEPS: readonly (readonly [step: string, ...gaps: SetupGap[]])[] = [
  ['set exec in zkops.yaml', 'noHost', 'noExec', 'noFiles'],
  ['set config in zkops.yaml', 'noConfig'],
  ['pass the recovery directory', 'noRecovery'],
  ['add mntr and conf to 4lw.commands.whitelist', 'noLeader', 'noMembership', 'noListInUse', 'noUptime'],
  ["let exec run as the server's user", 'noUser', 'noProcess'],
  ['enable the AdminServer or set its port in zkops.yaml', 'noAdmin', 'noVotes'],
  ['install bash or nc on the members', 'noProbe'],
]

/** These checks are reminders that never run. */
export const isReminder = (check: string): boolean => /^(PRE|POST)8\b/.test(check)

/** Whether the setup is the only reason in a text. The reasons of single members are in parentheses. */
export function isSetupGap(text: string): boolean {
  const rest = Object.values(SETUP_GAPS).reduce(
    (left, gap) => left.replaceAll(`(${gap})`, '').replaceAll(gap, ''),
    text,
  )
  return rest !== text && !rest.includes('(')
}

/** Every plan of a setup has the same such finding. As a warning, it is about a risk in the present state. */
export const isSetupFinding = ({ code, severity }: Finding): boolean =>
  severity === 'info' && ['roll.unverified-executor', 'roll.data-not-seen'].includes(code)

/** `gaps` has the reason of each check that the setup never runs. */
export function countsText(counts: readonly string[], gaps: readonly string[], style: Style): string {
  const [step] =
    STEPS.find(([, ...own]) => own.some((gap) => gaps.some((text) => text.includes(SETUP_GAPS[gap])))) ?? []
  const all = [...counts, ...(gaps.length === 0 ? [] : [`${gaps.length} not checked`])].join(', ')
  return hiddenText(step === undefined ? all : `${all}; to check more, ${step}`, style)
}

/** Removes labels such as PRE1 and POST4, which identify a check in JSON and with --verbose. */
export const withoutLabels = (text: string, { verbose }: Style): string =>
  verbose ? text : text.replace(/^verified by POST1 to POST3; |(?<=^|[ (])(PRE|POST)\d+:? /g, '')
