import type { SchemaElement } from 'hyparquet-writer'
import { INT_BYTES } from '../../formats/jute/sizes.ts'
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
const INITIAL_CAPACITY = 64 << 10
/** The buffer grows by the fast factor up to GROUP_CAPACITY, and by the slow one beyond it. */
const FAST_GROWTH = 8
const SLOW_GROWTH = 2
const LENGTH_BYTES = 4
/** Up to this length, a loop is faster than creating a view to copy from. */
const SHORT_BYTES = 128
/** The high bit of each byte of a word. */
const NOT_ASCII = 0x80808080 | 0

/**
 * Binary values, or strings given as bytes, in the PLAIN layout: each value follows its length. There are no statistics, because
 * they would copy the start of values into the footer.
 */
export class BytesColumn implements Column {
  /** 1 for each row that has a value. */
  private readonly definitionLevels = new Uint8Array(GROUP_ROWS)
  private bytes = new Uint8Array(INITIAL_CAPACITY)
  private view = new DataView(this.bytes.buffer)
  private usedBytes = 0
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
    const validBytes = this.isText && value.some((byte) => byte > 0x7f) ? Buffer.from(textOf(value)) : value
    this.reserve(validBytes.length)
    this.bytes.set(validBytes, this.usedBytes + LENGTH_BYTES)
    this.commit(row, validBytes.length)
  }

  /** Like `set`, for the `length` bytes at `from`. */
  copy(row: number, source: Source, from: number, length: number): void {
    this.reserve(length)
    if (this.isText || length <= SHORT_BYTES) {
      const isAscii = copyWords(source.view, from, length, this.view, this.usedBytes + LENGTH_BYTES)
      if (this.isText && !isAscii) return this.set(row, source.bytes.subarray(from, from + length))
    } else {
      this.bytes.set(source.bytes.subarray(from, from + length), this.usedBytes + LENGTH_BYTES)
    }
    this.commit(row, length)
  }

  private reserve(length: number): void {
    const neededBytes = this.usedBytes + LENGTH_BYTES + length
    if (neededBytes <= this.bytes.length) return
    // Grow in large steps: unused memory is not resident, but replaced arrays are until they are garbage collected.
    const newBuffer = new Uint8Array(
      Math.max(SLOW_GROWTH * neededBytes, Math.min(FAST_GROWTH * neededBytes, GROUP_CAPACITY)),
    )
    newBuffer.set(this.bytes.subarray(0, this.usedBytes))
    this.bytes = newBuffer
    this.view = new DataView(newBuffer.buffer)
  }

  private commit(row: number, length: number): void {
    const at = this.usedBytes
    this.usedBytes = at + LENGTH_BYTES + length
    if (this.usedBytes > this.pageEnd && at > 0) {
      this.pageStarts.push({ row, at })
      this.pageEnd = at + PAGE_BYTES
    }
    this.view.setInt32(at, length, true)
    this.definitionLevels[row] = 1
    this.size.bytes += length
  }

  schema(name: string): SchemaElement[] {
    return [element(name, this.isText ? STRING : { type: 'BYTE_ARRAY' })]
  }

  chunks(rows: number): Chunk[] {
    const pages = this.pageStarts.map((start, i) => {
      const end = this.pageStarts[i + 1] ?? { row: rows, at: this.usedBytes }
      return {
        values: this.bytes.subarray(start.at, end.at),
        definitionLevels: this.definitionLevels.subarray(start.row, end.row),
      }
    })
    return [{ pages }]
  }

  clear(): void {
    this.definitionLevels.fill(0)
    this.usedBytes = 0
    this.pageStarts.length = 1
    this.pageEnd = PAGE_BYTES
  }
}

/** Returns whether all the bytes are ASCII. */
function copyWords(source: DataView, from: number, length: number, target: DataView, to: number): boolean {
  let bits = 0
  let i = 0
  for (; i + INT_BYTES <= length; i += INT_BYTES) {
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
