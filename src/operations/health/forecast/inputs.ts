/* The inputs of a forecast, independent of their source: a growing value and its limit. */

import { DAY_MS } from '../../../ensemble/certificate.ts'
import { counterOf } from '../../../formats/zxid.ts'
import type { Forecast } from './forecast.ts'
import { cumulativeTransactions, type Trend, trendOf } from './trend.ts'

export type Resource = 'zxid' | 'sequence' | 'disk' | 'init-limit' | 'heap' | 'certificate'

export interface ForecastInput {
  readonly what: Resource
  readonly member?: string | null
  readonly subject?: string | null
  readonly value: number
  readonly limit: number
  readonly unit?: Forecast['unit']
  readonly trend: Trend | null
  readonly assumes?: string | null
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

const ZXID_COUNTER_LIMIT = 2 ** 32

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
