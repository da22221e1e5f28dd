import { isUtf8 } from 'node:buffer'
import type { ValueAt } from '../../znodes/value.ts'
import { decodedText } from '../common/decoded-text.ts'
import { escapeJsonControls } from '../common/json.ts'
import { printable } from '../common/style.ts'
import { dataValue } from '../log/txn-json.ts'
import { type TreeState, treeStateJson, type ValueJson } from './json.ts'

const HEX_LINE = /.{1,64}/g
/** A decoded value gets enough width to escape every byte, plus some for the labels of its decoder. */
const ESCAPED_BYTE_WIDTH = 4
const LABEL_WIDTH = 100

/** Formats a value for a terminal: decoded if possible, or else as lines of text or as hex. Never prints raw bytes. */
export function terminalValueText({ bytes, decoded: stored }: ValueAt): string {
  if (bytes === null) return 'null\n'
  const { decoded, size } = decompressed(stored, bytes.length)
  if (decoded?.kind === 'json') return `${escapeJsonControls(JSON.stringify(decoded.value, null, 2))}\n`
  const width = size * ESCAPED_BYTE_WIDTH + LABEL_WIDTH
  const decodedLine = decoded ? decodedText(decoded, width) : null
  if (decodedLine !== null) return `${decodedLine}\n`
  if (bytes.length === 0) return ''
  if (isUtf8(bytes)) {
    const lines = Buffer.from(bytes).toString('utf8').split('\n')
    if (lines.at(-1) === '') lines.pop()
    return lines.map((line) => `${printable(line)}\n`).join('')
  }
  return Buffer.from(bytes).toString('hex').replace(HEX_LINE, '$&\n')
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
