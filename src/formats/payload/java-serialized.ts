/*
 * stream => magic:ac ed version:0005 content*                                    java.io.ObjectStreamConstants
 *   content => 73 classDesc …       object
 *            | 75 classDesc …       array
 *            | 7e classDesc …       enum
 *            | 76 classDesc         class
 *            | 74 …                 string
 *            | …
 *   classDesc => 72 name:utf …      utf is length:ushort byte[length]
 */

import { hasMagic } from './magic.ts'
import { printableText } from './text.ts'
import type { Decoded } from './types.ts'

const MAGIC_AND_VERSION = Uint8Array.of(0xac, 0xed, 0x00, 0x05)
const CLASS_DESC = 0x72
const STRING = 0x74
const WITH_CLASS = [0x73, 0x75, 0x76, 0x7e]
const CONTENT_AT = 4
const CLASS_DESC_AT = 5
const NAME_LENGTH_AT = 6
const NAME_AT = 8

export function readJavaSerialized(bytes: Uint8Array): Decoded | null {
  if (bytes.length <= CONTENT_AT || !hasMagic(bytes, MAGIC_AND_VERSION)) return null
  return { kind: 'java-serialized', class: className(bytes) }
}

/** The class of the first item in the stream, or null if it has none. */
function className(bytes: Uint8Array): string | null {
  if (bytes[CONTENT_AT] === STRING) return 'java.lang.String'
  if (!WITH_CLASS.includes(bytes[CONTENT_AT]!) || bytes[CLASS_DESC_AT] !== CLASS_DESC || bytes.length < NAME_AT) {
    return null
  }
  const end = NAME_AT + ((bytes[NAME_LENGTH_AT]! << 8) | bytes[NAME_LENGTH_AT + 1]!)
  return end > bytes.length ? null : printableText(bytes.subarray(NAME_AT, end))
}
