/* Draws one lane of the timeline chart: the states and symptoms of a member, or a write rate. */

import type { DiagnosedServer, TimelineEvent, WriteRate } from '../../operations/diagnose/result.ts'
import { distinctBy } from '../../support/group.ts'
import { clockText, countText } from '../common/amounts.ts'
import { percent } from '../html/charts.ts'
import { type Content, html, type Markup } from '../html/markup.ts'
import { isStateEvent } from './timeline.ts'

const LANE_HEIGHT = 62
const RATE_HEIGHT = 48
const RATE_BASELINE = 42
const MAX_RATE_BAR_HEIGHT = 26
/** A bar covers this much of each second of its bucket, which leaves a gap before the next bar. */
const BAR_MS_PER_SECOND = 900
/** Shapes that are closer than this share of the width are drawn once. */
const RESOLUTION = 1 / 1500
const MIN_SPAN_WIDTH = 3 * RESOLUTION

/** Maps a time to its share of the chart's width. Times before the chart's range give 0, and times after it 1. */
type Scale = (time: string) => number

/** What all lanes of a chart share. */
export interface LaneContext {
  readonly positionOf: Scale
  readonly startTime: string
  readonly spanMs: number
  /** The codes of the warnings and errors. Their symptoms are highlighted. */
  readonly reportedCodes: ReadonlySet<string>
}

export interface Lane {
  readonly height: number
  readonly content: Content
}

/** Draws the lane of a server or client: its name, a bar for each state, and a mark for each symptom. */
export function eventLane(
  { name, version, lastTime }: Pick<DiagnosedServer, 'name' | 'version' | 'lastTime'>,
  events: readonly TimelineEvent[],
  context: LaneContext,
): Lane {
  const label = version === null ? name : `${name} (${version})`
  const bars = stateBars(statesOf(events), lastTime, context)
  const marks = symptomMarks(events, context)
  const content = html`<g class="lane"><text class="name" y="16">${label}</text>${bars}${marks}</g>`
  return { height: LANE_HEIGHT, content }
}

/** Selects the state changes to draw. A `serving` event after a role is dropped, so the lane keeps the role. */
export function statesOf(events: readonly TimelineEvent[]): readonly TimelineEvent[] {
  const states = events.filter(isStateEvent)
  return states.filter(({ kind }, i) => {
    const followsRole = i > 0 && /leading|following|observing/.test(states[i - 1]!.kind)
    return !(kind === 'serving' && followsRole)
  })
}

/** A state lasts until the next one, and the last state until the end of the log. */
function stateBars(
  states: readonly TimelineEvent[],
  logEnd: string | null,
  { positionOf, startTime }: LaneContext,
): Markup[] {
  const spans = states
    .map((event, i) => {
      const end = states[i + 1]?.time ?? logEnd
      return { event, until: end ?? event.time! }
    })
    .filter(({ until }) => until >= startTime)
  const distinctSpans = distinctBy(
    spans,
    ({ event, until }) => `${event.kind} ${slotOf(event.time!, positionOf)} ${slotOf(until, positionOf)}`,
  )
  return distinctSpans.map(({ event, until }) => {
    const geometry = extent(positionOf(event.time!), positionOf(until))
    return html`<rect class="is-${event.kind}" ${geometry} y="22" height="18">${tooltip(event)}</rect>`
  })
}

function symptomMarks(events: readonly TimelineEvent[], { positionOf, reportedCodes }: LaneContext): Markup[] {
  const isReported = ({ code }: TimelineEvent): boolean => reportedCodes.has(code ?? '')
  const symptoms = events.filter((event) => !isStateEvent(event))
  const distinctSymptoms = distinctBy(symptoms, ({ kind, time }) => `${kind} ${slotOf(time!, positionOf)}`)
  // Reported symptoms are drawn last, so that no routine one covers them.
  distinctSymptoms.sort((a, b) => Number(isReported(a)) - Number(isReported(b)))
  return distinctSymptoms.map((event) => {
    const x = percent(positionOf(event.time!))
    const kind = isReported(event) ? 'reported' : 'routine'
    return html`<line class="symptom is-${kind}" x1="${x}" x2="${x}" y1="43" y2="55">${tooltip(event)}</line>`
  })
}

/** Draws a bar for each bucket with transactions in the chart's range. The heights are relative to the peak. */
export function rateLane({ directory, buckets, bucketSeconds }: WriteRate, { positionOf, spanMs }: LaneContext): Lane {
  const peak = Math.max(...buckets.map(({ txns }) => txns))
  const rateText = (txns: number): string => {
    const perSecond = txns / bucketSeconds
    // A rate of 100 per second or more is shown as an integer, and a lower one with two significant digits.
    const rounded = txns >= 100 * bucketSeconds ? countText(Math.round(perSecond)) : Number(perSecond.toPrecision(2))
    return `${rounded} transactions/s`
  }

  const bars = buckets.map(({ time, txns }) => {
    const left = positionOf(time)
    const isAfterRange = left === 1
    if (txns === 0 || isAfterRange) return null
    const bucketEnd = new Date(Date.parse(time) + 1000 * bucketSeconds).toISOString()
    const isBeforeRange = positionOf(bucketEnd) === 0
    if (isBeforeRange) return null

    const height = Math.max(1, Math.round((MAX_RATE_BAR_HEIGHT * txns) / peak))
    const geometry = extent(left, Math.min(1, left + (BAR_MS_PER_SECOND * bucketSeconds) / spanMs))
    return html`<rect class="is-rate" ${geometry} y="${RATE_BASELINE - height}" height="${height}"><title>${clockText(time)}: ${rateText(txns)}</title></rect>`
  })
  const label =
    peak === 0
      ? `no transactions in this period in ${directory}`
      : `write rate, peak ${rateText(peak)}, from ${directory}`
  const content = html`<svg height="${RATE_HEIGHT}"><text class="note" y="11">${label}</text>${bars}</svg>`
  return { height: RATE_HEIGHT, content }
}

/** Numbers the horizontal position of a time. Times in the same slot cannot be told apart in the chart. */
export function slotOf(time: string, positionOf: Scale): number {
  return Math.round(positionOf(time) / RESOLUTION)
}

/** The `x` and `width` attributes of a span between two positions. A short span is widened to stay visible. */
export function extent(from: number, to: number): Markup {
  const width = Math.max(to - from, MIN_SPAN_WIDTH)
  return html`x="${percent(Math.min(from, 1 - width))}" width="${percent(width)}"`
}

function tooltip({ time, kind, message, file, line }: TimelineEvent): Markup {
  return html`<title>${clockText(time)} ${kind}: ${message} (${file}:${line})</title>`
}
