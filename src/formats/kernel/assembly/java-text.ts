/* Bytes as the tools of ZooKeeper print them. */
import { moveTo, position } from './output'
import { utf8Length } from './utf8'

/**
 * Text as Java's `new String(bytes, UTF_8)` and its output again: what is malformed becomes U+FFFD by its rules, which
 * take more bytes for one replacement than WHATWG's (sun.nio.cs.UTF_8, malformedN).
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
    // other text and binary data go on like this: byte by byte until there were 16 plain ones
    let stop = min<u32>(from + 16, to)
    while (from < stop) {
      const value = <u32>load<u8>(from)
      if (value < 0x80) {
        store<u8>(at++, value)
        from++
        continue
      }
      const length = utf8Length(from, to)
      if (length > 0) {
        store<u32>(at, load<u32>(from))
        at += length
        from += length
      } else {
        store<u32>(at, 0xbdbfef)
        at += 3
        from += malformed(from, to)
      }
      stop = min<u32>(from + 16, to)
    }
  }
  moveTo(at)
}

/** Bytes that Java replaces by one U+FFFD. */
function malformed(at: u32, to: u32): u32 {
  const first = <u32>load<u8>(at)
  const left = to - at
  if (first >= 0xe0 && first < 0xf0) {
    if (left < 2) return 1
    const second = <u32>load<u8>(at, 1)
    if ((first == 0xe0 && (second & 0xe0) == 0x80) || (second & 0xc0) != 0x80) return 1
    if (left < 3) return 2
    // a surrogate is one replacement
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
