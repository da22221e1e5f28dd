/*
 * Formats configuration files: one `key=value` per line without surrounding whitespace, Unix line endings, no
 * consecutive blank lines, and a final newline. Order, comments, duplicates and escapes are preserved. The server
 * reads the same values, except that trailing whitespace, which is never wanted, is removed.
 */
import type { PropertiesFile } from './java/properties.ts'

/** Never throws. The caller must not pass a file that has a parse error. */
export function formatConfig(file: PropertiesFile): Uint8Array {
  const lines: string[] = []
  let previousEnd = 0
  for (const entry of file.entries) {
    for (const line of commentLines(file.bytes, previousEnd, entry.start)) lines.push(line)
    lines.push(`${entry.rawKey}=${trimValueEnd(entry.rawValue)}`)
    previousEnd = entry.end
  }
  for (const line of commentLines(file.bytes, previousEnd, file.bytes.length)) lines.push(line)
  const followsText = (i: number): boolean => i > 0 && lines[i - 1] !== ''
  const keptLines = lines.filter((line, i) => line !== '' || followsText(i))
  while (keptLines.at(-1) === '') keptLines.pop()
  return Buffer.from(keptLines.map((line) => `${line}\n`).join(''), 'latin1')
}

/** Removes trailing whitespace, except for a character that is escaped with a backslash. */
function trimValueEnd(value: string): string {
  const trimmedValue = trimTrailingBlanks(value)
  let backslashes = 0
  while (trimmedValue[trimmedValue.length - 1 - backslashes] === '\\') backslashes++
  return backslashes % 2 === 1 ? value.slice(0, trimmedValue.length + 1) : trimmedValue
}

/** Trims trailing whitespace in a loop, because a regular expression would take quadratic time. */
function trimTrailingBlanks(text: string): string {
  let end = text.length
  while (end > 0 && ' \t\f'.includes(text[end - 1]!)) end--
  return text.slice(0, end)
}

/** Returns the comments and blank lines between two entries. */
function commentLines(bytes: Uint8Array, from: number, to: number): readonly string[] {
  if (from === to) return []
  const text = Buffer.from(bytes.buffer, bytes.byteOffset + from, to - from).toString('latin1')
  const lines = text.split(/\r\n|\r|\n/)
  if (lines.at(-1) === '') lines.pop()
  const trimmed = lines.map((line) => trimTrailingBlanks(line).replace(/^[ \t\f]+/, ''))
  // The only other text between entries is a lone backslash. It is dropped so that it cannot continue a line.
  return trimmed.map((line) => (/^[#!]/.test(line) ? line : ''))
}
