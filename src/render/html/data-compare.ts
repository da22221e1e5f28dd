/* The HTML report of `data compare`: where histories diverge, who would win an election, and which copy to keep. */

import type { ReportOrigin } from '../../datadir/write/write-page.ts'
import { counterOf, epochOf } from '../../formats/zxid.ts'
import type { CompareDataResult, ComparedDirectory } from '../../operations/data/compare.ts'
import { hex64, maxOf, minOf } from '../../support/bigint.ts'
import { countText } from '../common/amounts.ts'
import { printable } from '../common/style.ts'
import { dataText } from '../data/compare.ts'
import { percent, truncateStart } from './charts.ts'
import { type Content, html, type Markup } from './markup.ts'
import { code, type Figure, findingsSection, type Page, pageText, section, table } from './page.ts'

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

const RANGE_KINDS: Readonly<Record<Part['kind'], string>> = {
  agreed: 'shared by a majority',
  tail: 'not on a majority: never committed, if all members are shown',
  gap: 'missing here',
}

/**
 * Charts the zxid ranges of each directory, one row each. The distance between adjacent range boundaries is drawn
 * logarithmically, so that a tail of three records is visible next to a million.
 */
function historyChart(result: CompareDataResult): Markup | null {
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
  const legend = [...seen].map((kind) => html`<span class="swatch ${kind}">${RANGE_KINDS[kind]}</span> `)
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
  const first = firstLoggedZxid
  const end = lastZxid + 1n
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
  const positions = new Map<bigint, number>()
  for (const [i, zxid] of points.entries()) {
    if (i > 0) sum += gapWidth(points[i - 1]!, zxid)
    positions.set(zxid, sum)
  }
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

const VERDICTS: Readonly<Record<CompareDataResult['verdict'], Pick<Page['verdict'], 'tone' | 'sentence'>>> = {
  identical: { tone: 'good', sentence: 'All directories have the same history.' },
  prefix: { tone: 'warn', sentence: 'The directories share one history, but some have only part of it.' },
  hole: { tone: 'bad', sentence: 'At least one directory has a gap in its transactions.' },
  diverged: { tone: 'bad', sentence: 'The directories have different histories.' },
}

export function dataComparePage(result: CompareDataResult, pageInfo: ReportOrigin): string {
  const { verdict, data, wouldWin, truth, why, findings } = result
  const directoryOrUnknown = (directory: string | null): Content =>
    directory === null ? 'cannot be determined' : code(directory)
  const page: Page = {
    command: 'data compare',
    title: 'Data directory comparison',
    verdict:
      data.verdict === 'different' && VERDICTS[verdict].tone !== 'bad'
        ? { tone: 'bad', label: 'Different.', sentence: 'The trees differ, although the logs do not conflict.' }
        : { ...VERDICTS[verdict], label: `${verdict[0]!.toUpperCase()}${verdict.slice(1)}.` },
    figures: figuresOf(result),
    sections: [
      section(
        'Recommendation',
        html`<dl class="answers"><dt>Continue with</dt><dd>${directoryOrUnknown(truth)}<p>${why}</p></dd>
<dt>Data</dt><dd>${dataText(data)}</dd>
<dt>Would win an election</dt><dd>${directoryOrUnknown(wouldWin)}</dd></dl>`,
      ),
      section('Histories', historyChart(result)),
      findingsSection(findings),
      section('Directories', directoryTable(result)),
      section('Missing transactions', missingTransactionsTable(result)),
      section('Pairwise comparison', pairTable(result)),
      section('Trees', treeTable(result)),
    ],
  }
  return pageText(page, pageInfo)
}

function figuresOf({ directories, common, firstDifference }: CompareDataResult): readonly Figure[] {
  const figures: Figure[] = [[countText(directories.length), 'directories']]
  if (common !== null) figures.push([hex64(common.toZxid), 'last common zxid'])
  if (firstDifference !== null) figures.push([hex64(firstDifference.zxid), 'first difference'])
  return figures
}

/** Marks the directory that is recommended for recovery. */
function directoryTable({ directories, truth }: CompareDataResult): Content {
  const rows = directories.map((row) => [
    [code(row.directory), row.directory === truth ? html` <strong class="good state">recommended</strong>` : null],
    row.role === 'observer' ? `${row.myid} observer` : (row.myid ?? '-'),
    row.currentEpoch ?? '-',
    code(hex64(row.lastZxid)),
    row.agreedTo === null ? '-' : code(hex64(row.agreedTo)),
    countText(row.loggedRecords),
    html`<span class="state ${row.sound ? 'good' : 'bad'}">${row.sound ? 'sound' : 'not sound'}</span>`,
  ])
  return table({
    caption: 'An election is won by epoch, then last zxid, then id',
    head: ['directory', 'id', 'epoch', 'last zxid', 'agrees up to', 'records', 'state'],
    rows,
    right: [1, 2, 3, 4, 5],
  })
}

const KINDS: Readonly<Record<CompareDataResult['only'][number]['kind'], string>> = {
  before: 'starts later',
  behind: 'ends earlier',
  'snapshot-sync': 'received a snapshot instead',
  branch: 'continued without them',
  hole: 'missing',
}
const MAX_RUNS = 100

function missingTransactionsTable({ only }: CompareDataResult): Content {
  const rows = only
    .slice(0, MAX_RUNS)
    .map(({ lacking, where, kind, fromZxid, toZxid, records }) => [
      code(lacking),
      KINDS[kind],
      code(`${hex64(fromZxid)} to ${hex64(toZxid)}`),
      countText(records),
      code(where),
    ])
  const caption = only.length > MAX_RUNS ? `The first ${MAX_RUNS} of ${countText(only.length)}` : 'Found elsewhere'
  return table({ caption, head: ['directory', 'reason', 'zxids', 'records', 'found in'], rows, right: [3] })
}

function pairTable({ pairs }: CompareDataResult): Content {
  const rows = pairs.map(({ a, b, verdict, different, firstDifference }) => [
    [code(a), ' and ', code(b)],
    html`<span class="state ${VERDICTS[verdict].tone}">${verdict}</span>`,
    firstDifference === null ? '-' : [code(hex64(firstDifference.zxid)), ' ', firstDifference.how],
    countText(different),
  ])
  const head = ['pair', 'verdict', 'first difference', 'conflicting zxids']
  return table({ caption: 'Logs compared record by record', head, rows, right: [3] })
}

function treeTable({ trees }: CompareDataResult): Content {
  const rows = (trees ?? []).map(({ directory, digest }) => [
    code(directory),
    digest === null ? 'cannot be restored at this zxid' : code(hex64(digest)),
  ])
  const caption = `Digests at ${hex64(trees?.[0]?.zxid ?? 0n)}, the highest zxid that all directories reach`
  return table({ caption, head: ['directory', 'digest'], rows })
}
