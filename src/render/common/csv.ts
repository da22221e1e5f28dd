import { escapeJsonControls } from './json.ts'

export interface CsvOptions {
  /** Leaves text cells as they are, even if a spreadsheet would evaluate them. */
  readonly rawCsv?: boolean | undefined
}

/**
 * Matches text that needs a leading apostrophe: a formula, or text that already looks escaped or encoded. The kernels
 * apply the same rule in formats/kernel/assembly/csv-field.ts.
 */
const NEEDS_ESCAPE = /^(?:'|base64:| *[=+\-@\t\r\n＝＋－＠])/

/** Null and undefined become empty fields. */
export function csvLine(values: readonly unknown[], options: CsvOptions = {}): string {
  return `${values.map((value) => csvField(value, options)).join(',')}\r\n`
}

/** The line with these fields of a JSON object. */
export function csvRow(names: readonly string[], json: Readonly<Record<string, unknown>>, options: CsvOptions): string {
  return `${names.map((name) => csvField(json[name], options)).join(',')}\r\n`
}

/** Formats a CSV field (RFC 4180). Data becomes text or `base64:…`, and other objects become JSON. */
export function csvField(value: unknown, options: CsvOptions = {}): string {
  if (value === undefined || value === null) return ''
  if (typeof value === 'number' || typeof value === 'boolean') return String(value)
  const text = cellText(value, options)
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}

function cellText(value: unknown, options: CsvOptions): string {
  if (value === undefined || value === null) return ''
  if (typeof value === 'string') return !options.rawCsv && NEEDS_ESCAPE.test(value) ? `'${value}` : value
  if (typeof value !== 'object') return String(value)
  if ('encoding' in value && 'value' in value) {
    return value.encoding === 'utf8' ? cellText(value.value, options) : `base64:${value.value}`
  }
  return escapeJsonControls(JSON.stringify(value))
}
