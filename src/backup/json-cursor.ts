/* Reads JSON of a known layout from its bytes, without creating strings or objects. */

const ASCII_ZERO = 0x30
/** Every integer of this length is exact as a number. */
const MAX_DECIMAL_DIGITS = 15
const MAX_HEX_DIGITS = 16
const WORD_BYTES = 8
/** The value of each character code as a digit, or -1. */
const HEX_VALUE_BY_CODE = new Int8Array(256).map((_, code) => '0123456789abcdef'.indexOf(String.fromCharCode(code)))

/**
 * ASCII text that is compared eight bytes at a time, as doubles. Such a double is never NaN or zero, so two are equal
 * exactly if their bytes are.
 */
export interface Literal {
  readonly words: Float64Array
  /** The bytes after the last whole word. */
  readonly rest: Uint8Array
  readonly length: number
}

export function literalOf(text: string): Literal {
  const bytes = Buffer.from(text)
  const words = Float64Array.from({ length: Math.floor(bytes.length / WORD_BYTES) }, (_, i) =>
    bytes.readDoubleLE(WORD_BYTES * i),
  )
  return { words, rest: Uint8Array.from(bytes.subarray(words.byteLength)), length: bytes.length }
}

/** A read that does not find what it expects clears `matches`, and its result is then meaningless. */
export class JsonCursor {
  readonly #bytes: Uint8Array
  readonly #view: DataView
  at: number
  matches = true

  constructor(bytes: Uint8Array, at: number) {
    this.#bytes = bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    this.at = at
  }

  /** Advances past the literal if it comes next. */
  skip({ words, rest, length }: Literal): boolean {
    const view = this.#view
    let { at } = this
    if (at + length > this.#bytes.length) return false
    for (let i = 0; i < words.length; i++, at += WORD_BYTES) if (view.getFloat64(at, true) !== words[i]) return false
    for (let i = 0; i < rest.length; i++, at++) if (view.getUint8(at) !== rest[i]) return false
    this.at = at
    return true
  }

  expect(literal: Literal): this {
    this.require(this.skip(literal))
    return this
  }

  require(condition: boolean): void {
    if (!condition) this.matches = false
  }

  /** Reads a decimal integer from 0 to `max`. */
  integer(max = Number.MAX_SAFE_INTEGER): number {
    const bytes = this.#bytes
    let end = this.at
    let value = 0
    for (let digit = bytes[end]! - ASCII_ZERO; digit >= 0 && digit <= 9; digit = bytes[++end]! - ASCII_ZERO) {
      value = value * 10 + digit
    }
    this.#endNumber(end, MAX_DECIMAL_DIGITS)
    this.require(value <= max)
    return value
  }

  /** Reads a hexadecimal number of up to 64 bits. `halves` receives the upper 32 bits, and then the lower ones. */
  hexNumber(halves: Uint32Array): void {
    const bytes = this.#bytes
    let end = this.at
    let high = 0
    let low = 0
    for (let digit = HEX_VALUE_BY_CODE[bytes[end]!]!; digit >= 0; digit = HEX_VALUE_BY_CODE[bytes[++end]!]!) {
      // The top digit of the lower half moves into the upper half.
      high = (high << 4) | (low >>> 28)
      low = (low << 4) | digit
    }
    this.#endNumber(end, MAX_HEX_DIGITS)
    halves[0] = high
    halves[1] = low
  }

  /** Decodes `length` bytes from lower-case hexadecimal digits. */
  hexBytes(into: Uint8Array, offset: number, length: number): void {
    const bytes = this.#bytes
    let { at } = this
    // An invalid digit is -1 and makes its byte negative. All bytes are ORed together, so one sign test finds it.
    let combinedBits = 0
    for (let i = 0; i < length; i++, at += 2) {
      const byte = (HEX_VALUE_BY_CODE[bytes[at]!]! << 4) | HEX_VALUE_BY_CODE[bytes[at + 1]!]!
      combinedBits |= byte
      into[offset + i] = byte
    }
    this.require(combinedBits >= 0 && at <= bytes.length)
    this.at = at
  }

  /** Checks the length of the number that ends at `end`, rejects leading zeros, and advances past it. */
  #endNumber(end: number, maxDigits: number): void {
    const digitCount = end - this.at
    const hasLeadingZero = digitCount > 1 && this.#bytes[this.at] === ASCII_ZERO
    this.require(digitCount > 0 && digitCount <= maxDigits && !hasLeadingZero)
    this.at = end
  }
}
