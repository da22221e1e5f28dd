/* The timeline as a chart: one lane per member with its states, its symptoms and its write rate. */
import type { DiagnosedServer, DiagnoseResult, TimelineEvent, WriteRate } from '../../operations/diagnose/result.ts'
import { distinctBy } from '../../support/group.ts'
import { clockText, countText } from '../common/amounts.ts'
import { percent } from '../html/charts.ts'
import { type Content, html, type Markup } from '../html/markup.ts'
import type { TimeRange } from './incident.ts'
import { isStateEvent, leaderlessText } from './timeline.ts'

const LANE_HEIGHT = 62
const RATE_HEIGHT = 48
/** Shapes that are closer than this share of the width are drawn once. */
const RESOLUTION = 1 / 1500
const TICKS = 4
const STATE_LEGEND = [
  'start',
  'looking',
  'leading',
  'following',
  'observing',
  'serving',
  'start-failed',
  'exited',
] as const

export const LANE_STYLE = `.lanes{overflow:visible}.lanes .name{font-weight:600}.lanes .note{fill:var(--quiet)}
.lanes .axis{stroke:var(--line)}.lanes rect{fill:var(--swatch)}.lanes .symptom{stroke:var(--swatch);stroke-width:3px}
.is-start{--swatch:var(--quiet)}.is-looking{--swatch:var(--odd)}.is-leading{--swatch:var(--good)}.is-following,.is-serving{--swatch:var(--bar)}
.is-observing,.is-rate{--swatch:var(--bar-more)}.is-start-failed,.is-exited,.is-reported{--swatch:var(--bad)}.is-routine{--swatch:var(--area7)}
.is-leaderless{--swatch:var(--bad-panel);--edge:var(--bad)}`

type Scale = (time: string) => number

export function laneChart(result: DiagnoseResult, { from, to }: TimeRange): Markup {
  const { servers, clients, writeRates, findings } = result
  const start = new Date(from).toISOString()
  const end = new Date(to).toISOString()
  // The state of a member at the start of the range comes from an earlier event.
  const events = result.events.filter((event) => {
    if (event.time === null || event.time > end) return false
    return isStateEvent(event) || (event.until ?? event.time) >= start
  })
  const leaderless = result.leaderless.filter((period) => period.from <= end && (period.to ?? end) >= start)
  const positionOf: Scale = (time) => Math.min(1, Math.max(0, (Date.parse(time) - from) / (to - from)))
  const reported = new Set(findings.flatMap(({ code, severity }) => (severity === 'info' ? [] : [code])))

  const ownerOf = (rate: WriteRate): DiagnosedServer | undefined =>
    servers.find(({ id }) => id === rate.server) ?? (servers.length === 1 ? servers[0] : undefined)
  const eventsOf = (name: string) => events.filter(({ serverName }) => serverName === name)
  const laneRow = (server: Parameters<typeof lane>[0]) => ({
    height: LANE_HEIGHT,
    content: lane(server, eventsOf(server.name), positionOf, reported, start),
  })
  const rateRows = (owner: DiagnosedServer | undefined) =>
    writeRates
      .filter((rate) => ownerOf(rate) === owner)
      .map((rate) => ({ height: RATE_HEIGHT, content: rateLane(rate, positionOf, to - from) }))
  const rows = [
    ...servers.flatMap((server) => [laneRow(server), ...rateRows(server)]),
    ...clients.map(({ name }) => laneRow({ name, version: null, lastTime: null })),
    ...rateRows(undefined),
  ]

  let height = 0
  const lanes: Markup[] = []
  for (const row of rows) {
    lanes.push(html`<g transform="translate(0 ${height})">${row.content}</g>\n`)
    height += row.height
  }

  const bands = distinctBy(leaderless, ({ from }) => `${Math.round(positionOf(from) / RESOLUTION)}`).map(
    (period) =>
      html`<rect class="is-leaderless" ${extent(positionOf(period.from), period.to === null ? 1 : positionOf(period.to))} height="${height}"><title>${leaderlessText(period)}</title></rect>`,
  )
  const ticks = timeTicks({ from, to }, height)

  const shownStates = new Set(servers.flatMap(({ name }) => statesOf(eventsOf(name))).map(({ kind }) => kind))
  const legend = STATE_LEGEND.filter((kind) => shownStates.has(kind)).map((kind) => swatch(kind, kind))
  if (leaderless.length > 0) legend.push(swatch('leaderless', 'no leader'))
  legend.push(swatch('reported', 'symptom in a finding'), swatch('routine', 'other symptom'))
  if (writeRates.length > 0) legend.push(swatch('rate', 'write rate'))

  return html`<figure><svg class="lanes" role="img" aria-label="The states and symptoms of each member over time" height="${height + 24}">
${bands}${ticks}${lanes}</svg>
<figcaption class="legend">${legend}</figcaption></figure>`
}

function swatch(kind: string, text: string): Markup {
  return html`<span class="swatch is-${kind}">${text}</span>`
}

function timeTicks({ from, to }: TimeRange, height: number): readonly Markup[] {
  return Array.from({ length: TICKS + 1 }, (_, i) => {
    const clock = clockText(new Date(from + ((to - from) * i) / TICKS).toISOString())
    const at = percent(i / TICKS)
    const line = html`<line class="axis" x1="${at}" x2="${at}" y2="${height + 4}"/>`
    const label = html`<text class="note" x="${at}" y="${height + 18}" text-anchor="${tickAnchor(i)}">${clock}</text>`
    return html`<g class="${i % TICKS === 0 ? '' : 'wide'}">${line}${label}</g>`
  })
}

function tickAnchor(tick: number): string {
  if (tick === 0) return 'start'
  return tick === TICKS ? 'end' : 'middle'
}

/** Drops a `serving` event that follows a role event, so that the lane keeps showing the role. */
function statesOf(events: readonly TimelineEvent[]): readonly TimelineEvent[] {
  return events
    .filter(isStateEvent)
    .filter(({ kind }, i, all) => kind !== 'serving' || !/leading|following|observing/.test(all[i - 1]?.kind ?? ''))
}

function lane(
  server: Pick<DiagnosedServer, 'name' | 'version' | 'lastTime'>,
  events: readonly TimelineEvent[],
  positionOf: Scale,
  reported: ReadonlySet<string>,
  start: string,
): Content {
  const states = statesOf(events)
  const cell = ({ kind, time }: TimelineEvent): string => `${kind} ${Math.round(positionOf(time!) / RESOLUTION)}`
  const spans = states
    .map((event, i) => ({ event, until: states[i + 1]?.time ?? server.lastTime ?? event.time! }))
    .filter(({ until }) => until >= start)
  const bars = distinctBy(
    spans,
    ({ event, until }) => `${cell(event)} ${Math.round(positionOf(until) / RESOLUTION)}`,
  ).map(
    ({ event, until }) =>
      html`<rect class="is-${event.kind}" ${extent(positionOf(event.time!), positionOf(until))} y="22" height="18">${title(event)}</rect>`,
  )
  const marks = distinctBy(
    events.filter((event) => !isStateEvent(event)),
    cell,
  )
    .map((event) => ({ event, isReported: reported.has(event.code ?? '') }))
    .sort((a, b) => Number(a.isReported) - Number(b.isReported))
    .map(({ event, isReported }) => {
      const at = percent(positionOf(event.time!))
      return html`<line class="symptom is-${isReported ? 'reported' : 'routine'}" x1="${at}" x2="${at}" y1="43" y2="55">${title(event)}</line>`
    })
  return html`<g class="lane"><text class="name" y="16">${server.name}${server.version === null ? null : ` (${server.version})`}</text>${bars}${marks}</g>`
}

function rateLane({ directory, buckets, bucketSeconds }: WriteRate, positionOf: Scale, spanMs: number): Content {
  const peak = Math.max(...buckets.map(({ txns }) => txns))
  const rate = (txns: number): string => {
    const perSecond = txns / bucketSeconds
    const rounded = txns >= 100 * bucketSeconds ? countText(Math.round(perSecond)) : Number(perSecond.toPrecision(2))
    return `${rounded} transactions/s`
  }
  const bars = buckets.map(({ time, txns }) => {
    const height = Math.max(1, Math.round((26 * txns) / peak))
    const geometry = extent(positionOf(time), Math.min(1, positionOf(time) + (900 * bucketSeconds) / spanMs))
    if (txns === 0 || positionOf(time) === 1) return null
    const bucketEnd = new Date(Date.parse(time) + 1000 * bucketSeconds).toISOString()
    if (positionOf(bucketEnd) === 0) return null
    return html`<rect class="is-rate" ${geometry} y="${42 - height}" height="${height}"><title>${clockText(time)}: ${rate(txns)}</title></rect>`
  })
  const label =
    peak === 0 ? `no transactions in this period in ${directory}` : `write rate, peak ${rate(peak)}, from ${directory}`
  return html`<svg height="${RATE_HEIGHT}"><text class="note" y="11">${label}</text>${bars}</svg>`
}

/** Even the shortest span stays visible. */
function extent(from: number, to: number): Markup {
  const width = Math.max(to - from, 3 * RESOLUTION)
  return html`x="${percent(Math.min(from, 1 - width))}" width="${percent(width)}"`
}

function title({ time, kind, message, file, line }: TimelineEvent): Markup {
  return html`<title>${clockText(time)} ${kind}: ${message} (${file}:${line})</title>`
}
