/* Checks one Patroni cluster. Null represents an unreadable value, from which no conclusion is drawn. */
import type { Severity } from '../../support/finding.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { shell } from '../report.ts'
import type { PatroniCluster, PatroniMember } from './cluster.ts'
import type { PATRONI_FINDINGS } from './findings.ts'
import { DEFAULT_SETTINGS, type MemberRecord, type Settings, type SyncState } from './formats.ts'

export interface ObservedMember {
  readonly member: PatroniMember
  readonly record: MemberRecord | null
  readonly node: TreeNode
}

interface Evidence {
  readonly cluster: PatroniCluster
  readonly observed: readonly ObservedMember[]
  readonly lock: TreeNode | undefined
  readonly systemId: string | null | undefined
  readonly settings: Settings | null
  readonly sync: SyncState | null | undefined
  readonly statusNode: TreeNode | undefined
}

/** The text is appended to the name of the cluster. */
type AddFinding = (code: keyof typeof PATRONI_FINDINGS, severity: Severity, text: string, remedy?: string) => void

const MIB = 2 ** 20
/** One WAL segment. On a busy replica, a replay lag below this is common. */
const REPLAY_LAG_BYTES = 16 * MIB
/** More than a leader plausibly writes between two samples. */
const CERTAIN_LAG_BYTES = 1024 * MIB
const LEADING_ROLES: ReadonlySet<string | null> = new Set(['primary', 'standby_leader', 'promoted'])

export function checkCluster(evidence: Evidence, context: Context): void {
  const { cluster, observed } = evidence
  const { path, scope, group, leader, leaderKnown, members } = cluster
  const subject = `cluster ${scope}${group === null ? '' : ` (group ${group})`}`
  const add: AddFinding = (code, severity, text, remedy) =>
    context.report.add(code, severity, `${subject} ${text}`, { path, remedy })
  if (cluster.paused) add('patroni.paused', 'info', 'is paused, so it does not fail over automatically')
  if (leaderKnown && leader === null && explainNoLeader(evidence, add) === 'has no data') return
  if (members === null) return
  if (leader !== null) checkLeader(evidence, add)
  checkPrimaries(evidence, add)
  for (const member of observed) checkMember(member, evidence, context.nowMs, add)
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

function checkPrimaries({ cluster: { leader }, observed }: Evidence, add: AddFinding): void {
  const primaries = observed.filter(({ record }) => record?.role === 'primary' && record.state === 'running')
  const otherPrimaries = primaries.filter(({ member }) => member.name !== leader)
  if (otherPrimaries.length > (leader === null ? 1 : 0)) {
    const lock = leader === null ? '' : `, but ${leader} holds the leader lock`
    add('patroni.second-primary', 'error', `has a running primary on ${namesOf(otherPrimaries)}${lock}`)
  }
}

function namesOf(subset: readonly ObservedMember[]): string {
  return subset.map(({ member }) => member.name).join(', ')
}

function patronictl(command: string, { scope, group }: PatroniCluster): string {
  return shell`patronictl ${command} ${scope}` + (group === null ? '' : ` --group ${group}`)
}

function explainNoLeader(evidence: Evidence, add: AddFinding): 'has no data' | undefined {
  const { cluster, observed, systemId } = evidence
  const { members } = cluster
  const remove = patronictl('remove', cluster)
  const isIdle = ({ record }: ObservedMember): boolean => /^stopped$|failed$/.test(record?.state ?? 'stopped')
  const isEmpty = (member: ObservedMember): boolean => member.record?.role === 'uninitialized' && isIdle(member)
  const busy = observed.filter((member) => !isIdle(member))
  if (systemId === '' && busy.length > 0) {
    add('patroni.bootstrapping', 'info', `has no leader yet: ${namesOf(busy)} is bootstrapping it`)
  } else if (systemId === '' && members !== null) {
    const remedy = `Check the log of the member that began the bootstrap. Only if no member has data to keep, run "${remove}" to start again.`
    add(
      'patroni.waiting-for-bootstrap',
      'error',
      'has no leader: a bootstrap began, but no member continues it',
      remedy,
    )
  } else if (observed.length === 0 || !observed.every(isEmpty)) {
    const [reason, remedy] = whyNoLeader(evidence)
    add('patroni.no-leader', 'error', `has no leader: ${reason}`, remedy)
    return undefined
  } else if (systemId === undefined) {
    add(
      'patroni.not-initialized',
      'error',
      `has no leader: it is not initialized, and no data is on ${namesOf(observed)}`,
    )
  } else {
    const text = `has no leader: it is initialized, but no data is on ${namesOf(observed)} ("waiting for leader to bootstrap")`
    const remedy = `Start a member that has the data, or restore a backup. Only if no host has the data any more, and an empty cluster is wanted, run "${remove}".`
    add('patroni.waiting-for-bootstrap', 'error', text, remedy)
  }
  return 'has no data'
}

function whyNoLeader({ cluster, observed, settings, sync }: Evidence): readonly [reason: string, remedy?: string] {
  const { timelines, absentMembers } = cluster
  const last = sync?.leader ?? timelines.at(-1)?.newLeader ?? (absentMembers.length === 1 ? absentMembers[0]! : null)
  const leader = last === null ? 'the last leader' : `the last leader (${last})`
  const start = `Start Patroni on ${leader}.`
  // A missing znode shows that Patroni has stopped, but PostgreSQL may still be running.
  const force = `Only if you have confirmed on that host that PostgreSQL is stopped and stays so, run "${patronictl('failover', cluster)} --candidate NAME". That loses the transactions that the candidate has not received.`
  const running = observed.filter(({ record }) => record?.state === 'running')
  const candidates = running.filter(({ member }) => !member.noFailover)
  if (cluster.members === null || observed.some(({ record }) => record === null)) return ['its members are unknown']
  if (observed.length === 0) return ['no member is registered', `${start} Then start the other members.`]
  if (cluster.paused) {
    const reason = `it is paused, and PostgreSQL on ${leader} may still be the primary${streamingText(observed)}`
    return [reason, `${start} Do not resume before it leads again: that can create a second primary. ${force}`]
  }
  if (running.length === 0) return ['PostgreSQL is not running on any member', `${start} Check the log of PostgreSQL.`]
  if (candidates.length === 0) return ['every running member has the tag nofailover', start]

  const mayLead = ({ member }: ObservedMember): boolean => member.synchronous || member.name === sync?.leader
  const isSynchronous = settings !== null && settings.synchronousMode !== 'off'
  if (isSynchronous && sync?.leader && !candidates.some(mayLead)) {
    return ['neither the last leader nor a synchronous standby is running', start]
  }
  if (settings !== null && candidates.every(({ member }) => (member.lagBytes ?? 0) > settings.maxLagBytes)) {
    return ['every running member lags by more than maximum_lag_on_failover', `${start} ${force}`]
  }
  return [`the leader lock is free, although PostgreSQL runs on ${namesOf(candidates)}`]
}

function streamingText(observed: readonly ObservedMember[]): string {
  const streaming = observed.filter(({ record }) => record?.replicationState === 'streaming')
  return streaming.length === 0 ? '' : ` (still streaming: ${namesOf(streaming)})`
}

function checkLeader({ cluster: { leader }, observed, lock, settings, sync }: Evidence, add: AddFinding): void {
  const holder = observed.find(({ member }) => member.name === leader)
  const { state, role } = holder?.record ?? { state: 'running', role: 'primary' }
  const unavailable = (text: string, remedy?: string): void =>
    add('patroni.leader-unavailable', 'error', `has the leader ${leader}, but ${text}`, remedy)
  if (lock!.session === null) {
    unavailable(
      'the lock is persistent and never expires',
      `Check on ${leader} whether Patroni and PostgreSQL run. No failover can take place while the lock exists.`,
    )
  } else if (holder === undefined) {
    unavailable('no member has that name')
  } else if (state !== 'running') {
    unavailable(`the state of its PostgreSQL is "${state}"`)
  } else if (!LEADING_ROLES.has(role)) {
    unavailable(`its role is still ${role}`)
  }
  if (settings === null || settings.synchronousMode === 'off' || sync === null) return

  const replicas = observed.filter(
    (member) => member !== holder && (member.record === null || isReplicating(member.record)),
  )
  if (replicas.some(({ member }) => member.synchronous)) return

  // In strict mode, Patroni lets any replica confirm commits until it has chosen one.
  const blocks = settings.strict && replicas.length === 0
  const effect = blocks ? 'commits block' : 'it cannot fail over automatically'
  add(
    'patroni.no-sync-standby',
    blocks ? 'error' : 'warning',
    `has no synchronous standby that replicates, so ${effect}`,
  )
}

function isReplicating({ state, replicationState, reportsReplication }: MemberRecord): boolean {
  return state === 'running' && (replicationState !== null || !reportsReplication)
}

function checkMember(observedMember: ObservedMember, evidence: Evidence, nowMs: number | null, add: AddFinding): void {
  const { cluster, observed } = evidence
  const { member, record, node } = observedMember
  const { name } = member
  if (record === null) return

  const leader = observed.find((other) => other.member.name === cluster.leader)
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
  const unreplayed = (member.replayLagBytes ?? 0) - lag
  const size = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`
  const subject = `has the replica ${member.name}`
  if (lag > limit) {
    const ownMs = Number(node.znode!.stat.mtime)
    const leaderMs = Number(evidence.statusNode!.znode!.stat.mtime)
    const isSampledEarlier = ownMs < leaderMs && Math.max(leaderMs, nowMs ?? 0) - ownMs <= 2 * loopMs
    const isUncertain = isSampledEarlier && lag <= CERTAIN_LAG_BYTES
    const text = isUncertain
      ? `up to ${size(lag)} behind: its position is older than the leader's`
      : `${size(lag)} behind`
    add('patroni.lagging', isUncertain ? 'info' : 'warning', `${subject} ${text}`)
  }
  if (unreplayed > Math.max(limit, REPLAY_LAG_BYTES)) {
    // A replica that is delayed on purpose has this tag.
    const severity = member.noFailover ? 'info' : 'warning'
    add('patroni.lagging', severity, `${subject}, which has received but not replayed ${size(unreplayed)}`)
  }
}
