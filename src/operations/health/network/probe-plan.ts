/* Decides which members the network check probes, and from which hosts. */

import type { TargetServer } from '../../../config/inventory/target.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { observerMasterPortOf, remoteConfig } from '../../../ensemble/network/member-config.ts'
import { networkMembers } from '../../../ensemble/network/members.ts'
import type { NetworkMember } from '../../../ensemble/network/model.ts'
import { isFormerMember, type Overview } from '../../../ensemble/overview.ts'
import { routesOf } from '../../../ensemble/routes.ts'
import { idOf } from '../../../net/observe/model.ts'
import type { Routes } from '../../../net/transport.ts'
import { namesIn } from './links.ts'

export interface ProbePlan {
  /** The members that run probes themselves, through exec. */
  readonly probingServers: readonly TargetServer[]
  readonly members: readonly NetworkMember[]
  /** The members that this machine connects to directly. */
  readonly direct: readonly NetworkMember[]
  /** The host names to resolve. */
  readonly names: readonly string[]
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

/** With `localOnly`, no command runs on a member, and this machine probes all of them directly. */
export async function planProbes(
  overview: Overview,
  target: Target,
  localOnly: boolean,
  signal: AbortSignal,
): Promise<ProbePlan> {
  const currentMembers = overview.members.filter((member) => !isFormerMember(member, overview.membership))
  const listedMembers = networkMembers({ ...overview, members: currentMembers }, target)
  const canProbe = ({ id, exec }: TargetServer): boolean =>
    exec !== null && listedMembers.some((member) => member.id === id)
  const probingServers = localOnly ? [] : target.servers.filter(canProbe)

  const members = await Promise.all(
    listedMembers.map((member) => withObserverMaster(member, overview, probingServers, signal)),
  )
  const direct = localOnly ? members : await directMembers(members, routesOf(target))
  return { probingServers, members, direct, names: namesIn(members), timeoutMs: target.timeoutMs, signal }
}

/** Servers do not report observerMasterPort, so it is read from the zoo.cfg of each observer that runs probes. */
async function withObserverMaster(
  member: NetworkMember,
  { members, leader }: Overview,
  servers: readonly TargetServer[],
  signal: AbortSignal,
): Promise<NetworkMember> {
  const server = servers.find(({ id }) => id === member.id)
  if (server === undefined || (member.role !== 'observer' && member.state !== 'observing')) return member
  const port = observerMasterPortOf(await remoteConfig(server, signal))
  if (port !== undefined) return { ...member, observerMasterPort: port }

  const observer = members.find((candidate) => idOf(candidate) === member.id)
  const masterId = observer?.answer?.metrics.get('observer_master_id')
  const hasMaster = masterId !== undefined && masterId >= 0
  const followsObserverMaster = hasMaster && leader !== null && masterId !== idOf(leader)
  // Null stands for a port that is in use, but unknown.
  return followsObserverMaster ? { ...member, observerMasterPort: null } : member
}

/** Excludes members that are reached through exec, because there is no direct network path to test. */
async function directMembers(members: readonly NetworkMember[], routes: Routes | null): Promise<NetworkMember[]> {
  const relays = await Promise.all(members.map(({ client, id }) => client && routes?.to(client, id)))
  return members.filter((_, i) => relays[i] == null)
}
