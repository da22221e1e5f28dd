/* Parsers for the lines and values in server responses. They never throw, whatever a peer sends. */

/** Iterates without holding a second copy of the text in memory. */
export function* linesOf(text: string): Generator<string> {
  for (let start = 0; start < text.length;) {
    const end = text.indexOf('\n', start)
    const line = text.slice(start, end < 0 ? text.length : end)
    yield line.endsWith('\r') ? line.slice(0, -1) : line
    if (end < 0) return
    start = end + 1
  }
}

/** Accepts a number or a decimal string. */
export function numberFrom(value: unknown): number | null {
  const number = typeof value === 'string' && /^-?\d{1,16}(\.\d{1,16})?$/.test(value) ? Number(value) : value
  return typeof number === 'number' && Number.isFinite(number) ? number : null
}

/** Converts `0x…`, a signed decimal string or a number to an unsigned 64-bit value. */
export function id64From(value: unknown): bigint | null {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? BigInt.asUintN(64, BigInt(value)) : null
  if (typeof value !== 'string') return null
  if (/^0x[0-9a-f]{1,16}$/i.test(value)) return BigInt(value)
  return /^-?\d{1,20}$/.test(value) ? BigInt.asUintN(64, BigInt(value)) : null
}

/** Splits each line that has the separator into a name and a trimmed value. */
export function pairsIn(text: string, separator: string): (readonly [name: string, value: string])[] {
  return text.split('\n').flatMap((line) => {
    const at = line.indexOf(separator)
    return at < 0 ? [] : [[line.slice(0, at), line.slice(at + separator.length).trim()] as const]
  })
}
