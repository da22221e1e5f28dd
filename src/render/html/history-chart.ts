/* The chart of the histories in the HTML report of `data compare`. */

import { counterOf, epochOf } from '../../formats/zxid.ts'
import type { CompareDataResult, ComparedDirectory } from '../../operations/data/compare.ts'
import { hex64, maxOf, minOf } from '../../support/bigint.ts'
import { printable } from '../common/style.ts'
import { percent, truncateStart } from './charts.ts'
import { type Content, html, type Markup } from './markup.ts'

const ROW_HEIGHT = 62
/** The height reserved for the label of the first difference. */
const HEAD_HEIGHT = 24
const BAR_HEIGHT = 16
/** Vertical positions within a row. */
const NAME_Y = 12
const BAR_Y = 18
const RANGE_Y = 48
/** The number of characters that fit on a phone screen. */
const MAX_NAME_LENGTH = 44
/** The maximum number of gaps that are drawn for one directory. The table below the chart lists the others too. */
const MAX_GAPS = 20

type Scale = (zxid: bigint) => number

interface Part {
  readonly kind: 'agreed' | 'tail' | 'gap'
  readonly from: bigint
  /** Exclusive. */
  readonly end: bigint
}

const RANGE_KINDS: Readonly<Record<Part['kind'], string>> = {
  agreed: 'shared by a majority',
  tail: 'not on a majority: never committed, if all members are shown',
  gap: 'missing here',
}

/**
 * Charts the zxid ranges of each directory, one row each. The distance between adjacent range boundaries is drawn
 * logarithmically, so that a tail of three records is visible next to a million.
 */
export function historyChart(result: CompareDataResult): Markup | null {
  const { directories, firstDifference } = result
  const rows = directories.map((row) => ({ row, parts: splitHistory(row, result) }))
  const differenceZxids = firstDifference === null ? [] : [firstDifference.zxid]
  const allParts = rows.flatMap(({ parts }) => parts)
  const positionOf = createScale([...differenceZxids, ...allParts.flatMap(({ from, end }) => [from, end])])
  if (positionOf === null) return null

  const headHeight = firstDifference === null ? 0 : HEAD_HEIGHT
  const bars = rows.map(({ row, parts }, i) => directoryRow(row, parts, headHeight + i * ROW_HEIGHT, positionOf))
  const shownKinds = new Set(allParts.map(({ kind }) => kind))
  const legend = [...shownKinds].map((kind) => html`<span class="swatch ${kind}">${RANGE_KINDS[kind]}</span> `)
  const height = headHeight + rows.length * ROW_HEIGHT
  return html`<svg class="history" role="img" aria-label="Zxids in each directory; the table below has them as text" height="${height}">
${firstDifference === null ? null : differenceLine(positionOf(firstDifference.zxid), firstDifference.zxid, height)}${bars}</svg>
<p class="legend">${legend} <span class="note">Not to scale.</span></p>
`
}

function directoryRow(row: ComparedDirectory, parts: readonly Part[], top: number, positionOf: Scale): Markup {
  const rects = parts.map(({ kind, from, end }) => {
    const x = percent(positionOf(from))
    const width = percent(positionOf(end) - positionOf(from))
    const tooltip = html`<title>${hex64(from)} to ${hex64(end - 1n)}</title>`
    return html`<rect class="${kind}" x="${x}" width="${width}" y="${top + BAR_Y}" height="${BAR_HEIGHT}">${tooltip}</rect>`
  })
  const name = truncateStart(printable(row.directory), MAX_NAME_LENGTH)
  const nameLabel = html`<text y="${top + NAME_Y}" class="name">${name}</text>`
  const rangeLabel = html`<text class="range" y="${top + RANGE_Y}">${rangeText(row)}</text>`
  return html`${nameLabel}${rects}${rangeLabel}\n`
}

/**
 * Splits the logged zxids of a directory into the range that a majority shares and the tail after it. The gaps come
 * last, so that they are drawn on top. A directory without logs has no parts.
 */
function splitHistory(
  { directory, firstLoggedZxid, lastZxid, agreedTo }: ComparedDirectory,
  result: CompareDataResult,
): Part[] {
  if (firstLoggedZxid === null) return []
  const start = firstLoggedZxid
  const end = lastZxid + 1n
  // The agreed range is clamped to the logged one, and is empty if `agreedTo` is null.
  const agreedEnd = maxOf(start, minOf(end, (agreedTo ?? 0n) + 1n))
  // `result.only` lists the runs of transactions that a directory lacks. Those inside its range are gaps.
  const gaps = result.only
    .filter(({ lacking, fromZxid, toZxid }) => lacking === directory && fromZxid > start && toZxid < lastZxid)
    .slice(0, MAX_GAPS)
    .map(({ fromZxid, toZxid }): Part => ({ kind: 'gap', from: fromZxid, end: toZxid + 1n }))
  const parts: Part[] = [
    { kind: 'agreed', from: start, end: agreedEnd },
    { kind: 'tail', from: agreedEnd, end },
    ...gaps,
  ]
  return parts.filter((part) => part.end > part.from)
}

/** Maps a zxid to a position from 0 to 1. Null if there are fewer than two distinct zxids. */
function createScale(zxids: readonly bigint[]): Scale | null {
  const points = [...new Set(zxids)].sort((a, b) => (a < b ? -1 : 1))
  if (points.length < 2) return null
  let totalDistance = 0
  const positions = new Map<bigint, number>()
  for (const [i, zxid] of points.entries()) {
    if (i > 0) totalDistance += drawnDistance(points[i - 1]!, zxid)
    positions.set(zxid, totalDistance)
  }
  return (zxid) => positions.get(zxid)! / totalDistance
}

/** The relative width between two zxids. Across epochs, it counts only the transactions of the later epoch. */
function drawnDistance(before: bigint, zxid: bigint): number {
  const distance = epochOf(before) === epochOf(zxid) ? zxid - before : counterOf(zxid)
  // Adding 2 gives every distance a width of at least 1.
  return Math.log2(2 + Number(distance))
}

function rangeText({ firstLoggedZxid, lastZxid, tail }: ComparedDirectory): Content {
  if (firstLoggedZxid === null) return `no logs; reaches ${hex64(lastZxid)}`
  const tailNote = tail === null ? '' : `; no majority from ${hex64(maxOf(tail.fromZxid, firstLoggedZxid))}`
  return `${hex64(firstLoggedZxid)} to ${hex64(lastZxid)}${tailNote}`
}

function differenceLine(at: number, zxid: bigint, height: number): Markup {
  // In the right half of the chart, the label extends to the left of the line, so that it is not cut off.
  const textAnchor = at > 0.5 ? html` text-anchor="end"` : null
  return html`<line x1="${percent(at)}" x2="${percent(at)}" y1="16" y2="${height}"/><text x="${percent(at)}" y="12"${textAnchor} class="difference">first difference ${hex64(zxid)}</text>\n`
}
