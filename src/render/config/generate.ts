/* The text output of `config generate`: the reasons for values, the diffs, the plan and the next steps. */

import { basename, dirname, join, relative, sep } from 'node:path'
import type { FileDiff } from '../../change/files/write.ts'
import type { ExplainedMember } from '../../operations/config/generate/generate.ts'
import type { PlanResult } from '../../support/change.ts'
import { runsOf } from '../../support/group.ts'
import { lineDiff } from '../../support/line-diff.ts'
import { plural } from '../../support/plural.ts'
import { printable, type Style } from '../common/style.ts'
import { stepsText } from './steps.ts'

type Plan = PlanResult['plan']

const MAX_SHOWN_UNDO_LENGTH = 100
const COMMENT_OR_BLANK = /^\s*(#|$)/

/** Lists each value with its reason. For later members, only values that were not already shown are listed. */
export function explainedText(members: readonly ExplainedMember[], evidence: string | null, style: Style): string {
  const shownValues = new Set<string>()
  let text = evidence === null ? '' : `Read from ${printable(evidence)}\n`
  for (const { id, values } of members) {
    const newValues = values.filter((value) => !shownValues.has(JSON.stringify(value)))
    if (newValues.length === 0) continue

    const isLaterMember = shownValues.size > 0
    for (const value of newValues) shownValues.add(JSON.stringify(value))
    text += `Member ${id}${isLaterMember ? ' (differences only)' : ''}\n`
    text += newValues.map((value) => explainedValueText(value, style)).join('')
  }
  return text
}

function explainedValueText({ key, value, place, why }: ExplainedMember['values'][number], { color }: Style): string {
  // A JVM flag such as -Xmx is followed directly by its value.
  const setting = place === 'java.env' ? `${key}${value}` : `${key}=${value}`
  return `  ${color.bold(printable(setting))}\n      ${printable(why)} ${color.dim(`(${place})`)}\n`
}

/** Prints each change once, even if several members share it. Changed comment lines are shown only with --verbose. */
export function groupedDiffsText(diffs: readonly FileDiff[], style: Style): string {
  const changes = diffs
    .map((diff) => ({ file: diff.file, text: diffText(diff, style) }))
    .filter(({ text }) => text !== '')
  const groups = Map.groupBy(changes, ({ file, text }) => `${basename(file)}\n${text}`)
  const sections = [...groups.values()].map((group) => {
    const { file, text } = group[0]!
    const directories = group.map((change) => dirname(change.file))
    const title = group.length === 1 ? file : `${basename(file)} in ${pathsText(directories)}`
    return `${style.color.bold(printable(title))}\n${text}`
  })
  return sections.join('')
}

function diffText({ before, after }: FileDiff, { color, verbose }: Style): string {
  const isShown = (line: string): boolean => verbose || !COMMENT_OR_BLANK.test(line)
  const lines = lineDiff(before.filter(isShown), after.filter(isShown)).map(({ sign, text }) => {
    const paint = sign === '+' ? color.green : color.red
    return `${paint(sign + printable(text))}\n`
  })
  return lines.join('')
}

/** One step for the new files and one for the replaced ones, unless --verbose is given. */
export function groupedPlan(plan: Plan, output: string, style: Style): Plan {
  if (style.verbose) return plan
  const stepsByAction = Map.groupBy(plan.steps, ({ action }) => action)
  const steps = [...stepsByAction.values()].map((group, i) => ({ ...mergedStep(group, output), n: i + 1 }))
  const undo =
    plan.undo.length > MAX_SHOWN_UNDO_LENGTH ? 'with one command, which is printed after the change' : plan.undo
  return { ...plan, steps, undo }
}

function mergedStep(group: Plan['steps'], output: string): Plan['steps'][number] {
  const step = group[0]!
  if (group.length === 1) return step
  const directories = group.map(({ target }) => topLevelEntry(target, output))
  const backupNote = step.action === 'replace' ? 'the old files are kept; ' : ''
  return {
    ...step,
    target: `${plural(group.length, 'file')} in ${pathsText(directories)}`,
    detail: `(${backupNote}--verbose lists them)`,
  }
}

export function nextStepsText(next: readonly string[], isUpdate: boolean): string {
  const note = 'These steps update an existing ensemble. If it was never started, generate into an empty directory.\n'
  return stepsText('Next steps', next) + (isUpdate && next.length > 0 ? note : '')
}

/** The entry of the output directory that is or contains the file. */
function topLevelEntry(file: string, output: string): string {
  return join(output, relative(output, file).split(sep)[0]!)
}

/** Joins paths, and shortens the directories of three or more members with consecutive ids to a range. */
function pathsText(paths: readonly string[]): string {
  // A member's directory is named after its id. Any other name gives NaN, and so never joins a range.
  const memberIdOf = (directory: string): number => Number(basename(directory))
  const runs = runsOf(new Set(paths), (previous, path) => memberIdOf(path) === memberIdOf(previous) + 1)
  return runs.flatMap((run) => (run.length > 2 ? `${run[0]} to ${run.at(-1)}` : run)).join(', ')
}
