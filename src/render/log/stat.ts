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
/** The line width, excluding the margin. */
const MAX_COLUMNS = 78

/** `top` limits the rows of each list. */
export function statText(result: StatLogResult, style: Style, top = Number.POSITIVE_INFINITY): string {
  const { byType, files, depth, distinct } = result
  const byPrefix = result.byPrefix.slice(0, top)
  const paths = result.paths.slice(0, top)
  const sessions = result.sessions.slice(0, top)
  const largest = result.largest.slice(0, top)
  const title = (name: string, shown: number, all: number | null, suffix = '') => {
    const totalText = all === null ? '' : ` of ${countText(all)}`
    const qualifier = [suffix, all === shown ? '' : `top ${shown}${totalText}`].filter((text) => text !== '').join(', ')
    return qualifier === '' ? name : `${name} (${qualifier})`
  }
  const sections: (readonly [string, readonly string[]])[] = [
    ['TYPES', typeRows(result, style)],
    ['ERRORS', errorRows(result)],
    [
      title('PREFIXES', byPrefix.length, distinct.prefixes, `depth ${depth}`),
      keyedRows(byPrefix.map((row) => [row.prefix, row])),
    ],
    [title('PATHS', paths.length, distinct.paths), keyedRows(paths.map((row) => [row.path, row]))],
    [
      title('SESSIONS', sessions.length, distinct.sessions),
      keyedRows(sessions.map((row) => [hex64(row.session), row])),
    ],
    [
      'LARGEST',
      columns(
        largest.map(({ bytes, zxid, type, path }) => [sizeText(bytes), hex64(zxid), type, printable(path ?? '')]),
        [0],
      ),
    ],
    ['FILES', fileRows(files, style)],
  ]
  const lists = sections
    .filter(([, rows]) => rows.length > 0 && byType.length > 0)
    .map(([head, rows]) => `\n${style.color.bold(head)}\n${rows.map((row) => `  ${row}\n`).join('')}`)
  const findings = findingsText(result.findings, style)
  return [headText(result), rateText(result, style), ...lists, notes(result), findings].join('')
}

/** Adds a column for the error bound only if some count is an estimate. */
function keyedRows(rows: readonly (readonly [key: string, counts: Estimated])[]): string[] {
  const estimates = rows.some(([, { maxMissed }]) => maxMissed !== undefined)
  const cells = rows.map(([key, { count, bytes, maxMissed }]) => {
    if (!estimates) return [countText(count), sizeText(bytes), printable(key)]
    const errorBound = maxMissed === undefined ? '' : `+${countText(maxMissed)}`
    return [countText(count), errorBound, sizeText(bytes), printable(key)]
  })
  return columns(cells, estimates ? [0, 2] : [0, 1])
}

function headText({ txns, bytes, files, fromZxid, toZxid, firstTime, lastTime }: StatLogResult): string {
  const counts = `${countOf(txns, 'transaction')}, ${sizeText(bytes)}, logs: ${countText(files.length)}`
  if (fromZxid === null || toZxid === null) return `${counts}\n`
  const times = `${clockText(firstTime)} to ${clockText(lastTime)} UTC`
  return `${counts}\n${hex64(fromZxid)} to ${hex64(toZxid)}, ${times}\n`
}

function rateText({ rates }: StatLogResult, style: Style): string {
  const { mean, peakSecond, peakMinute, bucketSeconds, buckets, outside } = rates
  if (mean === null || peakSecond === null || peakMinute === null) return ''
  const bucketsPerSlice = Math.ceil(buckets.length / MAX_SLICES)
  const slices = Array.from({ length: Math.ceil(buckets.length / bucketsPerSlice) }, (_, i) => {
    const group = buckets.slice(i * bucketsPerSlice, (i + 1) * bucketsPerSlice)
    return { time: group[0]!.time, txns: group.reduce((sum, { txns }) => sum + txns, 0) }
  })
  const highest = Math.max(...slices.map(({ txns }) => txns))
  const rows = columns(
    slices.map(({ time, txns }) => [
      clockText(time),
      countText(txns),
      style.color.cyan(bar(txns, highest, BAR_WIDTH, style)),
    ]),
    [1],
  )
  const counts = buckets.map(({ txns }) => txns)
  const lines = [
    `${countText(mean >= 10 ? Math.round(mean) : mean)} per second on average; peak second: ${countText(peakSecond.txns)} at ${clockText(peakSecond.time)}`,
    `peak minute: ${countText(peakMinute.txns)} at ${clockText(peakMinute.time).slice(0, -3)}`,
    `${style.color.cyan(sparkline(counts, style))}  (${spanText(bucketSeconds * 1000)} each)`,
    ...rows,
    ...(outside === 0 ? [] : [`${countText(outside)} transactions are far outside this range or have no timestamp`]),
  ]
  return `\n${style.color.bold('RATE')}\n${lines.map((line) => `  ${line}\n`).join('')}`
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
  return [...rows, ...insideMulti(byOp.map(({ type, count }) => `${type} ${countText(count)}`))]
}

function errorRows({ errors, failedOps }: StatLogResult): string[] {
  const rows = errors.map((error) => [countText(error.count), errorText(error)])
  const inside = failedOps.map((error) => `${errorText(error)}: ${countText(error.count)}`)
  return [...columns(rows, [0]), ...insideMulti(inside)]
}

export const errorText = ({ code, name }: ErrorCount): string =>
  code === null ? '(no code)' : `${name ?? 'unknown'} ${code}`

/** Formats `inside multi: one, two, three`, wrapped to the line width. */
function insideMulti(items: readonly string[]): string[] {
  if (items.length === 0) return []
  const label = 'inside multi:'
  const lines = [label]
  for (const [i, item] of items.entries()) {
    const next = ` ${item}${i === items.length - 1 ? '' : ','}`
    if (lines.at(-1)!.length + next.length > MAX_COLUMNS) lines.push(' '.repeat(label.length))
    lines[lines.length - 1] += next
  }
  return lines
}

/** If there are many files, only the largest are listed. */
function fileRows(files: readonly StatFile[], style: Style): string[] {
  const shown = [...files].sort((a, b) => b.usedBytes - a.usedBytes).slice(0, MAX_SLICES)
  const inOrder = files.filter((file) => shown.includes(file))
  const rows = inOrder.map(({ file, txns, usedBytes, apparentBytes, allocatedBytes }) => [
    countText(txns),
    sizeText(usedBytes),
    sizeOrDash(apparentBytes),
    sizeOrDash(allocatedBytes),
    printable(file),
  ])
  const [head, ...rest] = columns([['txns', 'used', 'size', 'on disk', 'file'], ...rows], [0, 1, 2, 3])
  const more = files.length - shown.length
  return [style.color.dim(head!), ...rest, ...(more === 0 ? [] : [`and ${countText(more)} smaller files`])]
}

function notes({ amplification, exact, txns, maxMissed }: StatLogResult): string {
  const amplified = amplificationText(amplification)
  const lines = amplified === '' || txns === 0 ? [] : [`Amplification: ${amplified}.`]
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
