/* The most recently read operands of a transaction. The contents of a multi have not been validated earlier. */
import { BAD_FIELD_LENGTH, fieldPosition, int, bytesLeft, readLength, skip } from '../../../formats/kernel/assembly/fields'
import { MAX_NAME_BYTES } from './layout'

export let path: u32 = 0
export let pathLength: u32 = 0
export let data: u32 = 0
export let dataLength: i32 = 0
export let acl: u32 = 0
export let aclLength: u32 = 0

/** Sets the path operand without reading it from a record. */
export function setPath(from: u32, length: u32): void {
  path = from
  pathLength = length
}

export function readPath(): bool {
  const length = readLength()
  if (length < 0 || <u32>length > MAX_NAME_BYTES) return false
  path = fieldPosition()
  pathLength = length
  skip(length)
  // "/" is an alias of the root.
  if (length == 1 && load<u8>(path) == 0x2f) pathLength = 0
  return true
}

export function readData(): bool {
  dataLength = readLength()
  if (dataLength == BAD_FIELD_LENGTH) return false
  data = fieldPosition()
  if (dataLength > 0) skip(dataLength)
  return true
}

export function readAcl(): bool {
  if (!hasInt()) return false
  acl = fieldPosition()
  let count = int()
  if (count == -1) {
    acl = 0
    return true
  }
  while (count-- > 0) {
    if (!hasInt()) return false
    skip(4)
    if (!readText() || !readText()) return false
  }
  aclLength = fieldPosition() - acl
  return true
}

/** Returns the address after the last slash of the path, or 0 if it has none. */
export function nameStart(): u32 {
  let i = path + pathLength
  while (i > path) if (load<u8>(--i) == 0x2f) return i + 1
  return 0
}

/** Skips a string, which may be null. */
export function readText(): bool {
  const length = readLength()
  if (length > 0) skip(length)
  return length != BAD_FIELD_LENGTH
}

// @ts-ignore: decorator
@inline
export function hasInt(): bool {
  return bytesLeft() >= 4
}
