/*
 * Jute as BinaryInputArchive reads it: big-endian, no tags, no padding; a record is the concatenation of its fields.
 *
 *   boolean  1 byte, any but 0 is true        int 4     long 8
 *   buffer   len:int byte[len]                len -1: null, which is distinct from empty
 *   ustring  len:int byte[len]                -1: null; kept as bytes, because the server's writer is not real UTF-8
 *   vector   count:int element[count]         -1: null; any other negative count is an empty list
 */
import { FormatError } from '../errors.ts'
import { BOOLEAN_BYTES, INT_BYTES, LONG_BYTES } from './sizes.ts'

/** A cursor over bytes. Every read is checked against the end; errors carry the position. */
export class JuteReader {
  readonly #input: Uint8Array
  readonly #view: DataView
  readonly #to: number
  #at: number

  /** Reads [from, to) of `input`. `view` must cover the same bytes as `input`. */
  constructor(input: Uint8Array, view: DataView, from: number, to: number) {
    this.#input = input
    this.#view = view
    this.#at = from
    this.#to = to
  }

  /** Position of the next byte. */
  get at(): number {
    return this.#at
  }

  get remaining(): number {
    return this.#to - this.#at
  }

  boolean(): boolean {
    return this.#input[this.#advance(BOOLEAN_BYTES)] !== 0
  }

  int(): number {
    return this.#view.getInt32(this.#advance(INT_BYTES))
  }

  long(): bigint {
    return this.#view.getBigInt64(this.#advance(LONG_BYTES))
  }

  /** Returns a view of the next `length` bytes. */
  bytes(length: number): Uint8Array {
    const start = this.#advance(length)
    return this.#input.subarray(start, start + length)
  }

  /** A view into the input, not a copy. */
  buffer(): Uint8Array | null {
    const start = this.#at
    const length = this.int()
    if (length === -1) return null
    if (length < 0) throw new FormatError('length', `unreasonable length ${length}`, start)
    return this.bytes(length)
  }

  /** The number of elements that follow; null for a null vector. */
  count(): number | null {
    const count = this.int()
    if (count === -1) return null
    // Each element takes at least 4 bytes, so the remaining input bounds the count.
    if (count * INT_BYTES > this.remaining) {
      throw new FormatError('short', `expected ${count} elements, only ${this.remaining} bytes left`, this.#at)
    }
    return Math.max(0, count)
  }

  /** Null for a null vector. */
  vector<T>(readElement: (reader: JuteReader) => T): T[] | null {
    const count = this.count()
    if (count === null) return null
    const elements: T[] = []
    for (let i = 0; i < count; i++) elements.push(readElement(this))
    return elements
  }

  /** A reader of the `length` bytes that were read last. */
  reread(length: number): JuteReader {
    return new JuteReader(this.#input, this.#view, this.#at - length, this.#at)
  }

  #advance(length: number): number {
    const start = this.#at
    if (this.remaining < length) {
      throw new FormatError('short', `expected ${length} bytes, only ${this.remaining} left`, start)
    }
    this.#at += length
    return start
  }
}

/** Reads [from, to) of `input`. */
export function juteReader(input: Uint8Array, from = 0, to = input.length): JuteReader {
  return new JuteReader(input, new DataView(input.buffer, input.byteOffset, input.byteLength), from, to)
}
