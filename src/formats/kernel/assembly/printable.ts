/* Formats paths and values for a terminal. */
import { byte, decimal, digitsOf, moveTo, position, put } from './output'
import { codePoint, isUtf8, utf8Length } from './utf8'

/**
 * Writes a value as text or hexadecimal, then its size. A `width` of 0 omits the value. A negative length means null.
 */
export function writeValue(from: u32, length: i32, width: u32): void {
  if (length < 0) {
    put('null')
    return
  }
  if (width > 0) {
    if (isUtf8(from, from + length)) {
      byte(0x22)
      printable(from, from + length, width)
      put('" ')
    } else {
      put('0x')
      hexDigits(from, length, width)
      byte(0x20)
    }
  }
  decimal(length)
  put(' B')
}

export const ANY_WIDTH: u32 = 0xffffffff

/**
 * Escapes text for a terminal and truncates it with an ellipsis to `width` UTF-16 units, like `printable` and
 * `shortened` in render/common/style.ts. Returns false for invalid UTF-8.
 */
export function printable(from: u32, to: u32, width: u32): bool {
  const last = width - 1
  let at = position()
  let units: u32 = 0
  // The position of the ellipsis, and whether it splits a surrogate pair.
  let cut: u32 = at
  let splitsPair = false
  while (from < to && units <= width) {
    const text = v128.load(from)
    const special = v128.or(i8x16.lt_s(text, i8x16.splat(0x20)), i8x16.eq(text, i8x16.splat(0x7f)))
    let count = min<u32>(ctz(<u32>i8x16.bitmask(special) | 0x10000), to - from)
    const start = at
    if (count > 0) {
      v128.store(at, text)
      at += count
      from += count
    } else {
      const length = utf8Length(from, to)
      if (length == 0) return false
      const code = length == 1 ? <u32>load<u8>(from) : codePoint(from, length)
      if (isUnsafe(code)) {
        at = writeEscape(code, at)
        count = at - start
      } else {
        store<u32>(at, load<u32>(from))
        at += length
        count = length == 4 ? 2 : 1
      }
      from += length
    }
    if (last - units < count) {
      const isSingleByte = count == at - start
      cut = isSingleByte ? start + (last - units) : start
      splitsPair = !isSingleByte && last > units
    }
    units += count
  }
  if (units > width) {
    at = cut
    if (splitsPair) {
      // Half a surrogate pair becomes U+FFFD.
      store<u32>(at, 0xbdbfef)
      at += 3
    }
    store<u32>(at, 0xa680e2)
    at += 3
  }
  moveTo(at)
  return true
}

/** Control, bidirectional and invisible characters; see UNSAFE in render/common/style.ts. */
function isUnsafe(code: u32): bool {
  if (code < 0xa0) return code < 0x20 || code >= 0x7f
  if (code < 0x200b) return code == 0x61c
  return (
    code <= 0x200f ||
    (code >= 0x2028 && code <= 0x202e) ||
    (code >= 0x2060 && code <= 0x2069) ||
    code == 0xfeff ||
    (code >= 0xfff9 && code <= 0xfffb)
  )
}

/** Writes an escape such as `\n`, `\x1b` or `\u202e`, and returns the next output position. */
function writeEscape(code: u32, at: u32): u32 {
  store<u8>(at, 0x5c)
  const letter: u32 = code == 10 ? 0x6e : code == 9 ? 0x74 : code == 13 ? 0x72 : code < 0x100 ? 0x78 : 0x75
  store<u8>(at, letter, 1)
  at += 2
  if (letter != 0x78 && letter != 0x75) return at
  for (let shift: i32 = letter == 0x78 ? 4 : 12; shift >= 0; shift -= 4) {
    const digit = (code >>> shift) & 15
    store<u8>(at++, digit < 10 ? 0x30 + digit : 0x57 + digit)
  }
  return at
}

/** Writes `length` bytes in hexadecimal, truncated to `width` characters including an ellipsis. */
function hexDigits(from: u32, length: u32, width: u32): void {
  const fits = <u64>length * 2 <= <u64>width
  const digits = fits ? length * 2 : width - 1
  let at = position()
  moveTo(at + digits)
  while (at < position()) {
    v128.store(at, digitsOf(load<u64>(from)))
    from += 8
    at += 16
  }
  if (fits) return
  store<u32>(position(), 0xa680e2)
  moveTo(position() + 3)
}
