/* Tables that fit a given width, by dropping and narrowing columns. */

import { asciiText, type Style } from './style.ts'
import { GAP, joinCells } from './table.ts'
import { padded, widest } from './width.ts'

const MIN_REST_WIDTH = 10

export interface Column<T> {
  readonly head: string
  /** The rank of importance. A column with 0 is never dropped, and those with the highest value are dropped first. */
  readonly keep: number
  /** Aligns the column to the right. */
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

/** The style and width of the output device. */
export interface TableDisplay {
  readonly style: Style
  /** Undefined if the width is unlimited. */
  readonly width?: number | undefined
}

interface MeasuredColumn<T> extends Column<T> {
  readonly cells: readonly string[]
  readonly width: number
}

interface Layout<T> {
  readonly shownColumns: readonly MeasuredColumn<T>[]
  /** The width of the `Rest` column, or 0 if it is not shown. */
  readonly restWidth: number
}

/** Drops the least important columns until the table fits. Cells are escaped to ASCII, as a full screen needs. */
export function fittedTable<T>(
  rows: readonly T[],
  columns: readonly Column<T>[],
  width: number,
  style: Style,
  rest?: Rest<T>,
): readonly string[] {
  const { shownColumns, restWidth } = chooseLayout(measureColumns(rows, columns), width, rest)
  const alignCell = (text: string, column: MeasuredColumn<T>): string => {
    const cell = padded(fitted(text, column.width, style), column.width, column.right)
    const endsLine = column === shownColumns.at(-1) && restWidth === 0
    return endsLine ? cell.trimEnd() : cell
  }

  const headLine = joinCells(shownColumns.map((column) => alignCell(column.head, column)))
  const lines = rows.map((row, rowIndex) => {
    const cells = shownColumns.map((column) => {
      const cell = alignCell(column.cells[rowIndex]!, column)
      return column.paint?.(cell, row) ?? cell
    })
    if (rest !== undefined && restWidth > 0) cells.push(rest.text(restWidth, row))
    return joinCells(cells)
  })
  return [style.color.bold(headLine), ...lines]
}

/** Formats the table, followed by the names of any dropped columns. */
export function fittedTableText<T>(
  rows: readonly T[],
  columns: readonly Column<T>[],
  { style, width = Number.POSITIVE_INFINITY }: TableDisplay,
): string {
  const lines = fittedTable(rows, columns, width, style).map((line) => `${line}\n`)
  const allColumns = measureColumns(rows, columns)
  const shownColumns = dropToFit(allColumns, width)
  const droppedHeads = allColumns.filter((column) => !shownColumns.includes(column)).map(({ head }) => head)
  if (droppedHeads.length > 0) lines.push(style.color.dim(`widen the terminal to see: ${droppedHeads.join(', ')}\n`))
  return lines.join('')
}

function measureColumns<T>(rows: readonly T[], columns: readonly Column<T>[]): readonly MeasuredColumn<T>[] {
  return columns.map((column) => {
    const cells = rows.map((row) => asciiText(column.text(row)))
    return { ...column, cells, width: Math.max(column.head.length, column.minWidth ?? 0, widest(cells)) }
  })
}

/** Chooses the columns and their widths. `rest` is shown only if every column that it displaces is less important. */
function chooseLayout<T>(columns: readonly MeasuredColumn<T>[], width: number, rest: Rest<T> | undefined): Layout<T> {
  const columnsBesideRest = dropToFit(columns, width - MIN_REST_WIDTH - GAP)
  const displacedColumns = columns.filter((column) => !columnsBesideRest.includes(column))
  const hasSpaceForRest = rest !== undefined && displacedColumns.every(({ keep }) => keep > rest.keep)
  if (!hasSpaceForRest) return { shownColumns: shrinkToFit(dropToFit(columns, width), width), restWidth: 0 }

  const shownColumns = shrinkToFit(columnsBesideRest, width)
  return { shownColumns, restWidth: Math.max(0, width - tableWidth(shownColumns) - GAP) }
}

function tableWidth(columns: readonly { readonly width: number }[]): number {
  return columns.reduce((sum, { width }) => sum + width, 0) + GAP * (columns.length - 1)
}

/** Returns the columns that remain after the least important ones are dropped. */
function dropToFit<T>(columns: readonly MeasuredColumn<T>[], width: number): readonly MeasuredColumn<T>[] {
  let keptColumns = columns
  while (tableWidth(keptColumns) > width) {
    const rankToDrop = Math.max(...keptColumns.map(({ keep }) => keep))
    if (rankToDrop === 0) break
    keptColumns = keptColumns.filter(({ keep }) => keep !== rankToDrop)
  }
  return keptColumns
}

/** Narrows the widest column until the table fits. */
function shrinkToFit<T>(columns: readonly MeasuredColumn<T>[], width: number): readonly MeasuredColumn<T>[] {
  const narrowedColumns = columns.map((column) => ({ ...column }))
  while (tableWidth(narrowedColumns) > width) {
    const widestColumn = narrowedColumns.reduce((a, b) => (b.width > a.width ? b : a))
    if (widestColumn.width <= 1) break
    widestColumn.width--
  }
  return narrowedColumns
}

/** Truncates to `width` characters and marks the truncation. */
export function fitted(text: string, width: number, { unicode }: Style): string {
  if (text.length <= width) return text
  if (width <= 0) return ''
  return `${text.slice(0, width - 1)}${unicode ? '…' : '~'}`
}
