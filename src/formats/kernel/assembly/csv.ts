/* Writes a record as a CSV row. render/log/dump.ts defines the rows, and tests compare the two. */
import { csvQuoted, csvText } from './csv-field'
import { BAD_FIELD_LENGTH, fieldsEnd, fieldPosition, int, bytesLeft, long, openFields, skipAcl, skipValue, readLength, skip } from './fields'
import { aclArray, digestObject, errorNameAt, filePrefix, opsArray, pathsArray } from './jsonl'
import { byte, copy, decimal, hex, milliseconds, position, put } from './output'
import { csvValueColumns, decodes } from './text-style'
import { typeName } from './toolkit'
import { isUtf8 } from './utf8'

/** Returns false, leaving a partial row, if the JavaScript writer must handle the record. */
export function csvLine(
  record: u32,
  length: u32,
  base: i64,
  data: bool,
  second: u32,
  secondLength: u32,
  ms: u32,
): bool {
  filePrefix()
  decimal(base + <i64>record)
  byte(0x2c)
  decimal(<i64>length + 13)
  put(',0x')
  hex(bswap<u64>(load<u64>(record, 24)))
  byte(0x2c)
  copy(second, secondLength)
  milliseconds(ms)
  put('Z,0x')
  hex(bswap<u64>(load<u64>(record, 12)))
  byte(0x2c)
  decimal(<i32>bswap<u32>(load<u32>(record, 20)))
  byte(0x2c)
  const type = <i32>bswap<u32>(load<u32>(record, 40))
  if (type == 13 || !typeName(type)) return false
  byte(0x2c)
  openFields(record + 44, record + 12 + length)
  if (!body(type, data)) return false
  if (bytesLeft() >= 12) {
    const start = position()
    digestObject()
    csvQuoted(start)
  }
  put('\r\n')
  return true
}

/**
 * Writes the columns path, version, ephemeral, ttlMs, parentCversion, timeoutMs, code, name, data, decoded (on
 * request), dataBytes, acl, paths, ops and op, and a comma.
 */
function body(type: i32, data: bool): bool {
  switch (type) {
    case 1:
    case 15:
    case 19:
    case 21:
      return createColumns(type, data)
    case 2:
    case 20:
      if (!path()) return false
      put(',,,,,,,,,,,,,,')
      skipDecodedColumn()
      return true
    case 5:
    case 16:
      return setDataColumns(data)
    case 7:
      return setAclColumns()
    case 14:
    case -11: {
      put(type == 14 ? ',,,,,,,,,,,,' : ',,,,,,,,,,,')
      skipDecodedColumn()
      const start = position()
      if (!(type == 14 ? opsArray(data) : pathsArray(''))) return false
      csvQuoted(start)
      put(type == 14 ? ',,' : ',,,')
      return true
    }
    case -1:
      return error()
    case -10:
      put(',,,,,')
      if (!number()) return false
      put(',,,,,,,,,')
      skipDecodedColumn()
      return true
    default:
      return false
  }
}

function skipDecodedColumn(): void {
  if (decodes) byte(0x2c)
}

function number(): bool {
  if (bytesLeft() < 4) return false
  decimal(int())
  return true
}

function path(): bool {
  const length = readLength()
  if (length < 0 || !isUtf8(fieldPosition(), fieldPosition() + length)) return false
  csvText(fieldPosition(), fieldPosition() + length)
  skip(length)
  return true
}

/** The flags follow the ACL in the record but precede it in the row. */
function createColumns(type: i32, data: bool): bool {
  const pathAt = fieldPosition()
  if (!path()) return false
  const value = skipValue()
  const acl = skipAcl()
  if (value == 0 || acl == 0) return false
  const end = fieldsEnd()
  if (type == 1 || type == 15) {
    if (bytesLeft() < 1) return false
    put(load<u8>(fieldPosition()) != 0 ? ',,true,,' : ',,false,,')
    skip(1)
    // Records written by 3.3 have no parentCversion.
    if (bytesLeft() >= 4) decimal(int())
    else if (type == 15) return false
  } else {
    put(',,false,')
    if (bytesLeft() < 4) return false
    const version = int()
    if (type == 21) {
      if (bytesLeft() < 8) return false
      const ttl = long()
      if (ttl < 0 || ttl >> 52 != 0) return false
      decimal(ttl)
    }
    byte(0x2c)
    decimal(version)
  }
  const resumeAt = fieldPosition()
  put(',,,,')
  if (!csvValueColumns(pathAt, value, data)) return false
  byte(0x2c)
  openFields(acl, end)
  const start = position()
  if (!aclArray()) return false
  csvQuoted(start)
  put(',,,,')
  openFields(resumeAt, end)
  return true
}

function setDataColumns(data: bool): bool {
  const pathAt = fieldPosition()
  if (!path()) return false
  byte(0x2c)
  const value = skipValue()
  if (value == 0 || !number()) return false
  put(',,,,,,,')
  if (!csvValueColumns(pathAt, value, data)) return false
  put(',,,,,')
  return true
}

function setAclColumns(): bool {
  if (!path()) return false
  byte(0x2c)
  const acl = skipAcl()
  if (acl == 0 || !number()) return false
  const resumeAt = fieldPosition()
  const end = fieldsEnd()
  put(',,,,,,,,,')
  skipDecodedColumn()
  openFields(acl, end)
  const start = position()
  if (!aclArray()) return false
  csvQuoted(start)
  put(',,,,')
  openFields(resumeAt, end)
  return true
}

function error(): bool {
  if (bytesLeft() < 4) return false
  const code = int()
  const name = errorNameAt(code)
  if (name == 0) return false
  put(',,,,,,')
  decimal(code)
  byte(0x2c)
  // Copy the JSON name without its quotes, and skip null.
  if (load<u8>(name, 1) == 0x22) copy(name + 2, load<u8>(name) - 2)
  put(',,,,,,,')
  skipDecodedColumn()
  return true
}
