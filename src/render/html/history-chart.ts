/*
 * Charts the zxid ranges of each directory, one row each. The distance between adjacent range boundaries is drawn
 * logarithmically, so that a tail of three records is visible next to a million.
 */
import { counterOf, epochOf } from '../../formats/zxid.ts'
import type { CompareDataResult, ComparedDirectory } from '../../operations/data/compare.ts'
import { hex64, maxOf, minOf } from '../../support/bigint.ts'
import { printable } from '../common/style.ts'
import { percent, truncateStart } from './charts.ts'
import { type Content, html, type Markup } from './markup.ts'

const ROW = 62
/** The height reserved for the label of the first difference. */
const HEAD = 24
const BAR = 16
/** The number of characters that fit on a phone screen. */
const NAME = 44
/** The limit applies per directory. The table lists all gaps. */
const MAX_GAPS = 20

interface Part {
  readonly kind: 'agreed' | 'tail' | 'gap'
  readonly from: bigint
  /** Exclusive. */
  readonly end: bigint
}

const KINDS: Readonly<Record<Part['kind'], string>> = {
  agreed: 'shared by a majority',
  tail: 'not on a majority: never committed, if all members are shown',
  gap: 'missing here',
}

export function historyChart(result: CompareDataResult): Markup | null {
  const { directories, firstDifference } = result
  const rows = directories.map((row) => ({ row, parts: partsOf(row, result) }))
  const marks = firstDifference === null ? [] : [firstDifference.zxid]
  const positionOf = scaleOf([...marks, ...rows.flatMap(({ parts }) => parts.flatMap(({ from, end }) => [from, end]))])
  if (positionOf === null) return null
  const head = firstDifference === null ? 0 : HEAD
  const bars = rows.map(({ row, parts }, i) => {
    const top = head + i * ROW
    const rects = parts.map(
      ({ kind, from, end }) =>
        html`<rect class="${kind}" x="${percent(positionOf(from))}" width="${percent(positionOf(end) - positionOf(from))}" y="${top + 18}" height="${BAR}"><title>${hex64(from)} to ${hex64(end - 1n)}</title></rect>`,
    )
    return html`<text y="${top + 12}" class="name">${truncateStart(printable(row.directory), NAME)}</text>${rects}<text class="range" y="${top + 18 + BAR + 14}">${rangeText(row)}</text>\n`
  })
  const seen = new Set(rows.flatMap(({ parts }) => parts.map(({ kind }) => kind)))
  const legend = [...seen].map((kind) => html`<span class="swatch ${kind}">${KINDS[kind]}</span> `)
  const height = head + rows.length * ROW
  return html`<svg class="history" role="img" aria-label="Zxids in each directory; the table below has them as text" height="${height}">
${firstDifference === null ? null : differenceLine(positionOf(firstDifference.zxid), firstDifference.zxid, height)}${bars}</svg>
<p class="legend">${legend} <span class="note">Not to scale.</span></p>
`
}

function partsOf(
  { directory, firstLoggedZxid, lastZxid, agreedTo }: ComparedDirectory,
  result: CompareDataResult,
): Part[] {
  if (firstLoggedZxid === null) return []
  const [first, end] = [firstLoggedZxid, lastZxid + 1n]
  const agreed = maxOf(first, minOf(end, (agreedTo ?? 0n) + 1n))
  const gaps = result.only
    .filter(({ lacking, fromZxid, toZxid }) => lacking === directory && fromZxid > first && toZxid < lastZxid)
    .slice(0, MAX_GAPS)
    .map(({ fromZxid, toZxid }): Part => ({ kind: 'gap', from: fromZxid, end: toZxid + 1n }))
  const parts: Part[] = [{ kind: 'agreed', from: first, end: agreed }, { kind: 'tail', from: agreed, end }, ...gaps]
  return parts.filter((part) => part.end > part.from)
}

/** Maps a zxid to a position from 0 to 1. Null if there are fewer than two distinct zxids. */
function scaleOf(zxids: readonly bigint[]): ((zxid: bigint) => number) | null {
  const points = [...new Set(zxids)].sort((a, b) => (a < b ? -1 : 1))
  if (points.length < 2) return null
  let sum = 0
  const positions = new Map(points.map((zxid, i) => [zxid, (sum += i === 0 ? 0 : gapWidth(points[i - 1]!, zxid))]))
  return (zxid) => positions.get(zxid)! / sum
}

/** Across epochs, only the number of transactions in the later epoch is known. */
function gapWidth(before: bigint, zxid: bigint): number {
  const distance = epochOf(before) === epochOf(zxid) ? zxid - before : counterOf(zxid)
  return Math.log2(2 + Number(distance))
}

function rangeText({ firstLoggedZxid, lastZxid, tail }: ComparedDirectory): Content {
  if (firstLoggedZxid === null) return `no logs; reaches ${hex64(lastZxid)}`
  const tailNote = tail === null ? '' : `; no majority from ${hex64(maxOf(tail.fromZxid, firstLoggedZxid))}`
  return `${hex64(firstLoggedZxid)} to ${hex64(lastZxid)}${tailNote}`
}

function differenceLine(at: number, zxid: bigint, height: number): Markup {
  const side = at > 0.5 ? html` text-anchor="end"` : null
  return html`<line x1="${percent(at)}" x2="${percent(at)}" y1="16" y2="${height}"/><text x="${percent(at)}" y="12"${side} class="difference">first difference ${hex64(zxid)}</text>\n`
}
