/*
 * Checks that one member of a Patroni cluster runs, replicates and keeps up with the leader. A member's record is the
 * JSON that it publishes in its znode. An unreadable record is null, and allows no conclusion.
 */

import type { TreeNode } from '../node.ts'
import type { AddFinding, Evidence, ObservedMember } from './evidence.ts'
import { DEFAULT_SETTINGS, type MemberRecord } from './formats.ts'

const MIB = 2 ** 20
/** One WAL segment. On a busy replica, a replay lag below this is common. */
const REPLAY_LAG_BYTES = 16 * MIB
/** More than a leader plausibly writes between two samples. */
const CERTAIN_LAG_BYTES = 1024 * MIB
/** A position is recent if it was published within this many of Patroni's loops. */
const RECENT_SAMPLE_LOOPS = 2

export function checkMember(
  observedMember: ObservedMember,
  evidence: Evidence,
  nowMs: number | null,
  addFinding: AddFinding,
): void {
  const { cluster, observedMembers } = evidence
  const { member, record, node } = observedMember
  const { name } = member
  if (record === null) return

  const leader = observedMembers.find((other) => other.member.name === cluster.leader)
  if (node.session === null) {
    const remedy = `Check whether Patroni runs on ${name}, and whether the znode comes from a copy of the tree.`
    addFinding('patroni.member-down', 'warning', `has a persistent znode for ${name}, which may be out of date`, remedy)
  } else if (record.state === 'creating replica') {
    addFinding('patroni.bootstrapping', 'info', `is copying the data to ${name}`)
  } else if (record.state !== 'running') {
    // `checkLeader` reports a stopped leader. A cluster without a leader has its own finding, with a safer remedy.
    if (observedMember !== leader && cluster.leader !== null) {
      addFinding('patroni.member-down', 'warning', `has the member ${name} in state "${record.state}"`)
    }
  } else if (leader !== undefined && record.role !== 'primary' && record.role !== 'promoted') {
    const replicates = checkReplication(observedMember, record, leader, addFinding)
    if (replicates) checkLag(observedMember, evidence, nowMs, addFinding)
  }
}

/** Old releases of Patroni do not publish the replication state, so their running members are assumed to replicate. */
export function isReplicating({ state, replicationState, reportsReplication }: MemberRecord): boolean {
  return state === 'running' && (replicationState !== null || !reportsReplication)
}

/** Returns false, after reporting it, if a running standby has diverged or does not replicate. */
function checkReplication(
  standby: ObservedMember,
  record: MemberRecord,
  leader: ObservedMember,
  addFinding: AddFinding,
): boolean {
  const { name } = standby.member
  const timeline = record.timeline
  const leaderTimeline = leader.record?.timeline ?? null
  const isOnOtherTimeline = timeline !== null && leaderTimeline !== null && timeline !== leaderTimeline
  const isDiverged = record.replicationState !== 'streaming' && isOnOtherTimeline
  const mustReplicate = standby !== leader || record.role === 'standby_leader'
  const isDisconnected = mustReplicate && !isReplicating(record)
  if (!isDiverged && !isDisconnected) return true

  const timelinesText = isDiverged ? `: it is on timeline ${timeline}, and the leader on ${leaderTimeline}` : ''
  const remedy =
    standby === leader ? `Check the source in standby_cluster, and the PostgreSQL log of ${name}.` : undefined
  addFinding(
    'patroni.not-replicating',
    'warning',
    `has the member ${name}, which does not replicate${timelinesText}`,
    remedy,
  )
  return false
}

/**
 * Reports a replica that is behind in receiving or in replaying WAL. The leader and the replica publish their positions
 * at different times, so a lag that this could explain is only a note.
 */
function checkLag(
  { member, node }: ObservedMember,
  evidence: Evidence,
  nowMs: number | null,
  addFinding: AddFinding,
): void {
  const { maxLagBytes } = evidence.settings ?? DEFAULT_SETTINGS
  const limitBytes = Math.max(maxLagBytes, MIB)
  const lagBytes = member.lagBytes ?? 0
  const unreplayedBytes = (member.replayLagBytes ?? 0) - lagBytes
  const mibText = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`
  const subject = `has the replica ${member.name}`
  if (lagBytes > limitBytes) {
    const isUncertain = isPublishedJustBeforeLeader(node, evidence, nowMs) && lagBytes <= CERTAIN_LAG_BYTES
    const text = isUncertain
      ? `up to ${mibText(lagBytes)} behind: its position is older than the leader's`
      : `${mibText(lagBytes)} behind`
    addFinding('patroni.lagging', isUncertain ? 'info' : 'warning', `${subject} ${text}`)
  }
  if (unreplayedBytes > Math.max(limitBytes, REPLAY_LAG_BYTES)) {
    // A replica that is delayed on purpose has the nofailover tag, so its replay lag is only a note.
    const severity = member.noFailover ? 'info' : 'warning'
    addFinding(
      'patroni.lagging',
      severity,
      `${subject}, which has received but not replayed ${mibText(unreplayedBytes)}`,
    )
  }
}

/** Whether the replica's position is recent, but older than the leader's. Both positions must be known. */
function isPublishedJustBeforeLeader(replicaNode: TreeNode, evidence: Evidence, nowMs: number | null): boolean {
  const { loopMs } = evidence.settings ?? DEFAULT_SETTINGS
  const replicaPublishedMs = Number(replicaNode.znode!.stat.mtime)
  const leaderPublishedMs = Number(evidence.statusNode!.znode!.stat.mtime)
  const ageMs = Math.max(leaderPublishedMs, nowMs ?? 0) - replicaPublishedMs
  return replicaPublishedMs < leaderPublishedMs && ageMs <= RECENT_SAMPLE_LOOPS * loopMs
}
