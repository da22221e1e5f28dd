/* Edits a Java properties file such as zoo.cfg, and preserves the lines that are not edited. */
import { formatEntry, type PropertiesFile } from './java/properties.ts'
import { javaTrim } from './java/values.ts'

const DYNAMIC_FILE_KEY = 'dynamicConfigFile'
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
  const changes = new Map<string, string | Renamed | null>([...editsForTrailingBackslash(file), ...edits])
  const outputChunks: Uint8Array[] = []
  const newline = firstLineEnding(file.bytes)
  const copyBytes = (from: number, to: number) => outputChunks.push(file.bytes.subarray(from, to))
  const writeEntry = (key: string, value: string | Renamed) => {
    const text = typeof value === 'string' ? formatEntry(key, value) : formatEntry(value.key, value.value)
    outputChunks.push(Buffer.from(text + newline, 'latin1'))
  }

  const lastByKey = new Map(file.entries.map((entry) => [javaTrim(entry.key), entry]))
  const newEntries = [...changes].filter(([key, value]) => value !== null && !lastByKey.has(key)).sort(dynamicFileLast)
  const writeNewKeys = () => {
    if (newEntries.length > 0 && !isAtLineStart(outputChunks)) outputChunks.push(Buffer.from(newline))
    for (const [key, value] of newEntries) writeEntry(key, value!)
  }
  const finalEntry = file.entries.at(-1)
  const endsWithDynamicFile = finalEntry !== undefined && javaTrim(finalEntry.key) === DYNAMIC_FILE_KEY

  // Copy the original bytes up to each edited entry, skip that entry, and write its replacement.
  let copiedUpTo = 0
  for (const entry of file.entries) {
    const key = javaTrim(entry.key)
    if (endsWithDynamicFile && entry === finalEntry) {
      copyBytes(copiedUpTo, entry.start)
      copiedUpTo = entry.start
      writeNewKeys()
    }
    // Undefined leaves the entry as it is, and null removes it.
    const value = changes.get(key)
    if (value === undefined) continue
    copyBytes(copiedUpTo, entry.start)
    copiedUpTo = entry.end
    if (value !== null && lastByKey.get(key) === entry) writeEntry(key, value)
  }
  copyBytes(copiedUpTo, file.bytes.length)
  if (!endsWithDynamicFile) writeNewKeys()
  return Buffer.concat(outputChunks)
}

function firstLineEnding(bytes: Uint8Array): string {
  const lineFeed = bytes.indexOf(LF)
  return lineFeed > 0 && bytes[lineFeed - 1] === CR ? '\r\n' : '\n'
}

function dynamicFileLast([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return Number(a === DYNAMIC_FILE_KEY) - Number(b === DYNAMIC_FILE_KEY)
}

/**
 * A last line that ends in a continuation backslash would absorb appended entries. For such a line, this returns an
 * edit that writes the same value again without the backslash.
 */
function editsForTrailingBackslash({ bytes, entries }: PropertiesFile): readonly (readonly [string, string])[] {
  const last = entries.at(-1)
  if (last?.end !== bytes.length) return []
  const text = Buffer.from(bytes.subarray(last.start)).toString('latin1')
  const trailingBackslashes = /(\\*)(\r\n|\r|\n)?$/.exec(text)![1]!.length
  // Two backslashes are an escaped backslash, so only an odd number continues the line.
  return trailingBackslashes % 2 === 1 ? [[javaTrim(last.key), last.value]] : []
}

function isAtLineStart(outputChunks: readonly Uint8Array[]): boolean {
  const lastByte = outputChunks.findLast((part) => part.length > 0)?.at(-1)
  return lastByte === undefined || lastByte === LF || lastByte === CR
}
