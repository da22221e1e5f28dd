/* Estimates growth rates from samples. */

import { DAY_MS } from '../../../ensemble/certificate.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'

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

const HOUR_MS = 3_600_000
/** A shorter time span gives no meaningful rate. */
const MIN_SPAN_MS = 1000

/** A least-squares linear fit. Null unless there are two samples that are far enough apart. */
export function trendOf(points: readonly Point[]): Trend | null {
  const times = points.map(({ atMs }) => atMs)
  const first = Math.min(...times)
  const spanMs = Math.max(...times) - first
  if (points.length < 2 || spanMs < MIN_SPAN_MS) return null
  const at = points.map(({ atMs }) => (atMs - first) / DAY_MS)
  const values = points.map(({ value }) => value)
  const [atMean, mean] = [meanOf(at), meanOf(values)]
  const spread = sum(at.map((one) => (one - atMean) ** 2))
  const perDay = sum(at.map((one, i) => (one - atMean) * (values[i]! - mean))) / spread
  const residualSquares = sum(at.map((one, i) => (values[i]! - mean - perDay * (one - atMean)) ** 2))
  const totalSquares = sum(values.map((value) => (value - mean) ** 2))
  return { perDay, confidence: confidenceOf(spanMs, points.length, totalSquares, residualSquares) }
}

function confidenceOf(spanMs: number, points: number, totalSquares: number, residualSquares: number): Confidence {
  const fits = totalSquares === 0 || 1 - residualSquares / totalSquares >= 0.8
  if (spanMs >= DAY_MS && points >= 3 && fits) return 'high'
  return spanMs >= HOUR_MS && fits ? 'medium' : 'low'
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)
const meanOf = (numbers: readonly number[]): number => sum(numbers) / numbers.length

/** The cumulative number of transactions across elections. The zxid counter restarts at 0 in every epoch. */
export function cumulativeTransactions(
  points: readonly { readonly atMs: number; readonly zxid: bigint }[],
): readonly Point[] {
  let value = 0
  return points
    .toSorted((a, b) => (a.zxid < b.zxid ? -1 : 1))
    .map(({ atMs, zxid }, i, all) => {
      const before = all[i - 1]?.zxid
      const sameEpoch = before !== undefined && epochOf(before) === epochOf(zxid)
      if (before !== undefined) value += Number(counterOf(zxid) - (sameEpoch ? counterOf(before) : 0n))
      return { atMs, value }
    })
}
