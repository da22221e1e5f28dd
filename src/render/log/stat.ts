/*
 * `log stat` as text, on about one screen of 80 columns: a summary, the activity over time, then lists in descending
 * order. `+n` after a count means that the true count may be up to n higher.
 */
import type { ErrorCount, Estimated, StatFile, StatLogResult } from '../../operations/log/stat/result.ts'
import { hex64 } from '../../support/bigint.ts'
import { bar, clockText, countOf, countText, sizeOrDash, sizeText, spanText, sparkline } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columns } from '../common/table.ts'

const BAR_WIDTH = 24
const MAX_SLICES = 8
const MAX_FILES = 8
/** A mean of at least this many transactions per second is rounded to an integer. */
const MIN_ROUNDED_RATE = 10
/** The line width, excluding the margin. */
const MAX_LINE_WIDTH = 78

/** `top` limits the rows of each list. */
export function statText(result: StatLogResult, style: Style, top = Number.POSITIVE_INFINITY): string {
  const hasTransactions = result.byType.length > 0
  return [
    headText(result),
    sectionText('RATE', rateRows(result, style), style),
    hasTransactions ? listsText(result, style, top) : '',
    notesText(result),
    findingsText(result.findings, style),
  ].join('')
}

type KeyedCount = readonly [key: string, counts: Estimated]

function listsText(result: StatLogResult, style: Style, top: number): string {
  const { distinct } = result
  const prefixes = result.byPrefix.slice(0, top).map((row): KeyedCount => [row.prefix, row])
  const paths = result.paths.slice(0, top).map((row): KeyedCount => [row.path, row])
  const sessions = result.sessions.slice(0, top).map((row): KeyedCount => [hex64(row.session), row])
  const prefixTitle = rankingTitle('PREFIXES', prefixes.length, distinct.prefixes, `depth ${result.depth}`)
  return [
    sectionText('TYPES', typeRows(result, style), style),
    sectionText('ERRORS', errorRows(result), style),
    sectionText(prefixTitle, rankingRows(prefixes), style),
    sectionText(rankingTitle('PATHS', paths.length, distinct.paths), rankingRows(paths), style),
    sectionText(rankingTitle('SESSIONS', sessions.length, distinct.sessions), rankingRows(sessions), style),
    sectionText('LARGEST', largestRows(result.largest.slice(0, top)), style),
    sectionText('FILES', fileRows(result.files, style), style),
  ].join('')
}

function sectionText(title: string, rows: readonly string[], { color }: Style): string {
  if (rows.length === 0) return ''
  return `\n${color.bold(title)}\n${rows.map((row) => `  ${row}\n`).join('')}`
}

/** A title such as `PREFIXES (depth 2, top 10 of 1,234)`. `total` is null if the number of keys is unknown. */
function rankingTitle(name: string, shownCount: number, total: number | null, scope?: string): string {
  const qualifiers = scope === undefined ? [] : [scope]
  if (total === null) qualifiers.push(`top ${shownCount}`)
  else if (total !== shownCount) qualifiers.push(`top ${shownCount} of ${countText(total)}`)
  return qualifiers.length === 0 ? name : `${name} (${qualifiers.join(', ')})`
}

function largestRows(records: StatLogResult['largest']): string[] {
  const rows = records.map(({ bytes, zxid, type, path }) => [sizeText(bytes), hex64(zxid), type, printable(path ?? '')])
  return columns(rows, [0])
}

/** Adds a column for the error bound only if some count is an estimate. */
function rankingRows(rows: readonly KeyedCount[]): string[] {
  const hasEstimates = rows.some(([, { maxMissed }]) => maxMissed !== undefined)
  const cells = rows.map(([key, { count, bytes, maxMissed }]) => {
    if (!hasEstimates) return [countText(count), sizeText(bytes), printable(key)]
    const errorBound = maxMissed === undefined ? '' : `+${countText(maxMissed)}`
    return [countText(count), errorBound, sizeText(bytes), printable(key)]
  })
  return columns(cells, hasEstimates ? [0, 2] : [0, 1])
}

function headText({ txns, bytes, files, fromZxid, toZxid, firstTime, lastTime }: StatLogResult): string {
  const counts = `${countOf(txns, 'transaction')}, ${sizeText(bytes)}, logs: ${countText(files.length)}`
  if (fromZxid === null || toZxid === null) return `${counts}\n`
  const times = `${clockText(firstTime)} to ${clockText(lastTime)} UTC`
  return `${counts}\n${hex64(fromZxid)} to ${hex64(toZxid)}, ${times}\n`
}

function rateRows({ rates }: StatLogResult, style: Style): string[] {
  const { mean, peakSecond, peakMinute, bucketSeconds, buckets, outside: outlierCount } = rates
  if (mean === null || peakSecond === null || peakMinute === null) return []
  const counts = buckets.map(({ txns }) => txns)
  const rows = [
    `${meanRateText(mean)} per second on average; peak second: ${countText(peakSecond.txns)} at ${clockText(peakSecond.time)}`,
    `peak minute: ${countText(peakMinute.txns)} at ${clockText(peakMinute.time).slice(0, -':ss'.length)}`,
    `${style.color.cyan(sparkline(counts, style))}  (${spanText(bucketSeconds * 1000)} each)`,
    ...histogramRows(buckets, style),
  ]
  if (outlierCount > 0) {
    rows.push(`${countText(outlierCount)} transactions are far outside this range or have no timestamp`)
  }
  return rows
}

export function meanRateText(perSecond: number): string {
  return countText(perSecond >= MIN_ROUNDED_RATE ? Math.round(perSecond) : perSecond)
}

/** Merges adjacent buckets into at most MAX_SLICES bars. */
function histogramRows(buckets: StatLogResult['rates']['buckets'], style: Style): string[] {
  const bucketsPerSlice = Math.ceil(buckets.length / MAX_SLICES)
  const slices = Array.from({ length: Math.ceil(buckets.length / bucketsPerSlice) }, (_, i) => {
    const group = buckets.slice(i * bucketsPerSlice, (i + 1) * bucketsPerSlice)
    return { time: group[0]!.time, txns: group.reduce((sum, { txns }) => sum + txns, 0) }
  })
  const maxTxns = Math.max(...slices.map(({ txns }) => txns))
  return columns(
    slices.map(({ time, txns }) => [
      clockText(time),
      countText(txns),
      style.color.cyan(bar(txns, maxTxns, BAR_WIDTH, style)),
    ]),
    [1],
  )
}

function typeRows({ byType, byOp, txns }: StatLogResult, style: Style): string[] {
  const rows = columns(
    byType.map(({ type, count, bytes }) => [
      type,
      countText(count),
      `${((count / txns) * 100).toFixed(1)} %`,
      sizeText(bytes),
      style.color.cyan(bar(count, txns, BAR_WIDTH, style)),
    ]),
    [1, 2, 3],
  )
  return [...rows, ...insideMultiLines(byOp.map(({ type, count }) => `${type} ${countText(count)}`))]
}

function errorRows({ errors, failedOps }: StatLogResult): string[] {
  const rows = errors.map((error) => [countText(error.count), errorText(error)])
  const multiErrors = failedOps.map((error) => `${errorText(error)}: ${countText(error.count)}`)
  return [...columns(rows, [0]), ...insideMultiLines(multiErrors)]
}

export const errorText = ({ code, name }: ErrorCount): string =>
  code === null ? '(no code)' : `${name ?? 'unknown'} ${code}`

/** Formats `inside multi: one, two, three`, wrapped to the line width. */
function insideMultiLines(items: readonly string[]): string[] {
  if (items.length === 0) return []
  const label = 'inside multi:'
  const lines = [label]
  for (const [i, item] of items.entries()) {
    const itemText = ` ${item}${i === items.length - 1 ? '' : ','}`
    if (lines.at(-1)!.length + itemText.length > MAX_LINE_WIDTH) lines.push(' '.repeat(label.length))
    lines[lines.length - 1] += itemText
  }
  return lines
}

/** If there are many files, only the largest are listed. */
function fileRows(files: readonly StatFile[], style: Style): string[] {
  const largestFiles = [...files].sort((a, b) => b.usedBytes - a.usedBytes).slice(0, MAX_FILES)
  const largestInLogOrder = files.filter((file) => largestFiles.includes(file))
  const rows = largestInLogOrder.map(({ file, txns, usedBytes, apparentBytes, allocatedBytes }) => [
    countText(txns),
    sizeText(usedBytes),
    sizeOrDash(apparentBytes),
    sizeOrDash(allocatedBytes),
    printable(file),
  ])
  const [head, ...lines] = columns([['txns', 'used', 'size', 'on disk', 'file'], ...rows], [0, 1, 2, 3])
  const omittedCount = files.length - largestFiles.length
  if (omittedCount > 0) lines.push(`and ${countText(omittedCount)} smaller files`)
  return [style.color.dim(head!), ...lines]
}

/** The closing notes: the write amplification, and how to read estimated counts. */
function notesText({ amplification, exact, txns, maxMissed }: StatLogResult): string {
  const ratios = amplificationText(amplification)
  const lines = ratios === '' || txns === 0 ? [] : [`Amplification: ${ratios}.`]
  if (!exact) {
    const maxError = Math.max(maxMissed.paths, maxMissed.prefixes, maxMissed.sessions)
    lines.push(`Estimates: +n is the maximum undercount; untracked entries have at most ${countText(maxError)}.`)
    lines.push('Pass --exact for exact counts.')
  }
  return lines.length === 0 ? '' : `\n${lines.join('\n')}\n`
}

/** Returns an empty string if neither ratio is known. */
export function amplificationText({ recordsPerData, allocatedPerUsed }: StatLogResult['amplification']): string {
  return [
    recordsPerData === null ? '' : `${recordsPerData} B of records per B of data`,
    allocatedPerUsed === null ? '' : `${allocatedPerUsed} B on disk per B used`,
  ]
    .filter((part) => part !== '')
    .join(', ')
}
