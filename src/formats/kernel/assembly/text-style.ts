/* Colours and decoded values. ../text-style.ts is the other side. */
import { csvQuoted, csvValue } from './csv-field'
import { byte, decimal, moveTo, position, put } from './output'
import { writeValue } from './printable'

/** Stores at most `room` bytes of text at `to` and returns their count: 0 if decoding adds nothing, -1 without room. */
// @ts-ignore: decorator
@external('style', 'storeDecoded')
declare function storeDecoded(path: u32, value: u32, to: u32, room: u32): i32

/** The parameters of the terminal's SGR sequence. */
export const DIM: u32 = 2
export const END_DIM: u32 = 22
export const RED: u32 = 31
export const GREEN: u32 = 32
export const YELLOW: u32 = 33
export const MAGENTA: u32 = 35
export const CYAN: u32 = 36
export const END_COLOR: u32 = 39

export let hasColors = false
export let decodes = false
/** The room that is left for the decoded values of the current line. */
let decodedRoom: u32 = 0

export function setTextStyle(colors: bool, decoded: bool): void {
  hasColors = colors
  decodes = decoded
}

/** Starts or ends a colour, if there are colours. */
// @ts-ignore: decorator
@inline
export function sgr(parameter: u32): void {
  if (!hasColors) return
  put('\x1b[')
  decimal(parameter)
  byte(0x6d)
}

/** Whether a line of at most `plainBytes` fits before `to`. Its decoded values may then use the rest of the buffer. */
// @ts-ignore: decorator
@inline
export function reserveLine(plainBytes: u64, to: u32): bool {
  const end = <u64>position() + plainBytes
  if (end > <u64>to) return false
  // Quoting for CSV can double a text.
  decodedRoom = (to - <u32>end) / 2
  return true
}

/** `path` and `value` are the addresses of their length fields. Returns the same as `storeDecoded`. */
function writeDecoded(path: u32, value: u32): i32 {
  if (bswap<i32>(load<i32>(value)) < 0) return 0
  const decodedBytes = storeDecoded(path, value, position(), decodedRoom)
  if (decodedBytes <= 0) return decodedBytes
  moveTo(position() + decodedBytes)
  decodedRoom -= decodedBytes
  return decodedBytes
}

/** Like `writeValue`. This and the following functions return false without room. */
export function writeStyledValue(path: u32, value: u32, width: u32): bool {
  const decodedBytes = decodes && width > 0 ? writeDecoded(path, value) : 0
  if (decodedBytes < 0) return false
  if (decodedBytes > 0) byte(0x20)
  writeValue(value + 4, bswap<i32>(load<i32>(value)), decodedBytes > 0 ? 0 : width)
  return true
}

/** Writes the field `decoded`, if values are decoded. */
export function jsonDecoded(path: u32, value: u32): bool {
  if (!decodes) return true
  put(',"decoded":')
  const decodedBytes = writeDecoded(path, value)
  if (decodedBytes == 0) put('null')
  return decodedBytes >= 0
}

/** Writes the columns `data`, `decoded` if values are decoded, and `dataBytes`, which replaces omitted data. */
export function csvValueColumns(path: u32, value: u32, data: bool): bool {
  const length = bswap<i32>(load<i32>(value))
  if (data) csvValue(value + 4, length)
  if (decodes) {
    byte(0x2c)
    const start = position()
    if (data && writeDecoded(path, value) < 0) return false
    csvQuoted(start)
  }
  byte(0x2c)
  if (!data && length >= 0) decimal(length)
  return true
}
