/* The plan and the result of a change to one znode, in at most five lines unless its diff or its notes need more. */

import type { ValueDiff } from '../../operations/znode/change/value-diff.ts'
import type { ChangeResult, JudgedPlan, PlanResult } from '../../support/change.ts'
import { UNDO_LIMITS } from '../../support/plan-phrases.ts'
import { findingsText } from '../common/findings.ts'
import { changeText } from '../common/plan.ts'
import { hasCountedLoss } from '../common/plan-loss.ts'
import { printable, type Style } from '../common/style.ts'
import { diffLinesText, diffSizesText, type ZnodeChangeDetails } from './change.ts'

const SMALL_KINDS = ['znode set', 'znode create', 'znode rm', 'znode setacl']
const ROUTINE_NOTES: readonly string[] = Object.values(UNDO_LIMITS)
/** The values are shown in the title if it then fits two rows of a terminal. */
const TITLE_WIDTH = 160

/** Whether the plan writes one znode, with its missing parents, and loses nothing. */
export function isSmallChange({ plan, refused }: JudgedPlan, details: ZnodeChangeDetails, style: Style): boolean {
  if (style.verbose || refused !== null || !SMALL_KINDS.includes(plan.kind)) return false
  const isOneZnode = details.changes.length === 1 || plan.kind === 'znode create'
  const mayLose = hasCountedLoss(plan.loses) || plan.loses.uncounted !== undefined
  return plan.steps.length === 1 && isOneZnode && details.conflictCount === 0 && !mayLose
}

export interface SmallPlanOptions {
  readonly diff: ValueDiff | undefined
  readonly target: string | undefined
  /** A dry run has no result, which would name the undo command. */
  readonly showsUndo: boolean
}

export function smallPlanText({ plan, findings }: PlanResult, options: SmallPlanOptions, style: Style): string {
  const { diff, target, showsUndo } = options
  const step = plan.steps[0]!
  const title = `Plan: ${plan.kind} ${printable(step.target)}`
  const shortDiff = diff === undefined ? undefined : shortDiffText(diff, TITLE_WIDTH - `${title}: `.length)
  const summary = diff === undefined ? printable(step.detail.replace(/^1 znode[,:] /, '')) : diffSizesText(diff)
  const notes = (plan.notes ?? []).filter((note) => !ROUTINE_NOTES.includes(note))
  return [
    findingsText(findings, style),
    `${style.color.bold(title)}: ${shortDiff ?? summary}\n`,
    target === undefined ? '' : `  using: ${printable(target)}\n`,
    diff !== undefined && shortDiff === undefined ? diffLinesText(diff, style) : '',
    ...notes.map((note) => `  note:  ${printable(note)}\n`),
    showsUndo ? `  undo:  ${printable(plan.undo)}\n` : '',
  ].join('')
}

/** `"old" -> "new"`, if the changed lines are the whole values and fit the width. */
function shortDiffText({ lines, beforeBytes, afterBytes }: ValueDiff, width: number): string | undefined {
  const valueText = (sign: string, bytes: number | null): string | undefined => {
    if (bytes === null) return 'null'
    const text = lines.flatMap((line) => (line.sign === sign ? [line.text] : [])).join('\n')
    if (Buffer.byteLength(text) !== bytes) return undefined
    // Brackets already show where a value ends, and quoting would escape every quote of JSON.
    return printable(/^[{[].*[}\]]$/.test(text) ? text : JSON.stringify(text))
  }
  const values = [valueText('-', beforeBytes), valueText('+', afterBytes)]
  const text = values.join(' -> ')
  return values.includes(undefined) || text.length > width ? undefined : text
}

/** Two lines if every check has passed. Any other result is reported in full. */
export function smallResultText(result: ChangeResult, style: Style): string {
  const { verified, undo, stopped } = result
  const hasPassed = verified.length > 0 && verified.every(({ ok, check }) => ok === true && check !== 'warning')
  if (!hasPassed || stopped !== undefined || undo === null) return changeText(result, style)
  return `${style.color.green('done')}: 1 step, verified\nundo with: ${printable(undo)}\n`
}
