/* The changes that a roll makes to the configuration of the members. */

import { nameList } from '../../ensemble/network/model.ts'
import type { ConfigDiff } from '../../operations/roll/config/diff.ts'
import type { PhaseDiff } from '../../operations/roll/tls/tls.ts'
import { plural } from '../../support/plural.ts'
import { hiddenText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'

/** The diff of one member's zoo.cfg or, if `isLauncher` is set, of the file that has its JVM flags. */
type FileDiff = ConfigDiff | PhaseDiff

interface SharedChange {
  /** Names the file, and all members that get this change. */
  readonly heading: string
  readonly text: string
}

const UNCHANGED = 'the file is unchanged, but the member needs a restart to apply it'

/** Prints each changed setting once for all members that share the change. --verbose prints a diff per file. */
export function configDiffsText(files: readonly FileDiff[], style: Style): string {
  if (style.verbose) return files.map((diff) => unifiedDiffText(diff, style)).join('')

  const lines: string[] = []
  for (const [heading, changes] of Map.groupBy(sharedChanges(files), (change) => change.heading)) {
    lines.push(`${style.color.bold(heading)}\n`)
    for (const { text } of changes) lines.push(`  ${printable(text)}\n`)
  }

  const otherLineCount = files.reduce((sum, diff) => sum + countOtherLines(diff), 0)
  if (otherLineCount > 0) lines.push(hiddenText(plural(otherLineCount, 'other changed line'), style))
  return lines.join('')
}

/** Merges the changes that are equal on several members. */
function sharedChanges(files: readonly FileDiff[]): SharedChange[] {
  const memberChanges = files.flatMap((diff) =>
    changesOf(diff).map((text) => ({ id: diff.id, subject: subjectOf(diff), text })),
  )
  const groups = Map.groupBy(memberChanges, ({ subject, text }) => subject + text)
  return [...groups.values()].map((equalChanges) => {
    const { subject, text } = equalChanges[0]!
    const members = nameList(equalChanges.map(({ id }) => String(id)))
    return { heading: `${subject} of ${members}:`, text }
  })
}

const phaseOf = (diff: FileDiff): string => ('phase' in diff ? `phase ${diff.phase}, ` : '')

const subjectOf = (diff: FileDiff): string => (diff.isLauncher ? 'JVM flags' : `${phaseOf(diff)}zoo.cfg`)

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
function unifiedDiffText(diff: FileDiff, style: Style): string {
  const head = style.color.bold(`${phaseOf(diff)}server ${diff.id}: ${printable(diff.file)}`)
  const rows = diff.lines.map(
    ({ sign, text }) => `${style.color[sign === '-' ? 'red' : 'green'](sign + printable(text))}\n`,
  )
  return `${head}\n${rows.length === 0 ? `  ${UNCHANGED}\n` : rows.join('')}`
}
