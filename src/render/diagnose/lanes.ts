/* The timeline as a chart: one lane per member with its states, its symptoms and its write rate. */

import type { DiagnosedServer, DiagnoseResult, TimelineEvent, WriteRate } from '../../operations/diagnose/result.ts'
import { distinctBy } from '../../support/group.ts'
import { clockText } from '../common/amounts.ts'
import { percent } from '../html/charts.ts'
import { html, type Markup } from '../html/markup.ts'
import type { TimeRange } from './incident.ts'
import { eventLane, extent, type Lane, type LaneContext, rateLane, slotOf, statesOf } from './lane-shapes.ts'
import { isStateEvent, leaderlessText } from './timeline.ts'

const TICK_INTERVALS = 4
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

const AXIS_HEIGHT = 24
const TICK_LENGTH = 4
const TICK_LABEL_OFFSET = 18

export function laneChart(fullResult: DiagnoseResult, range: TimeRange): Markup {
  const result = restrictToRange(fullResult, range)
  const context = laneContext(result, range)

  let height = 0
  const lanes: Markup[] = []
  for (const lane of drawLanes(result, context)) {
    lanes.push(html`<g transform="translate(0 ${height})">${lane.content}</g>\n`)
    height += lane.height
  }

  const bands = leaderlessBands(result, context, height)
  const ticks = timeTicks(range, height)
  return html`<figure><svg class="lanes" role="img" aria-label="The states and symptoms of each member over time" height="${height + AXIS_HEIGHT}">
${bands}${ticks}${lanes}</svg>
<figcaption class="legend">${drawLegend(result)}</figcaption></figure>`
}

function restrictToRange(result: DiagnoseResult, { from, to }: TimeRange): DiagnoseResult {
  const start = new Date(from).toISOString()
  const end = new Date(to).toISOString()
  const events = result.events.filter((event) => {
    if (event.time === null || event.time > end) return false
    // Earlier state events are kept, because they give the state of a member at the start of the range.
    return isStateEvent(event) || (event.until ?? event.time) >= start
  })
  const leaderless = result.leaderless.filter((period) => period.from <= end && (period.to ?? end) >= start)
  return { ...result, events, leaderless }
}

function laneContext({ findings }: DiagnoseResult, { from, to }: TimeRange): LaneContext {
  const spanMs = to - from
  return {
    positionOf: (time) => Math.min(1, Math.max(0, (Date.parse(time) - from) / spanMs)),
    startTime: new Date(from).toISOString(),
    spanMs,
    reportedCodes: new Set(findings.filter(({ severity }) => severity !== 'info').map(({ code }) => code)),
  }
}

/** Each server with its write rates, then the clients, then the write rates that belong to no known server. */
function drawLanes(result: DiagnoseResult, context: LaneContext): readonly Lane[] {
  const { servers, clients, writeRates } = result
  // If there is only one server, every write rate is attributed to it, whatever its id.
  const findServer = (rate: WriteRate): DiagnosedServer | undefined =>
    servers.length === 1 ? servers[0] : servers.find(({ id }) => id === rate.server)
  // An undefined `owner` selects the rates that match no server.
  const rateLanes = (owner: DiagnosedServer | undefined): Lane[] =>
    writeRates.filter((rate) => findServer(rate) === owner).map((rate) => rateLane(rate, context))

  return [
    ...servers.flatMap((server) => [eventLane(server, eventsOf(result, server.name), context), ...rateLanes(server)]),
    ...clients.map(({ name }) => eventLane({ name, version: null, lastTime: null }, eventsOf(result, name), context)),
    ...rateLanes(undefined),
  ]
}

function eventsOf({ events }: DiagnoseResult, name: string): readonly TimelineEvent[] {
  return events.filter(({ serverName }) => serverName === name)
}

/** Shades each period without a leader across all lanes. A period without an end reaches the right edge. */
function leaderlessBands({ leaderless }: DiagnoseResult, { positionOf }: LaneContext, height: number): Markup[] {
  return distinctBy(leaderless, ({ from }) => slotOf(from, positionOf)).map((period) => {
    const geometry = extent(positionOf(period.from), period.to === null ? 1 : positionOf(period.to))
    return html`<rect class="is-leaderless" ${geometry} height="${height}"><title>${leaderlessText(period)}</title></rect>`
  })
}

function drawLegend(result: DiagnoseResult): readonly Markup[] {
  const { servers, leaderless, writeRates } = result
  const shownStates = new Set(servers.flatMap(({ name }) => statesOf(eventsOf(result, name))).map(({ kind }) => kind))
  const legend = STATE_LEGEND.filter((kind) => shownStates.has(kind)).map((kind) => swatch(kind, kind))
  if (leaderless.length > 0) legend.push(swatch('leaderless', 'no leader'))
  legend.push(swatch('reported', 'symptom in a finding'), swatch('routine', 'other symptom'))
  if (writeRates.length > 0) legend.push(swatch('rate', 'write rate'))
  return legend
}

function swatch(kind: string, text: string): Markup {
  return html`<span class="swatch is-${kind}">${text}</span>`
}

function timeTicks({ from, to }: TimeRange, height: number): readonly Markup[] {
  return Array.from({ length: TICK_INTERVALS + 1 }, (_, i) => {
    const clock = clockText(new Date(from + ((to - from) * i) / TICK_INTERVALS).toISOString())
    const at = percent(i / TICK_INTERVALS)
    const line = html`<line class="axis" x1="${at}" x2="${at}" y2="${height + TICK_LENGTH}"/>`
    const label = html`<text class="note" x="${at}" y="${height + TICK_LABEL_OFFSET}" text-anchor="${tickAnchor(i)}">${clock}</text>`
    // Narrow pages show only the first and the last tick.
    const isOuterTick = i === 0 || i === TICK_INTERVALS
    return html`<g class="${isOuterTick ? '' : 'wide'}">${line}${label}</g>`
  })
}

function tickAnchor(tick: number): string {
  if (tick === 0) return 'start'
  return tick === TICK_INTERVALS ? 'end' : 'middle'
}
