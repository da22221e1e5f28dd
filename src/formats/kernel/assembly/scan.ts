/*
 * Computes Adler-32 with SIMD, and searches for records after the framing is lost.
 *
 * Each step takes 32 bytes. Adjacent bytes are summed into 16-bit pairs. Once per block, the pairs are weighted by 32,
 * 30 … 2, and the second byte of each pair is subtracted once. The sum before a step counts 32 times for that step.
 * With blocks of 1,024 bytes, no two pair sums together exceed 32,767, and nothing else exceeds 2^32.
 */
const MODULUS: u32 = 65521
const BLOCK: u32 = 32 << 5
const ONES = i16x8.splat(1)
/** A mask of 32 zero bytes and 32 bytes of ones. Loaded at offset 32 - n, it clears the first n bytes of a step. */
const MASK: usize = memory.data<u8>([
  0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255, 255, 255,
  255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255,
  255, 255, 255, 255,
])

/**
 * The Adler-32 of `length` bytes at `at`, continuing from `start` (initially 1). Reads up to 31 bytes before the range
 * and 32 after it.
 */
export function adler32(at: u32, length: u32, start: u32): u32 {
  if (length == 0) return start
  let a = start & 0xffff
  let b = start >>> 16
  const end = at + length
  // Only the first step is partial, because leading zeros change neither sum.
  const paddingBytes = (0 - length) & 31
  let step = at - paddingBytes
  let x = v128.and(v128.load(step), v128.load(MASK + 32 - paddingBytes))
  let y = v128.and(v128.load(step, 16), v128.load(MASK + 48 - paddingBytes))
  do {
    const stop = min<u32>(step + BLOCK, end)
    // The 16-bit pair sums of x and of y, and the sum of their raw words modulo 2^16.
    let pairs0 = i16x8.splat(0)
    let pairs1 = i16x8.splat(0)
    let words = i16x8.splat(0)
    let carried = i32x4.splat(0)
    do {
      const pair0 = i16x8.extadd_pairwise_i8x16_u(x)
      const pair1 = i16x8.extadd_pairwise_i8x16_u(y)
      carried = i32x4.add(carried, i32x4.dot_i16x8_s(i16x8.add(pairs0, pairs1), ONES))
      pairs0 = i16x8.add(pairs0, pair0)
      pairs1 = i16x8.add(pairs1, pair1)
      words = i16x8.add(words, i16x8.add(x, y))
      step += 32
      x = v128.load(step)
      y = v128.load(step, 16)
    } while (step < stop)
    const pairs = i16x8.add(pairs0, pairs1)
    const plain = i32x4.dot_i16x8_s(pairs, ONES)
    // words - pairs is 255 times the second byte of each pair, and 255 * -257 = 1 modulo 2^16.
    const secondBytes = i16x8.mul(i16x8.sub(words, pairs), i16x8.splat(-257))
    const weighted = i32x4.sub(
      i32x4.add(
        i32x4.dot_i16x8_s(pairs0, i16x8(32, 30, 28, 26, 24, 22, 20, 18)),
        i32x4.dot_i16x8_s(pairs1, i16x8(16, 14, 12, 10, 8, 6, 4, 2)),
      ),
      i32x4.dot_i16x8_s(secondBytes, ONES),
    )
    // Reduces both sums together, to two lanes each and then to one.
    const all = i32x4.add(i32x4.shl(carried, 5), weighted)
    const halves = i32x4.add(
      v128.shuffle<u32>(plain, all, 0, 1, 4, 5),
      v128.shuffle<u32>(plain, all, 2, 3, 6, 7),
    )
    const sums = i32x4.add(halves, v128.shuffle<u32>(halves, halves, 1, 0, 3, 2))
    b = (b + a * (stop - at) + <u32>i32x4.extract_lane(sums, 2)) % MODULUS
    a = (a + <u32>i32x4.extract_lane(sums, 0)) % MODULUS
    at = stop
  } while (at < end)
  return (b << 16) | a
}

/**
 * The first position in [from, to - 12) where a record could start, or `to`. It must have four zero bytes (the upper
 * half of the checksum), a nonzero lower half, a length from 32 to `limit`, and an end marker if that falls before
 * `to`.
 */
export function search(from: u32, to: u32, limit: u32): u32 {
  let at = from
  while (at + 12 <= to) {
    if (at + 32 <= to) {
      // A record cannot start in 16 bytes that contain no zero.
      const zeros = i8x16.bitmask(i8x16.eq(v128.load(at), i8x16.splat(0)))
      if (zeros == 0) {
        at += 16
        continue
      }
      // Bit i is set if bytes i..i+3 are zero. The window extends 3 bytes into the next 16.
      const more = i8x16.bitmask(i8x16.eq(v128.load(at, 16), i8x16.splat(0)))
      const both = <u32>zeros | (<u32>more << 16)
      const runs = both & (both >>> 1) & (both >>> 2) & (both >>> 3) & 0xffff
      if (runs == 0) {
        at += 16
        continue
      }
      if (runs != 0xffff) at += ctz(runs)
      else if (v128.any_true(v128.load(at, 16)) == false && at + 64 <= to) {
        // Inside padding, a record can start only in the last 11 of these zeros.
        at += 16
        continue
      }
      if (at + 12 > to) return to
    }
    if (load<u32>(at) == 0 && load<u32>(at, 4) != 0) {
      const length = bswap<u32>(load<u32>(at, 8))
      if (length >= 32 && length <= limit) {
        if (<u64>at + 12 + length >= <u64>to || load<u8>(at + 12 + length) == 0x42) return at
      }
    }
    at++
  }
  return to
}

/** The position after the last nonzero byte in [from, to), or `from` if all are zero. */
export function endOfNonZero(from: u32, to: u32): u32 {
  let end = to
  while (end - from >= 16 && !v128.any_true(v128.load(end - 16))) end -= 16
  while (end > from && load<u8>(end - 1) == 0) end--
  return end
}
