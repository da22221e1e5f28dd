/*
 * Borderless tables, aligned by display width: `columns` for lines, `tableText` with a header, `fittedTable` within a
 * given width. Summary tables are laid out by cli-table3. Listings and screens are not, because it takes 1.2 s for
 * 4,000 rows.
 */

import type Table from 'cli-table3'
import { withArchivePaths } from '../../support/extracted-archives.ts'
import { requireLibrary } from '../../support/require-library.ts'
import { asciiText, printable, type Style } from './style.ts'
import { displayWidth, padded, widest } from './width.ts'

type Row = readonly string[]

const GAP = 2
const MIN_REST_WIDTH = 10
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
  let widths: number[] | undefined
  for (const row of rows()) {
    // A left-aligned last column needs no padding, so the paths that it usually holds are never measured.
    widths ??= (right.includes(row.length - 1) ? row : row.slice(0, -1)).map(() => 0)
    for (let i = 0; i < widths.length; i++) widths[i] = Math.max(widths[i]!, displayWidth(row[i] ?? ''))
  }
  for (const row of rows()) {
    yield joined(row.map((cell, i) => (widths![i] ? padded(cell, widths![i], right.includes(i)) : cell)))
  }
}

/** A summary table with a bold header, for at most a few hundred rows. Cells are escaped here; `paint` may colour one afterwards. */
export function tableText(
  head: Row,
  rows: readonly Row[],
  style: Style,
  paint: (text: string, column: number) => string = (text) => text,
): string {
  const table = new (requireLibrary<typeof Table>('cli-table3'))({
    chars: { ...Object.fromEntries(BORDERS.map((name) => [name, ''])), middle: ' '.repeat(GAP) },
    // The library's own colours ignore the terminal settings.
    style: { head: [], border: [], 'padding-left': 0, 'padding-right': 0 },
    head: head.map((text) => style.color.bold(text)),
  })
  // Temporary paths get their display names before the columns are measured.
  for (const row of rows) table.push(row.map((cell, column) => paint(printable(withArchivePaths(cell)), column)))
  return `${table.toString().replace(/ +$/gm, '')}\n`
}

function joined(cells: Row): string {
  return cells.join(' '.repeat(GAP)).trimEnd()
}

export interface Column<T> {
  readonly head: string
  /** Columns with the highest value are dropped first. A column with 0 is never dropped. */
  readonly keep: number
  readonly right?: boolean
  /** The minimum width, which keeps the layout stable when the values change. */
  readonly minWidth?: number
  readonly text: (row: T) => string
  /** Colours the padded cell. */
  readonly paint?: (cell: string, row: T) => string
}

/** A last column that fills the remaining width, if enough is left. */
export interface Rest<T> {
  /** Columns with a higher `keep` are dropped to make space for this one. */
  readonly keep: number
  readonly text: (restWidth: number, row: T) => string
}

/** Drops the least important columns until the table fits. Cells are escaped to ASCII, as a full screen needs. */
export function fittedTable<T>(
  rows: readonly T[],
  columns: readonly Column<T>[],
  width: number,
  style: Style,
  rest?: Rest<T>,
): readonly string[] {
  const { cells, natural } = measureColumns(rows, columns)
  const fixedColumns = chosenColumns(columns, natural, width - MIN_REST_WIDTH - GAP)
  const dropped = columns.filter((_, i) => !fixedColumns.includes(i))
  const fits = rest !== undefined && dropped.every(({ keep }) => keep > rest.keep)
  const fixed = fits ? fixedColumns : chosenColumns(columns, natural, width)
  const widths = shrinkToFit(fixed, natural, width)
  const used = widths.reduce((sum, columnWidth) => sum + columnWidth + GAP, 0)
  const restWidth = fits ? Math.max(0, width - used) : 0
  const cell = (text: string, at: number): string => {
    const aligned = padded(fitted(text, widths[at]!, style), widths[at]!, columns[fixed[at]!]!.right)
    return at === fixed.length - 1 && restWidth === 0 ? aligned.trimEnd() : aligned
  }
  const lines = rows.map((row, r) => {
    const painted = fixed.map((i, at) => {
      const text = cell(cells[i]![r]!, at)
      return columns[i]!.paint?.(text, row) ?? text
    })
    return joined(restWidth === 0 ? painted : [...painted, rest!.text(restWidth, row)])
  })
  return [style.color.bold(joined(fixed.map((i, at) => cell(columns[i]!.head, at)))), ...lines]
}

/** The style and width of the output device. */
export interface TableDisplay {
  readonly style: Style
  /** Undefined if the width is unlimited. */
  readonly width?: number | undefined
}

/** Formats the table, followed by the names of any dropped columns. */
export function fittedTableText<T>(
  rows: readonly T[],
  columns: readonly Column<T>[],
  { style, width = Number.POSITIVE_INFINITY }: TableDisplay,
): string {
  const lines = fittedTable(rows, columns, width, style).map((line) => `${line}\n`)
  const shown = chosenColumns(columns, measureColumns(rows, columns).natural, width)
  const dropped = columns.filter((_, i) => !shown.includes(i)).map(({ head }) => head)
  if (dropped.length > 0) lines.push(style.color.dim(`widen the terminal to see: ${dropped.join(', ')}\n`))
  return lines.join('')
}

function measureColumns<T>(rows: readonly T[], columns: readonly Column<T>[]) {
  const cells = columns.map((column) => rows.map((row) => asciiText(column.text(row))))
  return {
    cells,
    natural: columns.map(({ head, minWidth = 0 }, i) => Math.max(head.length, minWidth, widest(cells[i]!))),
  }
}

/** Returns the indexes of the columns that fit after the least important ones are dropped. */
function chosenColumns<T>(columns: readonly Column<T>[], natural: readonly number[], width: number): readonly number[] {
  let chosen = columns.map((_, i) => i)
  const needed = () => chosen.reduce((sum, i) => sum + natural[i]! + GAP, -GAP)
  while (needed() > width) {
    const maxKeep = Math.max(...chosen.map((i) => columns[i]!.keep))
    if (maxKeep === 0) break
    chosen = chosen.filter((i) => columns[i]!.keep !== maxKeep)
  }
  return chosen
}

/** Narrows the widest column until the table fits. */
function shrinkToFit(chosen: readonly number[], natural: readonly number[], width: number): readonly number[] {
  const widths = chosen.map((i) => natural[i]!)
  const excessWidth = () => widths.reduce((sum, columnWidth) => sum + columnWidth + GAP, -GAP) - width
  while (excessWidth() > 0) {
    const at = widths.indexOf(Math.max(...widths))
    if (widths[at]! <= 1) break
    widths[at]!--
  }
  return widths
}

/** Truncates to `width` characters and marks the truncation. */
export function fitted(text: string, width: number, { unicode }: Style): string {
  if (text.length <= width) return text
  if (width <= 0) return ''
  return `${text.slice(0, width - 1)}${unicode ? '…' : '~'}`
}
