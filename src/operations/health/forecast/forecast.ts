/* The forecast for one resource: its value, its limit, the time left at the observed rate, and the confidence. */

import { DAY_MS } from '../../../support/duration.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count, IsoTime } from '../../../support/json-types.ts'
import { forecastFinding } from './findings.ts'
import type { ForecastInput, Resource, SkippedForecast } from './inputs.ts'
import type { Confidence } from './trend.ts'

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
  const mayBeBurst = confidence === 'low'
  if (daysLeft <= days.critical) {
    const isLimitAhead = daysLeft > 0
    return isLimitAhead && mayBeBurst ? 'warning' : 'critical'
  }
  return daysLeft <= days.warn && !mayBeBurst ? 'warning' : 'ok'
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
