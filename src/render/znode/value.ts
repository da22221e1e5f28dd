import { isUtf8 } from 'node:buffer'
import { readableValue, type ValueAt } from '../../znodes/value.ts'
import { sizeText } from '../common/amounts.ts'
import { decodedText } from '../common/decoded-text.ts'
import { escapeJsonControls } from '../common/json.ts'
import { printable, type Style } from '../common/style.ts'
import { dataValue } from '../log/txn-json.ts'
import { type TreeState, treeStateJson, type ValueJson } from './json.ts'

const HEX_LINE = /.{1,64}/g
/** A decoded value gets enough width to escape every byte, plus some for the labels of its decoder. */
const ESCAPED_BYTE_WIDTH = 4
const LABEL_WIDTH = 100

/** Formats a value as text: decoded if that was requested, or else as lines or as hex. Never prints raw bytes. */
export function terminalValueText({ bytes, decoded: stored }: ValueAt): string {
  if (bytes === null) return 'null\n'
  const { decoded, size } = decompressed(stored, bytes.length)
  if (decoded?.kind === 'json') return `${escapeJsonControls(JSON.stringify(decoded.value, null, 2))}\n`
  const width = size * ESCAPED_BYTE_WIDTH + LABEL_WIDTH
  const decodedLine = decoded ? decodedText(decoded, width) : null
  return decodedLine === null ? bytesText(bytes) : `${decodedLine}\n`
}

/** For a person at a terminal, a compressed value is decompressed and JSON is indented, also without --decode. */
export function screenValueText(value: ValueAt, { color }: Style): string {
  if (value.bytes === null || value.redacted) return terminalValueText(value)
  const { compression, bytes, json } = readableValue(value.bytes)
  if (json === undefined && value.decoded !== undefined) return terminalValueText(value)
  const text = json === undefined ? bytesText(bytes) : linesText(escapeJsonControls(json))
  if (compression === undefined) return text
  const sizes = `${sizeText(value.bytes.length)} stored, ${sizeText(bytes.length)} decompressed`
  return `${text}${color.dim(`(${compression}: ${sizes})`)}\n`
}

function bytesText(bytes: Uint8Array): string {
  if (isUtf8(bytes)) return linesText(Buffer.from(bytes).toString('utf8'))
  return Buffer.from(bytes).toString('hex').replace(HEX_LINE, '$&\n')
}

function linesText(text: string): string {
  const lines = text.split('\n')
  if (lines.at(-1) === '') lines.pop()
  return lines.map((line) => `${printable(line)}\n`).join('')
}

/** The content of a compressed value, if all of it was decoded. Otherwise, the summary of the compression stays. */
function decompressed(decoded: ValueAt['decoded'], size: number): { decoded: ValueAt['decoded']; size: number } {
  if (decoded == null || !('bytes' in decoded)) return { decoded, size }
  const isComplete = decoded.truncated === undefined && decoded.value.kind !== 'binary'
  return isComplete ? decompressed(decoded.value, decoded.bytes) : { decoded, size }
}

/** A path, with its value indented below it. */
export function pathAndValueText(value: ValueAt): string {
  const text = value.redacted ? `(redacted: ${value.secret})\n` : terminalValueText(value)
  return `${printable(value.path)}\n${text.replace(/^(?=.)/gm, '  ')}`
}

export function valueJson(value: ValueAt, source: TreeState): ValueJson {
  const { path, ...content } = pathAndValueJson(value)
  return { path, ...treeStateJson(source), ...content }
}

export function pathAndValueJson({
  path,
  bytes,
  decoded,
  redacted,
}: ValueAt): Pick<ValueJson, 'path' | 'data' | 'decoded' | 'redacted'> {
  const data = redacted ? { data: null, redacted } : { data: dataValue(bytes) }
  return { path, ...data, ...(decoded === undefined ? {} : { decoded }) }
}
