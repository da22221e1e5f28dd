/* The changes that a roll makes to the configuration of the members. */

import { nameList } from '../../ensemble/network/model.ts'
import type { ConfigDiff } from '../../operations/roll/config-diff.ts'
import type { PhaseDiff } from '../../operations/roll/tls.ts'
import { groupBy } from '../../support/group.ts'
import { plural } from '../../support/plural.ts'
import { hiddenText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'

const UNCHANGED = 'the file is unchanged, but the member needs a restart to apply it'

/** Prints each changed setting once for all members that share the change. --verbose prints a diff per file. */
export function configDiffsText(files: readonly (ConfigDiff | PhaseDiff)[], style: Style): string {
  if (style.verbose) return files.map((diff) => linesText(diff, style)).join('')
  const changes = files.flatMap((diff) =>
    changesOf(diff).map((text) => ({ id: diff.id, subject: subjectOf(diff), text })),
  )
  // First find the members of each change, then put the changes with the same members under one heading.
  const rows = [...groupBy(changes, ({ subject, text }) => subject + text).values()].map((group) => ({
    head: `${group[0]!.subject} of ${nameList(group.map(({ id }) => String(id)))}:`,
    text: group[0]!.text,
  }))
  const blocks = [...groupBy(rows, ({ head }) => head)].map(
    ([head, group]) => `${style.color.bold(head)}\n${group.map(({ text }) => `  ${printable(text)}\n`).join('')}`,
  )
  const otherLineCount = files.reduce((sum, diff) => sum + countOtherLines(diff), 0)
  return blocks.join('') + (otherLineCount === 0 ? '' : hiddenText(plural(otherLineCount, 'other changed line'), style))
}

const phaseOf = (diff: ConfigDiff | PhaseDiff): string => ('phase' in diff ? `phase ${diff.phase}, ` : '')

const subjectOf = (diff: ConfigDiff | PhaseDiff): string => (diff.isLauncher ? 'JVM flags' : `${phaseOf(diff)}zoo.cfg`)

function changesOf({ settings, lines, isLauncher }: ConfigDiff): readonly string[] {
  if (isLauncher && settings.length === 0) return []
  if (settings.length === 0) return [lines.length === 0 ? UNCHANGED : 'no setting changes its value']
  return settings.map(({ key, before, after, default: defaultValue }) => {
    const unsetText = defaultValue === null ? 'not set' : `not set (default: ${defaultValue})`
    return `${key}: ${before ?? unsetText} → ${after ?? unsetText}`
  })
}

/** Counts the changed lines that belong to no changed setting, such as comments and moved lines. */
function countOtherLines({ settings, lines, isLauncher }: ConfigDiff): number {
  if (isLauncher) return 0
  // A changed setting has one line for its old value and one for its new value, where those are set.
  const settingValues = settings.flatMap(({ before, after }) => [before, after]).filter((value) => value !== null)
  return Math.max(0, lines.length - settingValues.length)
}

/** Formats the changed lines as a unified diff without context. */
function linesText(diff: ConfigDiff | PhaseDiff, style: Style): string {
  const head = style.color.bold(`${phaseOf(diff)}server ${diff.id}: ${printable(diff.file)}`)
  const rows = diff.lines.map(
    ({ sign, text }) => `${style.color[sign === '-' ? 'red' : 'green'](sign + printable(text))}\n`,
  )
  return `${head}\n${rows.length === 0 ? `  ${UNCHANGED}\n` : rows.join('')}`
}
