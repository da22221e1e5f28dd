/*
 * The kernel: walks the records of a transaction log, one call per chunk.
 *
 *   record  = crc:long len:int payload:byte[len] 'B'          FileTxnLog.append, Util.readTxnBytes
 *   payload = TxnHeader(32) body [digest(12)]                  SerializeUtils.deserializeTxn
 *
 * The read buffer is in this module's memory, so nothing is copied. Each record that a server would accept gets two
 * words in the table: its start and its payload length. Framing stops at the first invalid record, with the reason in
 * stopKind and the position in stopAt. The checks run in the server's order: length, completeness, end marker,
 * checksum, body.
 *
 * Its oracle is test/helpers/oracles/kernels/log.ts.
 */
import { bodyKind } from './body'
import { adler32, endOfNonZero, search } from './scan'

export { find, needleAt } from './find'
export { errorNamesAt, prefixAt, setPrefix } from './jsonl'
export { linesAt, lineStop, secondTextAt, setSecond, writeLines } from './lines'
export { setTextStyle } from './text-style'
export { adler32, endOfNonZero, search }

/** Stop kinds; ../stop.ts has the same list. */
const NEED_MORE: u32 = 0
const TABLE_FULL: u32 = 1
const ZERO_LENGTH: u32 = 2
const BAD_LENGTH: u32 = 3
const BAD_END_MARK: u32 = 4
const BAD_CHECKSUM: u32 = 5

export let stopKind: u32 = 0
export let stopAt: u32 = 0

/** Grows the memory to at least `bytes`. Returns false if that fails. */
export function reserve(bytes: u32): bool {
  // Vector loads read up to 32 bytes past the last used byte.
  const pages = <i32>((<u64>bytes + 32 + 0xffff) >> 16) - memory.size()
  return pages <= 0 || memory.grow(pages) >= 0
}

/** The first row in [row, count) whose zxid is not the previous one plus 1, or `count`. `row` must be above 0. */
export function oddStep(table: u32, row: u32, count: u32): u32 {
  if (row >= count) return count
  let before = zxidOf(table, row - 1)
  for (; row < count; row++) {
    const zxid = zxidOf(table, row)
    // A carry into the epoch is not a regular step.
    if (zxid != before + 1 || <u32>zxid == 0) return row
    before = zxid
  }
  return count
}

// @ts-ignore: decorator
@inline
function zxidOf(table: u32, row: u32): u64 {
  return bswap<u64>(load<u64>(load<u32>(table + (row << 3)), 24))
}

/**
 * Walks the records in [from, to). A payload longer than `limit` is an unreasonable length. Fills at most `capacity`
 * rows at `table` and returns how many.
 */
export function frame(from: u32, to: u32, limit: u32, table: u32, capacity: u32): u32 {
  let at = from
  let rows: u32 = 0
  let kind = TABLE_FULL
  while (rows < capacity) {
    if (to - at < 12) {
      kind = NEED_MORE
      break
    }
    const length = bswap<u32>(load<u32>(at, 8))
    if (length == 0) {
      kind = ZERO_LENGTH
      break
    }
    if (length > limit) {
      kind = BAD_LENGTH
      break
    }
    // Computed in 64 bits, because the sum may exceed the address space.
    if (<u64>at + 13 + length > <u64>to) {
      kind = NEED_MORE
      break
    }
    const payload = at + 12
    if (load<u8>(payload + length) != 0x42) {
      kind = BAD_END_MARK
      break
    }
    if (bswap<u64>(load<u64>(at)) != <u64>adler32(payload, length, 1)) {
      kind = BAD_CHECKSUM
      break
    }
    const body = bodyKind(payload, length, limit)
    if (body != 0) {
      kind = body
      break
    }
    store<u32>(table + (rows << 3), at)
    store<u32>(table + (rows << 3), length, 4)
    rows++
    at = payload + length + 1
  }
  stopKind = kind
  stopAt = at
  return rows
}
