/*
 * Recent latency, computed from the increase of a sum and a count. Percentiles are unsuitable: the default metrics
 * provider samples the whole uptime (AvgMinMaxPercentileCounter), and with the Prometheus provider they stay high for
 * up to ten minutes.
 */

import { memberKey } from '../../ensemble/overview.ts'
import type { Metrics, ObservedMember } from '../../net/observe/model.ts'
import { isUnresponsive } from './gaps.ts'
import { type Issue, type Limits, metric, namesOf, rounded, severityOf } from './rule.ts'
import { type HealthView, votersAmong } from './view.ts'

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
  const storedMetrics = hasRecentRun(member, view) ? view.lastSample(member)!.metrics : {}
  const sinceRun = periodOf(new Map(Object.entries(storedMetrics)), currentMetrics, timer)
  const samples = [currentMetrics, ...(view.measured?.samples.get(memberKey(member)) ?? [])]
  const measuredPeriods = samples.slice(1).flatMap((sample, i) => periodOf(samples[i]!, sample, timer) ?? [])
  const periods = sinceRun === undefined ? measuredPeriods : [sinceRun, ...measuredPeriods]

  if (periods.length === 0) {
    // There is nothing to compare with. But if no request has ever reached the limit, no further sample is needed.
    const slowestMs = timer.ceiling === undefined ? undefined : currentMetrics.get(timer.ceiling)
    if (slowestMs !== undefined && slowestMs < limit) return { kind: 'idle' }
    return { kind: countersOf(timer).every((name) => currentMetrics.has(name)) ? 'unsampled' : 'unreported' }
  }
  if (sinceRun !== undefined && sinceRun.count >= timer.enough && meanOf(sinceRun) >= limit) {
    return { kind: 'slow', meanMs: meanOf(sinceRun), when: view.since(member) }
  }
  return confirmedLatency(periods, limit)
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

/** Creates the issue for a slow period. `what` is the subject of the message. */
export function slowIssue(latency: Latency, what: string, limits: Limits): Issue | undefined {
  if (latency.kind !== 'slow') return undefined
  return {
    severity: severityOf(latency.meanMs, limits)!,
    message: `${what} took ${rounded(latency.meanMs)} ms on average ${latency.when}`,
    evidence: { value: latency.meanMs, warn: limits.warn, critical: limits.critical },
  }
}

/** With fewer requests, the 99th percentile is just the slowest request, usually the first after a start. */
const PERCENTILE_REQUESTS = 1000

export function percentileNote(member: ObservedMember, name: string, what: string, limits: Limits): Issue | undefined {
  const value = metric(member, `p99_${name}`)
  const requests = metric(member, `cnt_${name}`)
  const hasFewRequests = requests !== null && requests < PERCENTILE_REQUESTS
  if (value === null || hasFewRequests || value < lowestLimit(limits)) return undefined
  // Only the default provider reports a maximum.
  const period = metric(member, `max_${name}`) === null ? 'of up to ten minutes' : 'of the whole uptime'
  return {
    severity: 'info',
    message: `the 99th percentile ${what} ${period} is ${rounded(value)} ms`,
    evidence: { value, warn: limits.warn, critical: limits.critical },
    remedy: ({ live }) =>
      `No action is needed unless clients are affected now. To measure that, run: ${live('health canary')}`,
  }
}

const LINKS = 'the links between the members for packet loss ("ss -ti" shows retransmissions)'

/** The remedy for slow requests. It blames or clears the disks only if the fsync times of the voters were measured. */
export function slowWriteRemedy(view: HealthView): string {
  const voters = votersAmong(view).filter((member) => !isUnresponsive(member))
  const kinds = voters.map((member) => latencyOf(member, view, FSYNCS, FSYNC_LIMITS).kind)
  const slowVoters = voters.filter((_, i) => kinds[i] === 'slow')
  if (slowVoters.length > 0) return `Check the transaction log device of ${namesOf(slowVoters)}, where fsyncs are slow.`

  const isFast = (member: ObservedMember, i: number): boolean =>
    kinds[i] === 'fast' || (metric(member, 'max_fsynctime') ?? Infinity) < lowestLimit(FSYNC_LIMITS)
  const seesAll = !view.expected.singleMember && !view.moreVoters && view.unseenVoters === 0
  const otherSuspects = `${view.isEnsemble ? `${LINKS}, ` : ''}JVM pauses and the load from clients`
  return seesAll && voters.every(isFast)
    ? `The disks are fast. Check ${otherSuspects}.`
    : `Check the fsync times, ${otherSuspects}.`
}
