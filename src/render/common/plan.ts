/* The text of a plan and its result. */

import { basename, dirname } from 'node:path'
import { hex64 } from '../../support/bigint.ts'
import type { ChangeResult, Loss, Plan, PlanResult, PlanStep } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { groupBy, runsOf } from '../../support/group.ts'
import {
  clausesOf,
  isNewFileDetail,
  NOTHING_TO_UNDO,
  PASSED_NOTE,
  statesLimit,
  UNCHECKED_NOTE,
} from '../../support/plan-phrases.ts'
import { plural } from '../../support/plural.ts'
import { checksText, countsText, isSetupGap, withoutLabels } from './checks.ts'
import { findingsText, hiddenText } from './findings.ts'
import { printable, type Style } from './style.ts'

const LISTED_FILES = 4
const NAMED_DELETIONS = 10

/** The steps of a plan. A long list of files is grouped, but every deletion is named or within a named range. */
function stepLines({ kind, steps }: Plan, style: Style): readonly string[] {
  if (!style.verbose && kind === 'data purge' && steps.length > LISTED_FILES) return purgeLines(steps)
  const width = Math.max(...steps.map(({ action }) => action.length))
  const line = ({ n, action, target, detail }: PlanStep): string =>
    `  ${n}. ${action.padEnd(width)}  ${printable(target)}  ${printable(detail)}\n`
  return runsOf(steps, isNewFile).flatMap((run) => {
    if (style.verbose || run.length <= LISTED_FILES) return run.map(line)
    const files = `${run.length} files in ${printable(commonDirectory(run.map(({ target }) => target)))}`
    return hiddenText(`  ${run[0]!.n}-${run.at(-1)!.n}. ${'write'.padEnd(width)}  ${files}`, style)
  })
}

/** Matches a step that only creates a file: its action is `write`, and its detail is just the size. */
const isNewFile = ({ action, detail }: PlanStep): boolean => action === 'write' && isNewFileDetail(detail)

function commonDirectory(files: readonly string[]): string {
  let directory = dirname(files[0]!)
  const containsAll = (): boolean => files.every((file) => file.startsWith(`${directory}/`))
  while (directory !== dirname(directory) && !containsAll()) directory = dirname(directory)
  return directory
}

/** One line for the snapshots and one for the logs. A purge deletes both oldest first. */
function purgeLines(steps: readonly PlanStep[]): readonly string[] {
  return [...groupBy(steps, ({ target }) => basename(target).split('.')[0]!)].map(([kind, files]) => {
    const [first, ...others] = files.map(({ target }, i) => (i === 0 ? target : basename(target)))
    const names = files.length > NAMED_DELETIONS ? `${first} to ${others.at(-1)}` : [first, ...others].join(', ')
    return `  delete ${plural(files.length, kind)}: ${printable(names)}\n`
  })
}

const SHOWN_ZNODES = 20
/** These changes never discard transactions. */
const LOSSLESS_KIND = /^(roll|reconfig|config|znode) /

/** Formats a plan's steps, data loss and undo command, or the reason for its refusal. */
export function planText({ plan, refused, findings }: PlanResult, style: Style, target?: string): string {
  // The plan has a note with the reason for each data directory that was not checked.
  const isRepeated = ({ code, severity }: Finding): boolean => code === 'roll.data-not-checked' && severity === 'info'
  const unlabelled = (text: string): string => (plan.kind.startsWith('reconfig ') ? withoutLabels(text, style) : text)
  const counted = style.verbose ? [] : findings.filter(isSetupFinding)
  const shown = findings
    .filter((finding) => style.verbose || !(isSetupFinding(finding) || isRepeated(finding)))
    .map((finding) => ({ ...finding, message: unlabelled(finding.message) }))
  const found = findingsText(shown, style)
  const steps = stepsText(plan, counted, style, target)
  if (refused !== null) {
    const example = refused.counterexample === null ? '' : `  ${exampleText(refused.counterexample)}\n`
    // The reason may end with a command, which must end its line so that it can be copied.
    const reason = `${style.color.red('refused')}: ${printable(unlabelled(refused.why))}\n  (${refused.code})`
    return `${found}${steps}${reason}\n${example}Nothing was changed.\n`
  }
  if (plan.steps.length === 0) return `${found}Nothing to do.\n`
  return `${found}${steps}`
}

/** Returns an empty string if the plan has no steps. */
function stepsText(plan: PlanResult['plan'], counted: readonly Finding[], style: Style, target?: string): string {
  if (plan.steps.length === 0) return ''
  const loss = planLossText(plan)
  const mayLose = hasCountedLoss(plan.loses) || plan.loses.uncounted !== undefined
  const showsLoss = style.verbose || mayLose || !LOSSLESS_KIND.test(plan.kind)
  const showsUndo = style.verbose || !plan.undo.startsWith(NOTHING_TO_UNDO)
  return [
    `${style.color.bold(`Plan: ${plan.kind}`)}\n`,
    target === undefined ? '' : `  using: ${printable(target)}\n`,
    ...stepLines(plan, style),
    ...noteLines(plan.notes ?? [], counted, style),
    showsLoss ? `  loses: ${loss}\n` : '',
    showsUndo ? `  undo:  ${printable(plan.undo)}\n` : '',
  ].join('')
}

/** Plan notes report assumptions and unknowns, so they are printed. Passed checks and gaps of the setup are counted. */
function noteLines(notes: readonly string[], counted: readonly Finding[], style: Style): readonly string[] {
  const line = (note: string): string => `  note:  ${printable(note)}\n`
  if (style.verbose) return notes.map(line)
  const passed = notes.filter((note) => note.startsWith(PASSED_NOTE))
  const unchecked = notes.filter((note) => note.startsWith(UNCHECKED_NOTE) && isSetupGap(note))
  const count = passed.flatMap(clausesOf).filter((clause) => !statesLimit(clause)).length
  const gaps = [
    ...unchecked.flatMap((note) => clausesOf(note).map(() => note)),
    ...counted.map(({ message }) => message),
  ]
  const lines = notes.filter((note) => !passed.includes(note) && !unchecked.includes(note)).map(line)
  if (count + gaps.length === 0) return lines
  return [...lines, `  note:  ${countsText([`${plural(count, 'pre-check')} passed`], gaps, style)}`]
}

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

function planLossText({ kind, loses }: PlanResult['plan']): string {
  const changesZnodes = kind.startsWith('znode ')
  const isCounted = changesZnodes ? loses.znodes.length > 0 : hasCountedLoss(loses)
  const counted = changesZnodes ? lostZnodesText(loses) : lossText(loses)
  if (kind === 'data purge' && loses.txns > 0) return `no current data, only the history of ${counted}`
  if (loses.uncounted === undefined) return counted
  return `${isCounted ? `${counted}\n         and ` : ''}possibly ${printable(loses.uncounted)}`
}

const hasCountedLoss = ({ txns, firstZxid, znodes, bytes }: Loss): boolean =>
  txns > 0 || bytes > 0 || znodes.length > 0 || firstZxid !== null

function lossText(loss: Loss): string {
  if (!hasCountedLoss(loss)) return 'nothing'
  const { txns, firstZxid, lastZxid, znodes, bytes } = loss
  // The number of transactions is unknown if the range spans epochs.
  const count = txns === 0 && firstZxid !== null ? 'transactions' : plural(txns, 'transaction')
  const range = lostRangeText(firstZxid, lastZxid)
  const shown = znodes.slice(0, SHOWN_ZNODES).map(printable).join(' ')
  const more = znodes.length > SHOWN_ZNODES ? ` and ${znodes.length - SHOWN_ZNODES} more` : ''
  if (txns === 0 && bytes === 0 && firstZxid === null) return `znodes: ${shown}${more}`
  const paths = znodes.length === 0 ? '' : `\n         znodes: ${shown}${more}`
  // A size of zero means that the size is unknown.
  return `${count}${range}${bytes === 0 ? '' : `, ${bytes} B`}${paths}`
}

function lostRangeText(firstZxid: bigint | null, lastZxid: bigint | null): string {
  if (firstZxid === null) return ''
  if (lastZxid === null) return ` from ${hex64(firstZxid)} on (total unknown)`
  return `, ${hex64(firstZxid)} to ${hex64(lastZxid)}`
}

/** A change to znodes drops no transactions. It loses the znodes that its undo cannot recreate. */
function lostZnodesText({ znodes }: Loss): string {
  if (znodes.length === 0) return 'nothing'
  const more = znodes.length > SHOWN_ZNODES ? ' and more' : ''
  return `the ephemeral znodes ${znodes.slice(0, SHOWN_ZNODES).map(printable).join(' ')}${more}`
}

function exampleText(example: Readonly<Record<string, unknown>>): string {
  return Object.entries(example)
    .map(([key, value]) => `${key} ${printable(typeof value === 'bigint' ? hex64(value) : String(value))}`)
    .join(', ')
}

/** Every plan of a setup has the same such finding. As a warning, it is about a risk in the present state. */
const isSetupFinding = ({ code, severity }: Finding): boolean =>
  severity === 'info' && ['roll.unverified-executor', 'roll.data-not-seen'].includes(code)
