/* Reads one Patroni cluster: a scope, or one group of a Citus scope. */

import type { Count, Int } from '../../support/json-types.ts'
import { baseName, parentPath } from '../../support/znode-path.ts'
import { type Age, ageOf, type Context, readIfPresent } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { checkCluster } from './checks.ts'
import type { ObservedMember } from './evidence.ts'
import {
  CONFIG,
  DEFAULT_SETTINGS,
  FAILOVER,
  HISTORY,
  INITIALIZE,
  LEADER,
  MEMBER,
  type MemberRecord,
  type Settings,
  STATUS,
  type Status,
  type Switchover,
  SYNC,
  type SynchronousMode,
  slotName,
  type TimelineEnd,
} from './formats.ts'

export interface PatroniMember extends Age {
  readonly name: string
  readonly host: string | null
  readonly port: Int | null
  /** @description What PostgreSQL runs as, such as `primary` (also for `master`), `standby_leader` or `replica`. */
  readonly role: string | null
  /** @description As in "patronictl list", such as `running`, `streaming` or `stopped`. */
  readonly state: string | null
  readonly synchronous: boolean
  readonly timeline: Count | null
  /** @description The WAL that it has not received. Null for the leader, and if it is unknown. */
  readonly lagBytes: Count | null
  /** @description The WAL that it has not replayed. Older releases of Patroni do not publish this. */
  readonly replayLagBytes: Count | null
  readonly noFailover: boolean | null
  readonly pendingRestart: boolean | null
  readonly version: string | null
  readonly session: bigint | null
}

export interface PatroniCluster {
  readonly path: string
  readonly scope: string
  /** @description The Citus group, inferred from a numeric name below a namespace and a scope. */
  readonly group: Count | null
  /** @description The member that holds the leader lock. */
  readonly leader: string | null
  readonly leaderSince: Date | null
  /** @description False if the leader znode is unreadable or unparsable, so that `leader` is unknown. */
  readonly leaderKnown: boolean
  /** @description Null until the cluster has been initialized. */
  readonly systemId: string | null
  readonly paused: boolean | null
  readonly standbyCluster: boolean | null
  readonly synchronousMode: SynchronousMode | null
  /** @description The last position that a leader published. */
  readonly leaderLsn: Count | null
  /** @description Null if they are unreadable. */
  readonly members: readonly PatroniMember[] | null
  /** @description The slot names of members that left recently. Patroni 4 keeps them for member_slots_ttl. */
  readonly absentMembers: readonly string[]
  /** @description A switchover or manual failover that is requested or scheduled. */
  readonly switchover: Switchover | null
  /** @description As in "patronictl history". */
  readonly timelines: readonly TimelineEnd[]
}

export async function readCluster(root: TreeNode, context: Context): Promise<PatroniCluster> {
  const lock = root.child('leader')
  const membersNode = root.child('members')
  const statusNode = root.child('status') ?? root.child('optime')?.child('leader')
  const memberNodes = membersNode?.sortedChildren() ?? []
  // Each value is undefined if its znode is missing, and null if it is unreadable or unparsable.
  const [leader, systemId, config, status, sync, failover, timelines, records] = await Promise.all([
    readIfPresent(context, lock, LEADER),
    readIfPresent(context, root.child('initialize'), INITIALIZE),
    readIfPresent(context, root.child('config'), CONFIG),
    readIfPresent(context, statusNode, STATUS),
    readIfPresent(context, root.child('sync'), SYNC),
    readIfPresent(context, root.child('failover'), FAILOVER),
    readIfPresent(context, root.child('history'), HISTORY),
    Promise.all(memberNodes.map((node) => readIfPresent(context, node, MEMBER))),
  ])

  const settings = config === undefined ? DEFAULT_SETTINGS : config
  const standbys = settings?.synchronousMode === 'off' ? [] : (sync?.standbys ?? []).map((name) => name.toLowerCase())
  const observedMembers = memberNodes.flatMap((node, index): readonly ObservedMember[] => {
    const record = records[index]
    if (record === undefined) return []
    const member = describeMember(node, record, { leader, settings, status, standbys }, context)
    return [{ member, record, node }]
  })

  const presentMemberSlots = new Set(memberNodes.map(({ name }) => slotName(name)))
  const cluster = {
    path: root.path,
    ...parseScopePath(context.serverPath(root.path)),
    leader: leader ?? null,
    leaderSince: ageOf(leader === undefined ? undefined : lock, context).since,
    leaderKnown: leader !== null,
    // The id is an empty string during the bootstrap.
    systemId: systemId || null,
    ...settingFields(settings),
    leaderLsn: status?.lsn ?? null,
    members: membersNode?.unreadable ? null : observedMembers.map(({ member }) => member),
    absentMembers: membersNode?.unreadable ? [] : (status?.slots ?? []).filter((slot) => !presentMemberSlots.has(slot)),
    switchover: failover === 'none' ? null : (failover ?? null),
    timelines: timelines ?? [],
  }
  checkCluster({ cluster, observedMembers, lock, systemId, settings, sync, statusNode }, context)
  return cluster
}

interface ClusterState {
  /** Undefined if there is no leader, and null if the leader is unknown. */
  readonly leader: string | null | undefined
  readonly settings: Settings | null
  readonly status: Status | null | undefined
  /** The names of the synchronous standbys, in lower case. */
  readonly standbys: readonly string[]
}

function describeMember(
  node: TreeNode,
  record: MemberRecord | null,
  { leader, settings, status, standbys }: ClusterState,
  context: Context,
): PatroniMember {
  const { name, session } = node
  const bytesBehindLeader = (lsn: number | null | undefined): number | null =>
    name === leader || !lsn || !status?.lsn ? null : Math.max(0, status.lsn - lsn)
  const isPrimary = name === leader && !settings?.standbyCluster
  const replicationState = isPrimary ? null : record?.replicationState
  return {
    name,
    host: record?.host ?? null,
    port: record?.port ?? null,
    role: record?.role ?? null,
    state: replicationState ?? record?.state ?? null,
    synchronous: name !== leader && standbys.includes(name.toLowerCase()),
    timeline: record?.timeline ?? null,
    lagBytes: bytesBehindLeader(record?.lsn),
    replayLagBytes: bytesBehindLeader(record?.replayLsn),
    noFailover: record?.noFailover ?? null,
    pendingRestart: record?.pendingRestart ?? null,
    version: record?.version ?? null,
    session,
    ...ageOf(node, context),
  }
}

function settingFields(
  settings: Settings | null,
): Pick<PatroniCluster, 'paused' | 'standbyCluster' | 'synchronousMode'> {
  if (settings === null) return { paused: null, standbyCluster: null, synchronousMode: null }
  const { paused, standbyCluster, synchronousMode } = settings
  return { paused, standbyCluster, synchronousMode }
}

/** /NAMESPACE/SCOPE/NUMBER */
const CITUS_GROUP = /^(\/[^/]+){2,}\/(0|[1-9]\d{0,8})$/

function parseScopePath(path: string): Pick<PatroniCluster, 'scope' | 'group'> {
  if (!CITUS_GROUP.test(path)) return { scope: baseName(path), group: null }
  return { scope: baseName(parentPath(path)), group: Number(baseName(path)) }
}
