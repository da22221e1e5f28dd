/* Slow responses, slow requests and request queues. */

import { memberKey } from '../../../ensemble/overview.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { reports, responses, timed } from '../coverage.ts'
import { isUnresponsive } from '../gaps.ts'
import { countersOf, hasRecentRun, latencyOf, READS, REQUESTS, WRITES } from '../latency.ts'
import { percentileNote, slowIssue, slowWriteRemedy } from '../latency-issues.ts'
import {
  type Issue,
  isSustained,
  type Limits,
  limitRule,
  lowerSeverity,
  memberRule,
  metric,
  type Rule,
  rounded,
  severityOf,
} from '../rule.ts'
import type { HealthView } from '../view.ts'

/** Old servers round the overall average to milliseconds. */
const ROUNDING_MS = 1

/**
 * A lower bound on the average latency since the previous run, derived from two overall averages. If the average rose
 * from 2 ms over 1000 packets to 11 ms over 2000, the new 1000 took at least (10 * 2000 - 2 * 1000) / 1000 = 18 ms
 * each.
 */
function lowerBound(member: ObservedMember, view: HealthView, overallMs: number): number | null {
  const packets = metric(member, 'packets_received')
  const newPackets = view.delta(member, 'packets_received')
  const previousMs = hasRecentRun(member, view) ? view.lastSample(member)!.metrics.avg_latency : undefined
  if (packets === null || newPackets === null || previousMs === undefined) return null
  // The packets include four-letter commands, which have no latency, so only a rising average shows slow requests.
  if (newPackets < REQUESTS.enough || overallMs <= previousMs) return null
  const minTotalMs = (overallMs - ROUNDING_MS) * packets
  const previousTotalMs = previousMs * (packets - newPackets)
  const bound = Math.max(0, (minTotalMs - previousTotalMs) / newPackets)
  // No request was slower than the maximum, so a higher bound is an artifact of those packets.
  return bound > (metric(member, 'max_latency') ?? Infinity) ? overallMs : bound
}

/** Checks a server without latency totals, which reports only its average since the last role change. */
function overallAverageIssues(member: ObservedMember, view: HealthView, limits: Limits): readonly Issue[] {
  const { warn, critical } = limits
  const overallMs = metric(member, 'avg_latency')
  const hasFewRequests = (metric(member, 'packets_received') ?? Infinity) < REQUESTS.enough
  if (overallMs === null || hasFewRequests) return []

  const recentMs = lowerBound(member, view, overallMs)
  const severity = recentMs === null ? null : severityOf(recentMs, limits)
  if (recentMs !== null && severity !== null) {
    const message = `a request took at least ${rounded(recentMs)} ms on average ${view.since(member)}`
    return [{ severity, message, evidence: { value: recentMs, warn, critical } }]
  }

  if (severityOf(overallMs, limits) === null) return []
  const message = `the average request latency is ${rounded(overallMs)} ms since the last role change`
  return [{ severity: 'info', message, evidence: { value: overallMs, warn, critical } }]
}

/** Opening a session is a write. Reports it if this check has timed one on `member`, and it was slow. */
function slowSessionIssue(member: ObservedMember, view: HealthView, limits: Limits): Issue | undefined {
  const { member: probedMember, ms = 0 } = view.measured?.write ?? {}
  if (probedMember !== memberKey(member)) return undefined
  const severity = severityOf(ms, limits)
  if (severity === null) return undefined
  const message = `a write took at least ${rounded(ms)} ms during this check (opening a session)`
  const evidence = { value: ms, warn: limits.warn, critical: limits.critical }
  return { severity, message, evidence, remedy: slowWriteRemedy(view) }
}

export const LATENCY_RULES: readonly Rule[] = [
  memberRule({
    code: 'health.slow-answer',
    summary: 'A member responds slowly to the health check.',
    cause: 'A busy or pausing JVM, a slow network, or an interface that was tried first and did not respond.',
    evidence:
      'The response time. The severity is one level lower until the condition has lasted three runs or five minutes. Without a state file, the finding is only a note, unless you set a threshold.',
    remedy: "Compare with the member's request latency and JVM pauses, and check which interface responded.",
    source: 'the time from the first query to the last byte of the response',
    needs: responses,
    limits: { warn: 1000, critical: null, unit: 'ms' },
    *check(member, view, { warn, critical, given: userLimits }) {
      const value = member.answer!.answerMs
      const fullSeverity = severityOf(value, { warn, critical })
      if (fullSeverity === null) return
      // Without a state file, a threshold that the user set would never take effect unless it applied at once.
      const appliesAtOnce =
        view.expected.stateless && userLimits !== undefined && severityOf(value, userLimits) !== null
      const severity =
        appliesAtOnce || isSustained(view, 'health.slow-answer', member) ? fullSeverity : lowerSeverity(fullSeverity)
      yield {
        severity,
        message: `the response to this check took ${rounded(value)} ms`,
        evidence: { value, warn, critical },
      }
    },
  }),
  memberRule({
    code: 'health.avg-latency',
    summary: 'The average request latency is high.',
    cause: 'A slow transaction log device, packet loss between members, an overloaded leader, or JVM pauses.',
    evidence:
      'The average since the previous run or during the check. Servers before 3.6, and those that allow only srvr, report only the average since their last role change, from which a lower bound for the recent requests is derived. The previous run is used if it was at most 15 minutes ago. Otherwise, or if a high average rests on fewer than 100 requests, zkops measures up to two periods of one second, and both must be slow.',
    remedy: 'Check the fsync times, the links between the members, JVM pauses and the load from clients.',
    source: 'readlatency and updatelatency (3.6 and later), else avg_latency',
    needs: timed(
      REQUESTS,
      (member, view) => hasRecentRun(member, view) && view.delta(member, 'packets_received') !== null,
    ),
    limits: { warn: 50, critical: 200, unit: 'ms' },
    storedMetrics: [...countersOf(REQUESTS), 'avg_latency', 'packets_received'],
    *check(member, view, limits) {
      const latency = latencyOf(member, view, REQUESTS, limits)
      const issue = slowIssue(latency, 'a request', limits)
      if (issue !== undefined) return yield { ...issue, remedy: slowWriteRemedy(view) }

      if (latency.kind === 'unreported') yield* overallAverageIssues(member, view, limits)
    },
  }),
  memberRule({
    code: 'health.update-latency',
    summary: 'Writes are slow.',
    cause:
      'A slow transaction log device on the leader or on a majority of followers, packet loss between them, or JVM pauses.',
    evidence:
      'The average since the previous run or during the check, or else the time to open a session. A high 99th percentile is only a note, because it includes earlier requests. If too few writes were seen, or the server does not report total write times (3.4, 3.5, or only srvr), zkops takes the fastest of up to three sessions. It opens them only if the server has seen a request above the threshold, or above five times the threshold if its totals show no recent write. "zkops explain health.avg-latency" describes the sampling.',
    remedy:
      'Check the fsync times of all voters, and the links between them. The slowest member of the majority determines the write latency.',
    source: 'the change in the sum and count of updatelatency (3.6 and later), or a session, which a quorum must log',
    needs: timed(WRITES, (member, { measured }) => !isUnresponsive(member) && measured?.write !== undefined),
    limits: { warn: 100, critical: 1000, unit: 'ms' },
    storedMetrics: countersOf(WRITES),
    *check(member, view, limits) {
      // A slow session that this check has opened on the member takes precedence over its metrics.
      const sessionIssue = slowSessionIssue(member, view, limits)
      if (sessionIssue !== undefined) return yield sessionIssue
      const issue =
        slowIssue(latencyOf(member, view, WRITES, limits), 'a write', limits) ??
        percentileNote(member, 'updatelatency', 'write latency', limits)
      if (issue !== undefined) yield { remedy: slowWriteRemedy(view), ...issue }
    },
  }),
  memberRule({
    code: 'health.read-latency',
    summary: 'Reads are slow.',
    cause: 'Reads are served from memory, so the cause is CPU load, JVM pauses or very large child lists.',
    evidence:
      'The average since the previous run or during the check. A high 99th percentile is only a note, because it includes earlier requests. "zkops explain health.avg-latency" describes the sampling.',
    remedy: 'Check JVM pauses and CPU load, and search for znodes with very many children.',
    source: 'the change in the sum and count of readlatency (3.6 and later)',
    needs: timed(READS),
    limits: { warn: 20, critical: 200, unit: 'ms' },
    storedMetrics: countersOf(READS),
    *check(member, view, limits) {
      const issue =
        slowIssue(latencyOf(member, view, READS, limits), 'a read', limits) ??
        percentileNote(member, 'readlatency', 'read latency', limits)
      if (issue !== undefined) yield issue
    },
  }),
  limitRule({
    code: 'health.outstanding',
    summary: 'Requests are queuing up.',
    cause: 'The server cannot keep up with the requests: slow disks, a slow leader, or a client that floods it.',
    evidence:
      'The number of outstanding requests. The severity is one level lower until the condition has lasted three runs or five minutes.',
    remedy:
      'Clients are throttled at globalOutstandingLimit. Check for a slow disk or link, and find the busiest client: zkops ensemble connections',
    source: 'outstanding_requests',
    needs: reports('outstanding_requests'),
    limits: { warn: 10, critical: 50, unit: '' },
    sustained: true,
    value: (member) => metric(member, 'outstanding_requests'),
    message: (value) => `${value} requests are outstanding`,
  }),
]
