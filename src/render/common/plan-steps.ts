import { basename, dirname } from 'node:path'
import type { Plan, PlanStep } from '../../support/change.ts'
import { runsOf } from '../../support/group.ts'
import { isNewFileDetail } from '../../support/plan-phrases.ts'
import { plural } from '../../support/plural.ts'
import { hiddenText } from './findings.ts'
import { printable, type Style } from './style.ts'

const LISTED_FILES = 4
const NAMED_DELETIONS = 10

/** The steps of a plan. A long list of files is grouped, but every deletion is named or within a named range. */
export function stepLines({ kind, steps }: Plan, style: Style): readonly string[] {
  if (!style.verbose && kind === 'data purge' && steps.length > LISTED_FILES) return purgeLines(steps)
  const width = Math.max(...steps.map(({ action }) => action.length))
  const line = ({ n, action, target, detail }: PlanStep): string =>
    `  ${n}. ${action.padEnd(width)}  ${printable(target)}  ${printable(detail)}\n`
  return runsOf(steps, (previous, step) => isNewFile(previous) && isNewFile(step)).flatMap((run) => {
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
  const stepsByFileKind = Map.groupBy(steps, ({ target }) => basename(target).split('.')[0]!)
  return [...stepsByFileKind].map(([kind, files]) => {
    const firstPath = files[0]!.target
    const otherNames = files.slice(1).map(({ target }) => basename(target))
    const names =
      files.length > NAMED_DELETIONS ? `${firstPath} to ${otherNames.at(-1)}` : [firstPath, ...otherNames].join(', ')
    return `  delete ${plural(files.length, kind)}: ${printable(names)}\n`
  })
}
