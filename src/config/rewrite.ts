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
  const lastByKey = new Map(file.entries.map((entry) => [javaTrim(entry.key), entry]))
  const additions = [...changes]
    .filter(([key]) => !lastByKey.has(key))
    .filter(setsValue)
    .sort(dynamicFileLast)
  const finalEntry = file.entries.at(-1)
  const endsWithDynamicFile = finalEntry !== undefined && javaTrim(finalEntry.key) === DYNAMIC_FILE_KEY

  const output = new EditedCopy(file.bytes)
  for (const entry of file.entries) {
    if (endsWithDynamicFile && entry === finalEntry) {
      output.copyUpTo(entry.start)
      output.writeOnNewLines(additions)
    }
    const key = javaTrim(entry.key)
    const value = changes.get(key)
    if (value === undefined) continue
    output.copyUpTo(entry.start)
    output.skipTo(entry.end)
    if (value !== null && lastByKey.get(key) === entry) output.writeEntry(key, value)
  }
  output.copyUpTo(file.bytes.length)
  if (!endsWithDynamicFile) output.writeOnNewLines(additions)
  return output.toBytes()
}

type Assignment = [key: string, value: string | Renamed]

const setsValue = (edit: [string, string | Renamed | null]): edit is Assignment => edit[1] !== null

/** Builds the new file in one pass over the original, whose bytes are either copied or skipped. */
class EditedCopy {
  private readonly original: Uint8Array
  private readonly newline: string
  private readonly chunks: Uint8Array[] = []
  private position = 0

  constructor(original: Uint8Array) {
    this.original = original
    this.newline = firstLineEnding(original)
  }

  copyUpTo(offset: number): void {
    this.chunks.push(this.original.subarray(this.position, offset))
    this.position = offset
  }

  skipTo(offset: number): void {
    this.position = offset
  }

  writeEntry(key: string, value: string | Renamed): void {
    const text = typeof value === 'string' ? formatEntry(key, value) : formatEntry(value.key, value.value)
    this.chunks.push(Buffer.from(text + this.newline, 'latin1'))
  }

  writeOnNewLines(assignments: readonly Assignment[]): void {
    if (assignments.length > 0 && !this.isAtLineStart()) this.chunks.push(Buffer.from(this.newline))
    for (const [key, value] of assignments) this.writeEntry(key, value)
  }

  toBytes(): Uint8Array {
    return Buffer.concat(this.chunks)
  }

  private isAtLineStart(): boolean {
    const lastByte = this.chunks.findLast((chunk) => chunk.length > 0)?.at(-1)
    return lastByte === undefined || lastByte === LF || lastByte === CR
  }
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
