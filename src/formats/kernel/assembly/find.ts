/* Searches for a short byte string. */

/** The longest needle. */
const NEEDLE_BYTES: u32 = 1024
const needle: usize = memory.data(1024)

/** The address of the needle buffer, which is NEEDLE_BYTES long. */
export function needleAt(): usize {
  return needle
}

/**
 * Returns the first occurrence of the needle (`length` bytes, at least 2) in [from, to), or `to`. It tests 16 positions
 * at once by the needle's last and fourth bytes. For a length-prefixed string, the fourth byte is the length, which
 * rules out most candidates.
 */
export function find(from: u32, to: u32, length: u32): u32 {
  if (length > NEEDLE_BYTES || to - from < length) return to
  const second = min<u32>(3, length - 2)
  const probe = i8x16.splat(load<i8>(needle + second))
  const last = i8x16.splat(load<i8>(needle + length - 1))
  const end = to - length
  for (let at = from; at <= end; at += 16) {
    let candidates = i8x16.bitmask(
      v128.and(i8x16.eq(v128.load(at + second), probe), i8x16.eq(v128.load(at + length - 1), last)),
    )
    while (candidates != 0) {
      const candidate = at + ctz(candidates)
      // The last vector extends past the end.
      if (candidate > end) return to
      if (memory.compare(candidate, needle, length) == 0) return candidate
      candidates &= candidates - 1
    }
  }
  return to
}
