/*
 * Output primitives for the line writers (jsonl.ts, toolkit.ts). Each may write up to 32 bytes past its output and read
 * as far past its input.
 */

/** Where the next byte goes. */
let out: u32 = 0

// @ts-ignore: decorator
@inline
export function position(): u32 {
  return out
}

// @ts-ignore: decorator
@inline
export function moveTo(at: u32): void {
  out = at
}

/** Writes an ASCII literal by narrowing 16 UTF-16 units per step. */
export function put(text: string): void {
  let from = <u32>changetype<usize>(text)
  let at = out
  out = at + text.length
  do {
    v128.store(at, i8x16.narrow_i16x8_u(v128.load(from), v128.load(from, 16)))
    from += 32
    at += 16
  } while (at < out)
}

// @ts-ignore: decorator
@inline
export function byte(value: u32): void {
  store<u8>(out++, value)
}

export function copy(from: u32, length: u32): void {
  let at = out
  out = at + length
  while (at < out) {
    v128.store(at, v128.load(from))
    from += 16
    at += 16
  }
}

export function decimal(value: i64): void {
  let rest = <u64>value
  if (value < 0) {
    byte(0x2d)
    rest = -rest
  }
  let digits: u32 = 1
  let power: u64 = 10
  while (digits < 19 && rest >= power) {
    digits++
    power *= 10
  }
  let at = out + digits
  out = at
  while (rest > 0xffffffff) {
    store<u8>(--at, 0x30 + <u32>(rest % 10))
    rest /= 10
  }
  let small = <u32>rest
  do {
    store<u8>(--at, 0x30 + (small % 10))
    small /= 10
  } while (small > 0)
}

/** Writes hexadecimal without leading zeros. */
export function hex(value: u64): void {
  const digits = value == 0 ? 1 : 16 - (<u32>clz(value) >>> 2)
  v128.store(out, digitsOf(bswap<u64>(value << <u64>((16 - digits) << 2))))
  out += digits
}

/** Two hexadecimal digits for each of eight bytes, the lowest first. */
// @ts-ignore: decorator
@inline
export function digitsOf(value: u64): v128 {
  const bytes = i64x2.splat(value)
  const mask = i8x16.splat(15)
  const high = v128.and(i8x16.shr_u(bytes, 4), mask)
  const low = v128.and(bytes, mask)
  const nibbles = i8x16.shuffle(high, low, 0, 16, 1, 17, 2, 18, 3, 19, 4, 20, 5, 21, 6, 22, 7, 23)
  // 0123456789abcdef
  const letters = i8x16(48, 49, 50, 51, 52, 53, 54, 55, 56, 57, 97, 98, 99, 100, 101, 102)
  return i8x16.swizzle(letters, nibbles)
}

/** Writes exactly three digits. */
export function milliseconds(value: u32): void {
  store<u8>(out, 0x30 + value / 100)
  store<u8>(out, 0x30 + ((value / 10) % 10), 1)
  store<u8>(out, 0x30 + (value % 10), 2)
  out += 3
}
