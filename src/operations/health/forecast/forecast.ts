/* The forecast for one resource: its value, its limit, the time left at the observed rate, and the confidence. */

import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { DAY_MS, HOUR_MS } from '../../../support/duration.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count, IsoTime } from '../../../support/json-types.ts'
import { SYNC_ASSUMPTIONS, SYNC_SAFETY_FACTOR } from '../../../tree/needs.ts'
import { forecastFinding } from './findings.ts'

export interface Point {
  readonly atMs: number
  readonly value: number
}

type Confidence = 'high' | 'medium' | 'low'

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
  const first = Math.min(...times)
  const spanMs = Math.max(...times) - first
  if (points.length < 2 || spanMs < MIN_SPAN_MS) return null
  const at = points.map(({ atMs }) => (atMs - first) / DAY_MS)
  const values = points.map(({ value }) => value)
  const atMean = meanOf(at)
  const mean = meanOf(values)
  const spread = sum(at.map((day) => (day - atMean) ** 2))
  const perDay = sum(at.map((day, i) => (day - atMean) * (values[i]! - mean))) / spread
  const residualSquares = sum(at.map((day, i) => (values[i]! - mean - perDay * (day - atMean)) ** 2))
  const totalSquares = sum(values.map((value) => (value - mean) ** 2))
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

export interface Forecast {
  readonly what: Resource
  /** @description Null for a forecast about the ensemble or the directory. */
  readonly member: string | null
  /** @description The path, directory, port or certificate concerned. */
  readonly subject: string | null
  readonly value: number
  /** @description The value at which the resource runs out. */
  readonly limit: number
  readonly unit: '' | 'B' | 'ms' | 'd'
  /** @description Growth per day; null if unknown. */
  readonly perDay: number | null
  /** @description Null if there is no growth or it is unknown; 0 if the limit has been reached. */
  readonly daysLeft: number | null
  readonly endsAt: IsoTime | null
  /** @description Confidence in the growth rate. */
  readonly confidence: Confidence | null
  readonly severity: 'ok' | 'warning' | 'critical'
  /** @description What the forecast assumes. */
  readonly assumes: string | null
}

export interface ForecastResult {
  readonly ensemble: string | null
  readonly directory: string | null
  readonly status: 'ok' | 'warning' | 'critical' | 'unknown'
  readonly at: IsoTime
  /** @description The source of the growth rates; null if there is none. */
  readonly basis: {
    readonly kind: 'state' | 'samples' | 'directory'
    readonly from: IsoTime
    readonly to: IsoTime
    readonly points: Count
  } | null
  /** @description Sorted by time left, shortest first. */
  readonly forecasts: readonly Forecast[]
  readonly unseen: readonly SkippedForecast[]
  readonly findings: readonly Finding[]
}

/** The warning and critical thresholds, in days left. */
export interface DayThresholds {
  readonly warn: number
  readonly critical: number
}

/** An election resets the counter quickly, so shorter notice is enough. */
export const ZXID_DAYS: DayThresholds = { warn: 7, critical: 1 }
/** Anything beyond 10,000 years is reported as "never". */
const NEVER_DAYS = 3_650_000

export function forecastOf(input: ForecastInput, days: DayThresholds, nowMs: number): Forecast {
  const { what, member = null, subject = null, value, limit, unit = '', trend, assumes = null } = input
  const daysLeft = daysLeftOf(input)
  return {
    what,
    member,
    subject,
    value,
    limit,
    unit,
    perDay: trend === null ? null : Math.round(trend.perDay * 100) / 100,
    daysLeft,
    endsAt: daysLeft === null ? null : new Date(nowMs + daysLeft * DAY_MS).toISOString(),
    confidence: trend?.confidence ?? null,
    severity: severityOf(daysLeft, trend?.confidence ?? null, what === 'zxid' ? ZXID_DAYS : days),
    assumes,
  }
}

function daysLeftOf({ value, limit, trend }: ForecastInput): number | null {
  if (value >= limit) return 0
  if (trend === null || trend.perDay <= 0) return null
  const days = (limit - value) / trend.perDay
  return days > NEVER_DAYS ? null : Math.round(days * 100) / 100
}

/** A rate measured over a few seconds may be a burst, so it causes at most a warning. */
function severityOf(daysLeft: number | null, confidence: Confidence | null, days: DayThresholds): Forecast['severity'] {
  if (daysLeft === null) return 'ok'
  if (daysLeft <= days.critical) return daysLeft > 0 && confidence === 'low' ? 'warning' : 'critical'
  return daysLeft <= days.warn && confidence !== 'low' ? 'warning' : 'ok'
}

export function findingsOf(forecasts: readonly Forecast[]): readonly Finding[] {
  return forecasts.flatMap((forecast): Finding[] => {
    if (forecast.severity === 'ok') return []
    const { what, member, subject, daysLeft, value, limit, perDay, confidence } = forecast
    const severity = forecast.severity === 'critical' ? 'error' : 'warning'
    const subjectText = subject === null ? '' : ` (${subject})`
    const message = `${MESSAGES[what]}${subjectText} ${timeLeftText(daysLeft, confidence)}`
    const evidence = { value, limit, perDay, daysLeft, confidence }
    return [forecastFinding(`forecast.${what}`, severity, message, { member: member ?? undefined, evidence })]
  })
}

const MESSAGES: Readonly<Record<Resource, string>> = {
  zxid: 'the zxid counter overflows',
  sequence: 'the sequence counter overflows',
  disk: 'the disk runs out of space',
  'init-limit': 'the snapshot outgrows initLimit',
  heap: 'the data tree outgrows the heap',
  certificate: 'the certificate expires',
}

function timeLeftText(daysLeft: number | null, confidence: Confidence | null): string {
  if (daysLeft === null || daysLeft <= 0) return 'now'
  const span = daysLeft < 2 ? `${Math.max(1, Math.round(daysLeft * 24))} h` : `${Math.floor(daysLeft)} days`
  return `in ${span}${confidence === 'low' ? ' at the current rate' : ''}`
}

export function statusOf(forecasts: readonly Forecast[]): ForecastResult['status'] {
  if (forecasts.length === 0) return 'unknown'
  if (forecasts.some(({ severity }) => severity === 'critical')) return 'critical'
  return forecasts.some(({ severity }) => severity === 'warning') ? 'warning' : 'ok'
}

export type Resource = 'zxid' | 'sequence' | 'disk' | 'init-limit' | 'heap' | 'certificate'

export interface ForecastInput extends Partial<Pick<Forecast, 'member' | 'subject' | 'unit' | 'assumes'>> {
  readonly what: Resource
  readonly value: number
  readonly limit: number
  readonly trend: Trend | null
}

/** `assumed` describes a limit that is not known. */
export function syncForecastInput(value: number, limitMs: number, trend: Trend | null, assumed = ''): ForecastInput {
  const limit = limitMs / SYNC_SAFETY_FACTOR
  return { what: 'init-limit', value, limit, unit: 'ms', trend, assumes: assumed + SYNC_ASSUMPTIONS }
}

/** A resource that could not be forecast, with the reason or the remedy. */
export interface SkippedForecast {
  readonly what: Resource
  readonly why: string
}

export interface ForecastInputs {
  readonly given: readonly ForecastInput[]
  readonly unseen: readonly SkippedForecast[]
  readonly basis: { readonly fromMs: number; readonly toMs: number; readonly points: number } | null
}

export const ZXID_COUNTER_LIMIT = 2 ** 32

export function zxidInput(
  zxid: bigint,
  zxidTimes: readonly { readonly zxid: bigint; readonly atMs: number }[],
): ForecastInput {
  const value = Number(counterOf(zxid))
  return { what: 'zxid', value, limit: ZXID_COUNTER_LIMIT, trend: trendOf(cumulativeTransactions(zxidTimes)) }
}

/** Models the age of a certificate as a value that grows by one per day. */
export function certificateInput(subject: string, fromMs: number, toMs: number, now: number): ForecastInput {
  return {
    what: 'certificate',
    subject,
    value: (now - fromMs) / DAY_MS,
    limit: (toMs - fromMs) / DAY_MS,
    unit: 'd',
    trend: { perDay: 1, confidence: 'high' },
  }
}
