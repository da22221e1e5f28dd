/* Stalls of the transaction log device and of the JVM, which delay requests. */

import { allOf, counterGrowth, memberNeed, reports, timed } from '../coverage.ts'
import { whyNotFromAdmin } from '../gaps.ts'
import { countersOf, FSYNC_LIMITS, FSYNCS, latencyOf } from '../latency.ts'
import { slowIssue } from '../latency-issues.ts'
import { limitRule, memberRule, metric, type Rule } from '../rule.ts'

/** The pause monitor always oversleeps slightly, so the sum also grows on a healthy server. */
const DRIFT_MS = 200
const STALL_WINDOW_MS = 5 * 60_000

export const STALL_RULES: readonly Rule[] = [
  memberRule({
    code: 'health.fsync-mean',
    summary: 'The transaction log device is slow.',
    cause: 'A shared or spinning disk, snapshots on the same device, or a noisy neighbor.',
    evidence:
      'The mean fsync time since the previous run or during the check. "zkops explain health.avg-latency" describes the sampling.',
    remedy: 'Put the transaction logs on a dedicated device (dataLogDir).',
    source: 'the change in the sum and count of fsynctime (3.6 and later)',
    needs: timed(FSYNCS),
    limits: { ...FSYNC_LIMITS, unit: 'ms' },
    storedMetrics: countersOf(FSYNCS),
    *check(member, view, limits) {
      const issue = slowIssue(latencyOf(member, view, FSYNCS, limits), 'an fsync', limits)
      if (issue !== undefined) yield issue
    },
  }),
  limitRule({
    code: 'health.fsync-slow',
    summary: 'Some fsyncs took longer than a second.',
    cause: 'The transaction log device stalls.',
    evidence:
      'The number of slow fsyncs in five minutes. The finding ends with the first run that sees no new slow fsync.',
    remedy: 'Search the server log for "fsync-ing the write ahead log", and use a dedicated dataLogDir device.',
    source:
      'fsync_threshold_exceed_count: fsyncs above fsync.warningthresholdms (3.4.13 and later; from 3.5 on only through the AdminServer)',
    needs: allOf(
      memberNeed(
        whyNotFromAdmin,
        (member) => member.answer?.via === 'admin' || metric(member, 'fsync_threshold_exceed_count') !== null,
      ),
      counterGrowth('fsync_threshold_exceed_count'),
    ),
    limits: { warn: 1, critical: 5, unit: '' },
    counts: ['fsync_threshold_exceed_count'],
    event: true,
    continues: true,
    value: (member, view) => {
      // Earlier slow fsyncs add to the severity only while new ones occur.
      if (!view.delta(member, 'fsync_threshold_exceed_count')) return null
      return Math.max(1, view.within(member, 'fsync_threshold_exceed_count', STALL_WINDOW_MS)!)
    },
    message: (value) => `${value} fsyncs in five minutes exceeded fsync.warningthresholdms`,
  }),
  limitRule({
    code: 'health.jvm-pause',
    summary: 'The JVM paused.',
    cause: 'Garbage collection with too small or too large a heap, swapping, or a frozen host.',
    evidence:
      'The total pause time within five minutes, or the longest pause if that is greater, in milliseconds. The finding ends with the first run that sees no new pause.',
    remedy: 'Check the garbage collection log, and make sure that the heap fits in memory without swapping.',
    source: 'jvm_pause_time_ms (3.6.2 and later, with jvm.pause.monitor=true)',
    // The counters exist even if jvm.pause.monitor is off, but then stay at 0.
    needs: allOf(
      reports('sum_jvm_pause_time_ms'),
      memberNeed('unused', (member) => metric(member, 'cnt_jvm_pause_time_ms') !== 0),
      counterGrowth('sum_jvm_pause_time_ms'),
    ),
    limits: { warn: 1000, critical: 5000, unit: 'ms' },
    storedMetrics: ['max_jvm_pause_time_ms'],
    counts: ['sum_jvm_pause_time_ms'],
    event: true,
    continues: true,
    value: (member, view) => {
      const increase = view.delta(member, 'sum_jvm_pause_time_ms')
      if (increase === null) return null
      // Earlier pauses count only while new ones occur.
      const totalMs = increase < DRIFT_MS ? increase : view.within(member, 'sum_jvm_pause_time_ms', STALL_WINDOW_MS)!
      // The maximum covers the whole uptime, so it describes a recent pause only if it has just risen.
      const hasNewMaximum = (view.delta(member, 'max_jvm_pause_time_ms') ?? 0) > 0
      const longestMs = hasNewMaximum ? metric(member, 'max_jvm_pause_time_ms')! : 0
      return Math.max(totalMs, longestMs)
    },
    message: (value) => `the JVM paused for at least ${value} within five minutes`,
  }),
]
