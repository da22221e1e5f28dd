/* Derives a growth rate from samples. */

import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { DAY_MS, HOUR_MS } from '../../../support/duration.ts'

export interface Point {
  readonly atMs: number
  readonly value: number
}

export type Confidence = 'high' | 'medium' | 'low'

export interface Trend {
  /** Negative if the value is shrinking. */
  readonly perDay: number
  /** Depends on the time span, the number of samples and the goodness of fit. */
  readonly confidence: Confidence
}

/** A shorter time span gives no meaningful rate. */
const MIN_SPAN_MS = 1000

/** A line fits if it explains this share of the variance. */
const MIN_R_SQUARED = 0.8

/** A least-squares linear fit. Null unless there are two samples that are far enough apart. */
export function trendOf(points: readonly Point[]): Trend | null {
  const times = points.map(({ atMs }) => atMs)
  const startMs = Math.min(...times)
  const spanMs = Math.max(...times) - startMs
  if (points.length < 2 || spanMs < MIN_SPAN_MS) return null
  const days = points.map(({ atMs }) => (atMs - startMs) / DAY_MS)
  const values = points.map(({ value }) => value)
  const meanDay = meanOf(days)
  const meanValue = meanOf(values)
  const spread = sum(days.map((day) => (day - meanDay) ** 2))
  const perDay = sum(days.map((day, i) => (day - meanDay) * (values[i]! - meanValue))) / spread
  const residualSquares = sum(days.map((day, i) => (values[i]! - meanValue - perDay * (day - meanDay)) ** 2))
  const totalSquares = sum(values.map((value) => (value - meanValue) ** 2))
  return { perDay, confidence: confidenceOf(spanMs, points.length, totalSquares, residualSquares) }
}

function confidenceOf(spanMs: number, points: number, totalSquares: number, residualSquares: number): Confidence {
  const fits = totalSquares === 0 || 1 - residualSquares / totalSquares >= MIN_R_SQUARED
  if (spanMs >= DAY_MS && points >= 3 && fits) return 'high'
  return spanMs >= HOUR_MS && fits ? 'medium' : 'low'
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)

const meanOf = (numbers: readonly number[]): number => sum(numbers) / numbers.length

/** The cumulative number of transactions across elections. The zxid counter restarts at 0 in every epoch. */
export function cumulativeTransactions(
  points: readonly { readonly atMs: number; readonly zxid: bigint }[],
): readonly Point[] {
  const totals: Point[] = []
  let total = 0
  let previousZxid: bigint | undefined
  for (const { atMs, zxid } of points.toSorted((a, b) => (a.zxid < b.zxid ? -1 : 1))) {
    if (previousZxid !== undefined) {
      const startCounter = epochOf(previousZxid) === epochOf(zxid) ? counterOf(previousZxid) : 0n
      total += Number(counterOf(zxid) - startCounter)
    }
    totals.push({ atMs, value: total })
    previousZxid = zxid
  }
  return totals
}
