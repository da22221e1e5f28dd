/*
 * The column interface of a Parquet row group, and the fixed-width columns. Every column is nullable, and unset cells
 * are null. The cells of a column must be set in row order, each at most once. Columns are classes so that V8 can
 * inline their methods. Cells are little-endian, while the Jute values that they are copied from are big-endian.
 */

import type { SchemaElement } from 'hyparquet-writer'
import { INT_BYTES, LONG_BYTES } from '../../formats/jute/sizes.ts'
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
/** To avoid bigints, a 64-bit value is handled as two words: `high * WORD_RANGE + low`. */
const WORD_RANGE = 2 ** 32

export function element(name: string, type: Type): SchemaElement {
  return { name, repetition_type: 'OPTIONAL', ...type }
}

abstract class FixedColumn implements Column {
  /** 1 for each row that has a value. Only those rows take up a cell. */
  protected readonly definitionLevels = new Uint8Array(GROUP_ROWS)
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
    const range = this.count > 0 ? this.range() : {}
    const statistics = { null_count: BigInt(rows - this.count), ...range }
    return [
      { pages: [{ values: this.values(), definitionLevels: this.definitionLevels.subarray(0, rows) }], statistics },
    ]
  }

  clear(): void {
    this.definitionLevels.fill(0)
    this.count = 0
  }
}

export class BooleanColumn extends FixedColumn {
  private readonly cells = new Uint8Array(GROUP_ROWS)

  constructor() {
    super({ type: 'BOOLEAN' })
  }

  set(row: number, value: boolean): void {
    this.definitionLevels[row] = 1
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
  private readonly cells = new DataView(new ArrayBuffer(INT_BYTES * GROUP_ROWS))

  constructor() {
    super({ type: 'INT32' })
  }

  set(row: number, value: number): void {
    this.definitionLevels[row] = 1
    this.cells.setInt32(INT_BYTES * this.count++, value, true)
  }

  protected values(): Uint8Array {
    return new Uint8Array(this.cells.buffer, 0, INT_BYTES * this.count)
  }

  protected range(): Statistics {
    const { cells, count } = this
    let min = cells.getInt32(0, true)
    let max = min
    for (let i = 1; i < count; i++) {
      const value = cells.getInt32(INT_BYTES * i, true)
      if (value < min) min = value
      if (value > max) max = value
    }
    return { min_value: min, max_value: max }
  }
}

export class Int64Column extends FixedColumn {
  private readonly cells = new DataView(new ArrayBuffer(LONG_BYTES * GROUP_ROWS))

  constructor(type: Type = { type: 'INT64' }) {
    super(type)
  }

  set(row: number, value: bigint): void {
    this.definitionLevels[row] = 1
    this.cells.setBigInt64(LONG_BYTES * this.count++, value, true)
  }

  /** `value` must be a non-negative safe integer. */
  setNumber(row: number, value: number): void {
    this.setWords(row, (value / WORD_RANGE) | 0, value | 0)
  }

  /** Copies a Jute long without creating a bigint. */
  copy(row: number, from: DataView, at: number): void {
    this.setWords(row, from.getInt32(at), from.getInt32(at + INT_BYTES))
  }

  /** Like `copy`, for milliseconds since 1970. Servers store 0 for "never", which is null here. */
  copyTime(row: number, from: DataView, at: number): void {
    const high = from.getInt32(at)
    const ms = high * WORD_RANGE + from.getUint32(at + INT_BYTES)
    if (ms !== 0 && Math.abs(ms) <= MAX_TIME_MS) this.setWords(row, high, from.getInt32(at + INT_BYTES))
  }

  private setWords(row: number, high: number, low: number): void {
    const at = LONG_BYTES * this.count++
    this.definitionLevels[row] = 1
    this.cells.setInt32(at, low, true)
    this.cells.setInt32(at + INT_BYTES, high, true)
  }

  protected values(): Uint8Array {
    return new Uint8Array(this.cells.buffer, 0, LONG_BYTES * this.count)
  }

  protected range(): Statistics {
    const { cells, count } = this
    let minAt = 0
    let maxAt = 0
    for (let at = LONG_BYTES; at < LONG_BYTES * count; at += LONG_BYTES) {
      if (isLess(cells, at, minAt)) minAt = at
      if (isLess(cells, maxAt, at)) maxAt = at
    }
    return { min_value: cells.getBigInt64(minAt, true), max_value: cells.getBigInt64(maxAt, true) }
  }
}

/** Compares the 64-bit cells at two offsets by their signed high words, and then by their unsigned low words. */
function isLess(cells: DataView, a: number, b: number): boolean {
  const highA = cells.getInt32(a + INT_BYTES, true)
  const highB = cells.getInt32(b + INT_BYTES, true)
  return highA === highB ? cells.getUint32(a, true) < cells.getUint32(b, true) : highA < highB
}

/** Set its cells with `copyTime`. */
export function timestampColumn(): Int64Column {
  return new Int64Column(TIMESTAMP)
}
