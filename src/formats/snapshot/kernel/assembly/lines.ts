/*
 * Formats many znodes per call as JSON (`zkops schema snapshot-dump`), CSV or text.
 * render/snapshot/dump-{jsonl,csv,text}.ts define the lines, and tests compare the two implementations.
 *
 * Only ordinary znodes are handled here. At a malformed path, an out-of-range time or a line larger than the output
 * buffer, the writer stops and the caller uses the slow, complete implementation. It also stops at an ACL reference
 * without cached text, which the caller supplies before resuming.
 */
import { base64 } from '../../../kernel/assembly/base64'
import { csvText, setRawCsv } from '../../../kernel/assembly/csv-field'
import { jsonString } from '../../../kernel/assembly/json-string'
import { byte, copy, decimal, hex, milliseconds, moveTo, position, put } from '../../../kernel/assembly/output'
import { ANY_WIDTH, printable } from '../../../kernel/assembly/printable'
import {
  CYAN,
  csvValueColumns,
  DIM,
  END_COLOR,
  END_DIM,
  jsonDecoded,
  reserveLine,
  sgr,
  writeStyledValue,
  YELLOW,
} from '../../../kernel/assembly/text-style'
import { isUtf8 } from '../../../kernel/assembly/utf8'

/** Why the writer stopped; ../lines.ts has the same list. */
const DONE: u32 = 0
const FULL: u32 = 1
const NEW_ACL: u32 = 2
const ODD: u32 = 3

const JSONL: u32 = 0
const CSV: u32 = 2
const RAW_CSV: u32 = 3

/** Milliseconds from 1970 to the end of the year 9999. */
const LAST_MS: i64 = 253402300799999
const DAY_MS: i64 = 86400000

/** The maximum size of a line, excluding its strings. */
const OVERHEAD: u64 = 2048

export let lineStop: u32 = 0

/** The cache of formatted ACLs. A slot holds the reference, the text length plus one (0 if free), and the text. */
const SLOTS: u32 = 256
const SLOT_BYTES: u32 = 1024
const slots: usize = memory.data(262144, 16)

// @ts-ignore: decorator
@inline
function slotOf(ref: u64): u32 {
  // The reference is loaded without a byte swap, so its low byte is the highest.
  return <u32>slots + (<u32>(ref >>> 56) ^ (<u32>(ref >>> 48) & 0xff)) * SLOT_BYTES
}

/** The address at which to store the formatted ACL of `row` (at most 1,000 bytes). */
export function aclSlotAt(table: u32, row: u32): u32 {
  return slotOf(aclOf(table, row)) + 16
}

/** Assigns the text at aclSlotAt() to the reference of `row`. */
export function setAcl(table: u32, row: u32, length: u32): void {
  const ref = aclOf(table, row)
  store<u64>(slotOf(ref), ref)
  store<u32>(slotOf(ref), length + 1, 8)
}

// @ts-ignore: decorator
@inline
function aclOf(table: u32, row: u32): u64 {
  return load<u64>(load<u32>(table + row * 24, 8))
}

/** Clears the cached ACL texts. */
export function resetLines(): void {
  for (let slot: u32 = 0; slot < SLOTS; slot++) store<u32>(<u32>slots + slot * SLOT_BYTES, 0, 8)
}

export function linesAt(): u32 {
  return position()
}

/**
 * Writes rows [row, count) of `table` as lines into [from, to) and returns the first unwritten row. `lineStop` gives
 * the reason and `linesAt` the end of the text. `data` includes values, and `width` applies to the text format.
 */
export function writeNodes(
  format: u32,
  table: u32,
  row: u32,
  count: u32,
  data: bool,
  width: u32,
  from: u32,
  to: u32,
): u32 {
  moveTo(from)
  setRawCsv(format == RAW_CSV)
  while (row < count) {
    const at = load<u32>(table + row * 24)
    const dataAt = load<u32>(table + row * 24, 4)
    const aclAt = load<u32>(table + row * 24, 8)
    if (!reserveLine(<u64>(aclAt - at) * 6 + OVERHEAD, to)) {
      lineStop = FULL
      return row
    }
    const ref = load<u64>(aclAt)
    const slot = slotOf(ref)
    const aclLength = load<u32>(slot, 8)
    if (aclLength == 0 || load<u64>(slot) != ref) {
      lineStop = NEW_ACL
      return row
    }
    const start = position()
    const ok =
      format == JSONL
        ? jsonLine(at, dataAt, aclAt + 8, data, slot + 16, aclLength - 1)
        : format == CSV || format == RAW_CSV
          ? csvLine(at, dataAt, aclAt + 8, data, slot + 16, aclLength - 1)
          : textLine(at, dataAt, aclAt + 8, data, width, slot + 16, aclLength - 1)
    if (!ok) {
      moveTo(start)
      lineStop = ODD
      return row
    }
    row++
  }
  lineStop = DONE
  return row
}

// @ts-ignore: decorator
@inline
export function long(at: u32): i64 {
  return bswap<i64>(load<i64>(at))
}

// @ts-ignore: decorator
@inline
export function int(at: u32): i32 {
  return <i32>bswap<u32>(load<u32>(at))
}

function jsonLine(at: u32, dataAt: u32, stat: u32, data: bool, acl: u32, aclLength: u32): bool {
  put('{"kind":"node","path":"')
  if (dataAt == at + 4) byte(0x2f)
  else if (!jsonString(at + 4, dataAt)) return false
  byte(0x22)
  jsonValue(dataAt, stat, data)
  if (data && !jsonDecoded(at, dataAt)) return false
  if (!jsonFields(stat, acl, aclLength)) return false
  byte(0x0a)
  return true
}

/** The fields after the value, from the comma before them to the closing brace. */
export function jsonFields(stat: u32, acl: u32, aclLength: u32): bool {
  const owner = long(stat + 44)
  copy(acl, aclLength)
  jsonType(owner)
  put(',"stat":{"czxid":"0x')
  hex(<u64>long(stat))
  put('","mzxid":"0x')
  hex(<u64>long(stat + 8))
  put('","pzxid":"0x')
  hex(<u64>long(stat + 52))
  put('","ctime":')
  if (!jsonTime(long(stat + 16))) return false
  put(',"mtime":')
  if (!jsonTime(long(stat + 24))) return false
  put(',"version":')
  decimal(int(stat + 32))
  put(',"cversion":')
  decimal(int(stat + 36))
  put(',"aversion":')
  decimal(int(stat + 40))
  put(',"ephemeralOwner":"0x')
  hex(<u64>owner)
  put('"}}')
  return true
}

export function jsonValue(dataAt: u32, stat: u32, data: bool): void {
  // The ACL reference is between the value and the stat.
  const end = stat - 8
  const length = int(dataAt)
  if (length < 0) {
    put(data ? ',"data":null' : ',"dataBytes":null')
    return
  }
  if (!data) {
    put(',"dataBytes":')
    decimal(length)
    return
  }
  const start = position()
  put(',"data":{"encoding":"utf8","value":"')
  if (!jsonString(dataAt + 4, end)) {
    moveTo(start)
    put(',"data":{"encoding":"base64","value":"')
    base64(dataAt + 4, end)
  }
  put('"}')
}

function jsonType(owner: i64): void {
  put(',"type":"')
  typeName(owner)
  byte(0x22)
  if (isTtl(owner)) {
    put(',"ttlMs":')
    decimal(owner & 0xffffffffff)
  }
}

// @ts-ignore: decorator
@inline
export function isTtl(owner: i64): bool {
  return <u64>owner >>> 40 == 0xff0000
}

export function typeName(owner: i64): void {
  if (owner == 0) put('persistent')
  else if (owner == i64.MIN_VALUE) put('container')
  else if (isTtl(owner)) put('ttl')
  else put('ephemeral')
}

function jsonTime(ms: i64): bool {
  if (ms == 0) {
    put('null')
    return true
  }
  if (ms < 0 || ms > LAST_MS) return false
  byte(0x22)
  writeTimestamp(ms, 0x54)
  put('Z"')
  return true
}

function csvLine(at: u32, dataAt: u32, stat: u32, data: bool, acl: u32, aclLength: u32): bool {
  const owner = long(stat + 44)
  if (!isUtf8(at + 4, dataAt)) return false
  put('node,')
  if (dataAt == at + 4) byte(0x2f)
  else csvText(at + 4, dataAt)
  byte(0x2c)
  typeName(owner)
  byte(0x2c)
  if (isTtl(owner)) decimal(owner & 0xffffffffff)
  byte(0x2c)
  if (!csvValueColumns(at, dataAt, data)) return false
  byte(0x2c)
  copy(acl, aclLength)
  csvHex(long(stat))
  csvHex(long(stat + 8))
  csvHex(long(stat + 52))
  if (!csvTime(long(stat + 16)) || !csvTime(long(stat + 24))) return false
  // version cversion aversion
  for (let field = stat + 32; field < stat + 44; field += 4) {
    byte(0x2c)
    decimal(int(field))
  }
  csvHex(owner)
  put(',,,,,\r\n')
  return true
}

function csvHex(value: i64): void {
  put(',0x')
  hex(<u64>value)
}

function csvTime(ms: i64): bool {
  byte(0x2c)
  if (ms <= 0 || ms > LAST_MS) return ms == 0
  writeTimestamp(ms, 0x54)
  byte(0x5a)
  return true
}

/** The day that was written last, as `2026-11-23`. */
let day: i64 = -1
const dayText: usize = memory.data(16, 16)

function writeTimestamp(ms: i64, separator: u32): void {
  const today = ms / DAY_MS
  if (today != day) writeDay(today)
  v128.store(position(), v128.load(<u32>dayText))
  moveTo(position() + 10)
  byte(separator)
  const rest = <u32>(ms - today * DAY_MS)
  twoDigits(rest / 3600000)
  byte(0x3a)
  twoDigits((rest / 60000) % 60)
  byte(0x3a)
  twoDigits((rest / 1000) % 60)
  byte(0x2e)
  milliseconds(rest % 1000)
}

// @ts-ignore: decorator
@inline
function twoDigits(value: u32): void {
  byte(0x30 + value / 10)
  byte(0x30 + (value % 10))
}

/** Days since 1970 to a date of the Gregorian calendar, which repeats every 146,097 days. */
function writeDay(today: i64): void {
  day = today
  // Years start in March here, so the leap day is the last day.
  const shifted = <u32>today + 719468
  const era = shifted / 146097
  const dayOfEra = shifted % 146097
  const yearOfEra = (dayOfEra - dayOfEra / 1460 + dayOfEra / 36524 - dayOfEra / 146096) / 365
  const dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
  const month = (5 * dayOfYear + 2) / 153
  const year = yearOfEra + era * 400 + (month >= 10 ? 1 : 0)
  const savedPosition = position()
  moveTo(<u32>dayText)
  twoDigits(year / 100)
  twoDigits(year % 100)
  byte(0x2d)
  twoDigits(month < 10 ? month + 3 : month - 9)
  byte(0x2d)
  twoDigits(dayOfYear - (153 * month + 2) / 5 + 1)
  moveTo(savedPosition)
}

function textLine(at: u32, dataAt: u32, stat: u32, data: bool, width: u32, acl: u32, aclLength: u32): bool {
  const owner = long(stat + 44)
  const mtime = long(stat + 24)
  if (mtime < 0 || mtime > LAST_MS) return false
  sgr(DIM)
  const start = position()
  if (mtime == 0) byte(0x2d)
  else writeTimestamp(mtime, 0x20)
  padTo(start + 24)
  put('0x')
  hex(<u64>long(stat + 8))
  padTo(start + 36)
  sgr(END_DIM)
  kindLabel(owner)
  if (dataAt == at + 4) byte(0x2f)
  else if (!printable(at + 4, dataAt, ANY_WIDTH)) return false
  put('  version ')
  decimal(int(stat + 32))
  put('  ')
  if (!writeStyledValue(at, dataAt, data ? width : 0)) return false
  if (isTtl(owner)) {
    put('  ttl ')
    decimal(owner & 0xffffffffff)
    put(' ms')
  } else if (owner != 0 && owner != i64.MIN_VALUE) {
    put('  owner 0x')
    hex(<u64>owner)
  }
  copy(acl, aclLength)
  byte(0x0a)
  return true
}

/** Writes the padded kind of a znode, and a space. */
function kindLabel(owner: i64): void {
  const isPersistent = owner == 0
  if (!isPersistent) sgr(owner == i64.MIN_VALUE || isTtl(owner) ? CYAN : YELLOW)
  const start = position()
  typeName(owner)
  if (!isPersistent) {
    padTo(start + 10)
    sgr(END_COLOR)
  }
  byte(0x20)
}

/** Pads to `column` with at least one space. */
function padTo(column: u32): void {
  do byte(0x20)
  while (position() < column)
}
