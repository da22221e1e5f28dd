import { countersOf, FSYNC_LIMITS, FSYNCS, latencyOf, slowIssue } from '../latency.ts'
import { memberRule } from '../rule.ts'

export const fsyncMean = memberRule(
  {
    code: 'health.fsync-mean',
    summary: 'The transaction log device is slow.',
    cause: 'A shared or spinning disk, snapshots on the same device, or a noisy neighbor.',
    evidence: 'The mean fsync time since the previous run or during the check.',
    remedy: 'Put the transaction logs on a dedicated device (dataLogDir).',
    source: 'the change in the sum and count of fsynctime (3.6 and later)',
    limits: { ...FSYNC_LIMITS, unit: 'ms' },
    storedMetrics: countersOf(FSYNCS),
  },
  function* (member, view, limits) {
    const issue = slowIssue(latencyOf(member, view, FSYNCS, limits), 'an fsync', limits)
    if (issue !== undefined) yield issue
  },
)
