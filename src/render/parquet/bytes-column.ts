import type { SchemaElement } from 'hyparquet-writer'
import type { Chunk } from '../../formats/parquet/types.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { type Column, element, GROUP_ROWS, type GroupSize, STRING } from './columns.ts'

/** Memory that values are copied from. Both fields cover the same bytes. */
export interface Source {
  readonly bytes: Uint8Array
  readonly view: DataView
}

const PAGE_BYTES = 256 << 10
const GROUP_CAPACITY = 32 << 20
const LENGTH_BYTES = 4
/** Up to this length, a loop is faster than creating a view to copy from. */
const SHORT_BYTES = 128
const NOT_ASCII = 0x80808080 | 0

/**
 * Binary values, or strings given as bytes, in the PLAIN layout: each value follows its length. There are no statistics, because
 * they would copy the start of values into the footer.
 */
export class BytesColumn implements Column {
  private readonly present = new Uint8Array(GROUP_ROWS)
  private bytes = new Uint8Array(1 << 16)
  private view = new DataView(this.bytes.buffer)
  private used = 0
  private pageStarts = [{ row: 0, at: 0 }]
  private pageEnd = PAGE_BYTES
  private readonly size: GroupSize
  private readonly isText: boolean

  /** In text, invalid UTF-8 becomes U+FFFD as in the server, because readers reject it. */
  constructor(size: GroupSize, kind: 'binary' | 'text') {
    this.size = size
    this.isText = kind === 'text'
  }

  /** Keeps no reference to `value`, so the caller may reuse it. */
  set(row: number, value: Uint8Array): void {
    const valid = this.isText && value.some((byte) => byte > 0x7f) ? Buffer.from(textOf(value)) : value
    this.reserve(valid.length)
    this.bytes.set(valid, this.used + LENGTH_BYTES)
    this.commit(row, valid.length)
  }

  /** Like `set`, for the `length` bytes at `from`. */
  copy(row: number, source: Source, from: number, length: number): void {
    this.reserve(length)
    if (this.isText || length <= SHORT_BYTES) {
      const isAscii = copyWords(source.view, from, length, this.view, this.used + LENGTH_BYTES)
      if (this.isText && !isAscii) return this.set(row, source.bytes.subarray(from, from + length))
    } else {
      this.bytes.set(source.bytes.subarray(from, from + length), this.used + LENGTH_BYTES)
    }
    this.commit(row, length)
  }

  private reserve(length: number): void {
    const needed = this.used + LENGTH_BYTES + length
    if (needed <= this.bytes.length) return
    // Grow in large steps: unused memory is not resident, but replaced arrays are until they are garbage collected.
    const larger = new Uint8Array(Math.max(2 * needed, Math.min(8 * needed, GROUP_CAPACITY)))
    larger.set(this.bytes.subarray(0, this.used))
    this.bytes = larger
    this.view = new DataView(larger.buffer)
  }

  private commit(row: number, length: number): void {
    const at = this.used
    this.used = at + LENGTH_BYTES + length
    if (this.used > this.pageEnd && at > 0) {
      this.pageStarts.push({ row, at })
      this.pageEnd = at + PAGE_BYTES
    }
    this.view.setInt32(at, length, true)
    this.present[row] = 1
    this.size.bytes += length
  }

  schema(name: string): SchemaElement[] {
    return [element(name, this.isText ? STRING : { type: 'BYTE_ARRAY' })]
  }

  chunks(rows: number): Chunk[] {
    const pages = this.pageStarts.map((start, i) => {
      const end = this.pageStarts[i + 1] ?? { row: rows, at: this.used }
      return {
        values: this.bytes.subarray(start.at, end.at),
        definitionLevels: this.present.subarray(start.row, end.row),
      }
    })
    return [{ pages }]
  }

  clear(): void {
    this.present.fill(0)
    this.used = 0
    this.pageStarts.length = 1
    this.pageEnd = PAGE_BYTES
  }
}

/** Returns whether all the bytes are ASCII. */
function copyWords(source: DataView, from: number, length: number, target: DataView, to: number): boolean {
  let bits = 0
  let i = 0
  for (; i + 4 <= length; i += 4) {
    const word = source.getInt32(from + i, true)
    target.setInt32(to + i, word, true)
    bits |= word
  }
  for (; i < length; i++) {
    const byte = source.getUint8(from + i)
    target.setUint8(to + i, byte)
    bits |= byte
  }
  return (bits & NOT_ASCII) === 0
}
