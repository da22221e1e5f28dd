/* A Parquet table that is filled row by row, and passed on in row groups of bounded size. */
import type { ParquetOutput, RowGroup } from '../../formats/parquet/types.ts'
import { type Column, GROUP_ROWS, type GroupSize } from './columns.ts'

export interface ParquetTable {
  /** Starts a row and returns its index in the columns. */
  addRow(): number
  /** Completes the file and returns its number of rows. */
  finish(): number
}

/** Turns the parts of a dump into rows. */
export interface ParquetRenderer<Part> extends Pick<ParquetTable, 'finish'> {
  add(part: Part): void
}

const GROUP_BYTES = 12 << 20

export function parquetTable(
  columns: Readonly<Record<string, Column | undefined>>,
  size: GroupSize,
  output: ParquetOutput,
): ParquetTable {
  const namedColumns = Object.entries(columns).flatMap(([name, column]) =>
    column ? [{ column, elements: column.schema(name) }] : [],
  )
  const root = { name: 'schema', num_children: namedColumns.length }
  const schema = [root, ...namedColumns.flatMap(({ elements }) => elements)]
  let rows = 0
  let total = 0
  const group = (): RowGroup => {
    const chunks = namedColumns.flatMap(({ column, elements }) => {
      const parents = elements.filter(({ type }) => type === undefined)
      const leaves = elements.slice(parents.length)
      return column.chunks(rows).map((chunk, i) => ({ ...chunk, schemaPath: [root, ...parents, leaves[i]!] }))
    })
    return { schema, rows, chunks }
  }
  return {
    addRow() {
      if (rows === GROUP_ROWS || size.bytes >= GROUP_BYTES) {
        output.add(group())
        for (const { column } of namedColumns) column.clear()
        rows = 0
        size.bytes = 0
      }
      total++
      return rows++
    },
    finish() {
      output.finish(group())
      return total
    },
  }
}
