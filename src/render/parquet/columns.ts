/*
 * The column interface of a Parquet row group, and the fixed-width columns. Every column is nullable, and unset cells
 * are null. The cells of a column must be set in row order, each at most once. Columns are classes so that V8 can
 * inline their methods.
 */
import type { SchemaElement } from 'hyparquet-writer'
import type { Chunk, Statistics } from '../../formats/parquet/types.ts'

export const GROUP_ROWS = 32_768

export interface Column {
  /** The schema elements: the enclosing groups from the outside in, then the leaves. */
  schema(name: string): SchemaElement[]
  /** One chunk per leaf for the first `rows` rows, valid until `clear`. */
  chunks(rows: number): Chunk[]
  clear(): void
}

/** The approximate size of the variable-length values in the current row group, shared by the columns of a table. */
export interface GroupSize {
  bytes: number
}

export type Type = Omit<SchemaElement, 'name'>

export const STRING: Type = { type: 'BYTE_ARRAY', converted_type: 'UTF8', logical_type: { type: 'STRING' } }
const TIMESTAMP: Type = {
  type: 'INT64',
  converted_type: 'TIMESTAMP_MILLIS',
  logical_type: { type: 'TIMESTAMP', isAdjustedToUTC: true, unit: 'MILLIS' },
}
/** The end of the year 9999. Query engines fail on a whole file if one timestamp overflows their own type. */
const MAX_TIME_MS = 253_402_300_799_999
const WORD = 2 ** 32

export function element(name: string, type: Type): SchemaElement {
  return { name, repetition_type: 'OPTIONAL', ...type }
}

abstract class FixedColumn implements Column {
  protected readonly present = new Uint8Array(GROUP_ROWS)
  protected count = 0
  private readonly type: Type

  constructor(type: Type) {
    this.type = type
  }

  protected abstract values(): Uint8Array
  /** Called only if there are values. */
  protected abstract range(): Statistics

  schema(name: string): SchemaElement[] {
    return [element(name, this.type)]
  }

  chunks(rows: number): Chunk[] {
    const statistics = { null_count: BigInt(rows - this.count), ...(this.count > 0 && this.range()) }
    return [{ pages: [{ values: this.values(), definitionLevels: this.present.subarray(0, rows) }], statistics }]
  }

  clear(): void {
    this.present.fill(0)
    this.count = 0
  }
}

export class BooleanColumn extends FixedColumn {
  private readonly cells = new Uint8Array(GROUP_ROWS)

  constructor() {
    super({ type: 'BOOLEAN' })
  }

  set(row: number, value: boolean): void {
    this.present[row] = 1
    this.cells[this.count++] = value ? 1 : 0
  }

  protected values(): Uint8Array {
    return this.cells.subarray(0, this.count)
  }

  protected range(): Statistics {
    const values = this.values()
    return { min_value: !values.includes(0), max_value: values.includes(1) }
  }
}

export class Int32Column extends FixedColumn {
  private readonly cells = new DataView(new ArrayBuffer(4 * GROUP_ROWS))

  constructor() {
    super({ type: 'INT32' })
  }

  set(row: number, value: number): void {
    this.present[row] = 1
    this.cells.setInt32(4 * this.count++, value, true)
  }

  protected values(): Uint8Array {
    return new Uint8Array(this.cells.buffer, 0, 4 * this.count)
  }

  protected range(): Statistics {
    const { cells, count } = this
    let min = cells.getInt32(0, true)
    let max = min
    for (let i = 1; i < count; i++) {
      const value = cells.getInt32(4 * i, true)
      if (value < min) min = value
      if (value > max) max = value
    }
    return { min_value: min, max_value: max }
  }
}

export class Int64Column extends FixedColumn {
  private readonly cells = new DataView(new ArrayBuffer(8 * GROUP_ROWS))

  constructor(type: Type = { type: 'INT64' }) {
    super(type)
  }

  set(row: number, value: bigint): void {
    this.present[row] = 1
    this.cells.setBigInt64(8 * this.count++, value, true)
  }

  /** `value` must be a non-negative safe integer. */
  setNumber(row: number, value: number): void {
    this.setWords(row, (value / WORD) | 0, value | 0)
  }

  /** Copies a Jute long without creating a bigint. */
  copy(row: number, from: DataView, at: number): void {
    this.setWords(row, from.getInt32(at), from.getInt32(at + 4))
  }

  /** Like `copy`, for milliseconds since 1970. Servers store 0 for "never", which is null here. */
  copyTime(row: number, from: DataView, at: number): void {
    const high = from.getInt32(at)
    const ms = high * WORD + from.getUint32(at + 4)
    if (ms !== 0 && Math.abs(ms) <= MAX_TIME_MS) this.setWords(row, high, from.getInt32(at + 4))
  }

  private setWords(row: number, high: number, low: number): void {
    const at = 8 * this.count++
    this.present[row] = 1
    this.cells.setInt32(at, low, true)
    this.cells.setInt32(at + 4, high, true)
  }

  protected values(): Uint8Array {
    return new Uint8Array(this.cells.buffer, 0, 8 * this.count)
  }

  protected range(): Statistics {
    const { cells, count } = this
    let minAt = 0
    let maxAt = 0
    for (let at = 8; at < 8 * count; at += 8) {
      if (isLess(cells, at, minAt)) minAt = at
      if (isLess(cells, maxAt, at)) maxAt = at
    }
    return { min_value: cells.getBigInt64(minAt, true), max_value: cells.getBigInt64(maxAt, true) }
  }
}

function isLess(cells: DataView, a: number, b: number): boolean {
  const highA = cells.getInt32(a + 4, true)
  const highB = cells.getInt32(b + 4, true)
  return highA === highB ? cells.getUint32(a, true) < cells.getUint32(b, true) : highA < highB
}

/** Set its cells with `copyTime`. */
export function timestampColumn(): Int64Column {
  return new Int64Column(TIMESTAMP)
}
