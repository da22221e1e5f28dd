/*
 * Recent latency, computed from the increase of a sum and a count. Percentiles are unsuitable: the default metrics
 * provider samples the whole uptime (AvgMinMaxPercentileCounter), and with the Prometheus provider they stay high for
 * up to ten minutes.
 */

import { memberKey } from '../../ensemble/overview.ts'
import type { Metrics, ObservedMember } from '../../net/observe/model.ts'
import type { Limits } from './rule.ts'
import type { HealthView } from './view.ts'

export interface Timer {
  /** The names of the server's summary metrics, without the `sum_` or `cnt_` prefix. */
  readonly names: readonly string[]
  /** The minimum number of requests since the previous run for a slow result to need no confirmation. */
  readonly enough: number
  /** A metric that is an upper bound for all requests since the last role change. */
  readonly ceiling?: string
}

export const READS: Timer = { names: ['readlatency'], enough: 100, ceiling: 'max_latency' }
export const WRITES: Timer = { names: ['updatelatency'], enough: 100, ceiling: 'max_latency' }
export const REQUESTS: Timer = { ...READS, names: [...READS.names, ...WRITES.names] }
export const FSYNCS: Timer = { names: ['fsynctime'], enough: 1, ceiling: 'max_fsynctime' }
export const FSYNC_LIMITS: Limits = { warn: 20, critical: 100 }

export const countersOf = ({ names }: Timer): string[] => names.flatMap((name) => [`sum_${name}`, `cnt_${name}`])

export type Latency =
  | { readonly kind: 'slow'; readonly meanMs: number; readonly when: string }
  /** `idle`: no request to judge. `suspect`: a slow period is not confirmed. `unsampled`: there is only one sample. */
  | { readonly kind: 'fast' | 'idle' | 'suspect' | 'unsampled' | 'unreported' }

interface Period {
  readonly timeMs: number
  readonly count: number
}

/** A run older than this does not reflect the current latency. */
const RECENT_MS = 15 * 60_000
/** This many zero-latency requests are added to each period, so that a single outlier does not make it slow. */
const PADDING_REQUESTS = 4

export const hasRecentRun = (member: ObservedMember, view: HealthView): boolean =>
  (view.elapsedMs(member) ?? Infinity) <= RECENT_MS

export const lowestLimit = ({ warn, critical }: Limits): number => Math.min(warn ?? Infinity, critical ?? Infinity)

/**
 * A period is the time between two samples: from the previous run to this one, or between the samples of this check.
 * The period since the previous run decides alone if it was slow and had enough requests. Any other needs confirmation.
 */
export function latencyOf(member: ObservedMember, view: HealthView, timer: Timer, limits: Limits): Latency {
  const limit = lowestLimit(limits)
  const currentMetrics: Metrics = member.answer?.metrics ?? new Map()
  const sinceRun = periodOf(recentRunMetrics(member, view), currentMetrics, timer)
  const laterSamples = view.measured?.samples.get(memberKey(member)) ?? []
  const measuredPeriods = periodsBetween([currentMetrics, ...laterSamples], timer)
  const periods = sinceRun === undefined ? measuredPeriods : [sinceRun, ...measuredPeriods]

  if (periods.length === 0) return latencyOfOneSample(currentMetrics, timer, limit)
  if (sinceRun !== undefined && sinceRun.count >= timer.enough && meanOf(sinceRun) >= limit) {
    return { kind: 'slow', meanMs: meanOf(sinceRun), when: view.since(member) }
  }
  return confirmedLatency(periods, limit)
}

/** Empty if there was no recent run. */
function recentRunMetrics(member: ObservedMember, view: HealthView): Metrics {
  return hasRecentRun(member, view) ? new Map(Object.entries(view.lastSample(member)!.metrics)) : new Map()
}

function periodsBetween(samples: readonly Metrics[], timer: Timer): readonly Period[] {
  return samples.slice(1).flatMap((sample, i) => periodOf(samples[i]!, sample, timer) ?? [])
}

/** One sample gives no mean. But if no request has ever reached the limit, no further sample is needed. */
function latencyOfOneSample(metrics: Metrics, timer: Timer, limit: number): Latency {
  const slowestMs = timer.ceiling === undefined ? undefined : metrics.get(timer.ceiling)
  if (slowestMs !== undefined && slowestMs < limit) return { kind: 'idle' }
  return { kind: countersOf(timer).every((name) => metrics.has(name)) ? 'unsampled' : 'unreported' }
}

/** The latency counts as slow only if it is so in two periods, and has not recovered in the last one with requests. */
function confirmedLatency(periods: readonly Period[], limit: number): Latency {
  const busyPeriods = periods.filter(({ count }) => count > 0)
  if (busyPeriods.length === 0) return { kind: 'idle' }
  if (meanOf(busyPeriods.at(-1)!) < limit) return { kind: 'fast' }
  const slowPeriods = busyPeriods.filter(({ timeMs, count }) => timeMs / (count + PADDING_REQUESTS) >= limit)
  if (slowPeriods.length < 2) return { kind: 'suspect' }
  return { kind: 'slow', meanMs: Math.min(...slowPeriods.map(meanOf)), when: 'during this check' }
}

const meanOf = ({ timeMs, count }: Period): number => timeMs / count

/** Undefined if a counter is missing or was reset. */
function periodOf(before: Metrics, after: Metrics, { names }: Timer): Period | undefined {
  const growth = (prefix: string): number[] =>
    names.map((name) => (after.get(prefix + name) ?? Number.NaN) - (before.get(prefix + name) ?? Number.NaN))
  const times = growth('sum_')
  const counts = growth('cnt_')
  // A missing counter gives NaN, and a reset one a negative growth. Both fail this test.
  if (![...times, ...counts].every((value) => value >= 0)) return undefined
  return { timeMs: times.reduce((a, b) => a + b), count: counts.reduce((a, b) => a + b) }
}
