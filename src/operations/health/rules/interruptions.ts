/* Recent elections, restarts and losses of sessions. */

import { memberName } from '../../../ensemble/overview.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { idOf, type ObservedMember } from '../../../net/observe/model.ts'
import { HOUR_MS } from '../../../support/duration.ts'
import {
  allOf,
  counterGrowth,
  earlierSample,
  ensembleNeed,
  hasLeader,
  inEnsemble,
  knownZxids,
  leaderNeed,
  reportedByAny,
  reports,
  stateFile,
} from '../coverage.ts'
import { type Issue, memberRule, metric, type Rule, rounded, rule } from '../rule.ts'
import type { HealthView } from '../view.ts'

const FREQUENT_PER_HOUR = 3

const RECENT_ELECTION_MS = 5 * 60_000

/** Reports, once per ensemble, an election that re-elected the leader and appears in no counter (a full restart). */
function epochChange(member: ObservedMember, view: HealthView): readonly Issue[] {
  const { leader, members, before, expected } = view
  const zxid = member.answer?.zxid ?? null
  if (before === null || zxid === null || expected.singleMember) return []
  const reportingMember = leader ?? members.find(({ answer }) => answer?.zxid != null)
  if (member !== reportingMember) return []
  // health.leader-changed reports an election with another winner.
  if (leader !== null && before.leader !== null && idOf(leader) !== before.leader) return []
  const previousEpoch = Math.max(...members.map((peer) => view.lastSample(peer)?.metrics.epoch ?? 0))
  const epoch = Number(epochOf(zxid))
  if (previousEpoch === 0 || epoch <= previousEpoch) return []
  const message = `the epoch rose from ${previousEpoch} to ${epoch} ${view.since(member)}: a leader election interrupted service on all members`
  return [{ severity: 'warning', message, evidence: { epoch, previousEpoch } }]
}

/** These counters are reset only when the process restarts. */
const PROCESS_COUNTERS = [
  'bytes_received_count',
  'looking_count',
  'connection_request_count',
  'commit_count',
  'proposal_count',
]
/** This counter is also reset by srst, and on all members by an election. */
const ROLE_COUNTER = 'packets_received'

/**
 * The counters whose reset shows a restart of this member. Without process counters, only the role counter is left, and
 * its reset says nothing if the leader has changed.
 */
function restartCounters({ answer }: ObservedMember, view: HealthView): readonly string[] {
  if (PROCESS_COUNTERS.some((name) => answer!.metrics.has(name))) return PROCESS_COUNTERS
  const leader = view.leader === null ? null : idOf(view.leader)
  return leader === view.before?.leader ? [ROLE_COUNTER] : []
}

const MIN_SESSIONS = 10

export const INTERRUPTION_RULES: readonly Rule[] = [
  rule({
    code: 'health.leader-changed',
    summary: 'The leader changed since the previous run.',
    cause: 'The previous leader was restarted, crashed, paused too long, or lost its followers.',
    evidence: 'Both leaders and the number of changes in the last hour.',
    remedy:
      'If the previous leader was not restarted, check its log around that time for slow fsyncs, pauses and network errors.',
    source: 'the leader of the previous run, from the state file',
    needs: inEnsemble(
      hasLeader,
      stateFile,
      ensembleNeed('history', ({ before }) => before?.leader != null),
    ),
    event: true,
    *check({ leader, before, at }) {
      const leaderId = leader === null ? null : idOf(leader)
      if (leader === null || before === null) return
      if (before.leader === null || leaderId === before.leader) return
      const earlierChanges = before.leaderChanges.filter((time) => at.getTime() - Date.parse(time) < HOUR_MS)
      const changesInHour = earlierChanges.length + 1
      const times = changesInHour === 1 ? '' : `; ${changesInHour} changes within an hour`
      const message = `the leader changed from server ${before.leader} to ${memberName(leader)} since the previous run${times}`
      const evidence = { leader: leaderId, before: before.leader, changesInHour }
      yield { severity: changesInHour >= FREQUENT_PER_HOUR ? 'error' : 'warning', message, evidence }
    },
  }),
  rule({
    code: 'health.leader-young',
    summary: 'The leader was elected less than five minutes ago.',
    cause: 'A recent election. This is expected after a restart; otherwise it indicates a problem.',
    evidence: "The leader's uptime.",
    remedy: 'Use a state file (--state) to have leader changes reported as health.leader-changed.',
    source: 'leader_uptime (3.6 and later)',
    needs: leaderNeed((leader) => metric(leader, 'leader_uptime') !== null),
    *check({ leader, isEnsemble, expected }) {
      const uptimeMs = leader === null ? null : metric(leader, 'leader_uptime')
      if (!isEnsemble || leader === null) return
      if (uptimeMs === null || uptimeMs >= RECENT_ELECTION_MS) return
      const message = `${memberName(leader)} has been the leader for only ${Math.round(uptimeMs / 1000)} s`
      const remedy = expected.stateless ? undefined : "If nothing was restarted, read the previous leader's log."
      yield { severity: 'info', message, remedy, evidence: { leaderUptimeMs: uptimeMs } }
    },
  }),
  memberRule({
    code: 'health.elections',
    summary: 'A member entered leader election since the previous run.',
    cause: 'The member lost its leader or its followers: a restart, a pause, a network problem or slow disks.',
    evidence:
      'The number of elections. With --changes, occurrences in consecutive runs are one fault, which ends with the first run that sees none.',
    remedy: 'If nothing was restarted, search the server log for "LOOKING" and read the preceding lines.',
    source: 'looking_count (3.6 and later), or the epoch of the zxid',
    needs: inEnsemble(knownZxids, counterGrowth('looking_count')),
    counts: ['looking_count'],
    event: true,
    continues: true,
    *check(member, view) {
      const times = view.delta(member, 'looking_count')
      if (times === null || times < 1) return yield* epochChange(member, view)
      const perHour = view.within(member, 'looking_count', HOUR_MS) ?? 0
      const message = `the server entered leader election ${times === 1 ? 'once' : `${times} times`} ${view.since(member)}`
      yield {
        severity: perHour >= FREQUENT_PER_HOUR ? 'error' : 'warning',
        message,
        evidence: { times, perHour: rounded(perHour) },
      }
    },
  }),
  memberRule({
    code: 'health.restarted',
    summary: 'A server restarted since the previous run.',
    cause: 'The server was restarted manually, or crashed and was restarted by its supervisor.',
    evidence:
      'The counter that was reset. With --changes, the restart that ends a reported outage is only a note. Repeated crashes are detected only with access to the host, or with the metrics of 3.6 or later.',
    remedy:
      'If the restart was not planned, read the log up to the restart and check for an out-of-memory kill. Before a planned one, start a maintenance window.',
    source:
      'process counters and the uptime (3.6 and later), or the process start time with access to the host; otherwise packets_received, if the leader is unchanged',
    needs: allOf(reports('packets_received'), earlierSample),
    storedMetrics: [...PROCESS_COUNTERS, ROLE_COUNTER, 'uptime'],
    event: true,
    *check(member, view) {
      const metrics = member.answer!.metrics
      const previousMetrics = view.lastSample(member)?.metrics
      const counters = restartCounters(member, view)
      const resetCounter = counters.find((name) => (metrics.get(name) ?? Infinity) < (previousMetrics?.[name] ?? 0))
      // In a crash loop, the counters can pass their old values. A reset uptime without a counted election shows that.
      const hasUnexplainedUptimeReset = view.hasResetUptime(member) && view.delta(member, 'looking_count') === 0
      const hasRestarted = resetCounter !== undefined || hasUnexplainedUptimeReset || view.hasNewProcess(member)
      if (!hasRestarted) return

      const counter = resetCounter ?? 'uptime'
      const evidence = { counter, before: previousMetrics?.[counter], now: metrics.get(counter) }
      const what = counter === ROLE_COUNTER ? 'the server restarted or lost its leader' : 'the server restarted'
      yield { severity: 'warning', message: `${what} ${view.since(member)}`, evidence }
    },
  }),
  rule({
    code: 'health.sessions-collapse',
    summary: 'Most sessions have ended since the previous run.',
    cause: 'A long pause, a network failure or a restart expired the sessions. Clients will reconnect all at once.',
    evidence: 'The previous and the current session count.',
    remedy: 'Expect a reconnection storm. Check for JVM pauses and network problems at that time.',
    source: 'global_sessions of the leader (3.6 and later)',
    needs: allOf(
      reportedByAny(({ leader }) => leader !== null && metric(leader, 'global_sessions') !== null),
      earlierSample,
    ),
    storedMetrics: ['global_sessions'],
    limits: { warn: 50, critical: null, unit: '%' },
    event: true,
    *check({ leader, lastSample, members, before }, { warn }) {
      if (leader === null || warn === null) return
      const sessions = metric(leader, 'global_sessions')
      // A member that did not respond in the previous run has an older count.
      const lastRunSamples = members.map(lastSample).filter((sample) => sample?.at === before?.at)
      const previousSessions = Math.max(0, ...lastRunSamples.map((sample) => sample?.metrics.global_sessions ?? 0))
      if (sessions === null || previousSessions < MIN_SESSIONS) return
      const lostPercent = ((previousSessions - sessions) * 100) / previousSessions
      if (lostPercent < warn) return
      const message = `${previousSessions - sessions} of ${previousSessions} sessions ended since the previous run`
      yield {
        severity: 'warning',
        message,
        evidence: { before: previousSessions, now: sessions, percent: rounded(lostPercent) },
      }
    },
  }),
]
