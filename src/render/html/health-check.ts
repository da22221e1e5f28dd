/* The HTML report of `health check`: the verdict, the remedies, and a comparison of the members. */

import type { ReportOrigin } from '../../datadir/write/write-page.ts'
import { acceptsWrites } from '../../net/observe/model.ts'
import type { HealthResult } from '../../operations/health/check.ts'
import type { HealthMetric } from '../../operations/health/metrics.ts'
import { clockText, countText, sizeText } from '../common/amounts.ts'
import { ensembleSentence } from '../ensemble/sentence.ts'
import { latencyText, MEMBER_HEAD, memberCells } from '../ensemble/status.ts'
import { barOf } from './charts.ts'
import { type Content, html } from './markup.ts'
import { code, type Figure, findingsSection, type Page, pageText, section, type Tone, table } from './page.ts'

const TONES: Readonly<Record<HealthResult['status'], Tone>> = {
  ok: 'good',
  warning: 'warn',
  critical: 'bad',
  unknown: 'plain',
}

/** The metrics that are charted to compare members. */
const CHART_TITLES: Readonly<Record<string, string>> = {
  latency: 'Average latency',
  update_latency_p99: 'Update latency, 99th percentile',
  outstanding: 'Outstanding requests',
  connections: 'Connections',
  znodes: 'Znodes',
  watches: 'Watches',
  data_size: 'Data size',
  heap_used: 'Heap in use',
}

export function healthCheckPage(result: HealthResult, pageInfo: ReportOrigin): string {
  const { ensemble, status, at, findings, silence, checks } = result
  const passedCount = checks.filter((check) => check.status === 'ok').length
  const page: Page = {
    command: 'health check',
    title: `Health of ${ensemble}`,
    verdict: { tone: TONES[status], label: `${status.toUpperCase()}:`, sentence: ensembleSentence(result) },
    figures: [
      ...quorumFigures(result),
      [`${passedCount} of ${checks.length}`, 'checks passed'],
      [clockText(at), 'checked at, UTC'],
    ],
    sections: [
      silence === null
        ? null
        : html`<p>Silenced until ${clockText(silence.until)} UTC by ${silence.by}: ${silence.why}</p>`,
      findingsSection(findings),
      section('Members', memberTable(result)),
      section('Member comparison', ...comparisonCharts(result)),
      section('Checks', checkList(result)),
    ],
  }
  return pageText(page, pageInfo)
}

/** The headline figures of the quorum. There are none for a single server, or if the quorum is unknown. */
function quorumFigures({
  quorum,
  hasQuorum,
  moreVoters: hasUnknownVoters,
  standalone,
  leader,
}: HealthResult): readonly Figure[] {
  if (standalone || quorum === null || hasQuorum === null) return []
  const synced = `${quorum.serving} of ${quorum.voters}`
  const leaderFigure: Figure = [leader === null ? 'none' : `server ${leader}`, 'leader']
  // `quorum` covers only the known voters, so the failure tolerance is omitted if there are others.
  if (hasUnknownVoters) return [[synced, 'known voters synced'], leaderFigure]
  return [[synced, 'voters synced'], [countText(quorum.canLose), 'more failures tolerated'], leaderFigure]
}

function memberTable({ members }: HealthResult): Content {
  const rows = members.map((member) => {
    const state = html`<span class="state ${acceptsWrites(member.state) ? 'good' : 'bad'}">${member.state}</span>`
    const reasonNote = member.reason === null ? null : html`<p class="note">${member.reason}</p>`
    return memberCells(member).map((cell, i) => (MEMBER_HEAD[i] === 'state' ? [state, reasonNote] : cell))
  })
  return table({ caption: 'As reported by each member', head: MEMBER_HEAD, rows, right: [5, 6, 7] })
}

/** One chart for each metric that is above zero on at least one member. */
function comparisonCharts({ metrics }: HealthResult): readonly Content[] {
  const charts = Object.entries(CHART_TITLES).map(([name, title]) => {
    const memberMetrics = metrics.filter((metric) => metric.name === name)
    return memberMetrics.some(({ value }) => value > 0) ? metricChart(title, memberMetrics) : null
  })
  return charts.every((content) => content === null) ? [] : [html`<div class="cards">${charts}</div>`]
}

/** Bars are scaled to the warning threshold, if there is one, so a short bar means ample headroom. */
function metricChart(caption: string, memberMetrics: readonly HealthMetric[]): Content {
  const { warn } = memberMetrics[0]!
  const scaleMax = Math.max(warn ?? 0, ...memberMetrics.map(({ value }) => value))
  const rows = memberMetrics.map((metric) => [
    [
      metric.member === null ? metric.host : `server ${metric.member}`,
      barOf(metric.value, scaleMax, thresholdTone(metric)),
    ],
    valueText(metric, metric.value),
  ])
  const valueHeading = warn === null ? 'value' : `warning at ${valueText(memberMetrics[0]!, warn)}`
  return table({ caption, head: ['member', valueHeading], rows, right: [1] })
}

function thresholdTone({ value, warn, critical }: HealthMetric): Tone {
  if (critical !== null && value >= critical) return 'bad'
  return warn !== null && value >= warn ? 'warn' : 'plain'
}

function valueText({ unit }: HealthMetric, value: number): string {
  if (unit === 'ms') return latencyText(value)
  return unit === 'B' ? sizeText(value) : countText(value)
}

function checkList({ checks }: HealthResult): Content {
  if (checks.length === 0) return null
  return html`<ul class="checks">${checks.map(
    ({ code: name, status, notChecked }) =>
      html`<li>${code(name)} <span class="state ${TONES[status]}">${notChecked === undefined ? status : 'not checked'}</span></li>\n`,
  )}</ul>`
}
