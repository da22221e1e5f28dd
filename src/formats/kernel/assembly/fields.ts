/* A cursor over the fields of a body, for the line writers. Every step is checked against the end. */

let at: u32 = 0
let end: u32 = 0

// @ts-ignore: decorator
@inline
export function openFields(from: u32, to: u32): void {
  at = from
  end = to
}

// @ts-ignore: decorator
@inline
export function fieldPosition(): u32 {
  return at
}

// @ts-ignore: decorator
@inline
export function fieldsEnd(): u32 {
  return end
}

// @ts-ignore: decorator
@inline
export function bytesLeft(): u32 {
  return end - at
}

// @ts-ignore: decorator
@inline
export function skip(bytes: u32): void {
  at += bytes
}

// @ts-ignore: decorator
@inline
export function int(): i32 {
  const value = <i32>bswap<u32>(load<u32>(at))
  at += 4
  return value
}

// @ts-ignore: decorator
@inline
export function long(): i64 {
  const value = bswap<i64>(load<i64>(at))
  at += 8
  return value
}

/** Marks an invalid length. */
export const BAD_FIELD_LENGTH: i32 = -2

/** Reads the length of a string or buffer, which then starts at here(). Returns -1 for null, or BAD on overrun. */
export function readLength(): i32 {
  if (bytesLeft() < 4) return BAD_FIELD_LENGTH
  const length = int()
  if (length == -1) return -1
  return <u32>length > bytesLeft() ? BAD_FIELD_LENGTH : length
}

/** Skips a value and returns the address of its length field, or 0 on overrun. */
export function skipValue(): u32 {
  const at = fieldPosition()
  const length = readLength()
  if (length == BAD_FIELD_LENGTH) return 0
  if (length > 0) skip(length)
  return at
}

/** Like `skipValue`, for an ACL. Also returns 0 for a null or empty one. */
export function skipAcl(): u32 {
  const at = fieldPosition()
  if (bytesLeft() < 4) return 0
  const count = int()
  if (count <= 0) return 0
  for (let i = 0; i < count; i++) {
    if (bytesLeft() < 4) return 0
    skip(4)
    if (skipValue() == 0 || skipValue() == 0) return 0
  }
  return at
}
