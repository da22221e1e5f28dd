/*
 * CRC-32 (IEEE, as in java.util.zip.CRC32) using slicing-by-16. A state is the inverted register: it starts at
 * 0xffffffff and the checksum is its complement, so a computation can resume from any saved state.
 *
 * WebAssembly has no carry-less multiplication, so long inputs are first reduced using only XOR (as in Sam Russell's
 * "Chorba", 2024). The polynomial divides x^58 + the sum of x^(58 - d) for d = 16, 17, 21, 34, 44, 48, 50, 52, 57, 58.
 * It therefore also divides the eighth power of that multiple, which has the same terms in bytes. A byte can thus be
 * dropped after it is XORed into the bytes at those distances after it. Of all such multiples with distances from 16 to
 * 64, this one needs the fewest instructions.
 */
const POLYNOMIAL: u32 = 0xedb88320
export const CRC_START: u32 = 0xffffffff

const TABLES = memory.data(16 * 1024, 16)
/** The size to which a long input is reduced. */
const REMAINDER_BYTES: u32 = 64
const REMAINDER = memory.data(64 + 32, 16)
const LONG_BYTES: u32 = 112

/** Must be called before the first checksum. */
export function makeCrcTables(): void {
  for (let n: u32 = 0; n < 256; n++) {
    let state = n
    for (let bit = 0; bit < 8; bit++) state = state & 1 ? (state >>> 1) ^ POLYNOMIAL : state >>> 1
    store<u32>(n << 2, state, TABLES)
  }
  // Each table is the previous one advanced by a zero byte.
  for (let at: u32 = 0; at < 15 * 1024; at += 4) store<u32>(at, crc32Byte(load<u32>(at, TABLES), 0), TABLES + 1024)
}

/**
 * The contribution of the last four bytes of a step. Each position has its own function, because a constant table
 * offset costs no addition.
 */
// @ts-ignore: decorator
@inline
function before0(word: u32): u32 {
  const low = load<u32>((word << 2) & 1020, TABLES + 3 * 1024) ^ load<u32>((word >>> 6) & 1020, TABLES + 2 * 1024)
  return low ^ (load<u32>((word >>> 14) & 1020, TABLES + 1 * 1024) ^ load<u32>((word >>> 24) << 2, TABLES))
}

/** The contribution of four bytes that are followed by 4 more. */
// @ts-ignore: decorator
@inline
function before4(word: u32): u32 {
  const low = load<u32>((word << 2) & 1020, TABLES + 7 * 1024) ^ load<u32>((word >>> 6) & 1020, TABLES + 6 * 1024)
  return low ^ (load<u32>((word >>> 14) & 1020, TABLES + 5 * 1024) ^ load<u32>((word >>> 24) << 2, TABLES + 4 * 1024))
}

/** The contribution of four bytes that are followed by 8 more. */
// @ts-ignore: decorator
@inline
function before8(word: u32): u32 {
  const low = load<u32>((word << 2) & 1020, TABLES + 11 * 1024) ^ load<u32>((word >>> 6) & 1020, TABLES + 10 * 1024)
  return low ^ (load<u32>((word >>> 14) & 1020, TABLES + 9 * 1024) ^ load<u32>((word >>> 24) << 2, TABLES + 8 * 1024))
}

/** The contribution of four bytes that are followed by 12 more. */
// @ts-ignore: decorator
@inline
function before12(word: u32): u32 {
  const low = load<u32>((word << 2) & 1020, TABLES + 15 * 1024) ^ load<u32>((word >>> 6) & 1020, TABLES + 14 * 1024)
  return low ^ (load<u32>((word >>> 14) & 1020, TABLES + 13 * 1024) ^ load<u32>((word >>> 24) << 2, TABLES + 12 * 1024))
}

/** The contribution of dropped bytes to the next 16. `q1` is the most recent vector and `q4` the oldest. */
// @ts-ignore: decorator
@inline
function foldedTerms(q1: v128, q2: v128, q3: v128, q4: v128): v128 {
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

/** Writes REMAINDER_BYTES + length % 16 bytes to REMAINDER whose CRC from state 0 equals the input's from `state`. */
function reduceInput(state: u32, at: u32, length: u32): void {
  const zero = i32x4.splat(0)
  const end = at + (length & ~15) - REMAINDER_BYTES
  let q1 = v128.xor(v128.load(at), i32x4.replace_lane(zero, 0, state))
  let q2 = zero
  let q3 = zero
  let q4 = zero
  for (at += 16; at != end; at += 16) {
    const next = v128.xor(v128.load(at), foldedTerms(q1, q2, q3, q4))
    q4 = q3
    q3 = q2
    q2 = q1
    q1 = next
  }
  v128.store(REMAINDER, v128.xor(v128.load(at), foldedTerms(q1, q2, q3, q4)))
  v128.store(REMAINDER, v128.xor(v128.load(at, 16), foldedTerms(zero, q1, q2, q3)), 16)
  v128.store(REMAINDER, v128.xor(v128.load(at, 32), foldedTerms(zero, zero, q1, q2)), 32)
  v128.store(REMAINDER, v128.xor(v128.load(at, 48), foldedTerms(zero, zero, zero, q1)), 48)
  v128.store(REMAINDER, v128.load(at, 64), 64)
}

/** Returns the state after `length` more bytes. Reads up to 16 bytes past them. */
export function crc32(state: u32, at: u32, length: u32): u32 {
  if (length >= LONG_BYTES) {
    reduceInput(state, at, length)
    state = 0
    at = <u32>REMAINDER
    length = REMAINDER_BYTES + (length & 15)
  }
  for (const end = at + (length & ~15); at != end; at += 16) {
    // The terms that do not depend on the previous step come first.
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
  // The last 0 to 3 bytes are shifted to the end of a word, where leading zeros add nothing. Reading past them is safe.
  const bits = (length & 3) << 3
  return (state >>> bits) ^ before0(<u32>(<u64>(load<u32>(at) ^ state) << (32 - bits)))
}

// @ts-ignore: decorator
@inline
export function crc32Byte(state: u32, byte: u32): u32 {
  return (state >>> 8) ^ load<u32>(((state ^ byte) & 0xff) << 2, TABLES)
}

/**
 * Advances the `difference` of two states over `length` common bytes. The register is linear, so their values do not
 * matter: this multiplies by x^(8 length) modulo the polynomial.
 */
export function advanceDifference(difference: u32, length: u32): u32 {
  // `power` is x^(8 * 2^k), squared at each step. Polynomials are reflected, so x^0 is the highest bit.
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
