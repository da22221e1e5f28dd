import { isUtf8 } from 'node:buffer'
import { textOf } from '../../formats/txnlog/filter.ts'

/** The lowest UTF-8 byte of each kind, and the highest lead byte. */
const CONTINUATION = 0x80
const TWO_BYTE_LEAD = 0xc2
const THREE_BYTE_LEAD = 0xe0
const FOUR_BYTE_LEAD = 0xf0
const LAST_LEAD = 0xf4

/**
 * Decodes bytes like Java's `new String(bytes, UTF_8)`. Malformed input becomes U+FFFD by the rules of sun.nio.cs.UTF_8
 * (malformedN), which differ from those of web decoders: an encoded surrogate gives one replacement, not three.
 */
export function javaText(bytes: Uint8Array): string {
  if (isUtf8(bytes)) return textOf(bytes)
  const parts: string[] = []
  let start = 0
  let at = 0
  while (at < bytes.length) {
    const length = wellFormedLength(bytes, at)
    if (length > 0) {
      at += length
      continue
    }
    parts.push(textOf(bytes.subarray(start, at)), '\ufffd')
    at += malformedLength(bytes, at)
    start = at
  }
  parts.push(textOf(bytes.subarray(start)))
  return parts.join('')
}

/** Length of the well-formed character at `at`, or 0. */
function wellFormedLength(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!
  if (first < CONTINUATION) return 1
  if (first < TWO_BYTE_LEAD) return 0
  const length = announcedLength(first)
  return at + length <= bytes.length && isUtf8(bytes.subarray(at, at + length)) ? length : 0
}

function announcedLength(lead: number): number {
  if (lead < THREE_BYTE_LEAD) return 2
  return lead < FOUR_BYTE_LEAD ? 3 : 4
}

/** The number of bytes that Java replaces with one U+FFFD. */
function malformedLength(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!
  if (first < THREE_BYTE_LEAD || first > LAST_LEAD) return 1
  if (!isContinuation(bytes[at + 1]) || isOutOfRange(first, bytes[at + 1]!)) return 1
  if (!isContinuation(bytes[at + 2])) return 2
  return first >= FOUR_BYTE_LEAD && isContinuation(bytes[at + 3]) ? 4 : 3
}

function isContinuation(byte: number | undefined): boolean {
  return byte !== undefined && (byte & 0xc0) === CONTINUATION
}

/** Whether the bytes begin an overlong encoding, or a code point above U+10FFFF. */
function isOutOfRange(first: number, second: number): boolean {
  if (first === THREE_BYTE_LEAD) return second < 0xa0
  if (first === FOUR_BYTE_LEAD) return second < 0x90
  return first === LAST_LEAD && second > 0x8f
}
