/*
 * The parts from which each application's view is built. A view turns the entries of an inspection, such as locks or
 * clusters, into lines. A block is the title and the rows of one entry.
 */

import { hex64 } from '../../support/bigint.ts'
import type { DataValue } from '../../support/data-value.ts'
import { clockText, countText, spanText } from '../common/amounts.ts'
import { printable, type Style, shortened } from '../common/style.ts'
import { columns } from '../common/table.ts'

export type Rows = readonly (readonly string[])[]
export type Block = { readonly title: string; readonly rows: Rows }

export interface View<Entry> {
  /** The plural noun for the entries, as in "no locks found". */
  readonly noun: string
  lines(entries: readonly Entry[], style: Style): readonly string[]
}

/** A view with a heading and indented rows for each entry. */
export function blockView<Entry extends { readonly path: string }>(
  noun: string,
  toBlock: (entry: Entry) => Block,
): View<Entry> {
  return {
    noun,
    lines: (entries, style) =>
      entries.flatMap((entry, index) => {
        const { title, rows } = toBlock(entry)
        const columnCount = Math.max(0, ...rows.map(({ length }) => length))
        const cells = rows.map((row) => Array.from({ length: columnCount }, (_, i) => printable(row[i] ?? '')))
        const heading = `${style.color.bold(printable(entry.path))}  ${printable(title)}`
        const lines = [heading, ...columns(cells).map((line) => `  ${line}`)]
        return index === 0 ? lines : ['', ...lines]
      }),
  }
}

export const MAX_ROWS = 50

/** The first rows of a long list, and a row that counts the others. */
export function firstRows<T>(items: readonly T[], row: (item: T, index: number) => readonly string[]): Rows {
  const rows = items.slice(0, MAX_ROWS).map(row)
  return items.length <= MAX_ROWS ? rows : [...rows, ['', `${countText(items.length - MAX_ROWS)} more (see --json)`]]
}

const MAX_NAMES = 10

/** The first names of a list, and a count of the others. */
export function firstNames<T>(items: readonly T[], nameOf: (item: T) => string = String): string {
  const omissionNote = items.length > MAX_NAMES ? ` and ${countText(items.length - MAX_NAMES)} more (see --json)` : ''
  return items.slice(0, MAX_NAMES).map(nameOf).join(', ') + omissionNote
}

/** A row with the first names of a list; none if the list is empty. */
export function listRow<T>(label: string, items: readonly T[], nameOf: (item: T) => string = String): Rows {
  return items.length === 0 ? [] : [[label, firstNames(items, nameOf)]]
}

/** A row with a single value; none if the value is null. */
export function optionalRow<T>(label: string, value: T | null, format: (value: T) => string): Rows {
  return value === null ? [] : [[label, format(value)]]
}

export function timeText(time: Date | null): string {
  return time === null ? 'time unknown' : `${clockText(time.toISOString())} UTC`
}

export function sinceText(time: Date | null): string {
  return time === null ? '' : ` since ${timeText(time)}`
}

export function ageText(ageMs: number | null): string {
  return ageMs === null ? '' : `age ${spanText(ageMs)}`
}

export function sessionText(session: bigint | null): string {
  return session === null ? 'no session' : `session ${hex64(session)}`
}

const VALUE_WIDTH = 60

export function dataText(data: DataValue | null): string {
  if (data === null || data.value === '') return '-'
  return shortened(data.encoding === 'utf8' ? data.value : `base64:${data.value}`, VALUE_WIDTH)
}

/** Joins the parts with commas. It skips false, null and '', so callers can pass `condition && text`. */
export function joined(...parts: readonly (string | false | null)[]): string {
  return parts.filter((part) => part).join(', ')
}
