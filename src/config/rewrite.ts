import { formatEntry, type PropertiesFile } from './java/properties.ts'
import { javaTrim } from './java/values.ts'

const DYNAMIC_FILE = 'dynamicConfigFile'
const LF = 0x0a
const CR = 0x0d

/** An edit that changes the key as well as the value. */
export interface Renamed {
  readonly key: string
  readonly value: string
}

/**
 * Changes values in a properties file, where null removes a key. All other lines, including comments, keep their bytes
 * and order. If a key occurs several times, its last line gets the value and the others are removed. A new key is
 * appended, but before a final `dynamicConfigFile`: servers write that key last, and some start scripts rely on its
 * position. New lines use the line ending of the first line.
 */
export function rewriteProperties(
  file: PropertiesFile,
  edits: ReadonlyMap<string, string | Renamed | null>,
): Uint8Array {
  const changes = new Map<string, string | Renamed | null>([...trailingContinuation(file), ...edits])
  const parts: Uint8Array[] = []
  const newline = firstLineEnding(file.bytes)
  const copyBytes = (from: number, to: number) => parts.push(file.bytes.subarray(from, to))
  const writeEntry = (key: string, value: string | Renamed) => {
    const text = typeof value === 'string' ? formatEntry(key, value) : formatEntry(value.key, value.value)
    parts.push(Buffer.from(text + newline, 'latin1'))
  }

  const lastByKey = new Map(file.entries.map((entry) => [javaTrim(entry.key), entry]))
  const newEntries = [...changes].filter(([key, value]) => value !== null && !lastByKey.has(key)).sort(dynamicFileLast)
  const writeNewKeys = () => {
    if (newEntries.length > 0 && !endsLine(parts)) parts.push(Buffer.from(newline))
    for (const [key, value] of newEntries) writeEntry(key, value!)
  }
  const finalEntry = file.entries.at(-1)
  const endsWithDynamicFile = finalEntry !== undefined && javaTrim(finalEntry.key) === DYNAMIC_FILE

  let copiedUpTo = 0
  for (const entry of file.entries) {
    const key = javaTrim(entry.key)
    if (endsWithDynamicFile && entry === finalEntry) {
      copyBytes(copiedUpTo, entry.start)
      copiedUpTo = entry.start
      writeNewKeys()
    }
    const value = changes.get(key)
    if (value === undefined) continue
    copyBytes(copiedUpTo, entry.start)
    copiedUpTo = entry.end
    if (value !== null && lastByKey.get(key) === entry) writeEntry(key, value)
  }
  copyBytes(copiedUpTo, file.bytes.length)
  if (!endsWithDynamicFile) writeNewKeys()
  return Buffer.concat(parts)
}

function firstLineEnding(bytes: Uint8Array): string {
  const lineFeed = bytes.indexOf(LF)
  return lineFeed > 0 && bytes[lineFeed - 1] === CR ? '\r\n' : '\n'
}

function dynamicFileLast([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return Number(a === DYNAMIC_FILE) - Number(b === DYNAMIC_FILE)
}

/** A last line that ends in a continuation backslash would absorb appended entries, so it is rewritten. */
function trailingContinuation({ bytes, entries }: PropertiesFile): readonly (readonly [string, string])[] {
  const last = entries.at(-1)
  if (last?.end !== bytes.length) return []
  const text = Buffer.from(bytes.subarray(last.start)).toString('latin1')
  const trailingBackslashes = /(\\*)(\r\n|\r|\n)?$/.exec(text)![1]!.length
  return trailingBackslashes % 2 === 1 ? [[javaTrim(last.key), last.value]] : []
}

function endsLine(parts: readonly Uint8Array[]): boolean {
  const end = parts.findLast((part) => part.length > 0)?.at(-1)
  return end === undefined || end === LF || end === CR
}
