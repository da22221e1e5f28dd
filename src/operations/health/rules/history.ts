/* How each member's zxid and tree compare with the leader and the previous run. */

import { lagOf } from '../../../ensemble/member-status.ts'
import { memberKey, memberName } from '../../../ensemble/overview.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { isInQuorum, stateOf } from '../../../net/observe/model.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Severity } from '../../../support/finding.ts'
import { allOf, earlierSample, hasLeader, inEnsemble, knownZxids } from '../coverage.ts'
import { isSustained, memberRule, type Rule } from '../rule.ts'
import { treeShrank } from './tree-shrank.ts'
import { zxidRollover } from './zxid-rollover.ts'

const EPOCH_GRACE_MS = 60_000
/** Until the first transactions of an epoch have propagated, members may still report a zxid of the previous one. */
const PROPAGATION_TXNS = 100n

const ONLY_COPY_LOST =
  'If its disk is mounted, the server has lost acknowledged writes. Restore a backup (zkops help restore), or accept the loss. Then delete the state file, and restart the clients, which are refused for their higher zxid.'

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
    remedy:
      'A voter without its history can lose acknowledged writes. If it was restored on purpose, delete the state file. To compare the members, run: zkops ensemble divergence',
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
  treeShrank,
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
  zxidRollover,
]
