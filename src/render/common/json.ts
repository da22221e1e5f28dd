import { bigintAsHex } from '../../support/bigint.ts'

/** A result as one JSON document: bigints (zxids, session ids, owners, digests) become `"0x…"`, undefined is absent. */
export function jsonText(result: unknown): string {
  return `${escapeJsonControls(JSON.stringify(result, bigintAsHex, 2))}\n`
}

/** Like `jsonText`, but on one line. */
export function jsonLine(result: unknown): string {
  return `${escapeJsonControls(JSON.stringify(result, bigintAsHex))}\n`
}

/** Like `jsonLine` for a value without bigints. That needs no replacer, which makes it several times as fast. */
export function plainJsonLine(value: unknown): string {
  return `${escapeJsonControls(JSON.stringify(value))}\n`
}

/**
 * Escapes characters that JSON allows unescaped: DEL and the C1 controls, which terminals interpret, and the Unicode
 * line separators, at which some readers split lines.
 */
export function escapeJsonControls(json: string): string {
  return json.replace(/[\x7f-\x9f\u2028\u2029]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
