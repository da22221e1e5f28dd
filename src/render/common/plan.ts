import { hex64 } from '../../support/bigint.ts'
import type { ChangeResult, JudgedPlan, Plan, Refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { clausesOf, NOTHING_TO_UNDO, PASSED_NOTE, UNCHECKED_NOTE } from '../../support/plan-phrases.ts'
import { plural } from '../../support/plural.ts'
import { checksText, withoutLabels } from './checks.ts'
import { findingsText } from './findings.ts'
import { hasCountedLoss, planLossText } from './plan-loss.ts'
import { stepLines } from './plan-steps.ts'
import { countsText, gapsIn, isGapNote, uncheckedFor } from './setup-gaps.ts'
import { numberedSteps } from './steps.ts'
import { printable, type Style } from './style.ts'

/** These changes never discard transactions, so their plans omit "loses: nothing" without --verbose. */
const LOSSLESS_KIND = /^(roll|reconfig|config|znode) /

/** Formats a plan's steps, data loss and undo command, or the reason for its refusal. */
export function planText({ plan, refused, findings }: JudgedPlan, style: Style, target?: string): string {
  const hideCheckLabels = (text: string): string =>
    plan.kind.startsWith('reconfig ') ? withoutLabels(text, style) : text
  const countedFindings = style.verbose ? [] : findings.filter(isSetupFinding)
  const listedFindings = findings
    .filter((finding) => style.verbose || needsOwnLine(finding))
    .map((finding) => ({ ...finding, message: hideCheckLabels(finding.message) }))
  const body = findingsText(listedFindings, style) + planBodyText(plan, countedFindings, style, target)

  if (refused !== null) return body + refusalText({ ...refused, why: hideCheckLabels(refused.why) }, style)
  return plan.steps.length === 0 ? body + idleText(plan, target) : body
}

/** Names what was examined, because the user may have meant another server. */
function idleText({ base: { member } }: Plan, target: string | undefined): string {
  const subject = typeof member === 'number' ? ` for server ${member}` : ''
  return `Nothing to do${subject}.\n${usingLine(target)}`
}

const usingLine = (target: string | undefined): string =>
  target === undefined ? '' : `  using: ${printable(target)}\n`

function needsOwnLine(finding: Finding): boolean {
  const repeatsPlanNote = finding.code === 'roll.data-not-checked' && finding.severity === 'info'
  return !repeatsPlanNote && !isSetupFinding(finding)
}

function refusalText({ code, why, counterexample, next = [] }: Refusal, { color }: Style): string {
  // The counterexample of the quorum model is already in the reason, in words.
  const example =
    counterexample === null || 'phase' in counterexample ? '' : `  ${counterexampleText(counterexample)}\n`
  // The reason may end with a command, which must end its line so that it can be copied.
  return `${color.red('refused')}: ${printable(why)}\n  (${code})\n${example}${numberedSteps(next)}Nothing was changed.\n`
}

/** Formats the title, steps, notes, loss and undo command. Returns an empty string if the plan has no steps. */
function planBodyText(plan: Plan, setupFindings: readonly Finding[], style: Style, target?: string): string {
  if (plan.steps.length === 0) return ''
  const loss = planLossText(plan)
  const mayLose = hasCountedLoss(plan.loses) || plan.loses.uncounted !== undefined
  const showsLoss = style.verbose || mayLose || !LOSSLESS_KIND.test(plan.kind)
  const showsUndo = style.verbose || !plan.undo.startsWith(NOTHING_TO_UNDO)
  return [
    `${style.color.bold(`Plan: ${plan.kind}`)}\n`,
    usingLine(target),
    ...stepLines(plan, style),
    ...noteLines(plan.notes ?? [], setupFindings, style),
    showsLoss ? `  loses: ${loss}\n` : '',
    showsUndo ? `  undo:  ${printable(plan.undo)}\n` : '',
  ].join('')
}

/** Plan notes report assumptions and unknowns, so they are printed. Passed checks and gaps of the setup share one line. */
function noteLines(notes: readonly string[], setupFindings: readonly Finding[], style: Style): readonly string[] {
  const line = (note: string): string => `  note:  ${printable(note)}\n`
  if (style.verbose) return notes.map(line)
  const passedNotes = notes.filter((note) => note.startsWith(PASSED_NOTE))
  const gapNotes = notes.filter((note) => note.startsWith(UNCHECKED_NOTE) && isGapNote(note))
  const passedCount = passedNotes.flatMap(clausesOf).length
  const unchecked = [
    ...gapNotes.flatMap(gapsIn).flatMap(uncheckedFor),
    ...setupFindings.map(({ code, message }) => ({ subject: SETUP_FINDINGS[code]!, gap: gapsIn(message)[0] })),
  ]
  const lines = notes.filter((note) => !passedNotes.includes(note) && !gapNotes.includes(note)).map(line)
  if (passedCount + unchecked.length === 0) return lines
  return [...lines, `  note:  ${countsText([`${plural(passedCount, 'pre-check')} passed`], unchecked, style)}`]
}

/** Formats the result of an applied plan: whether it finished or stopped, its checks, and the undo command. */
export function changeText({ stepsDone, verified, undo, stopped }: ChangeResult, style: Style): string {
  const checks = checksText(verified, style)
  const undoText = undo === null ? '' : `undo with: ${printable(undo)}\n`
  const steps = plural(stepsDone, 'step')
  if (stopped === undefined) return `${style.color.green('done')}: ${steps}\n${checks}${undoText}`
  const position = stopped.step === undefined ? `after ${steps}` : `in step ${stopped.step}`
  const reason = `${style.color.red('stopped')} ${position}: ${printable(withoutLabels(stopped.why, style))} (${stopped.code})\n`
  // A hint may quote the output of a command. The indentation keeps its lines apart from those of zkops.
  const hint = stopped.hint.split('\n').map(printable).join('\n    ')
  return `${reason}${style.color.dim('→')} ${hint}\n${checks}${undoText}`
}

function counterexampleText(example: Readonly<Record<string, unknown>>): string {
  return Object.entries(example)
    .map(([key, value]) => `${key} ${printable(typeof value === 'bigint' ? hex64(value) : String(value))}`)
    .join(', ')
}

const SETUP_FINDINGS: Readonly<Record<string, string>> = {
  'roll.unverified-executor': 'the target of the commands',
  'roll.data-not-seen': 'data files',
}

/**
 * Whether a finding only reports what this setup never checks. It would be the same in every plan, so only its subject
 * is named. A warning with the same code reports a present risk, and is listed.
 */
const isSetupFinding = ({ code, severity }: Finding): boolean => severity === 'info' && code in SETUP_FINDINGS
