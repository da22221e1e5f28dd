import { isUtf8 } from 'node:buffer'
import { textOf } from '../../formats/txnlog/filter.ts'

/** The lowest continuation byte, the lowest lead byte of each sequence length, and the highest lead byte of UTF-8. */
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
  let validFrom = 0
  let at = 0
  while (at < bytes.length) {
    const length = wellFormedLength(bytes, at)
    if (length > 0) {
      at += length
      continue
    }
    parts.push(textOf(bytes.subarray(validFrom, at)), '\ufffd')
    at += malformedLength(bytes, at)
    validFrom = at
  }
  parts.push(textOf(bytes.subarray(validFrom)))
  return parts.join('')
}

/** Length of the well-formed character at `at`, or 0. */
function wellFormedLength(bytes: Uint8Array, at: number): number {
  const lead = bytes[at]!
  if (lead < CONTINUATION) return 1
  if (lead < TWO_BYTE_LEAD) return 0
  const length = announcedLength(lead)
  return at + length <= bytes.length && isUtf8(bytes.subarray(at, at + length)) ? length : 0
}

/** The length of the sequence that this lead byte begins. */
function announcedLength(lead: number): number {
  if (lead < THREE_BYTE_LEAD) return 2
  return lead < FOUR_BYTE_LEAD ? 3 : 4
}

/**
 * The number of bytes that Java replaces with one U+FFFD: the lead byte and the valid continuation bytes after it. A
 * malformed two-byte sequence and an invalid lead byte therefore take one byte.
 */
function malformedLength(bytes: Uint8Array, at: number): number {
  const lead = bytes[at]!
  if (lead < THREE_BYTE_LEAD || lead > LAST_LEAD) return 1
  if (!isContinuation(bytes[at + 1]) || isOutOfRange(lead, bytes[at + 1]!)) return 1
  if (!isContinuation(bytes[at + 2])) return 2
  return lead >= FOUR_BYTE_LEAD && isContinuation(bytes[at + 3]) ? 4 : 3
}

/** A continuation byte has the form 10xxxxxx. `byte` is undefined past the end of the input. */
function isContinuation(byte: number | undefined): boolean {
  return byte !== undefined && (byte & 0xc0) === CONTINUATION
}

/** Whether the bytes begin an overlong encoding, or a code point above U+10FFFF. */
function isOutOfRange(lead: number, second: number): boolean {
  if (lead === THREE_BYTE_LEAD) return second < 0xa0
  if (lead === FOUR_BYTE_LEAD) return second < 0x90
  return lead === LAST_LEAD && second > 0x8f
}
