/*
 * A record as TxnLogToolkit of 3.9 prints it (TxnLogToolkit.printTxn, getFormattedTxnStr; generated toString methods).
 * render/log/txn-toolkit.ts defines the lines, and tests compare both implementations with the tool.
 */
import { BAD_FIELD_LENGTH, fieldPosition, int, bytesLeft, long, openFields, readLength, skip } from './fields'
import { javaText } from './java-text'
import { byte, copy, decimal, hex, put } from './output'

/** Returns false, leaving a partial line, if the JavaScript writer must handle the record. */
export function toolkitLine(record: u32, length: u32, second: u32, secondLength: u32, _ms: u32): bool {
  copy(second, secondLength)
  put(' session 0x')
  hex(bswap<u64>(load<u64>(record, 12)))
  put(' cxid 0x')
  hex(<u64>(<i64>(<i32>bswap<u32>(load<u32>(record, 20)))))
  put(' zxid 0x')
  hex(bswap<u64>(load<u64>(record, 24)))
  byte(0x20)
  const type = <i32>bswap<u32>(load<u32>(record, 40))
  if (!typeName(type)) return false
  byte(0x20)
  openFields(record + 44, record + 12 + length)
  if (!body(type)) return false
  byte(0x0a)
  return true
}

export function typeName(type: i32): bool {
  switch (type) {
    case 1:
      put('create')
      return true
    case 2:
      put('delete')
      return true
    case 5:
      put('setData')
      return true
    case 7:
      put('setACL')
      return true
    case 13:
      put('check')
      return true
    case 14:
      put('multi')
      return true
    case 15:
      put('create2')
      return true
    case 16:
      put('reconfig')
      return true
    case 19:
      put('createContainer')
      return true
    case 20:
      put('deleteContainer')
      return true
    case 21:
      put('createTTL')
      return true
    case -1:
      put('error')
      return true
    case -10:
      put('createSession')
      return true
    case -11:
      put('closeSession')
      return true
    default:
      return false
  }
}

function body(type: i32): bool {
  switch (type) {
    case 1:
    case 15:
      if (!createFields() || bytesLeft() < 5) return false
      put(load<u8>(fieldPosition()) != 0 ? ',true,' : ',false,')
      skip(1)
      decimal(int())
      return true
    case 19:
      return createFields() && number(0x2c)
    case 21:
      if (!createFields() || !number(0x2c) || bytesLeft() < 8) return false
      byte(0x2c)
      decimal(long())
      return true
    case 5:
    case 16:
      return text() && value() && number(0x2c)
    case 2:
    case 20:
      return quoted()
    case 7:
      return quoted() && aclVector() && number(0x2c)
    case 14:
      return multi()
    case -1:
    case -10:
      return number(0)
    case -11:
      return closeSession()
    default:
      return false
  }
}

function createFields(): bool {
  return text() && value() && aclList()
}

function text(): bool {
  const length = readLength()
  if (length < 0) return false
  javaText(fieldPosition(), fieldPosition() + length)
  skip(length)
  return true
}

/** Writes a comma and the value. A null value is printed as an empty string. */
function value(): bool {
  byte(0x2c)
  return bytes()
}

function bytes(): bool {
  const length = readLength()
  if (length == BAD_FIELD_LENGTH) return false
  if (length <= 0) return true
  javaText(fieldPosition(), fieldPosition() + length)
  skip(length)
  return true
}

/** Writes a string as a generated toString prints it. Returns false if it would need escaping. */
function quoted(): bool {
  byte(0x27)
  const length = readLength()
  if (length < 0) return false
  const to = fieldPosition() + length
  for (let at = fieldPosition(); at < to; at++) {
    const charCode = load<u8>(at)
    if (charCode == 0 || charCode == 0x0a || charCode == 0x0d || charCode == 0x25 || charCode == 0x2c || charCode == 0x7d) return false
  }
  javaText(fieldPosition(), to)
  skip(length)
  return true
}

function number(before: u32): bool {
  if (bytesLeft() < 4) return false
  if (before != 0) byte(before)
  decimal(int())
  return true
}

/** Matches java.util.List.toString for data.ACL entries, each of which ends with a line feed. */
function aclList(): bool {
  if (bytesLeft() < 4) return false
  const count = int()
  if (count < 0) return false
  put(',[')
  for (let i = 0; i < count; i++) {
    if (i > 0) put(', ')
    if (!acl()) return false
    byte(0x0a)
  }
  byte(0x5d)
  return true
}

function aclVector(): bool {
  if (bytesLeft() < 4) return false
  const count = int()
  if (count < 0) return false
  put(',v{')
  for (let i = 0; i < count; i++) {
    put(i > 0 ? ',s{' : 's{')
    if (!acl()) return false
    byte(0x7d)
  }
  byte(0x7d)
  return true
}

function acl(): bool {
  if (!number(0)) return false
  put(',s{')
  if (!quoted()) return false
  byte(0x2c)
  if (!quoted()) return false
  byte(0x7d)
  return true
}

function closeSession(): bool {
  if (bytesLeft() == 0 || (bytesLeft() == 12 && bswap<u32>(load<u32>(fieldPosition())) == 2)) return true
  if (bytesLeft() < 4) return false
  const count = int()
  if (count < 0) return false
  put('v{')
  for (let i = 0; i < count; i++) {
    if (i > 0) byte(0x2c)
    if (!quoted()) return false
  }
  byte(0x7d)
  return true
}

/** The bodies of the operations are printed as if they were text. */
function multi(): bool {
  if (bytesLeft() < 4) return false
  const count = int()
  for (let i = 0; i < count; i++) {
    if (i > 0) byte(0x3b)
    if (bytesLeft() < 4 || !typeName(int())) return false
    byte(0x3a)
    if (!bytes()) return false
  }
  return true
}
