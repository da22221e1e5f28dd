/* Checks one Patroni cluster. Null represents an unreadable value, from which no conclusion is drawn. */

import type { Context } from '../application.ts'
import { type AddFinding, type Evidence, namesOf, type ObservedMember } from './evidence.ts'
import { DEFAULT_SETTINGS, type MemberRecord } from './formats.ts'
import { explainNoLeader } from './no-leader.ts'

const MIB = 2 ** 20
/** One WAL segment. On a busy replica, a replay lag below this is common. */
const REPLAY_LAG_BYTES = 16 * MIB
/** More than a leader plausibly writes between two samples. */
const CERTAIN_LAG_BYTES = 1024 * MIB
/** A position is recent if it was published within this many of Patroni's loops. */
const RECENT_SAMPLE_LOOPS = 2
const LEADING_ROLES: ReadonlySet<string | null> = new Set(['primary', 'standby_leader', 'promoted'])

export function checkCluster(evidence: Evidence, context: Context): void {
  const { cluster, observedMembers } = evidence
  const { path, scope, group, leader, leaderKnown, members } = cluster
  const subject = `cluster ${scope}${group === null ? '' : ` (group ${group})`}`
  const addFinding: AddFinding = (code, severity, text, remedy) =>
    context.report.add(code, severity, `${subject} ${text}`, { path, remedy })
  if (cluster.paused) addFinding('patroni.paused', 'info', 'is paused, so it does not fail over automatically')
  if (leaderKnown && leader === null) {
    const { awaitsData } = explainNoLeader(evidence, addFinding)
    if (awaitsData) return
  }
  if (members === null) return
  if (leader !== null) {
    checkLeader(evidence, addFinding)
    checkSynchronousStandby(evidence, addFinding)
  }
  checkPrimaries(evidence, addFinding)
  for (const member of observedMembers) checkMember(member, evidence, context.nowMs, addFinding)
  if (leader !== null && cluster.leaderLsn === null && members.length > 1) {
    const message = `the replication lag of ${subject} was not checked: the leader has not published its position`
    context.report.notChecked(path, message, 'Read pg_stat_replication on the leader.')
  }
  if (leader !== null && cluster.absentMembers.length > 0) {
    addFinding(
      'patroni.member-left',
      'info',
      `still keeps replication slots for absent members: ${cluster.absentMembers.join(', ')}`,
    )
  }
}

function checkPrimaries({ cluster: { leader }, observedMembers }: Evidence, addFinding: AddFinding): void {
  const primaries = observedMembers.filter(({ record }) => record?.role === 'primary' && record.state === 'running')
  const otherPrimaries = primaries.filter(({ member }) => member.name !== leader)
  // Without a leader, one primary conflicts with no other.
  const toleratedCount = leader === null ? 1 : 0
  if (otherPrimaries.length > toleratedCount) {
    const lockText = leader === null ? '' : `, but ${leader} holds the leader lock`
    addFinding('patroni.second-primary', 'error', `has a running primary on ${namesOf(otherPrimaries)}${lockText}`)
  }
}

function checkLeader({ cluster: { leader }, observedMembers, lock }: Evidence, addFinding: AddFinding): void {
  const holder = observedMembers.find(({ member }) => member.name === leader)
  // An unreadable record is taken to be healthy.
  const { state, role } = holder?.record ?? { state: 'running', role: 'primary' }
  const reportUnavailable = (text: string, remedy?: string): void =>
    addFinding('patroni.leader-unavailable', 'error', `has the leader ${leader}, but ${text}`, remedy)
  // The leader's name was read from the lock, so the lock exists.
  if (lock!.session === null) {
    reportUnavailable(
      'the lock is persistent and never expires',
      `Check on ${leader} whether Patroni and PostgreSQL run. No failover can take place while the lock exists.`,
    )
  } else if (holder === undefined) {
    reportUnavailable('no member has that name')
  } else if (state !== 'running') {
    reportUnavailable(`the state of its PostgreSQL is "${state}"`)
  } else if (!LEADING_ROLES.has(role)) {
    reportUnavailable(`its role is still ${role}`)
  }
}

function checkSynchronousStandby(
  { cluster: { leader }, observedMembers, settings, sync }: Evidence,
  addFinding: AddFinding,
): void {
  if (settings === null || settings.synchronousMode === 'off' || sync === null) return

  const replicas = observedMembers.filter(
    ({ member, record }) => member.name !== leader && (record === null || isReplicating(record)),
  )
  if (replicas.some(({ member }) => member.synchronous)) return

  // In strict mode, any replica can confirm commits until Patroni has chosen one, so commits block only without any.
  const blocksCommits = settings.strict && replicas.length === 0
  const effect = blocksCommits ? 'commits block' : 'it cannot fail over automatically'
  addFinding(
    'patroni.no-sync-standby',
    blocksCommits ? 'error' : 'warning',
    `has no synchronous standby that replicates, so ${effect}`,
  )
}

/** Old releases of Patroni do not publish the replication state, so their running members are assumed to replicate. */
function isReplicating({ state, replicationState, reportsReplication }: MemberRecord): boolean {
  return state === 'running' && (replicationState !== null || !reportsReplication)
}

function checkMember(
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
  const { maxLagBytes, loopMs } = evidence.settings ?? DEFAULT_SETTINGS
  const limitBytes = Math.max(maxLagBytes, MIB)
  const lagBytes = member.lagBytes ?? 0
  const unreplayedBytes = (member.replayLagBytes ?? 0) - lagBytes
  const mibText = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`
  const subject = `has the replica ${member.name}`
  if (lagBytes > limitBytes) {
    const replicaPublishedMs = Number(node.znode!.stat.mtime)
    const leaderPublishedMs = Number(evidence.statusNode!.znode!.stat.mtime)
    const isSampledEarlier =
      replicaPublishedMs < leaderPublishedMs &&
      Math.max(leaderPublishedMs, nowMs ?? 0) - replicaPublishedMs <= RECENT_SAMPLE_LOOPS * loopMs
    const isUncertain = isSampledEarlier && lagBytes <= CERTAIN_LAG_BYTES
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
