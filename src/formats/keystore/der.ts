/*
 * The subset of ASN.1 that key stores need: a one-byte tag, a length and the content. Other input throws RangeError.
 * RFC 7292 allows BER, which NSS and Bouncy Castle write: indefinite lengths, and OCTET STRINGs in pieces.
 */
export interface Der {
  readonly tag: number
  /** The bytes after the tag and length. */
  readonly content: Uint8Array
}

export const SEQUENCE = 0x30
export const SET = 0x31
export const INTEGER = 0x02
export const OCTETS = 0x04
const OBJECT_IDENTIFIER = 0x06
/** The tag that ASN.1 writes as [0]: constructed, context-specific, number 0. */
export const FIRST = 0xa0
const CONSTRUCTED = 0x20
const MULTIBYTE_TAG = 0x1f
const INDEFINITE_LENGTH = 0x80
/** If this bit is set, the other bits count the bytes of the length. */
const LONG_LENGTH = 0x80
/** Real stores nest about ten levels deep. */
const MAX_DEPTH = 32
const TAG_AND_LENGTH_BYTES = 2

interface ParsedElement {
  readonly element: Der
  readonly end: number
}

/** Parses the consecutive elements in these bytes. */
export function readAll(bytes: Uint8Array): readonly Der[] {
  const elements: Der[] = []
  for (let at = 0; at < bytes.length;) {
    const { element, end } = readElementAt(bytes, at)
    elements.push(element)
    at = end
  }
  return elements
}

function readElementAt(bytes: Uint8Array, start: number, depth = 0): ParsedElement {
  const tag = bytes[start]
  const lengthByte = bytes[start + 1]
  if (tag === undefined || lengthByte === undefined || (tag & MULTIBYTE_TAG) === MULTIBYTE_TAG) {
    throw new RangeError('missing or unsupported DER element')
  }
  const afterLengthByte = start + TAG_AND_LENGTH_BYTES
  if (lengthByte === INDEFINITE_LENGTH) return readIndefinite(bytes, tag, afterLengthByte, depth)

  let length = lengthByte
  let contentAt = afterLengthByte
  if (lengthByte >= LONG_LENGTH) {
    contentAt += lengthByte - LONG_LENGTH
    length = bigEndianNumber(bytes.subarray(afterLengthByte, contentAt))
  }
  const end = contentAt + length
  if (end > bytes.length) throw new RangeError('unexpected end of data')
  return { element: { tag, content: bytes.subarray(contentAt, end) }, end }
}

/** The content of an element without a length consists of elements, up to one whose tag and length are both zero. */
function readIndefinite(bytes: Uint8Array, tag: number, contentAt: number, depth: number): ParsedElement {
  if ((tag & CONSTRUCTED) === 0 || depth === MAX_DEPTH) throw new RangeError('invalid indefinite length')
  let at = contentAt
  while (bytes[at] !== 0 || bytes[at + 1] !== 0) at = readElementAt(bytes, at, depth + 1).end
  return { element: { tag, content: bytes.subarray(contentAt, at) }, end: at + TAG_AND_LENGTH_BYTES }
}

/** The children of a constructed element. Throws if it has another tag. */
export function partsOf(element: Der | undefined, tag: number = SEQUENCE): readonly Der[] {
  return readAll(contentOf(element, tag))
}

/** The content of an element that must have this tag. An OCTET STRING in pieces is joined. */
export function contentOf(element: Der | undefined, tag: number): Uint8Array {
  if (tag === OCTETS) return octetsOf(element)
  if (element?.tag !== tag) throw new RangeError(`unexpected tag ${element?.tag}`)
  return element.content
}

/** The content of a primitive or constructed OCTET STRING. `tag` is the tag of the primitive form. */
export function octetsOf(element: Der | undefined, tag: number = OCTETS, depth = 0): Uint8Array {
  if (element?.tag === tag) return element.content
  if (depth === MAX_DEPTH) throw new RangeError('too deeply nested')
  return Buffer.concat(partsOf(element, tag | CONSTRUCTED).map((piece) => octetsOf(piece, OCTETS, depth + 1)))
}

/** Decodes an object identifier to its dotted form, such as `1.2.840.113549.1.7.1`. */
export function oidOf(element: Der | undefined): string {
  const bytes = contentOf(element, OBJECT_IDENTIFIER)
  const numbers: number[] = []
  let number = 0
  // Each number has 7 bits per byte. The top bit is set in all its bytes but the last.
  for (const byte of bytes) {
    number = number * 128 + (byte & 0x7f)
    if (number > Number.MAX_SAFE_INTEGER / 128) throw new RangeError('invalid object identifier')
    if (byte < 0x80) {
      numbers.push(number)
      number = 0
    }
  }
  // The first number encodes two components as 40 * X + Y, where X is at most 2.
  const [first = 0, ...rest] = numbers
  const firstComponent = Math.min(2, Math.floor(first / 40))
  return [firstComponent, first - firstComponent * 40, ...rest].join('.')
}

/** Accepts only non-negative integers of at most four bytes. */
export function integerOf(element: Der | undefined): number {
  const bytes = contentOf(element, INTEGER)
  if (bytes.length === 0 || bytes.length > 4 || bytes[0]! >= 0x80) throw new RangeError('invalid integer')
  return bigEndianNumber(bytes)
}

function bigEndianNumber(bytes: Uint8Array): number {
  return bytes.reduce((number, byte) => number * 256 + byte, 0)
}
