/* How each member's zxid and tree compare with the leader and the previous run. */

import { lagOf } from '../../../ensemble/member-status.ts'
import { memberKey, memberName } from '../../../ensemble/overview.ts'
import type { StoredSample } from '../../../ensemble/state/state.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { isInQuorum, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { hex64 } from '../../../support/bigint.ts'
import { DAY_MS } from '../../../support/duration.ts'
import type { Severity } from '../../../support/finding.ts'
import {
  allOf,
  earlierSample,
  ensembleNeed,
  hasLeader,
  inEnsemble,
  knownZxids,
  leaderNeed,
  reports,
  stateFile,
} from '../coverage.ts'
import { ZXID_DAYS } from '../forecast/forecast.ts'
import { ZXID_COUNTER_LIMIT } from '../forecast/inputs.ts'
import { isSustained, type Limits, memberRule, metric, type Rule, rounded, rule, severityOf } from '../rule.ts'
import type { HealthView } from '../view.ts'

const EPOCH_GRACE_MS = 60_000
/** Until the first transactions of an epoch have propagated, members may still report a zxid of the previous one. */
const PROPAGATION_TXNS = 100n

/** The count of a new server: the root, which counts twice, /zookeeper and its two children. */
const BUILT_IN_ZNODES = 5
/** Locks and probes alone create and delete a few znodes. */
const MIN_ZNODES = 5
const RESET_BY_RESTART = ['packets_received', 'max_latency']

const ONLY_COPY_LOST =
  'If its disk is mounted, the server has lost acknowledged writes. Restore a backup (zkops help restore), or accept the loss. Then delete the state file, and restart the clients, which are refused for their higher zxid.'

const userZnodes = (count: number, ephemerals: number | null | undefined): number =>
  Math.max(0, count - (ephemerals ?? 0) - BUILT_IN_ZNODES)

/** The samples of the last run that saw a count. They may be of other members, as when a single server is scaled up. */
function lastCounted({ before }: HealthView): readonly StoredSample[] {
  const samples = Object.values(before?.members ?? {}).filter(({ metrics }) => metrics.znode_count !== undefined)
  const latest = Math.max(...samples.map(({ at }) => Date.parse(at ?? before!.at)))
  return samples.filter(({ at }) => Date.parse(at ?? before!.at) === latest)
}

/** Whether a restart or an election happened since the previous run. Each sign alone can be missing, so any counts. */
function wasInterrupted(leader: ObservedMember, earlierSamples: readonly StoredSample[], view: HealthView): boolean {
  const zxid = leader.answer!.zxid
  const epoch = Math.max(...earlierSamples.map(({ metrics }) => metrics.epoch ?? 0))
  const lastSample = view.lastSample(leader)
  if (lastSample === null || view.hasNewRole(leader) || view.hasNewProcess(leader)) return true
  const hasOtherEpoch = zxid !== null && Number(epochOf(zxid)) !== epoch
  if (hasOtherEpoch) return true
  const hasZxidGoneBack = zxid !== null && zxid < BigInt(lastSample.highestZxid ?? 0)
  if (hasZxidGoneBack) return true
  return RESET_BY_RESTART.some((name) => (metric(leader, name) ?? Infinity) < (lastSample.metrics[name] ?? 0))
}

/** Clients may have deleted the znodes on purpose, so only thresholds that the user has set apply in full. */
function unprovenLossSeverity(percent: number, { given: userLimits }: Limits, isSuspicious: boolean): Severity {
  const userSeverity = userLimits === undefined ? null : severityOf(percent, userLimits)
  if (userSeverity !== null) return userSeverity
  return isSuspicious ? 'warning' : 'info'
}

/** Extrapolates the write rate since the previous run. Null if it is unknown or zero. */
function daysToRollover(leader: ObservedMember, zxid: bigint, view: HealthView): number | null {
  const counter = Number(counterOf(zxid))
  const previousMetrics = view.lastSample(leader)?.metrics
  const elapsedMs = view.elapsedMs(leader) ?? 0
  const sameEpoch = previousMetrics?.epoch === Number(epochOf(zxid))
  if (!sameEpoch) return null
  const increase = elapsedMs > 0 ? counter - (previousMetrics?.counter ?? counter) : 0
  return increase > 0 ? ((ZXID_COUNTER_LIMIT - counter) / increase) * (elapsedMs / DAY_MS) : null
}

function rolloverSeverity(byPercent: Severity | null, daysLeft: number | null): Severity | null {
  if (byPercent === 'error' || daysLeft === null) return byPercent
  if (daysLeft < ZXID_DAYS.critical) return 'error'
  return daysLeft < ZXID_DAYS.warn ? 'warning' : byPercent
}

export const HISTORY_RULES: readonly Rule[] = [
  memberRule({
    code: 'health.epoch-differs',
    summary: 'A member is in a different epoch than the leader.',
    cause: 'The member follows another leader, or has not noticed the leader change.',
    evidence: 'Both epochs.',
    remedy: ({ askDiagnose }) => `This is normal for up to a minute after an election. ${askDiagnose}`,
    source: 'the upper 32 bits of the zxid',
    needs: inEnsemble(knownZxids),
    *check(member, view) {
      const leaderZxid = view.leader?.answer?.zxid
      const memberZxid = member.answer?.zxid
      if (leaderZxid == null || memberZxid == null) return
      if (member === view.leader || epochOf(memberZxid) === epochOf(leaderZxid)) return
      if (!isInQuorum(member)) return
      const mayAwaitNewEpoch = epochOf(memberZxid) < epochOf(leaderZxid) && counterOf(leaderZxid) < PROPAGATION_TXNS
      if (mayAwaitNewEpoch) return
      const { forMs } = view.breach('health.epoch-differs', memberKey(member))
      const message = `the server is in epoch ${epochOf(memberZxid)}, but the leader, ${memberName(view.leader!)}, is in epoch ${epochOf(leaderZxid)}`
      yield {
        severity: forMs > EPOCH_GRACE_MS ? 'error' : 'warning',
        message,
        evidence: { zxid: memberZxid, leaderZxid },
      }
    },
  }),
  memberRule({
    code: 'health.zxid-back',
    summary: "A member's zxid went backwards.",
    cause: 'The data directory was emptied or restored from a copy, or a different disk is mounted there.',
    evidence: 'The highest zxid that the member has reported, and its current zxid.',
    remedy: ({ live }) =>
      `A voter without its history can lose acknowledged writes. If it was restored on purpose, delete the state file. To compare the members, run: ${live('ensemble divergence')}`,
    source: 'the highest zxid of each member, kept in the state file',
    needs: allOf(knownZxids, earlierSample),
    expectedInMaintenance: false,
    event: true,
    persists: true,
    *check(member, view) {
      const highest = view.lastSample(member)?.highestZxid
      const currentZxid = member.answer?.zxid ?? null
      // A member without any transaction reports 0, or the first zxid of the leader's epoch.
      if (highest == null || currentZxid === null || currentZxid >= BigInt(highest)) return
      const message = `the zxid went backwards from ${highest} to ${hex64(currentZxid)}`
      const mayHaveOthers = view.members.length > 1 || view.moreVoters || view.expected.singleMember
      const hasPeers = view.isEnsemble && mayHaveOthers
      yield {
        severity: 'error',
        message,
        evidence: { zxid: currentZxid, highest },
        remedy: hasPeers ? undefined : ONLY_COPY_LOST,
      }
    },
  }),
  rule({
    code: 'health.tree-shrank',
    summary: 'Most znodes have disappeared since the previous run.',
    cause:
      'Members without data, or with an older copy, elected a leader, and the others synced to it. Or clients deleted them: without a restart or an election, this is a note unless the tree is empty or you set a threshold.',
    evidence:
      'The previous and the current number of znodes, without the ephemeral ones if those are reported. The finding is only a note, unless you set a threshold, the tree is empty, or there was a restart or an election.',
    remedy:
      'If the loss was not intended, stop the clients and copy the data directories of all members before old snapshots are purged. Then restore the znodes from a backup or an earlier snapshot.',
    source: "znode_count of the leader, and of all members in the state file; srvr's Node count",
    needs: allOf(
      reports('znode_count'),
      stateFile,
      ensembleNeed('history', ({ before }) =>
        Object.values(before?.members ?? {}).some(({ metrics }) => 'znode_count' in metrics),
      ),
    ),
    storedMetrics: ['znode_count', 'ephemerals_count', ...RESET_BY_RESTART],
    limits: { warn: 50, critical: 90, unit: '%' },
    expectedInMaintenance: false,
    event: true,
    // The first argument is the stored evidence of the finding. The loss is undone once half of the znodes are back.
    lasts: ({ before, now: countAfter, interrupted }, { members }) =>
      interrupted === true &&
      members.some((member) => {
        const count = userZnodes(metric(member, 'znode_count') ?? Infinity, metric(member, 'ephemerals_count'))
        return count < (Number(before) + Number(countAfter)) / 2
      }),
    *check(view, limits) {
      const member = view.leader ?? view.members.find((candidate) => stateOf(candidate) === 'standalone')
      const count = member === undefined ? null : metric(member, 'znode_count')
      const earlierSamples = lastCounted(view)
      if (member === undefined || count === null || earlierSamples.length === 0) return

      const before = Math.max(
        ...earlierSamples.map(({ metrics }) => userZnodes(metrics.znode_count!, metrics.ephemerals_count)),
      )
      const countAfter = userZnodes(count, metric(member, 'ephemerals_count'))
      const percent = ((before - countAfter) * 100) / before
      const lossSeverity = before < MIN_ZNODES ? null : severityOf(percent, limits)
      if (lossSeverity === null) return

      const isInterrupted = wasInterrupted(member, earlierSamples, view)
      const mayBeEphemeral =
        countAfter > 0 && earlierSamples.some(({ metrics }) => metrics.ephemerals_count === undefined)
      const when = isInterrupted ? ', across a restart or an election' : ''
      const caveat = mayBeEphemeral ? '; some may have been ephemeral' : ''
      const isProven = isInterrupted && !mayBeEphemeral
      // Clients may drain a queue, but they seldom delete every znode.
      const isSuspicious = isInterrupted || countAfter === 0
      yield {
        severity: isProven ? lossSeverity : unprovenLossSeverity(percent, limits, isSuspicious),
        message: `${before - countAfter} of ${before} znodes disappeared since the previous run${when}${caveat}`,
        evidence: { before, now: countAfter, percent: rounded(percent), interrupted: isInterrupted },
      }
    },
  }),
  memberRule({
    code: 'health.zxid-lag',
    summary: 'A member is far behind the leader.',
    cause: "The member's disk or network cannot keep up with the write rate.",
    evidence:
      'The lag in transactions, now and in the previous run. Lag counts only while it grows. The critical threshold is the lower one, because it applies only after three consecutive runs or five minutes.',
    remedy:
      "Check the member's fsync times and network. If the lag exceeds commitLogCount, it will need a full snapshot after a restart.",
    source: 'zxids of the same epoch; members are queried at slightly different times',
    needs: inEnsemble(knownZxids, hasLeader, earlierSample),
    limits: { warn: 1000, critical: 500, unit: '' },
    *check(member, view, { warn, critical }) {
      const lag = lagOf(member, view)
      if (lag === null || !['following', 'observing'].includes(stateOf(member))) return
      const before = view.lastSample(member)?.metrics.lag ?? null
      const grows = before !== null && lag > before
      const isFarBehind = warn !== null && lag >= warn
      // A sample may fall between a write and its commit on this member, so only a growing lag counts.
      const isFallingBehind = grows && critical !== null && lag >= critical
      if (!isFarBehind && !isFallingBehind) return
      const sustained = isSustained(view, 'health.zxid-lag', member)
      let severity: Severity = 'info'
      if (isFallingBehind && sustained) severity = 'error'
      else if (grows && isFarBehind) severity = 'warning'
      yield { severity, message: `the server is ${lag} transactions behind the leader`, evidence: { lag, before } }
    },
  }),
  rule({
    code: 'health.zxid-rollover',
    summary: 'The zxid counter is close to overflow.',
    cause: 'The counter has 32 bits. On overflow the leader steps down, causing an unplanned election.',
    evidence: 'The counter, and the days left at the rate since the previous run.',
    remedy: ({ restart }) => `Run "${restart}" off-peak. A new epoch resets the counter to 0.`,
    source: 'ZOOKEEPER-1277, Leader.propose',
    needs: inEnsemble(
      leaderNeed(({ answer }) => answer!.zxid !== null),
      stateFile,
      ensembleNeed('history', ({ leader, lastSample }) => leader === null || lastSample(leader) !== null),
    ),
    limits: { warn: 80, critical: 95, unit: '%' },
    *check(view, limits) {
      const { leader } = view
      const zxid = leader?.answer?.zxid ?? null
      if (leader === null || zxid === null) return
      const counter = Number(counterOf(zxid))
      const percent = (counter * 100) / ZXID_COUNTER_LIMIT
      const daysLeft = daysToRollover(leader, zxid, view)
      const severity = rolloverSeverity(severityOf(percent, limits), daysLeft)
      if (severity === null) return

      const days = daysLeft === null ? '' : `; ${rounded(daysLeft)} days are left at the current rate`
      // Round down, because the counter never reaches 100%.
      const shownPercent = Math.floor(percent * 100) / 100
      const message = `the zxid counter has reached ${shownPercent}%${days}`
      yield { severity, message, evidence: { counter, percent: shownPercent, daysLeft } }
    },
  }),
]
