/*
 * Formats many records per call directly from their bytes, which makes a dump as fast as reading.
 *
 * Only ordinary records are handled here. At a malformed path, an out-of-range time, an unknown type or a line larger
 * than the output buffer, the writer stops and the caller uses the slow, complete implementation (render/log/). It
 * also stops at the first record of each new second, whose text the caller supplies.
 */
import { csvLine } from './csv'
import { setRawCsv } from './csv-field'
import { jsonLine } from './jsonl'
import { moveTo, position } from './output'
import { textLine } from './text'
import { reserveLine } from './text-style'
import { toolkitLine } from './toolkit'

/** Why the writer stopped; ../lines.ts has the same list. */
const DONE: u32 = 0
const FULL: u32 = 1
const NEW_SECOND: u32 = 2
const IRREGULAR: u32 = 3

/** ../lines.ts has the same list. */
const JSONL: u32 = 0
const TOOLKIT: u32 = 1
const TEXT: u32 = 2
const RAW_CSV: u32 = 4

const MULTI: i32 = 14
/** Milliseconds from 1970 to the end of the year 9999. */
const LAST_MS: i64 = 253402300799999

/** The maximum size of a record or multi operation, excluding its strings and the first part of the line. */
const OVERHEAD: u64 = 512
const FIRST_PART: u64 = 32768

export let lineStop: u32 = 0

/** The formatted text of the current second, and its value. */
const SECOND_BYTES: u32 = 128
const secondText: usize = memory.data(128)
let secondLength: u32 = 0
let second: i64 = i64.MIN_VALUE

export function secondTextAt(): usize {
  return secondText
}

/** Records that the text at secondTextAt() is the formatted time of `value`, in seconds since 1970. */
export function setSecond(value: f64, length: u32): void {
  second = <i64>value
  secondLength = min(length, SECOND_BYTES)
}

export function linesAt(): u32 {
  return position()
}

/**
 * Writes rows [row, count) of `table` as lines into [from, to) and returns the first unwritten row. `lineStop` gives
 * the reason and `linesAt` the end of the text. `base` converts an index to a file offset. A `data` of 0 omits values;
 * in the text format, it is the number of characters shown.
 */
export function writeLines(
  format: u32,
  table: u32,
  row: u32,
  count: u32,
  base: f64,
  data: u32,
  from: u32,
  to: u32,
): u32 {
  moveTo(from)
  setRawCsv(format == RAW_CSV)
  while (row < count) {
    const record = load<u32>(table + (row << 3))
    const length = load<u32>(table + (row << 3), 4)
    if (!reserveLine(maxLineBytes(record, length), to)) {
      lineStop = FULL
      return row
    }
    const time = bswap<i64>(load<i64>(record, 32))
    if (time <= 0 || time > LAST_MS) {
      lineStop = IRREGULAR
      return row
    }
    if (time / 1000 != second) {
      lineStop = NEW_SECOND
      return row
    }
    const start = position()
    const ms = <u32>(time - second * 1000)
    const ok =
      format == JSONL
        ? jsonLine(record, length, <i64>base, data != 0, <u32>secondText, secondLength, ms)
        : format == TOOLKIT
          ? toolkitLine(record, length, <u32>secondText, secondLength, ms)
          : format == TEXT
            ? textLine(record, length, data, <u32>secondText, secondLength, ms)
            : csvLine(record, length, <i64>base, data != 0, <u32>secondText, secondLength, ms)
    if (!ok) {
      moveTo(start)
      lineStop = IRREGULAR
      return row
    }
    row++
  }
  lineStop = DONE
  return row
}

/** Escaping expands a byte to at most six bytes. */
function maxLineBytes(record: u32, length: u32): u64 {
  let pieces: u64 = 1
  if (<i32>bswap<u32>(load<u32>(record, 40)) == MULTI && length >= 36) {
    const count = <i32>bswap<u32>(load<u32>(record, 44))
    // An operation takes at least 8 bytes.
    if (count > 0) pieces += min<u64>(count, length >>> 3)
  }
  return <u64>length * 6 + pieces * OVERHEAD + FIRST_PART
}
