/* JSON documents with arrays that are too long to hold as objects, or as one string. */
import { jsonText } from './json.ts'

class StreamedArray {
  readonly items: () => Iterable<unknown>

  constructor(items: () => Iterable<unknown>) {
    this.items = items
  }

  toJSON(): unknown[] {
    return [...this.items()]
  }
}

/**
 * A lazy `items.map(convert)` for a result: items are created only while they are printed. The value can only be
 * serialized. It is typed as an array because the schemas are derived from the result types.
 */
export function jsonArray<T, Json>(items: Iterable<T>, convert: (item: T) => Json): Json[] {
  // An object without a streamed field is written in one step, which is faster.
  if (Array.isArray(items) && items.length === 0) return []
  return new StreamedArray(function* () {
    for (const item of items) yield convert(item)
  }) as unknown as Json[]
}

/** Writes the same text as `jsonText` in chunks. `jsonArray` fields of the result and of their items are streamed. */
export function writeJson(result: unknown, write: (text: string) => void): void {
  if (!hasStreamedField(result)) return write(jsonText(result))
  writeValue(result, '\n', write)
  write('\n')
}

function hasStreamedField(value: unknown): value is object {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  return Object.values(value).some((field) => field instanceof StreamedArray)
}

/** `newline` includes the indentation of the value. */
function writeValue(value: unknown, newline: string, write: (text: string) => void): void {
  const innerNewline = `${newline}  `
  if (value instanceof StreamedArray) {
    let delimiter = '['
    for (const item of value.items()) {
      write(delimiter + innerNewline)
      writeValue(item, innerNewline, write)
      delimiter = ','
    }
    const isEmpty = delimiter === '['
    write(isEmpty ? '[]' : `${newline}]`)
  } else if (hasStreamedField(value)) {
    let delimiter = '{'
    for (const [key, field] of Object.entries(value)) {
      if (field === undefined) continue
      write(`${delimiter}${innerNewline}${jsonText(key).trimEnd()}: `)
      writeValue(field, innerNewline, write)
      delimiter = ','
    }
    write(`${newline}}`)
  } else {
    write(jsonText(value).trimEnd().replaceAll('\n', newline))
  }
}
