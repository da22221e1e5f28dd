/* The text output of `data ls --usage`. */

import type { UsageRow } from '../../operations/data/usage.ts'
import { allocatedBytesOf } from '../../operations/data/usage-summary.ts'
import { withArchivePaths } from '../../support/extracted-archives.ts'
import { sizeText } from '../common/amounts.ts'
import { printable, type Style } from '../common/style.ts'
import { headedColumns } from '../common/table.ts'

interface UsageColumn {
  readonly head: string
  readonly alignsRight?: boolean
  /** Undefined if the value is unknown, or does not apply. */
  readonly text: (row: UsageRow) => string | undefined
}

const knownSize = (bytes: number | undefined): string | undefined => (bytes === undefined ? undefined : sizeText(bytes))

const COLUMNS: readonly UsageColumn[] = [
  { head: 'SERVER', text: ({ server }) => server?.id.toString() },
  { head: 'HOST', text: ({ server }) => server?.host },
  {
    head: 'USED',
    alignsRight: true,
    text: ({ usage }) => (usage ? sizeText(allocatedBytesOf(usage.files)) : undefined),
  },
  { head: 'FREE', alignsRight: true, text: ({ usage }) => knownSize(usage?.freeSpace.snapshots) },
  { head: 'FREE FOR LOGS', alignsRight: true, text: freeForLogsText },
  { head: 'DIRECTORY', text: ({ usage }) => (usage ? withArchivePaths(usage.snapshotDirectory) : undefined) },
]

function freeForLogsText({ usage }: UsageRow): string | undefined {
  const hasLogDirectory = usage !== null && usage.logDirectory !== usage.snapshotDirectory
  return hasLogDirectory ? knownSize(usage.freeSpace.logs) : undefined
}

/** One line for each member. A column without any value is omitted, and so is a table without any usage. */
export function usageText(rows: readonly UsageRow[], style: Style): string {
  if (rows.every(({ usage }) => usage === null)) return ''
  const shownColumns = COLUMNS.filter(({ text }) => rows.some((row) => text(row) !== undefined))
  const heads = shownColumns.map(({ head }) => head)
  const cells = rows.map((row) => shownColumns.map(({ text }) => printable(text(row) ?? '-')))
  const rightAligned = shownColumns.flatMap(({ alignsRight }, index) => (alignsRight ? [index] : []))
  return `${headedColumns(heads, cells, style, rightAligned).join('\n')}\n`
}
