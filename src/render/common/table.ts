/*
 * Borderless tables, aligned by display width: `columns` for lines, and `tableText` with a header. Summary tables are
 * laid out by cli-table3. Listings are not, because it takes 1.2 s for 4,000 rows.
 */

import type Table from 'cli-table3'
import { withArchivePaths } from '../../support/extracted-archives.ts'
import { requireLibrary } from '../../support/require-library.ts'
import { printable, type Style } from './style.ts'
import { displayWidth, padded } from './width.ts'

type Row = readonly string[]

export const GAP = 2
const EDGES = ['top', 'bottom'].flatMap((edge) => [edge, `${edge}-mid`, `${edge}-left`, `${edge}-right`])
const BORDERS = [...EDGES, 'left', 'left-mid', 'mid', 'mid-mid', 'right', 'right-mid']

/** Aligns cells that are already escaped and may be coloured. `right` lists the right-aligned columns. */
export function columns(rows: readonly Row[], right: readonly number[] = []): string[] {
  return [...alignedLines(() => rows, right)]
}

/** The same as text, with a newline after each row. */
export function columnsText(rows: readonly Row[], right: readonly number[] = [], indent = ''): string {
  return columns(rows, right)
    .map((line) => `${indent}${line}\n`)
    .join('')
}

/** Like `columns`, with a bold header. */
export function headedColumns(
  head: Row,
  rows: readonly Row[],
  { color }: Style,
  right: readonly number[] = [],
): string[] {
  return columns([head, ...rows], right).map((line, i) => (i === 0 ? color.bold(line) : line))
}

/** Like `columns`, for rows that do not fit in memory. `rows` is called twice: to measure and to print them. */
export function* alignedLines(rows: () => Iterable<Row>, right: readonly number[]): Generator<string> {
  const widths = columnWidths(rows(), right)
  for (const row of rows()) {
    yield joinCells(row.map((cell, i) => (widths[i] ? padded(cell, widths[i], right.includes(i)) : cell)))
  }
}

/** A left-aligned last column needs no padding, so the paths that it usually holds are never measured. */
function columnWidths(rows: Iterable<Row>, right: readonly number[]): readonly number[] {
  let widths: number[] | undefined
  for (const row of rows) {
    if (widths === undefined) {
      const paddedCells = right.includes(row.length - 1) ? row : row.slice(0, -1)
      widths = paddedCells.map(() => 0)
    }
    for (let i = 0; i < widths.length; i++) widths[i] = Math.max(widths[i]!, displayWidth(row[i] ?? ''))
  }
  return widths ?? []
}

/** A summary table with a bold header, for at most a few hundred rows. Cells are escaped here; `paint` may colour one afterwards. */
export function tableText(
  head: Row,
  rows: readonly Row[],
  style: Style,
  paint: (text: string, column: number) => string = (text) => text,
): string {
  const CliTable = requireLibrary<typeof Table>('cli-table3')
  const table = new CliTable({
    chars: { ...Object.fromEntries(BORDERS.map((name) => [name, ''])), middle: ' '.repeat(GAP) },
    // The library's own colours ignore the terminal settings.
    style: { head: [], border: [], 'padding-left': 0, 'padding-right': 0 },
    head: head.map((text) => style.color.bold(text)),
  })
  // Temporary paths get their display names before the columns are measured.
  for (const row of rows) table.push(row.map((cell, column) => paint(printable(withArchivePaths(cell)), column)))
  return `${table.toString().replace(/ +$/gm, '')}\n`
}

export function joinCells(cells: Row): string {
  return cells.join(' '.repeat(GAP)).trimEnd()
}
