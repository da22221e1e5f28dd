/*
 * The layout that all inspect commands share: problems first, then the entries, the history and the notes. The file
 * also has the helpers from which each application's view builds its rows and cells.
 */

import type { InspectionResult } from '../../operations/inspect/inspect.ts'
import { hex64 } from '../../support/bigint.ts'
import type { DataValue } from '../../support/data-value.ts'
import { bySeverity, type Finding } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { clockText, countText, spanText } from '../common/amounts.ts'
import { findingsText, isNote } from '../common/findings.ts'
import { printable, type Style, shortened } from '../common/style.ts'
import { columns } from '../common/table.ts'
import { historyLines } from './history.ts'

export type Rows = readonly (readonly string[])[]
export type Block = { readonly title: string; readonly rows: Rows }

export interface View<Entry> {
  /** The plural noun for the entries, as in "no locks found". */
  readonly noun: string
  lines(entries: readonly Entry[], style: Style): readonly string[]
}

export function inspectionText<Entry>(result: InspectionResult<Entry>, view: View<Entry>, style: Style): string {
  const { entries, history, findings, zxid, time, complete } = result
  const isInfo = ({ severity }: Finding): boolean => severity === 'info'
  const asOfText = `As of zxid ${hex64(zxid)}, ${timeText(time)}.`
  const sections = [
    findingLines(
      findings.filter((finding) => !isInfo(finding)),
      style,
    ),
    entries.length === 0 ? [nothingFoundText(view.noun, result)] : view.lines(entries, style),
    history === undefined ? [] : historyLines(history, style),
    findingLines(findings.filter(isInfo), style),
    [complete ? style.color.dim(asOfText) : `${asOfText} ${style.color.yellow('The result is incomplete.')}`],
  ]
  const paragraphs = sections.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'))
  return `${paragraphs.join('\n\n')}\n`
}

function nothingFoundText(noun: string, { root, findings }: InspectionResult<unknown>): string {
  let scope = root === '/' ? '' : ` at or below ${printable(root)}`
  if (findings.some(({ code }) => code === 'znode.not-readable')) scope += ' in the readable znodes'
  if (findings.some(({ code }) => code === 'inspect.not-listed')) scope += ', apart from those inside applications'
  return `No ${noun} found${scope}.`
}

const MAX_FINDINGS_PER_GROUP = 10

/** Groups findings by severity and code. One stopped server can cause thousands, so long groups are shortened. */
function findingLines(findings: readonly Finding[], style: Style): readonly string[] {
  // Notes are the info findings that are only counted without --verbose, so they need no grouping.
  const essentialFindings = findings.filter((finding) => !isNote(finding)).toSorted(bySeverity)
  const groups = groupBy(essentialFindings, ({ severity, code }) => `${severity} ${code}`)
  const lines = [...groups].flatMap(([title, group]) => groupLines(title, group, style))

  const notes = findings.filter(isNote)
  if (notes.length > 0) lines.push(findingsText(notes, style).trimEnd())
  return lines
}

function groupLines(title: string, group: readonly Finding[], style: Style): readonly string[] {
  // A single further finding is printed, because counting it would also take a line.
  const showsAll = style.verbose || group.length <= MAX_FINDINGS_PER_GROUP + 1
  const shownCount = showsAll ? group.length : MAX_FINDINGS_PER_GROUP
  const lines = [findingsText(group.slice(0, shownCount), style).trimEnd()]

  // A finding with `evidence.omitted` already stands for that many others.
  const omittedCount = group.slice(shownCount).reduce((sum, { evidence }) => sum + Number(evidence?.omitted ?? 1), 0)
  if (omittedCount !== 0) lines.push(`${title}: ${countText(omittedCount)} more (see --json)`)
  return lines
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

/** A row with the first names of a list; none if the list is empty. */
export function listRow<T>(label: string, items: readonly T[], nameOf: (item: T) => string = String): Rows {
  const omissionNote = items.length > MAX_NAMES ? ` and ${countText(items.length - MAX_NAMES)} more (see --json)` : ''
  return items.length === 0 ? [] : [[label, items.slice(0, MAX_NAMES).map(nameOf).join(', ') + omissionNote]]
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
