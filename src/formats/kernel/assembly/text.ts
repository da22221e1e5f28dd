/*
 * Writes a record as a line of text, followed by the operations of a multi. render/log/txn-text.ts defines the
 * lines, and tests compare the two.
 */
import { permissions } from './acl'
import { fieldsEnd, fieldPosition, int, bytesLeft, long, openFields, skipAcl, skipValue, readLength, skip } from './fields'
import { errorNameAt } from './jsonl'
import { byte, copy, decimal, hex, milliseconds, moveTo, position, put } from './output'
import { ANY_WIDTH, printable } from './printable'
import { CYAN, DIM, END_COLOR, END_DIM, GREEN, hasColors, MAGENTA, RED, sgr, writeStyledValue } from './text-style'
import { typeName } from './toolkit'

const TYPE_WIDTH: u32 = 15

/** The maximum number of characters to show per value. 0 shows only sizes. */
let width: u32 = 0

/** Returns false, leaving partial text, if the JavaScript writer must handle the record. */
export function textLine(
  record: u32,
  length: u32,
  dataWidth: u32,
  second: u32,
  secondLength: u32,
  ms: u32,
): bool {
  width = dataWidth
  sgr(DIM)
  const start = position()
  copy(second, secondLength)
  milliseconds(ms)
  byte(0x20)
  id(bswap<u64>(load<u64>(record, 24)), 11)
  id(bswap<u64>(load<u64>(record, 12)), 18)
  const indent = position() - start
  sgr(END_DIM)
  const type = <i32>bswap<u32>(load<u32>(record, 40))
  openFields(record + 44, record + 12 + length)
  if (type == 14) return multi(indent)
  if (type == -11) return closeSession()
  return type != 13 && line(type)
}

/** Writes a hexadecimal id, padded to the column width. */
function id(value: u64, columns: u32): void {
  const start = position()
  put('0x')
  hex(value)
  pad(start, columns)
}

/** Pads to the column width, by at most 16 characters, and adds a space. */
function pad(start: u32, columns: u32): void {
  v128.store(position(), i8x16.splat(0x20))
  if (position() < start + columns) moveTo(start + columns)
  byte(0x20)
}

function line(type: i32): bool {
  sgr(colorOf(type))
  const start = position()
  if (!typeName(type)) return false
  endType(start)
  return body(type) && endLine()
}

function colorOf(type: i32): u32 {
  if (type == -1) return RED
  if (type == 1 || type == 15 || type == 19 || type == 21 || type == -10) return GREEN
  return type == 2 || type == 20 ? MAGENTA : CYAN
}

/** Pads the name of a type, ends its colour, and adds a space. */
function endType(start: u32): void {
  pad(start, TYPE_WIDTH)
  moveTo(position() - 1)
  sgr(END_COLOR)
  byte(0x20)
}

function body(type: i32): bool {
  switch (type) {
    case 1:
    case 15:
    case 19:
    case 21:
      return createFields(type)
    case 2:
    case 20:
      return path()
    case 5:
    case 16:
      return setDataFields()
    case 7:
      return setAclFields()
    case 13:
      if (!path() || bytesLeft() < 4) return false
      put('  version ')
      decimal(int())
      return true
    case -1:
      return error()
    case -10:
      if (bytesLeft() < 4) return false
      put('timeout ')
      decimal(int())
      put(' ms')
      return true
    default:
      return false
  }
}

/** Returns false for a line that may end in whitespace, which the JavaScript writer trims. */
function endLine(): bool {
  const last = load<u8>(position() - 1)
  if (last == 0x20) return false
  if (last >= 0x80) {
    const first = load<u8>(position() - 3)
    // U+1680, U+2000 and so on, U+3000; U+00A0
    if ((first >= 0xe1 && first <= 0xe3) || load<u8>(position() - 2) == 0xc2) return false
  }
  byte(0x0a)
  return true
}

function path(): bool {
  const length = readLength()
  if (length <= 0 || !printable(fieldPosition(), fieldPosition() + length, ANY_WIDTH)) return false
  skip(length)
  return true
}

/** Writes path, [ephemeral | ttl], data, acl. In the record, the flags follow the ACL. */
function createFields(type: i32): bool {
  const pathAt = fieldPosition()
  if (!path()) return false
  const value = skipValue()
  const acl = skipAcl()
  if (value == 0 || acl == 0) return false
  const end = fieldsEnd()
  if (type == 21) {
    if (bytesLeft() < 12) return false
    skip(4)
    put('  ttl ')
    decimal(long())
    put(' ms')
  } else if (type != 19) {
    if (bytesLeft() < 1) return false
    if (load<u8>(fieldPosition()) != 0) put('  ephemeral')
  }
  return data(pathAt, value) && (isOpenAcl(acl) || list(acl, end))
}

function setDataFields(): bool {
  const pathAt = fieldPosition()
  if (!path()) return false
  const value = skipValue()
  if (value == 0 || bytesLeft() < 4) return false
  put('  version ')
  decimal(int())
  return data(pathAt, value)
}

function setAclFields(): bool {
  if (!path()) return false
  const acl = skipAcl()
  if (acl == 0 || bytesLeft() < 4) return false
  put('  aversion ')
  decimal(int())
  if (!isOpenAcl(acl)) return list(acl, fieldsEnd())
  put('  world:anyone:cdrwa')
  return true
}

/** Whether the ACL at `at` is exactly world:anyone with all permissions. */
function isOpenAcl(at: u32): bool {
  return (
    load<u64>(at) == 0x1f00000001000000 &&
    load<u64>(at, 8) == 0x6c726f7705000000 &&
    load<u64>(at, 16) == 0x796e610600000064 &&
    load<u32>(at, 23) == 0x656e6f79
  )
}

function list(at: u32, end: u32): bool {
  openFields(at, end)
  const count = int()
  put('  acl ')
  for (let i = 0; i < count; i++) {
    if (i > 0) byte(0x2c)
    const perms = int()
    if (<u32>perms > 31) return false
    for (let part = 0; part < 2; part++) {
      const length = readLength()
      if (length < 0 || !printable(fieldPosition(), fieldPosition() + length, ANY_WIDTH)) return false
      skip(length)
      byte(0x3a)
    }
    permissions(perms)
  }
  return true
}

/** Writes a value and its size. */
function data(pathAt: u32, valueAt: u32): bool {
  put('  ')
  return writeStyledValue(pathAt, valueAt, width)
}

function error(): bool {
  if (bytesLeft() < 4) return false
  const code = int()
  const name = errorNameAt(code)
  if (name == 0) return false
  // Copy the JSON name without its quotes, unless it is null.
  if (load<u8>(name, 1) == 0x22) copy(name + 2, load<u8>(name) - 2)
  else put('unknown code')
  put(' (')
  decimal(code)
  byte(0x29)
  return true
}

/** The old format and a bare digest (12 bytes, version 2) have no list. */
function closeSession(): bool {
  sgr(MAGENTA)
  const start = position()
  put('closeSession')
  const bare = bytesLeft() == 0 || (bytesLeft() == 12 && bswap<u32>(load<u32>(fieldPosition())) == 2)
  if (!bare && bytesLeft() < 4) return false
  const count = bare ? 0 : int()
  if (count < 0) return false
  if (count > 0) {
    endType(start)
    put('removes')
    for (let i = 0; i < count; i++) {
      byte(0x20)
      if (!path()) return false
    }
  } else if (hasColors) {
    // The padding is inside the colour, so only the space after it is trimmed.
    endType(start)
    moveTo(position() - 1)
  }
  return endLine()
}

function multi(indent: u32): bool {
  if (bytesLeft() < 4) return false
  const count = int()
  if (count < 0) return false
  const first = fieldPosition()
  const end = fieldsEnd()
  let failed = false
  for (let i = 0; i < count; i++) {
    if (bytesLeft() < 4) return false
    const type = int()
    const length = readLength()
    // A failed operation may retain its original body.
    if (length < 0 || type == -10 || (type == -1 && length != 4)) return false
    failed = failed || type == -1
    skip(length)
  }
  sgr(CYAN)
  const start = position()
  put('multi')
  endType(start)
  decimal(count)
  put(' operations')
  if (failed) put(', failed: nothing applied')
  byte(0x0a)
  openFields(first, end)
  for (let i = 0; i < count; i++) {
    const type = int()
    const next = readLength() + fieldPosition()
    for (let to = position() + indent; position() < to; ) byte(0x20)
    openFields(fieldPosition(), next)
    if (type == 14 || type == -11 || !line(type)) return false
    openFields(next, end)
  }
  return true
}
