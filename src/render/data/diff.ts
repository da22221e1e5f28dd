/*
 * A short diff of a znode's data. Text is compared by lines, and JSON by the lines of its indented form. Other data is
 * shown as its size and a hex excerpt. Control characters are escaped, and lines are truncated to `width`.
 */
import { isUtf8 } from 'node:buffer'
import { parseJson } from '../../formats/payload/json.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { type DiffLine, lineDiff } from '../../support/line-diff.ts'
import { printable, shortened } from '../common/style.ts'

const MAX_LINES = 20
/** Larger text is not split into lines. */
const MAX_BYTES = 256 << 10
const MAX_INDENTED = 1 << 22

/** Both values must be known. Null means null data. */
export function dataDiff(before: Uint8Array | null, after: Uint8Array | null, width: number): DiffLine[] {
  if (before !== null && after !== null && [before, after].every(isBinary)) {
    return bounded(binaryDiff(before, after, width), width)
  }
  const left = prettyLines(before)
  const right = prettyLines(after)
  // If two JSON values differ only in whitespace, compare their original text.
  const pretty = left !== null && right !== null && left.join('\n') !== right.join('\n')
  const lines = pretty ? lineDiff(left, right) : lineDiff(linesOf(before, width), linesOf(after, width))
  return bounded(trimCommonPrefix(lines, width), width)
}

/** The lines that differ between two decoded values. */
export function decodedDiff(before: readonly string[], after: readonly string[], width: number): DiffLine[] {
  return bounded(trimCommonPrefix(lineDiff(before, after), width), width)
}

/** Formats one side of a diff, using the decoded lines in `decoded` if any. Empty if `data` is absent or unknown. */
export function dataSide(
  sign: DiffLine['sign'],
  data: Uint8Array | null | undefined,
  decoded: readonly string[] | null,
  width: number,
): DiffLine[] {
  if (data === undefined) return []
  const lines = decoded ?? linesOf(data, width)
  return bounded(
    lines.map((text) => ({ sign, text })),
    width,
  )
}

function linesOf(data: Uint8Array | null, width: number): string[] {
  if (data === null) return ['null']
  if (data.length === 0) return ['""']
  const text = textOrNull(data)
  if (text !== null) return text.split('\n')
  return [hexLine(data, 0, width)]
}

/** Starts shortly before the first difference if that would otherwise be cut off. */
function binaryDiff(before: Uint8Array, after: Uint8Array, width: number): DiffLine[] {
  let same = 0
  while (same < before.length && before[same] === after[same]) same++
  if (same === before.length && same === after.length) return []
  const from = 2 * same + 4 < hexWidth(width) ? 0 : Math.max(0, same - Math.floor(hexWidth(width) / 8))
  return [
    { sign: '-', text: hexLine(before, from, width) },
    { sign: '+', text: hexLine(after, from, width) },
  ]
}

function hexLine(data: Uint8Array, from: number, width: number): string {
  const digits = `${from === 0 ? '' : '…'}${Buffer.from(data.subarray(from, from + width)).toString('hex')}`
  return `0x${shortened(digits, hexWidth(width))} ${data.length} B`
}

/** Leaves space for the prefix and the size. */
function hexWidth(width: number): number {
  return Math.max(3, width - 12)
}

const isBinary = (data: Uint8Array): boolean => textOrNull(data) === null

function textOrNull(data: Uint8Array): string | null {
  return data.length <= MAX_BYTES && isUtf8(data) ? textOf(data) : null
}

function prettyLines(data: Uint8Array | null): string[] | null {
  const text = data === null ? null : textOrNull(data)
  const json = text !== null && /^\s*[{[]/.test(text) ? parseJson(text, MAX_INDENTED) : null
  return json === null ? null : JSON.stringify(json.value, null, 2).split('\n')
}

/** For a pair of long lines, skips most of the common prefix so that the difference is visible. */
function trimCommonPrefix(lines: readonly DiffLine[], width: number): DiffLine[] {
  const [left, right] = lines
  if (lines.length !== 2 || left!.sign === right!.sign) return [...lines]
  let same = 0
  while (same < left!.text.length && left!.text[same] === right!.text[same]) same++
  const skip = same - Math.floor(width / 4)
  if (Math.max(left!.text.length, right!.text.length) <= width || skip <= 0) return [...lines]
  return lines.map(({ sign, text }) => ({ sign, text: `…${text.slice(skip)}` }))
}

function bounded(lines: readonly DiffLine[], width: number): DiffLine[] {
  const shown = lines
    .slice(0, MAX_LINES)
    .map(({ sign, text }) => ({ sign, text: shortened(printable(text.slice(0, width + 1)), width) }))
  const more = lines.length - MAX_LINES
  return more > 0 ? [...shown, { sign: lines.at(-1)!.sign, text: `(${more} more lines)` }] : shown
}
