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
/** A larger value is shown as binary data, even if it is text. */
const MAX_TEXT_BYTES = 256 << 10
const MAX_INDENTED_JSON_LENGTH = 1 << 22
const OBJECT_OR_ARRAY_START = /^\s*[{[]/
const DIGITS_PER_BYTE = 2
/** The width of `0x` and of the size that surround a hex excerpt. */
const HEX_FRAME_WIDTH = 12
const MIN_HEX_WIDTH = 3
/** The share of an excerpt that precedes the first difference. */
const CONTEXT_SHARE = 1 / 4

/** Compares two known values. Null is a znode's null data, which differs from an empty value. */
export function dataDiff(before: Uint8Array | null, after: Uint8Array | null, width: number): DiffLine[] {
  const textBefore = textOrNull(before)
  const textAfter = textOrNull(after)
  const areBinary = before !== null && after !== null && textBefore === null && textAfter === null
  if (areBinary) return truncateLines(binaryDiff(before, after, width), width)

  const jsonBefore = textAfter === null ? null : indentedJson(textBefore)
  const jsonAfter = jsonBefore && indentedJson(textAfter)
  // If two JSON values differ only in whitespace, compare their original text.
  const isJsonChange = jsonBefore !== null && jsonAfter !== null && jsonBefore !== jsonAfter
  const lines = isJsonChange
    ? lineDiff(jsonBefore.split('\n'), jsonAfter.split('\n'))
    : lineDiff(displayLines(before, textBefore, width), displayLines(after, textAfter, width))
  return truncateLines(trimCommonPrefix(lines, width), width)
}

/** The lines that differ between two decoded values. */
export function decodedDiff(before: readonly string[], after: readonly string[], width: number): DiffLine[] {
  return truncateLines(trimCommonPrefix(lineDiff(before, after), width), width)
}

/**
 * Formats one side of a diff, from `decoded` if there is one. `data` is undefined if the value is absent or unknown,
 * which gives no lines, and null for null data.
 */
export function dataSide(
  sign: DiffLine['sign'],
  data: Uint8Array | null | undefined,
  decoded: readonly string[] | null,
  width: number,
): DiffLine[] {
  if (data === undefined) return []
  const lines = decoded ?? displayLines(data, textOrNull(data), width)
  return truncateLines(
    lines.map((text) => ({ sign, text })),
    width,
  )
}

function displayLines(data: Uint8Array | null, text: string | null, width: number): string[] {
  if (data === null) return ['null']
  if (data.length === 0) return ['""']
  if (text === null) return [hexLine(data, 0, width)]
  // Most values are one line, and `split` is slow even then.
  return text.includes('\n') ? text.split('\n') : [text]
}

/**
 * Shows a hex excerpt of each value. If the first difference would be cut off, the excerpts start shortly before it.
 */
function binaryDiff(before: Uint8Array, after: Uint8Array, width: number): DiffLine[] {
  const commonBytes = commonPrefixLength(before, after)
  if (commonBytes === before.length && commonBytes === after.length) return []

  const excerptBytes = hexWidth(width) / DIGITS_PER_BYTE
  // The byte that differs and the next one must fit before the ellipsis.
  const isDifferenceVisible = commonBytes + 2 < excerptBytes
  const from = isDifferenceVisible ? 0 : Math.max(0, commonBytes - Math.floor(excerptBytes * CONTEXT_SHARE))
  return [
    { sign: '-', text: hexLine(before, from, width) },
    { sign: '+', text: hexLine(after, from, width) },
  ]
}

function hexLine(data: Uint8Array, from: number, width: number): string {
  const digits = `${from === 0 ? '' : '…'}${data.subarray(from, from + width).toHex()}`
  return `0x${shortened(digits, hexWidth(width))} ${data.length} B`
}

function hexWidth(width: number): number {
  return Math.max(MIN_HEX_WIDTH, width - HEX_FRAME_WIDTH)
}

/** Null for binary data and for null data. */
function textOrNull(data: Uint8Array | null): string | null {
  const isText = data !== null && data.length <= MAX_TEXT_BYTES && isUtf8(data)
  return isText ? textOf(data) : null
}

/** Returns null unless the text is a JSON object or array within the size limits. */
function indentedJson(text: string | null): string | null {
  if (text === null || !OBJECT_OR_ARRAY_START.test(text)) return null
  const json = parseJson(text, MAX_INDENTED_JSON_LENGTH)
  return json === null ? null : JSON.stringify(json.value, null, 2)
}

/** For a pair of long lines, skips most of the common prefix so that the difference is visible. */
function trimCommonPrefix(lines: readonly DiffLine[], width: number): readonly DiffLine[] {
  const isOneReplacedLine = lines.length === 2 && lines[0]!.sign !== lines[1]!.sign
  if (!isOneReplacedLine || lines.every(({ text }) => text.length <= width)) return lines

  const from = commonPrefixLength(lines[0]!.text, lines[1]!.text) - Math.floor(width * CONTEXT_SHARE)
  if (from <= 0) return lines
  return lines.map(({ sign, text }) => ({ sign, text: `…${text.slice(from)}` }))
}

function commonPrefixLength<T>(a: ArrayLike<T>, b: ArrayLike<T>): number {
  let length = 0
  while (length < a.length && a[length] === b[length]) length++
  return length
}

function truncateLines(lines: readonly DiffLine[], width: number): DiffLine[] {
  const shownLines = lines
    .slice(0, MAX_LINES)
    .map(({ sign, text }) => ({ sign, text: shortened(printable(text.slice(0, width + 1)), width) }))
  const omittedCount = lines.length - MAX_LINES
  if (omittedCount > 0) shownLines.push({ sign: lines.at(-1)!.sign, text: `(${omittedCount} more lines)` })
  return shownLines
}
