/*
 * CRC-32 (IEEE, as java.util.zip.CRC32), sixteen bytes a step by sixteen tables (slicing). A state is the inverted register:
 * it starts with 0xffffffff and the value is its complement, so that a checksum can go on from any state that was kept.
 *
 * WebAssembly has no carry-less multiplication. Long inputs are shortened by exclusive or alone instead (as in Sam Russell's
 * "Chorba", 2024): the polynomial divides x^58 + the sum of x^(58 - d) for d = 16, 17, 21, 34, 44, 48, 50, 52, 57, 58, and so
 * the eighth power of that, which has the same terms in bytes. A byte can therefore be dropped when it is added to the bytes
 * at those distances behind it. Of all such multiples with distances from 16 to 64 this one takes the fewest instructions.
 */
const POLYNOMIAL: u32 = 0xedb88320
export const CRC_START: u32 = 0xffffffff

const TABLES = memory.data(16 * 1024, 16)
/** What a long input is shortened to. */
const REMAINDER_BYTES: u32 = 64
const REMAINDER = memory.data(64 + 32, 16)
const LONG_BYTES: u32 = 112

/** Before the first checksum. */
export function makeCrcTables(): void {
  for (let n: u32 = 0; n < 256; n++) {
    let state = n
    for (let bit = 0; bit < 8; bit++) state = state & 1 ? (state >>> 1) ^ POLYNOMIAL : state >>> 1
    store<u32>(n << 2, state, TABLES)
  }
  // each table is the one before, a byte of zeros later
  for (let at: u32 = 0; at < 15 * 1024; at += 4) store<u32>(at, crc32Byte(load<u32>(at, TABLES), 0), TABLES + 1024)
}

/** What four bytes add to the state when no more follow in the step. A function for each: only as a constant does the table cost no addition. */
// @ts-ignore: decorator
@inline
function before0(word: u32): u32 {
  const low = load<u32>((word << 2) & 1020, TABLES + 3 * 1024) ^ load<u32>((word >>> 6) & 1020, TABLES + 2 * 1024)
  return low ^ (load<u32>((word >>> 14) & 1020, TABLES + 1 * 1024) ^ load<u32>((word >>> 24) << 2, TABLES))
}

/** What four bytes add to the state when 4 more follow in the step. */
// @ts-ignore: decorator
@inline
function before4(word: u32): u32 {
  const low = load<u32>((word << 2) & 1020, TABLES + 7 * 1024) ^ load<u32>((word >>> 6) & 1020, TABLES + 6 * 1024)
  return low ^ (load<u32>((word >>> 14) & 1020, TABLES + 5 * 1024) ^ load<u32>((word >>> 24) << 2, TABLES + 4 * 1024))
}

/** What four bytes add to the state when 8 more follow in the step. */
// @ts-ignore: decorator
@inline
function before8(word: u32): u32 {
  const low = load<u32>((word << 2) & 1020, TABLES + 11 * 1024) ^ load<u32>((word >>> 6) & 1020, TABLES + 10 * 1024)
  return low ^ (load<u32>((word >>> 14) & 1020, TABLES + 9 * 1024) ^ load<u32>((word >>> 24) << 2, TABLES + 8 * 1024))
}

/** What four bytes add to the state when 12 more follow in the step. */
// @ts-ignore: decorator
@inline
function before12(word: u32): u32 {
  const low = load<u32>((word << 2) & 1020, TABLES + 15 * 1024) ^ load<u32>((word >>> 6) & 1020, TABLES + 14 * 1024)
  return low ^ (load<u32>((word >>> 14) & 1020, TABLES + 13 * 1024) ^ load<u32>((word >>> 24) << 2, TABLES + 12 * 1024))
}

/** What the dropped bytes add to the next sixteen; `q1` are the last sixteen of them, `q2` those before. */
// @ts-ignore: decorator
@inline
function dropped(q1: v128, q2: v128, q3: v128, q4: v128): v128 {
  const at17 = i8x16.shuffle(q2, q1, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30)
  const at21 = i8x16.shuffle(q2, q1, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26)
  const at34 = i8x16.shuffle(q3, q2, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29)
  const at44 = i8x16.shuffle(q3, q2, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19)
  const at50 = i8x16.shuffle(q4, q3, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29)
  const at52 = i8x16.shuffle(q4, q3, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27)
  const at57 = i8x16.shuffle(q4, q3, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22)
  const at58 = i8x16.shuffle(q4, q3, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21)
  const far = v128.xor(v128.xor(v128.xor(at50, at52), v128.xor(at57, at58)), v128.xor(q3, v128.xor(at34, at44)))
  return v128.xor(v128.xor(far, q1), v128.xor(at17, at21))
}

/** Leaves REMAINDER_BYTES + length % 16 bytes at REMAINDER that bring a state of zero to where these bring `state`. */
function shorten(state: u32, at: u32, length: u32): void {
  const zero = i32x4.splat(0)
  const end = at + (length & ~15) - REMAINDER_BYTES
  let q1 = v128.xor(v128.load(at), i32x4.replace_lane(zero, 0, state))
  let q2 = zero
  let q3 = zero
  let q4 = zero
  for (at += 16; at != end; at += 16) {
    const next = v128.xor(v128.load(at), dropped(q1, q2, q3, q4))
    q4 = q3
    q3 = q2
    q2 = q1
    q1 = next
  }
  v128.store(REMAINDER, v128.xor(v128.load(at), dropped(q1, q2, q3, q4)))
  v128.store(REMAINDER, v128.xor(v128.load(at, 16), dropped(zero, q1, q2, q3)), 16)
  v128.store(REMAINDER, v128.xor(v128.load(at, 32), dropped(zero, zero, q1, q2)), 32)
  v128.store(REMAINDER, v128.xor(v128.load(at, 48), dropped(zero, zero, zero, q1)), 48)
  v128.store(REMAINDER, v128.load(at, 64), 64)
}

/** The state after `length` more bytes. Reads up to 16 bytes behind them. */
export function crc32(state: u32, at: u32, length: u32): u32 {
  if (length >= LONG_BYTES) {
    shorten(state, at, length)
    state = 0
    at = <u32>REMAINDER
    length = REMAINDER_BYTES + (length & 15)
  }
  for (const end = at + (length & ~15); at != end; at += 16) {
    // what does not wait for the step before comes first
    const rest = before8(load<u32>(at, 4)) ^ before4(load<u32>(at, 8)) ^ before0(load<u32>(at, 12))
    state = rest ^ before12(load<u32>(at) ^ state)
  }
  if (length & 8) {
    state = before0(load<u32>(at, 4)) ^ before4(load<u32>(at) ^ state)
    at += 8
  }
  if (length & 4) {
    state = before0(load<u32>(at) ^ state)
    at += 4
  }
  // up to three bytes as the end of a word: zeros in front add nothing; memory always goes on behind them
  const bits = (length & 3) << 3
  return (state >>> bits) ^ before0(<u32>(<u64>(load<u32>(at) ^ state) << (32 - bits)))
}

// @ts-ignore: decorator
@inline
export function crc32Byte(state: u32, byte: u32): u32 {
  return (state >>> 8) ^ load<u32>(((state ^ byte) & 0xff) << 2, TABLES)
}

/**
 * What `difference` of two states becomes when both go over the same `length` bytes: the register is linear, so the
 * bytes themselves do not matter (multiplication by x^(8 length) modulo the polynomial).
 */
export function carried(difference: u32, length: u32): u32 {
  // x^(8 * 2^k), squared from step to step; polynomials are reflected: x^0 is the highest bit
  let power: u32 = 1 << 23
  let result = difference
  while (length != 0) {
    if (length & 1) result = product(power, result)
    power = product(power, power)
    length >>>= 1
  }
  return result
}

function product(a: u32, b: u32): u32 {
  let sum: u32 = 0
  for (let bit: u32 = 1 << 31; bit != 0; bit >>>= 1) {
    if (a & bit) sum ^= b
    b = b & 1 ? (b >>> 1) ^ POLYNOMIAL : b >>> 1
  }
  return sum
}
