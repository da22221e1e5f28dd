import { ZkopsError } from './errors.ts'

const PREFIXES = 'KMGT'

/** Captures the amount, the prefix of the unit and its suffix. A hexadecimal amount has no unit. */
const SIZE = /^(0X[\dA-F]+$|\d+(?:\.\d+)?)\s*(?:([KMGT])(IB|I|B)?|B|BYTES?)?$/

/**
 * Parses a size in bytes, in any letter case. `8G`, `8Gi` and `8GiB` are powers of 1024, as for the JVM; `8GB` is a
 * power of 1000. A number without a unit is decimal or `0x…`. Undefined for anything else.
 */
export function sizeBytes(input: string): number | undefined {
  const text = input.trim().toUpperCase()
  const match = SIZE.exec(text)
  if (match === null) return undefined
  const [, amount, prefix, suffix] = match
  const power = prefix === undefined ? 0 : PREFIXES.indexOf(prefix) + 1
  const bytes = Math.round(Number(amount) * (suffix === 'B' ? 1000 : 1024) ** power)
  // A fraction of a byte means a forgotten unit or a thousands separator.
  if (power === 0 && bytes !== Number(amount)) return undefined
  return Number.isSafeInteger(bytes) ? bytes : undefined
}

/** Like `sizeBytes`, but throws `usage`. */
export function parseSizeBytes(input: string): number {
  const bytes = sizeBytes(input)
  if (bytes !== undefined) return bytes
  const cause = /\d,\d/.test(input)
    ? 'a comma is ambiguous; use a decimal point and no thousands separator'
    : 'expected a whole number of bytes below 8 PiB, or a number with a unit, such as 512KiB, 8G or 8GB'
  throw new ZkopsError('usage', `invalid size "${input}": ${cause}`)
}

/** Formats a size in the largest binary unit that divides it, such as `16 MiB`. */
export function exactSizeText(bytes: number): string {
  const power = [4, 3, 2, 1].find((exponent) => bytes > 0 && bytes % 1024 ** exponent === 0)
  return power === undefined ? `${bytes} B` : `${bytes / 1024 ** power} ${PREFIXES[power - 1]}iB`
}
