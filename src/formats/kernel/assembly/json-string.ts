/* Formats bytes as a JSON string. */
import { moveTo, position } from './output'
import { utf8Length } from './utf8'

/**
 * Writes a JSON string's content, escaped as in render/common/json.ts. Writes nothing and returns false for invalid
 * UTF-8.
 */
export function jsonString(from: u32, to: u32): bool {
  let at = position()
  while (from < to) {
    const text = v128.load(from)
    v128.store(at, text)
    // The comparison is signed, so it also matches bytes from 0x80.
    const special = v128.or(
      i8x16.lt_s(text, i8x16.splat(0x20)),
      v128.or(
        i8x16.eq(text, i8x16.splat(0x7f)),
        v128.or(i8x16.eq(text, i8x16.splat(0x22)), i8x16.eq(text, i8x16.splat(0x5c))),
      ),
    )
    const bits = <u32>i8x16.bitmask(special) | 0x10000
    const plain = min<u32>(ctz(bits), to - from)
    at += plain
    from += plain
    if (plain == 16 || from == to) continue
    const value = <u32>load<u8>(from)
    if (value >= 0x80) {
      const length = utf8Length(from, to)
      if (length == 0) return false
      at = multibyte(from, length, at)
      from += length
    } else {
      at = escaped(value, at)
      from++
    }
  }
  moveTo(at)
  return true
}

/** Copies a multibyte character, but escapes C1 controls and the two line separators. */
// @ts-ignore: decorator
@inline
function multibyte(from: u32, length: u32, at: u32): u32 {
  const bytes = load<u32>(from)
  if ((bytes & 0xe0ff) == 0x80c2) return escaped((bytes >>> 8) & 0xff, at)
  if ((bytes & 0xfeffff) == 0xa880e2) {
    store<u32>(at, 0x3032755c)
    store<u16>(at, (bytes & 0x10000) != 0 ? 0x3932 : 0x3832, 4)
    return at + 6
  }
  store<u32>(at, bytes)
  return at + length
}

/** Writes a quote, backslash or control; returns where the next byte goes. */
function escaped(value: u32, at: u32): u32 {
  store<u8>(at, 0x5c)
  let letter: u32 = 0
  if (value == 0x22 || value == 0x5c) letter = value
  else if (value == 8) letter = 0x62
  else if (value == 9) letter = 0x74
  else if (value == 10) letter = 0x6e
  else if (value == 12) letter = 0x66
  else if (value == 13) letter = 0x72
  if (letter != 0) {
    store<u8>(at, letter, 1)
    return at + 2
  }
  store<u8>(at, 0x75, 1)
  store<u16>(at, 0x3030, 2)
  const low = value & 15
  store<u8>(at, 0x30 + (value >>> 4), 4)
  store<u8>(at, low < 10 ? 0x30 + low : 0x57 + low, 5)
  return at + 6
}
