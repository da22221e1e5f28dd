import { memberKey } from '../../../ensemble/overview.ts'
import { countersOf, latencyOf, percentileNote, slowIssue, slowWriteRemedy, WRITES } from '../latency.ts'
import { memberRule, rounded, severityOf } from '../rule.ts'

export const updateLatency = memberRule(
  {
    code: 'health.update-latency',
    summary: 'Writes are slow.',
    cause:
      'A slow transaction log device on the leader or on a majority of followers, packet loss between them, or JVM pauses.',
    evidence:
      'The average since the previous run or during the check, or else the time to open a session. A high 99th percentile is only a note, because it includes earlier requests.',
    remedy:
      'Check the fsync times of all voters, and the links between them. The slowest member of the majority determines the write latency.',
    source: 'the change in the sum and count of updatelatency (3.6 and later), or a session, which a quorum must log',
    limits: { warn: 100, critical: 1000, unit: 'ms' },
    storedMetrics: countersOf(WRITES),
  },
  function* (member, view, limits) {
    const { member: probed, ms = 0 } = view.measured?.write ?? {}
    const severity = probed === memberKey(member) ? severityOf(ms, limits) : null
    if (severity !== null) {
      const message = `a write took at least ${rounded(ms)} ms during this check (opening a session)`
      const evidence = { value: ms, warn: limits.warn, critical: limits.critical }
      return yield { severity, message, evidence, remedy: slowWriteRemedy(view) }
    }
    const issue =
      slowIssue(latencyOf(member, view, WRITES, limits), 'a write', limits) ??
      percentileNote(member, 'updatelatency', 'write latency', limits)
    if (issue !== undefined) yield { remedy: slowWriteRemedy(view), ...issue }
  },
)
