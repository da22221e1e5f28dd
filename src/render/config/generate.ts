import { basename, dirname, join, relative, sep } from 'node:path'
import type { FileDiff } from '../../change/files/write.ts'
import type { ExplainedMember } from '../../operations/config/generate/generate.ts'
import type { PlanResult } from '../../support/change.ts'
import { groupBy } from '../../support/group.ts'
import { lineDiff } from '../../support/line-diff.ts'
import { plural } from '../../support/plural.ts'
import { printable, type Style } from '../common/style.ts'
import { stepsText } from './steps.ts'

type Plan = PlanResult['plan']

const UNDO_WIDTH = 100

/** Lists each value with its reason. For later members, only values that were not already shown are listed. */
export function explainedText(members: readonly ExplainedMember[], evidence: string | null, style: Style): string {
  const shown = new Set<string>()
  const read = evidence === null ? '' : `Read from ${printable(evidence)}\n`
  const sections = members
    .flatMap(({ id, values }) => {
      const newValues = values.filter((value) => !shown.has(JSON.stringify(value)))
      for (const value of newValues) shown.add(JSON.stringify(value))
      if (newValues.length === 0) return []
      const lines = newValues.map(({ key, value, place, why }) => {
        const set = place === 'java.env' ? `${key}${value}` : `${key}=${value}`
        return `  ${style.color.bold(printable(set))}\n      ${printable(why)} ${style.color.dim(`(${place})`)}\n`
      })
      return `Member ${id}${shown.size > newValues.length ? ' (differences only)' : ''}\n${lines.join('')}`
    })
    .join('')
  return read + sections
}

/** Prints each change once, even if several members share it. Comments, which give the reasons, need --verbose. */
export function groupedDiffsText(diffs: readonly FileDiff[], { color, verbose }: Style): string {
  const shown = (lines: readonly string[]): string[] => lines.filter((line) => verbose || !/^\s*(#|$)/.test(line))
  const changes = diffs.flatMap(({ file, before, after }) => {
    const lines = lineDiff(shown(before), shown(after)).map(
      ({ sign, text }) => `${(sign === '+' ? color.green : color.red)(sign + printable(text))}\n`,
    )
    return lines.length === 0 ? [] : { file, text: lines.join('') }
  })
  const groups = groupBy(changes, ({ file, text }) => `${basename(file)}\n${text}`)
  return [...groups.values()]
    .map((same) => {
      const { file, text } = same[0]!
      const title =
        same.length === 1 ? file : `${basename(file)} in ${pathsText(same.map((change) => dirname(change.file)))}`
      return `${color.bold(printable(title))}\n${text}`
    })
    .join('')
}

/** One step for the new files and one for the replaced ones, unless --verbose is given. */
export function groupedPlan(plan: Plan, output: string, style: Style): Plan {
  if (style.verbose) return plan
  const steps = [...groupBy(plan.steps, ({ action }) => action).values()].map((same, i) => {
    const step = { ...same[0]!, n: i + 1 }
    if (same.length === 1) return step
    const directories = same.map(({ target }) => topDirectory(target, output))
    const kept = step.action === 'replace' ? 'the old files are kept; ' : ''
    return {
      ...step,
      target: `${plural(same.length, 'file')} in ${pathsText(directories)}`,
      detail: `(${kept}--verbose lists them)`,
    }
  })
  const undo = plan.undo.length > UNDO_WIDTH ? 'with one command, which is printed after the change' : plan.undo
  return { ...plan, steps, undo }
}

export function nextStepsText(next: readonly string[], isUpdate: boolean): string {
  const note = 'These steps update an existing ensemble. If it was never started, generate into an empty directory.\n'
  return stepsText('Next steps', next) + (isUpdate && next.length > 0 ? note : '')
}

/** The entry of the output directory that is or contains the file. */
function topDirectory(file: string, output: string): string {
  return join(output, relative(output, file).split(sep)[0]!)
}

/** Joins paths, and shortens the directories of three or more members with consecutive ids to a range. */
function pathsText(paths: readonly string[]): string {
  const runs: string[][] = []
  for (const path of new Set(paths)) {
    const run = runs.at(-1)
    if (run !== undefined && Number(basename(path)) === Number(basename(run.at(-1)!)) + 1) run.push(path)
    else runs.push([path])
  }
  return runs.flatMap((run) => (run.length > 2 ? `${run[0]} to ${run.at(-1)}` : run)).join(', ')
}
