/*
 * A value is text if it is UTF-8 without binary control characters. It is JSON only if it is an object or an array; a
 * bare number or word is text.
 */
import { isUtf8 } from 'node:buffer'
import { textOf } from '../txnlog/filter.ts'
import { parseJson } from './json.ts'
import type { Decoded } from './types.ts'

/** As in file(1), BEL to CR and ESC are allowed in text. So is NEL, a line terminator. */
const NOT_TEXT = /[\u0000-\u0006\u000e-\u001a\u001c-\u001f\u007f-\u0084\u0086-\u009f]/

export function readText(bytes: Uint8Array): Decoded | null {
  const value = printableText(bytes)
  if (value === null) return null
  const json = /^\s*[{[]/.test(value) ? parseJson(value) : null
  return json === null ? { kind: 'text', value } : { kind: 'json', value: json.value }
}

/** Returns null unless the bytes are printable text. */
export function printableText(bytes: Uint8Array): string | null {
  if (!isUtf8(bytes)) return null
  const text = textOf(bytes)
  return NOT_TEXT.test(text) ? null : text
}

/** Drops a trailing multibyte character that truncation may have split. */
export function trimPartialCharacter(bytes: Uint8Array): Uint8Array {
  // An incomplete UTF-8 character has at most three bytes.
  for (let at = bytes.length - 1; at >= 0 && at >= bytes.length - 3; at--) {
    const isLeadByte = bytes[at]! >= 0xc0
    if (isLeadByte) return bytes.subarray(0, at)
    const isAscii = bytes[at]! < 0x80
    if (isAscii) break
  }
  return bytes
}
