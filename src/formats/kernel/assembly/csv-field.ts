/* Fields of CSV (RFC 4180). */
import { base64 } from './base64'
import { byte, copy, moveTo, position, put } from './output'
import { isUtf8 } from './utf8'

/** The seven bytes of "base64:" as a little-endian number. */
const BASE64_PREFIX: u64 = 0x3a343665736162

let raw: bool = false

export function setRawCsv(value: bool): void {
  raw = value
}

/** Whether text gets a leading apostrophe. render/common/csv.ts has the same rule. */
function needsEscape(from: u32, to: u32): bool {
  if (from == to) return false
  if (load<u8>(from) == 0x27) return true
  if (to - from >= 7 && (load<u64>(from) << 8) >>> 8 == BASE64_PREFIX) return true
  while (from + 1 < to && load<u8>(from) == 0x20) from++
  const first: u32 = load<u8>(from)
  if (first == 0x09 || first == 0x0a || first == 0x0d) return true
  // In UTF-8, the full-width form of a sign is EF BC and then its ASCII code plus 0x60.
  const sign: u32 = to - from >= 3 && load<u16>(from) == 0xbcef ? <u32>load<u8>(from, 2) - 0x60 : first
  return sign == 0x3d || sign == 0x2b || sign == 0x2d || sign == 0x40
}

/** Writes a CSV field (RFC 4180), quoted if it contains a quote, comma or line break. */
export function csvText(from: u32, to: u32): void {
  const escaped = !raw && needsEscape(from, to)
  let quoted = false
  for (let at = from; at < to && !quoted; at += 16) {
    const text = v128.load(at)
    const special = v128.or(
      v128.or(i8x16.eq(text, i8x16.splat(0x22)), i8x16.eq(text, i8x16.splat(0x2c))),
      v128.or(i8x16.eq(text, i8x16.splat(0x0a)), i8x16.eq(text, i8x16.splat(0x0d))),
    )
    quoted = ctz(<u32>i8x16.bitmask(special) | 0x10000) < min<u32>(16, to - at)
  }
  if (!quoted) {
    if (escaped) byte(0x27)
    copy(from, to - from)
    return
  }
  let at = position()
  store<u8>(at++, 0x22)
  if (escaped) store<u8>(at++, 0x27)
  while (from < to) {
    const text = v128.load(from)
    v128.store(at, text)
    const plain = min<u32>(ctz(<u32>i8x16.bitmask(i8x16.eq(text, i8x16.splat(0x22))) | 0x10000), to - from)
    at += plain
    from += plain
    if (plain == 16 || from == to) continue
    store<u16>(at, 0x2222)
    at += 2
    from++
  }
  store<u8>(at, 0x22)
  moveTo(at + 1)
}

/** Writes a value as text or base64. A negative length means null. */
export function csvValue(from: u32, length: i32): void {
  if (length < 0) return
  if (isUtf8(from, from + length)) {
    csvText(from, from + length)
    return
  }
  put('base64:')
  base64(from, from + length)
}

/** Quotes the JSON written since `start` as a CSV field. Only an empty list has no quotes and stays unchanged. */
export function csvQuoted(start: u32): void {
  let quotes: u32 = 0
  for (let at = start; at < position(); at += 16) {
    const bits = <u32>i8x16.bitmask(i8x16.eq(v128.load(at), i8x16.splat(0x22)))
    quotes += popcnt(bits & ((1 << min<u32>(16, position() - at)) - 1))
  }
  if (quotes == 0) return
  let from = position()
  let to = position() + quotes + 2
  moveTo(to)
  store<u8>(--to, 0x22)
  while (from > start) {
    const value = load<u8>(--from)
    store<u8>(--to, value)
    if (value == 0x22) store<u8>(--to, value)
  }
  store<u8>(start, 0x22)
}
