/* Colours and decoded values in the text format. ../text-style.ts is the other side. */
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

/** The room for a decoded value, beyond six times its size. The overhead of a line or an operation includes it. */
const DECODED_MARGIN: u32 = 256

export let hasColors = false
let decodes = false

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

/** Like `writeValue`. `path` and `value` are the addresses of their length fields. Returns false without room. */
export function writeStyledValue(path: u32, value: u32, width: u32): bool {
  const length = bswap<i32>(load<i32>(value))
  const isDecoded = decodes && length >= 0 && width > 0
  const decodedBytes = isDecoded ? storeDecoded(path, value, position(), length * 6 + DECODED_MARGIN) : 0
  if (decodedBytes < 0) return false
  if (decodedBytes > 0) {
    moveTo(position() + decodedBytes)
    byte(0x20)
  }
  writeValue(value + 4, length, decodedBytes > 0 ? 0 : width)
  return true
}
