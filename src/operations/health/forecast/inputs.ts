/* The inputs of forecasts. Every resource is modelled alike: as a value that grows towards a limit. */

import { counterOf } from '../../../formats/zxid.ts'
import { DAY_MS } from '../../../support/duration.ts'
import { SYNC_ASSUMPTIONS, SYNC_SAFETY_FACTOR } from '../../../tree/needs.ts'
import type { Forecast } from './forecast.ts'
import { cumulativeTransactions, type Trend, trendOf } from './trend.ts'

export type Resource = 'zxid' | 'sequence' | 'disk' | 'init-limit' | 'heap' | 'certificate'

export interface ForecastInput extends Partial<Pick<Forecast, 'member' | 'subject' | 'unit' | 'assumes'>> {
  readonly what: Resource
  readonly value: number
  readonly limit: number
  readonly trend: Trend | null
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

/**
 * Compares `value`, the estimated milliseconds to send a snapshot to a follower, with the time that initLimit allows.
 * If that setting is not known, `assumed` names the default that was used.
 */
export function syncForecastInput(value: number, limitMs: number, trend: Trend | null, assumed = ''): ForecastInput {
  const limit = limitMs / SYNC_SAFETY_FACTOR
  return { what: 'init-limit', value, limit, unit: 'ms', trend, assumes: assumed + SYNC_ASSUMPTIONS }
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
