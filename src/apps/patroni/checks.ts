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
  const add: AddFinding = (code, severity, text, remedy) =>
    context.report.add(code, severity, `${subject} ${text}`, { path, remedy })
  if (cluster.paused) add('patroni.paused', 'info', 'is paused, so it does not fail over automatically')
  if (leaderKnown && leader === null) {
    const { awaitsData } = explainNoLeader(evidence, add)
    if (awaitsData) return
  }
  if (members === null) return
  if (leader !== null) {
    checkLeader(evidence, add)
    checkSynchronousStandby(evidence, add)
  }
  checkPrimaries(evidence, add)
  for (const member of observedMembers) checkMember(member, evidence, context.nowMs, add)
  if (leader !== null && cluster.leaderLsn === null && members.length > 1) {
    const message = `the replication lag of ${subject} was not checked: the leader has not published its position`
    context.report.notChecked(path, message, 'Read pg_stat_replication on the leader.')
  }
  if (leader !== null && cluster.absentMembers.length > 0) {
    add(
      'patroni.member-left',
      'info',
      `still keeps replication slots for absent members: ${cluster.absentMembers.join(', ')}`,
    )
  }
}

function checkPrimaries({ cluster: { leader }, observedMembers }: Evidence, add: AddFinding): void {
  const primaries = observedMembers.filter(({ record }) => record?.role === 'primary' && record.state === 'running')
  const otherPrimaries = primaries.filter(({ member }) => member.name !== leader)
  // Without a leader, one primary conflicts with no other.
  const toleratedCount = leader === null ? 1 : 0
  if (otherPrimaries.length > toleratedCount) {
    const lock = leader === null ? '' : `, but ${leader} holds the leader lock`
    add('patroni.second-primary', 'error', `has a running primary on ${namesOf(otherPrimaries)}${lock}`)
  }
}

function checkLeader({ cluster: { leader }, observedMembers, lock }: Evidence, add: AddFinding): void {
  const holder = observedMembers.find(({ member }) => member.name === leader)
  // An unreadable record is taken to be healthy.
  const { state, role } = holder?.record ?? { state: 'running', role: 'primary' }
  const reportUnavailable = (text: string, remedy?: string): void =>
    add('patroni.leader-unavailable', 'error', `has the leader ${leader}, but ${text}`, remedy)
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
  add: AddFinding,
): void {
  if (settings === null || settings.synchronousMode === 'off' || sync === null) return

  const replicas = observedMembers.filter(
    ({ member, record }) => member.name !== leader && (record === null || isReplicating(record)),
  )
  if (replicas.some(({ member }) => member.synchronous)) return

  // In strict mode, Patroni lets any replica confirm commits until it has chosen one.
  const blocksCommits = settings.strict && replicas.length === 0
  const effect = blocksCommits ? 'commits block' : 'it cannot fail over automatically'
  add(
    'patroni.no-sync-standby',
    blocksCommits ? 'error' : 'warning',
    `has no synchronous standby that replicates, so ${effect}`,
  )
}

function isReplicating({ state, replicationState, reportsReplication }: MemberRecord): boolean {
  return state === 'running' && (replicationState !== null || !reportsReplication)
}

function checkMember(observedMember: ObservedMember, evidence: Evidence, nowMs: number | null, add: AddFinding): void {
  const { cluster, observedMembers } = evidence
  const { member, record, node } = observedMember
  const { name } = member
  if (record === null) return

  const leader = observedMembers.find((other) => other.member.name === cluster.leader)
  if (node.session === null) {
    const remedy = `Check whether Patroni runs on ${name}, and whether the znode comes from a copy of the tree.`
    add('patroni.member-down', 'warning', `has a persistent znode for ${name}, which may be out of date`, remedy)
  } else if (record.state === 'creating replica') {
    add('patroni.bootstrapping', 'info', `is copying the data to ${name}`)
  } else if (record.state !== 'running') {
    // Without a leader, the related finding about the leader is reported instead, because its remedy is safer.
    if (observedMember !== leader && cluster.leader !== null) {
      add('patroni.member-down', 'warning', `has the member ${name} in state "${record.state}"`)
    }
  } else if (leader !== undefined && record.role !== 'primary' && record.role !== 'promoted') {
    const replicates = checkReplication(observedMember, record, leader, add)
    if (replicates) checkLag(observedMember, evidence, nowMs, add)
  }
}

/** Returns false, after reporting it, if a running standby has diverged or does not replicate. */
function checkReplication(
  standby: ObservedMember,
  record: MemberRecord,
  leader: ObservedMember,
  add: AddFinding,
): boolean {
  const { name } = standby.member
  const timeline = record.timeline
  const leaderTimeline = leader.record?.timeline ?? null
  const isOnOtherTimeline = timeline !== null && leaderTimeline !== null && timeline !== leaderTimeline
  const isDiverged = record.replicationState !== 'streaming' && isOnOtherTimeline
  const mustReplicate = standby !== leader || record.role === 'standby_leader'
  const isDisconnected = mustReplicate && !isReplicating(record)
  if (!isDiverged && !isDisconnected) return true

  const timelines = isDiverged ? `: it is on timeline ${timeline}, and the leader on ${leaderTimeline}` : ''
  const remedy =
    standby === leader ? `Check the source in standby_cluster, and the PostgreSQL log of ${name}.` : undefined
  add('patroni.not-replicating', 'warning', `has the member ${name}, which does not replicate${timelines}`, remedy)
  return false
}

/** The leader and a replica publish their positions at different times, so a busy replica may falsely appear to lag. */
function checkLag({ member, node }: ObservedMember, evidence: Evidence, nowMs: number | null, add: AddFinding): void {
  const { maxLagBytes, loopMs } = evidence.settings ?? DEFAULT_SETTINGS
  const limit = Math.max(maxLagBytes, MIB)
  const lag = member.lagBytes ?? 0
  const unreplayedBytes = (member.replayLagBytes ?? 0) - lag
  const size = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`
  const subject = `has the replica ${member.name}`
  if (lag > limit) {
    const replicaMs = Number(node.znode!.stat.mtime)
    const leaderMs = Number(evidence.statusNode!.znode!.stat.mtime)
    const isSampledEarlier =
      replicaMs < leaderMs && Math.max(leaderMs, nowMs ?? 0) - replicaMs <= RECENT_SAMPLE_LOOPS * loopMs
    const isUncertain = isSampledEarlier && lag <= CERTAIN_LAG_BYTES
    const text = isUncertain
      ? `up to ${size(lag)} behind: its position is older than the leader's`
      : `${size(lag)} behind`
    add('patroni.lagging', isUncertain ? 'info' : 'warning', `${subject} ${text}`)
  }
  if (unreplayedBytes > Math.max(limit, REPLAY_LAG_BYTES)) {
    // A replica that is delayed on purpose has this tag.
    const severity = member.noFailover ? 'info' : 'warning'
    add('patroni.lagging', severity, `${subject}, which has received but not replayed ${size(unreplayedBytes)}`)
  }
}
