import type { ObservedMember } from '../../../net/observe/model.ts'
import { countersOf, hasRecentRun, latencyOf, REQUESTS, slowIssue, slowWriteRemedy } from '../latency.ts'
import { memberRule, metric, rounded, severityOf } from '../rule.ts'
import type { HealthView } from '../view.ts'

export const avgLatency = memberRule(
  {
    code: 'health.avg-latency',
    summary: 'The average request latency is high.',
    cause: 'A slow transaction log device, packet loss between members, an overloaded leader, or JVM pauses.',
    evidence:
      'The average since the previous run or during the check. Servers before 3.6, and those that allow only srvr, report only the average since their last role change, from which a lower bound for the recent requests is derived.',
    remedy: 'Check the fsync times, the links between the members, JVM pauses and the load from clients.',
    source: 'readlatency and updatelatency (3.6 and later), else avg_latency',
    limits: { warn: 50, critical: 200, unit: 'ms' },
    storedMetrics: [...countersOf(REQUESTS), 'avg_latency', 'packets_received'],
  },
  function* (member, view, limits) {
    const latency = latencyOf(member, view, REQUESTS, limits)
    const issue = slowIssue(latency, 'a request', limits)
    if (issue !== undefined) return yield { ...issue, remedy: slowWriteRemedy(view) }
    const overall = metric(member, 'avg_latency')
    const hasFewRequests = (metric(member, 'packets_received') ?? Infinity) < REQUESTS.enough
    if (latency.kind !== 'unreported' || overall === null || hasFewRequests) return
    const recent = lowerBound(member, view, overall)
    const severity = recent === null ? null : severityOf(recent, limits)
    if (severity !== null) {
      const message = `a request took at least ${rounded(recent!)} ms on average ${view.since(member)}`
      yield { severity, message, evidence: { value: recent, ...limits } }
    } else if (severityOf(overall, limits) !== null) {
      const message = `the average request latency is ${rounded(overall)} ms since the last role change`
      yield { severity: 'info', message, evidence: { value: overall, ...limits } }
    }
  },
)

/**
 * A lower bound on the average since the previous run. Old servers round the overall average to milliseconds. The packets include
 * four-letter words, which have no latency, so only a rising average shows slow requests, and none was slower than the maximum.
 */
function lowerBound(member: ObservedMember, view: HealthView, overall: number): number | null {
  const all = metric(member, 'packets_received')
  const recent = view.delta(member, 'packets_received')
  const previous = hasRecentRun(member, view) ? view.lastSample(member)!.metrics.avg_latency : undefined
  if (all === null || recent === null || recent < REQUESTS.enough || previous === undefined) return null
  if (overall <= previous) return null
  const bound = Math.max(0, ((overall - 1) * all - previous * (all - recent)) / recent)
  return bound > (metric(member, 'max_latency') ?? Infinity) ? overall : bound
}
