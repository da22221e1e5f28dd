import { countersOf, latencyOf, percentileNote, READS, slowIssue } from '../latency.ts'
import { memberRule } from '../rule.ts'

export const readLatency = memberRule(
  {
    code: 'health.read-latency',
    summary: 'Reads are slow.',
    cause: 'Reads are served from memory, so the cause is CPU load, JVM pauses or very large child lists.',
    evidence:
      'The average since the previous run or during the check. A high 99th percentile is only a note, because it includes earlier requests.',
    remedy: 'Check JVM pauses and CPU load, and search for znodes with very many children.',
    source: 'the change in the sum and count of readlatency (3.6 and later)',
    limits: { warn: 20, critical: 200, unit: 'ms' },
    storedMetrics: countersOf(READS),
  },
  function* (member, view, limits) {
    const issue =
      slowIssue(latencyOf(member, view, READS, limits), 'a read', limits) ??
      percentileNote(member, 'readlatency', 'read latency', limits)
    if (issue !== undefined) yield issue
  },
)
