/*
 * Java's handling of strings and numbers, where it differs from JavaScript's. Java exceptions are thrown as JavaError
 * with the message of JDK 17.
 */

const SPACE = 0x20
const FULL_WIDTH_A = 0xff21
/** The distance from a full-width letter to its ASCII form. */
const FULL_WIDTH_OFFSET = 0xfee0

/** An exception of the server's parser; `kind` is the class, without package. */
export class JavaError extends Error {
  readonly kind: string
  constructor(kind: string, message: string) {
    super(message)
    this.kind = kind
  }
}

/** ConfigException of the parser. */
export function configError(message: string): JavaError {
  return new JavaError('ConfigException', message)
}

export function illegalArgument(message: string): JavaError {
  return new JavaError('IllegalArgumentException', message)
}

/** String.trim, which removes all characters up to U+0020. */
export function javaTrim(text: string): string {
  let start = 0
  let end = text.length
  while (start < end && text.charCodeAt(start) <= SPACE) start++
  while (end > start && text.charCodeAt(end - 1) <= SPACE) end--
  return text.slice(start, end)
}

/** String.split on one character. Trailing empty parts are removed, but an empty string yields one empty part. */
export function javaSplit(text: string, separator: string): string[] {
  if (text === '') return ['']
  const parts = text.split(separator)
  while (parts.at(-1) === '') parts.pop()
  return parts
}

/** Returns the part at index `n`, or throws ArrayIndexOutOfBoundsException. */
export function part(parts: readonly string[], n: number): string {
  const element = parts[n]
  if (element !== undefined) return element
  const message = `Index ${n} out of bounds for length ${parts.length}`
  throw new JavaError('ArrayIndexOutOfBoundsException', message)
}

export function equalsIgnoreCase(a: string, b: string): boolean {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) {
    const upperA = a[i]!.toUpperCase()
    const upperB = b[i]!.toUpperCase()
    if (upperA !== upperB && upperA.toLowerCase() !== upperB.toLowerCase()) return false
  }
  return true
}

/** Boolean.parseBoolean. */
export function isTrue(text: string | undefined): boolean {
  return text !== undefined && equalsIgnoreCase(text, 'true')
}

/** Integer.parseInt; throws NumberFormatException. */
export function parseInt32(text: string): number {
  return Number(parseInteger(text, 10, 32))
}

/** Long.parseLong; throws NumberFormatException. */
export function parseInt64(text: string, radix: 10 | 16 = 10): bigint {
  return parseInteger(text, radix, 64)
}

/** Captures the sign, a hexadecimal prefix, an octal prefix and the digits. */
const PREFIXED_INTEGER = /^([+-]?)(?:(0[xX]|#)|(0(?=.)))?(.*)$/s

/**
 * Parses an integer system property as Integer.getInteger does: decimal, hexadecimal (`0x`, `#`) or octal (leading `0`).
 * Returns undefined for any other text and for values outside 32 bits, because Java then uses the default.
 */
export function integerProperty(text: string | undefined): number | undefined {
  const [, sign, hexPrefix, octalPrefix, rest = ''] = PREFIXED_INTEGER.exec(text ?? '')!
  // Octal digits are first validated as decimal ones, and 8 and 9 are rejected afterwards.
  const radix = hexPrefix === undefined ? 10 : 16
  const digits = asciiDigits(rest, radix)
  if (digits === undefined || (octalPrefix !== undefined && /[89]/.test(digits))) return undefined
  const magnitude = Number.parseInt(digits, octalPrefix === undefined ? radix : 8)
  // Unlike a negation, the subtraction never yields -0.
  const value = sign === '-' ? 0 - magnitude : magnitude
  const fitsInt32 = (value | 0) === value
  return fitsInt32 ? value : undefined
}

function parseInteger(text: string, radix: 10 | 16, bits: 32 | 64): bigint {
  const digits = asciiDigits(/^[+-]/.test(text) ? text.slice(1) : text, radix)
  if (digits !== undefined) {
    const magnitude = BigInt(radix === 16 ? `0x${digits}` : digits)
    const value = text.startsWith('-') ? -magnitude : magnitude
    if (BigInt.asIntN(bits, value) === value) return value
  }
  const underRadix = radix === 10 ? '' : ` under radix ${radix}`
  throw new JavaError('NumberFormatException', `For input string: "${text}"${underRadix}`)
}

/** Character.digit accepts the decimal digits of every script and full-width letters. Other text yields undefined. */
function asciiDigits(text: string, radix: 10 | 16): string | undefined {
  const asciiPattern = radix === 10 ? /^[0-9]+$/ : /^[0-9a-fA-F]+$/
  if (asciiPattern.test(text)) return text
  const digits = text.replace(/\p{Nd}|[\uff21-\uff26\uff41-\uff46]/gu, (char) => {
    // Java iterates over UTF-16 code units, so it rejects digits outside the Basic Multilingual Plane.
    if (char.length > 1) return '?'
    const code = char.charCodeAt(0)
    return code >= FULL_WIDTH_A ? String.fromCharCode(code - FULL_WIDTH_OFFSET) : decimalDigit(code)
  })
  return asciiPattern.test(digits) ? digits : undefined
}

/** Unicode encodes decimal digits in runs of ten that start with zero. */
function decimalDigit(code: number): string {
  let zero = code
  while (code - zero < 9 && /\p{Nd}/u.test(String.fromCharCode(zero - 1))) zero--
  return String((code - zero) % 10)
}

/** Normalizes a path as java.io.File does. */
export function javaPath(path: string): string {
  const single = path.replace(/\/{2,}/g, '/')
  return single.length > 1 && single.endsWith('/') ? single.slice(0, -1) : single
}
