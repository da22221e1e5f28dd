import type { UndoListing } from '../../operations/data/repair/undo.ts'
import { plural } from '../../support/plural.ts'
import { printable } from '../common/style.ts'
import { columns } from '../common/table.ts'

const STATES = {
  done: '',
  unfinished: 'interrupted',
  changed: 'files were modified afterwards',
} as const

/** Lists the changes, newest last, each with its undo command. */
export function undoListText({ directory, bundles, unreadable }: UndoListing): string {
  if (bundles.length + unreadable.length === 0) return `${printable(directory)} has no changes to undo.\n`
  const rows = bundles.map(({ time, kind, files, state, undo }) => {
    return [time, kind, plural(files, 'file'), printable(undo), STATES[state]]
  })
  const problems = unreadable.flatMap(({ why, hint }) => [printable(why), `  ${hint}`])
  return [...(rows.length === 0 ? [] : columns(rows)), ...problems].map((line) => `${line.trimEnd()}\n`).join('')
}
