/* The hourly samples of the members' sizes that the state file keeps for forecasts. */

import { counterOf, epochOf } from '../../formats/zxid.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { memberKey, type Overview } from '../overview.ts'
import type { HealthState, TrendPoint } from './state.ts'

const TREND_METRICS = ['approximate_data_size', 'znode_count', 'ephemerals_count', 'watch_count'] as const

const SAMPLE_INTERVAL_MS = 3_600_000
const MAX_POINTS = 168

export function trendPoint({ at, members }: Overview): TrendPoint {
  return { at: at.toISOString(), members: Object.fromEntries(members.flatMap(metricsOf)) }
}

function metricsOf(member: ObservedMember): readonly (readonly [string, Readonly<Record<string, number>>])[] {
  const { answer } = member
  if (answer === null) return []
  const numbers = TREND_METRICS.flatMap((name) => {
    const value = answer.metrics.get(name)
    return value === undefined ? [] : [[name, value] as const]
  })
  const { zxid } = answer
  const position = zxid === null ? {} : { counter: Number(counterOf(zxid)), epoch: Number(epochOf(zxid)) }
  return [[memberKey(member), { ...Object.fromEntries(numbers), ...position }]]
}

/** Appends the current sample if an hour has passed since the last one. */
export function nextTrend(overview: Overview, before: HealthState | null): readonly TrendPoint[] {
  const now = overview.at.getTime()
  const points = before?.trend ?? []
  const last = points.at(-1)
  if (last !== undefined && now - Date.parse(last.at) < SAMPLE_INTERVAL_MS) return points
  return [...points, trendPoint(overview)].slice(-MAX_POINTS)
}
