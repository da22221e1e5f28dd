/*
 * Charts that fill the page width. Horizontal positions are percentages, so that text keeps its size on a phone and in
 * print.
 */
import { clockText, countText, sizeText } from '../common/amounts.ts'
import { type Content, html, type Markup } from './markup.ts'
import type { Tone } from './page.ts'

/** Formats a position or width, given as a fraction, as a percentage. */
export const percent = (share: number): string => `${Number((share * 100).toFixed(3))}%`

/** Truncates a path to `width` characters. It keeps the end, which distinguishes the path from its siblings. */
export const truncateStart = (path: string, width: number): string =>
  path.length <= width ? path : `…${path.slice(1 - width)}`

/** Draws `part / total` as a thin bar. The caller prints the numbers next to it. */
export function barOf(part: number, total: number, tone: Tone = 'plain'): Markup | null {
  if (part <= 0 || total <= 0) return null
  return html`<svg class="bar ${tone}" aria-hidden="true"><rect width="${percent(Math.min(1, part / total))}" height="100%" rx="2"/></svg>`
}

export interface Slice {
  /** The start time of the slice. */
  readonly time: string
  readonly value: number
}

export interface HistogramOptions {
  /** A one-sentence description for screen readers. */
  readonly label: string
  readonly slices: readonly Slice[]
  readonly sliceSeconds: number
  readonly unit: 'count' | 'bytes'
}

const HEIGHT = 150
const TOP = 10
const BASELINE = TOP + HEIGHT
const TIME_AXIS_HEIGHT = 26
const TICK_END = BASELINE + 5
const TICK_LABEL_Y = BASELINE + 20
/** Centres a label on its grid line. */
const LABEL_SHIFT = 4
const MAX_VALUE_INTERVALS = 4
/** The share of its slot that a bar fills. */
const BAR_FILL = 0.84
/** Limits the bar width if there are few slices. */
const WIDEST_BAR = 0.06

export function histogram({ label, slices, sliceSeconds, unit }: HistogramOptions): Markup {
  const formatValue = unit === 'bytes' ? sizeText : countText
  const maxValue = Math.max(...slices.map(({ value }) => value))
  const step = valueStep(maxValue, unit)
  const levels = Array.from({ length: Math.ceil(maxValue / step) + 1 }, (_, i) => i * step)
  const y = (value: number) => Number((BASELINE - (value / levels.at(-1)!) * HEIGHT).toFixed(1))
  const slot = 1 / slices.length
  const width = Math.min(slot * BAR_FILL, WIDEST_BAR)
  const bars = slices.map(({ time, value }, i) => {
    if (value === 0) return null
    const x = percent((i + 0.5) * slot - width / 2)
    // Even the smallest value stays visible.
    const height = Math.max(1, BASELINE - y(value))
    return html`<rect x="${x}" y="${BASELINE - height}" width="${percent(width)}" height="${height}"><title>${clockText(time)}: ${formatValue(value)}</title></rect>`
  })
  const lines = levels.map(
    (value) =>
      html`<line x2="100%" y1="${y(value)}" y2="${y(value)}"/><text x="-8" y="${y(value) + LABEL_SHIFT}">${formatValue(value)}</text>`,
  )
  return html`<svg class="histogram" role="img" aria-label="${label}" height="${BASELINE + TIME_AXIS_HEIGHT}">
<g class="levels">${lines}</g>
<g class="bars ${unit}">${bars}</g>
<g class="times">${timeTicks(slices, sliceSeconds)}</g>
</svg>
`
}

/** Chooses a round step that divides the value axis into two to four intervals. */
function valueStep(maxValue: number, unit: HistogramOptions['unit']): number {
  if (unit === 'bytes') return 2 ** Math.max(0, Math.ceil(Math.log2(maxValue / MAX_VALUE_INTERVALS)))
  const power = 10 ** Math.floor(Math.log10(maxValue / MAX_VALUE_INTERVALS))
  const roundSteps = [1, 2, 5, 10].map((factor) => factor * power)
  return Math.max(1, roundSteps.find((step) => maxValue / step <= MAX_VALUE_INTERVALS)!)
}

const DAY_SECONDS = 86_400
const TIME_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200, DAY_SECONDS]
const MAX_TIMES = 7

/** Places ticks at round times. Narrow screens hide every second tick. */
function timeTicks(slices: readonly Slice[], sliceSeconds: number): Content {
  const start = Date.parse(slices[0]!.time) / 1000
  const span = slices.length * sliceSeconds
  const step =
    TIME_STEPS.find((candidate) => span / candidate <= MAX_TIMES) ??
    DAY_SECONDS * Math.ceil(span / DAY_SECONDS / MAX_TIMES)
  const firstTick = Math.ceil(start / step) * step
  const count = Math.floor((start + span - firstTick) / step) + 1
  return Array.from({ length: count }, (_, i) => {
    const seconds = firstTick + i * step
    const x = percent((seconds - start) / span)
    const classAttribute = i % 2 === 1 ? html` class="more"` : null
    return html`<g${classAttribute}><line x1="${x}" x2="${x}" y1="${BASELINE}" y2="${TICK_END}"/><text x="${x}" y="${TICK_LABEL_Y}">${tickText(seconds, step)}</text></g>`
  })
}

/** A tick at midnight shows the date instead of the time. */
function tickText(seconds: number, step: number): string {
  const [date, timeOfDay] = new Date(seconds * 1000).toISOString().split('T')
  if (seconds % DAY_SECONDS === 0) return date!
  const format = step < 60 ? 'hh:mm:ss' : 'hh:mm'
  return timeOfDay!.slice(0, format.length)
}
