/* UTF-8 validation. */

/** Length of the well-formed UTF-8 character at `at`, or 0. */
export function utf8Length(at: u32, to: u32): u32 {
  const first = <u32>load<u8>(at)
  if (first < 0x80) return 1
  if (first < 0xc2 || first > 0xf4) return 0
  const length: u32 = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4
  if (to - at < length) return 0
  const second = <u32>load<u8>(at, 1)
  // Reject overlong forms, surrogates and code points above U+10FFFF.
  const minSecond: u32 = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80
  const maxSecond: u32 = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf
  if (second < minSecond || second > maxSecond) return 0
  for (let i: u32 = 2; i < length; i++) if ((load<u8>(at + i) & 0xc0) != 0x80) return 0
  return length
}

/** Whether the entire range is well-formed UTF-8. */
export function isUtf8(from: u32, to: u32): bool {
  while (from < to) {
    // A branch, unlike a computed step, keeps each load independent of the previous one.
    while (to - from > 16 && i8x16.bitmask(v128.load(from)) == 0) from += 16
    const plain = min<u32>(ctz(<u32>i8x16.bitmask(v128.load(from)) | 0x10000), to - from)
    from += plain
    if (plain == 16 || from == to) continue
    const length = utf8Length(from, to)
    if (length == 0) return false
    from += length
  }
  return true
}

export function codePoint(at: u32, length: u32): u32 {
  const first = <u32>load<u8>(at)
  const second = <u32>load<u8>(at, 1) & 0x3f
  if (length == 2) return ((first & 0x1f) << 6) | second
  // No four-byte character is unsafe, so its exact value is not needed.
  return length == 3 ? ((first & 0x0f) << 12) | (second << 6) | (<u32>load<u8>(at, 2) & 0x3f) : 0x10000
}
