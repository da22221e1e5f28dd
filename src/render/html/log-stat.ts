/* The HTML report of `log stat`: writes over time, the busiest writers, and the largest transactions. */

import type { ReportOrigin } from '../../datadir/write/write-page.ts'
import type { ErrorCount, Estimated, StatLogResult } from '../../operations/log/stat/result.ts'
import { hex64 } from '../../support/bigint.ts'
import { clockText, countText, sizeOrDash, sizeText, spanText } from '../common/amounts.ts'
import { amplificationText, errorText, meanRateText } from '../log/stat.ts'
import { barOf, histogram } from './charts.ts'
import { type Content, html, type Markup } from './markup.ts'
import { code, type Figure, findingsSection, type Page, pageText, section, sideBySide, table } from './page.ts'

export function logStatPage(result: StatLogResult, pageInfo: ReportOrigin): string {
  const { readable, findings, depth, distinct } = result
  const prefixes = result.byPrefix.map((row) => [row.prefix, row] as const)
  const paths = result.paths.map((row) => [row.path, row] as const)
  const sessions = result.sessions.map((row) => [hex64(row.session), row] as const)
  const page: Page = {
    command: 'log stat',
    title: 'Transaction log statistics',
    verdict: {
      tone: readable ? 'good' : 'bad',
      label: readable ? 'Readable.' : 'Damaged: only the records that a server can read are counted.',
      sentence: rangeText(result),
    },
    figures: headlineFigures(result),
    sections: [
      findingsSection(findings),
      overTimeSection(result),
      sideBySide(section('Types', ...typeTable(result)), section('Failed requests', ...errorTables(result))),
      sideBySide(
        section(`Path prefixes of depth ${depth}`, rankingTable('prefix', prefixes, distinct.prefixes)),
        section('Paths', rankingTable('path', paths, distinct.paths)),
      ),
      sideBySide(
        section('Sessions', rankingTable('session', sessions, distinct.sessions)),
        section('Largest records', largestTable(result)),
      ),
      section('Files', ...fileTable(result)),
    ],
  }
  return pageText(page, pageInfo)
}

function rangeText({ fromZxid, toZxid, firstTime, lastTime }: StatLogResult): Content {
  if (fromZxid === null || toZxid === null) return 'The logs contain no transactions.'
  return html`${code(hex64(fromZxid))} to ${code(hex64(toZxid))}, ${clockText(firstTime)} to ${clockText(lastTime)} UTC`
}

function headlineFigures({ txns, bytes, rates, errors, distinct }: StatLogResult): readonly Figure[] {
  const { mean, peakSecond } = rates
  const failedCount = errors.reduce((sum, { count }) => sum + count, 0)
  const figures: Figure[] = [
    [countText(txns), 'transactions'],
    [sizeText(bytes), 'of records'],
  ]
  if (mean !== null) figures.push([meanRateText(mean), 'per second on average'])
  if (peakSecond !== null) figures.push([countText(peakSecond.txns), 'peak per second'])
  figures.push([countText(failedCount), 'failed requests'])
  if (distinct.sessions !== null) figures.push([countText(distinct.sessions), 'sessions'])
  return figures
}

/** Histograms of the transactions and bytes over time. Null if there is nothing to chart. */
function overTimeSection({ rates }: StatLogResult): Markup | null {
  const { buckets, bucketSeconds, outside: outlierCount } = rates
  if (buckets.length === 0) return null
  const bucketLengthText = spanText(bucketSeconds * 1000)
  const end = new Date(Date.parse(buckets.at(-1)!.time) + bucketSeconds * 1000)
  const periodText = `from ${clockText(buckets[0]!.time)} to ${clockText(end.toISOString())} UTC`
  const chart = (title: string, unit: 'count' | 'bytes') => {
    const label = `${title} per ${bucketLengthText}, ${periodText}`
    const slices = buckets.map(({ time, txns, bytes }) => ({ time, value: unit === 'count' ? txns : bytes }))
    return html`<figure><figcaption>${label}</figcaption>${histogram({ label, slices, sliceSeconds: bucketSeconds, unit })}</figure>`
  }
  return section(
    'Over time',
    chart('Transactions', 'count'),
    chart('Bytes', 'bytes'),
    outlierCount === 0
      ? null
      : html`<p class="note">${countText(outlierCount)} transactions are far outside this range or have no timestamp.</p>`,
  )
}

function typeTable({ byType, byOp, txns }: StatLogResult): readonly Content[] {
  const rows = byType.map(({ type, count, bytes }) => [
    [type, barOf(count, txns)],
    countText(count),
    `${((count / txns) * 100).toFixed(1)} %`,
    sizeText(bytes),
  ])
  const multiOps = byOp.map(({ type, count }) => `${type} ${countText(count)}`).join(', ')
  return [
    table({ caption: 'Transactions by type', head: ['type', 'count', 'share', 'bytes'], rows, right: [1, 2, 3] }),
    multiOps === '' ? null : html`<p class="note">Inside multi: ${multiOps}</p>`,
  ]
}

function errorTables({ errors, failedOps }: StatLogResult): readonly Content[] {
  const errorTable = (caption: string, list: readonly ErrorCount[]) => {
    const maxCount = Math.max(...list.map(({ count }) => count))
    const rows = list.map((error) => [[errorText(error), barOf(error.count, maxCount)], countText(error.count)])
    return table({ caption, head: ['error', 'count'], rows, right: [1] })
  }
  if (errors.length + failedOps.length === 0) return [html`<p>No failed requests in these logs.</p>`]
  return [errorTable('Requests by error', errors), errorTable('Operations inside multi by error', failedOps)]
}

/**
 * A table of the busiest keys. `distinct` is the total number of keys, or null if that is unknown. Only an estimated
 * count has `maxMissed`, the amount by which it may be too low.
 */
function rankingTable(
  title: string,
  list: readonly (readonly [string, Estimated])[],
  distinct: number | null,
): Content {
  const maxCount = Math.max(...list.map(([, { count }]) => count))
  const rows = list.map(([key, { count, bytes, maxMissed }]) => [
    [code(key), barOf(count, maxCount)],
    [countText(count), maxMissed === undefined ? null : ` (+${countText(maxMissed)})`],
    sizeText(bytes),
  ])
  const hasEstimates = list.some(([, { maxMissed }]) => maxMissed !== undefined)
  const total = distinct === null ? '' : ` of ${countText(distinct)}`
  const legend = hasEstimates ? '; (+n): maximum undercount' : ''
  const caption = `Top ${list.length}${total}, by transactions${legend}`
  return table({ caption, head: [title, 'count', 'bytes'], rows, right: [1, 2] })
}

function largestTable({ largest }: StatLogResult): Content {
  const rows = largest.map(({ bytes, zxid, type, path }) => [
    path === null ? type : [type, ' ', code(path)],
    code(hex64(zxid)),
    sizeText(bytes),
  ])
  return table({ caption: `The largest ${largest.length}`, head: ['record', 'zxid', 'bytes'], rows, right: [1, 2] })
}

function fileTable({ files, amplification }: StatLogResult): readonly Content[] {
  const maxBytes = Math.max(...files.map(({ usedBytes }) => usedBytes))
  const rows = files.map(({ file, txns, usedBytes, apparentBytes, allocatedBytes }) => [
    [code(file), barOf(usedBytes, maxBytes)],
    countText(txns),
    sizeText(usedBytes),
    sizeOrDash(apparentBytes),
    sizeOrDash(allocatedBytes),
  ])
  const head = ['file', 'transactions', 'used', 'size', 'on disk']
  const amplificationNote = amplificationText(amplification)
  return [
    table({ caption: 'Logs in transaction order', head, rows, right: [1, 2, 3, 4] }),
    amplificationNote === '' ? null : html`<p class="note">${amplificationNote}.</p>`,
  ]
}
