/* Formats bytes as ZooKeeper's Java tools print them. */
import { moveTo, position } from './output'
import { utf8Length } from './utf8'

/**
 * Reproduces Java's `new String(bytes, UTF_8)`. Malformed input becomes U+FFFD by Java's rules, which can consume more
 * bytes per replacement than WHATWG's (sun.nio.cs.UTF_8, malformedN).
 */
export function javaText(from: u32, to: u32): void {
  let at = position()
  while (from < to) {
    const text = v128.load(from)
    v128.store(at, text)
    const plain = min<u32>(ctz(<u32>i8x16.bitmask(text) | 0x10000), to - from)
    at += plain
    from += plain
    if (plain == 16) continue
    // A byte that does not start a multibyte sequence is copied, or replaced with one U+FFFD. A branch per byte would
    // be mispredicted half of the time in binary data.
    const leads = i8x16.ge_u(text, i8x16.splat(<i8>0xc0))
    const continued = i8x16.lt_s(v128.load(from - plain + 1), i8x16.splat(-64))
    const single = ctz(<u32>i8x16.bitmask(v128.and(leads, continued)) | 0x10000)
    for (const stop = min<u32>(from - plain + single, to); from < stop; from++) {
      const value = <u32>load<u8>(from)
      const high = value >>> 7
      store<u32>(at, value ^ ((value ^ 0xbdbfef) & (0 - high)))
      at += 1 + 2 * high
    }
    if (single == 16) continue
    while (from < to && load<u8>(from) >= 0xc0) {
      const length = utf8Length(from, to)
      if (length == 0) {
        store<u32>(at, 0xbdbfef)
        at += 3
        from += malformed(from, to)
        break
      }
      store<u32>(at, load<u32>(from))
      at += length
      from += length
    }
  }
  moveTo(at)
}

/** The number of bytes that Java replaces with one U+FFFD. */
function malformed(at: u32, to: u32): u32 {
  const first = <u32>load<u8>(at)
  const left = to - at
  if (first >= 0xe0 && first < 0xf0) {
    if (left < 2) return 1
    const second = <u32>load<u8>(at, 1)
    if ((first == 0xe0 && (second & 0xe0) == 0x80) || (second & 0xc0) != 0x80) return 1
    if (left < 3) return 2
    // An encoded surrogate becomes a single replacement.
    return (load<u8>(at, 2) & 0xc0) != 0x80 ? 2 : 3
  }
  if (first >= 0xf0 && first < 0xf8) {
    if (left < 2) return 1
    const second = <u32>load<u8>(at, 1)
    const bad =
      first > 0xf4 ||
      (first == 0xf0 && (second < 0x90 || second > 0xbf)) ||
      (first == 0xf4 && (second & 0xf0) != 0x80) ||
      (second & 0xc0) != 0x80
    if (bad) return 1
    if (left < 3 || (load<u8>(at, 2) & 0xc0) != 0x80) return 2
    return left < 4 || (load<u8>(at, 3) & 0xc0) != 0x80 ? 3 : 4
  }
  return 1
}
