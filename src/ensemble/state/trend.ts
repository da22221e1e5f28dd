/* The hourly samples of the members' sizes that a health state keeps for forecasts. Pure. */

import { counterOf, epochOf } from '../../formats/zxid.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { HOUR_MS } from '../../support/duration.ts'
import { memberKey, type Overview } from '../overview.ts'
import type { HealthState, TrendPoint } from './state.ts'

const TREND_METRICS = ['approximate_data_size', 'znode_count', 'ephemerals_count', 'watch_count'] as const

const SAMPLE_INTERVAL_MS = HOUR_MS

/** One week of samples. */
const MAX_POINTS = 7 * 24

/** A sample of the members' sizes, for forecasts. */
export function trendPoint({ at, members }: Overview): TrendPoint {
  const sizes = members.flatMap((member) =>
    member.answer ? [[memberKey(member), storedNumbers(member.answer, TREND_METRICS)]] : [],
  )
  return { at: at.toISOString(), members: Object.fromEntries(sizes) }
}

/** The named metrics of a response, with the `counter` and `epoch` of its zxid. */
export function storedNumbers({ metrics, zxid }: MemberResponse, names: readonly string[]): Record<string, number> {
  const position = zxid === null ? {} : { counter: Number(counterOf(zxid)), epoch: Number(epochOf(zxid)) }
  return { ...Object.fromEntries([...metrics].filter(([name]) => names.includes(name))), ...position }
}

/** Appends the current sample if an hour has passed since the last one. */
export function nextTrend(overview: Overview, before: HealthState | null): readonly TrendPoint[] {
  const now = overview.at.getTime()
  const points = before?.trend ?? []
  const last = points.at(-1)
  if (last !== undefined && now - Date.parse(last.at) < SAMPLE_INTERVAL_MS) return points
  return [...points, trendPoint(overview)].slice(-MAX_POINTS)
}
