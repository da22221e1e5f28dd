/*
 * A setup gap is missing access or configuration that prevents a check. It is the same on every run, so one line
 * names the subjects of such checks, with one instruction that would enable more of them.
 */

import { GET_HOSTS, GET_ROOT, TO_CHECK_MORE } from '../../support/advice.ts'
import { hasReason, reasonText } from '../../support/plan-phrases.ts'
import { SETUP_GAPS, type SetupGap } from '../../support/setup-gaps.ts'
import { hiddenText } from './findings.ts'
import { printable, type Style } from './style.ts'

/** Each entry has an instruction and the gaps that it closes. Only the first entry that applies is shown. */
const STEPS_THAT_CLOSE_GAPS: readonly (readonly [step: string, ...gaps: SetupGap[]])[] = [
  [GET_HOSTS, 'noHost', 'noExec', 'noFiles'],
  ['set config in zkops.yaml', 'noConfig'],
  ['pass the recovery directory', 'noRecovery'],
  ['add mntr and conf to 4lw.commands.whitelist', 'noLeader', 'noMembership', 'noListInUse', 'noUptime'],
  [GET_ROOT, 'noUser', 'noProcess', 'noEnvironment', 'hiddenInputs'],
  ['enable the AdminServer', 'noAdmin', 'noVotes'],
  ['install bash or nc on the members', 'noProbe'],
]

/** What the pre-checks leave unchecked, and the gaps that cause it. Any other gap concerns the restart. */
const SUBJECTS: readonly (readonly [subject: string, ...gaps: SetupGap[]])[] = [
  ['restart', 'noHost'],
  ['disks', 'noHost', 'noPlan', 'noMounts'],
  ['reboot', 'noUnit'],
  ['heap', 'noMemory'],
  ['permissions', 'noUser'],
  ['JVM flags', 'noProcess', 'noEnvironment', 'noLauncher', 'hiddenFlags', 'ownRestart'],
  ['peer ports', 'noExec', 'noProbe', 'noListener', 'closedPorts'],
  ['membership', 'noListInUse'],
  ['elections', 'noLeader', 'noUptime'],
  ['db.autocreate', 'noAdmin', 'oldRelease'],
]

export interface Unchecked {
  readonly subject: string
  readonly gap?: SetupGap | undefined
}

export function uncheckedFor(gap: SetupGap): readonly Unchecked[] {
  const subjects = SUBJECTS.filter(([, ...gaps]) => gaps.includes(gap)).map(([subject]) => ({ subject, gap }))
  return subjects.length > 0 ? subjects : [{ subject: 'restart', gap }]
}

export const gapsIn = (text: string): readonly SetupGap[] =>
  (Object.keys(SETUP_GAPS) as SetupGap[]).filter((gap) => text.includes(SETUP_GAPS[gap]))

/** Whether a note names a gap and no other reason. A check has a field for this, but journals store notes as text. */
export function isGapNote(note: string): boolean {
  let withoutGaps = note
  for (const gap of Object.values(SETUP_GAPS)) {
    withoutGaps = withoutGaps.replaceAll(reasonText(gap), '').replaceAll(gap, '')
  }
  return withoutGaps !== note && !hasReason(withoutGaps)
}

/**
 * Formats the line of counts, with what was not checked and advice on how to check more.
 * A request for access becomes the same command again, so it is omitted once the change `isDone`.
 */
export function countsText(
  counts: readonly string[],
  unchecked: readonly Unchecked[],
  style: Style,
  { isDone = false } = {},
): string {
  const isPresent = (gap: SetupGap): boolean => unchecked.some((check) => check.gap === gap)
  const usefulSteps = STEPS_THAT_CLOSE_GAPS.filter(([text]) => !isDone || (text !== GET_HOSTS && text !== GET_ROOT))
  const step = usefulSteps.find(([, ...closedGaps]) => closedGaps.some(isPresent))?.[0]
  const parts = counts.length === 0 ? [] : [counts.join(', ')]
  const subjects = new Set(unchecked.map(({ subject }) => subject))
  if (subjects.size > 0) parts.push(`not checked: ${printable([...subjects].join(', '))}`)
  const advice = step === undefined ? '' : style.advice(`${TO_CHECK_MORE}${step}`)
  return hiddenText(parts.join('; ') + advice, style)
}
