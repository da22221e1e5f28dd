/*
 * CRC-32 (IEEE, as java.util.zip.CRC32), sixteen bytes a step by sixteen tables (slicing). A state is the inverted register:
 * it starts with 0xffffffff and the value is its complement, so that a checksum can go on from any state that was kept.
 */
const POLYNOMIAL: u32 = 0xedb88320
export const CRC_START: u32 = 0xffffffff

const TABLES = memory.data(16 * 1024, 16)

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

/** The state after `length` more bytes. */
export function crc32(state: u32, at: u32, length: u32): u32 {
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
