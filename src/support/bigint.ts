/* Formats and compares 64-bit values. Math.min and Math.max do not accept BigInt. */

/** A 64-bit value as lower-case `0x…` without leading zeros, read as unsigned. */
export function hex64(value: bigint): string {
  return `0x${BigInt.asUintN(64, value).toString(16)}`
}

/** The `JSON.stringify` replacer for bigints. Plan ids and saved-plan hashes are computed over its output. */
export function bigintAsHex(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? hex64(value) : value
}

export function maxOf(a: bigint, b: bigint): bigint {
  return a > b ? a : b
}

export function minOf(a: bigint, b: bigint): bigint {
  return a < b ? a : b
}

/** The comparator for `sort`. Strings are compared by UTF-16 code units, as Java and therefore most recipes do. */
export function ascending<T extends bigint | string>(a: T, b: T): number {
  if (a < b) return -1
  return a > b ? 1 : 0
}

/** Like Long.parseLong(text, 16). Undefined where that throws. */
export function javaHexLong(text: string): bigint | undefined {
  if (!/^[+-]?[0-9a-f]+$/i.test(text)) return undefined
  const value = BigInt(`0x${text.replace(/^[+-]/, '')}`) * (text.startsWith('-') ? -1n : 1n)
  return value === BigInt.asIntN(64, value) ? value : undefined
}
