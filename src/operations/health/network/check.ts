/*
 * Tests connectivity between the members, and from this machine to each member.
 *
 *   1. Discover the members, their ports and the leader, as `health check` does.
 *   2. From this machine and from every member with an exec command, try each relevant port once, in parallel. Each
 *      attempt is a TCP handshake that sends no data. Host names are resolved on the same hosts.
 *   3. Query the members again. A member counts as the leader only if it leads both times.
 *   4. Evaluate the results (judge.ts, names.ts).
 *
 * The check changes nothing, but each handshake adds lines to the server log (docs/network.md).
 */

import type { TargetServer } from '../../../config/inventory/target.ts'
import { findTarget } from '../../../ensemble/inventory/target.ts'
import { observerMasterPortOf, remoteConfig } from '../../../ensemble/network/member-config.ts'
import { networkMembers } from '../../../ensemble/network/members.ts'
import {
  HERE,
  type JudgedLink,
  type NetworkMember,
  type ProbedLink,
  type ResolvedNames,
} from '../../../ensemble/network/model.ts'
import { probeFrom } from '../../../ensemble/network/probe.ts'
import { type LiveOptions, observeFound, targetName } from '../../../ensemble/observe-target.ts'
import { CUT_OFF, isCutOff } from '../../../ensemble/outage.ts'
import { isFormerMember, memberKey, type Overview } from '../../../ensemble/overview.ts'
import { routesOf } from '../../../ensemble/routes.ts'
import { idOf } from '../../../net/observe/model.ts'
import { reach, resolveName } from '../../../net/reach.ts'
import type { Routes } from '../../../net/transport.ts'
import { interrupted } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import type { HealthResult } from '../check.ts'
import { networkFinding } from './findings.ts'
import { judgeLinks } from './judge.ts'
import { linksFrom, namesIn } from './links.ts'
import { type ComparedName, compareNames } from './names.ts'

export interface NetworkView {
  /** @description A member, or "here" for the machine that runs zkops. */
  readonly from: string
  readonly looked: boolean
  /** Why the tests could not be run from this host. */
  readonly reason: string | null
}

export interface NetworkCheck extends Pick<HealthResult, 'ensemble' | 'at' | 'tookMs' | 'findings'> {
  readonly verdict: 'ok' | 'faulty'
  /** @description Null if no member was the leader throughout the check. */
  readonly leader: string | null
  readonly members: readonly NetworkMember[]
  readonly views: readonly NetworkView[]
  readonly links: readonly JudgedLink[]
  readonly names: readonly ComparedName[]
}

export interface NetworkOptions extends LiveOptions {
  /** Run no commands on the members. */
  readonly localOnly: boolean
}

export async function checkNetwork(options: NetworkOptions, signal: AbortSignal): Promise<NetworkCheck> {
  const startedAt = performance.now()
  const foundTarget = await findTarget(options)
  const { overview } = await observeFound(foundTarget, { observers: true, signal })
  const currentMembers = overview.members.filter((member) => !isFormerMember(member, overview.membership))
  const listedMembers = networkMembers({ ...overview, members: currentMembers }, foundTarget.target)
  const probingServers = options.localOnly
    ? []
    : foundTarget.target.servers.filter(
        ({ id, exec }) => exec !== null && listedMembers.some((member) => member.id === id),
      )
  const members = await Promise.all(
    listedMembers.map((member) => withObserverMaster(member, overview, probingServers, signal)),
  )

  const names = namesIn(members)
  const direct = options.localOnly ? members : await directMembers(members, routesOf(foundTarget.target))
  const context: Context = { members, direct, names, timeoutMs: foundTarget.target.timeoutMs, signal }
  const probes = await probeFromAllHosts(probingServers, context)
  if (signal.aborted) throw interrupted()

  const secondSample = await observeFound(foundTarget, { signal })
  const stableLeader = commonLeader(overview, secondSample.overview)
  const linkReport = judgeLinks(
    probes.flatMap(({ links }) => links),
    members,
    stableLeader,
  )
  const nameReport = compareNames(
    names,
    probes.flatMap(({ namesSeen }) => namesSeen ?? []),
    members,
    direct,
  )

  const cutOff = isCutOff(overview) && probes.every(reachedNothing)
  const findings = [
    ...(cutOff ? [networkFinding('network.cut-off', 'error', CUT_OFF)] : []),
    ...nameReport.findings.map((finding) => asCause(finding, linkReport.links)),
    ...linkReport.findings,
    ...viewFindings(probes.map(({ view }) => view)),
    ...unknownPorts(members),
    ...unknownObserverMasters(members),
    ...foundTarget.findings,
  ]
  return {
    ensemble: targetName(foundTarget.target),
    at: overview.at.toISOString(),
    tookMs: Math.round(performance.now() - startedAt),
    verdict: findings.some(({ severity }) => severity !== 'info') ? 'faulty' : 'ok',
    leader: stableLeader,
    members,
    views: probes.map(({ view }) => view),
    links: linkReport.links,
    names: nameReport.names,
    findings,
  }
}

function commonLeader(first: Overview, second: Overview): string | null {
  if (first.leader === null || second.leader === null) return null
  const leader = memberKey(first.leader)
  return leader === memberKey(second.leader) ? leader : null
}

function probeFromAllHosts(servers: readonly TargetServer[], context: Context): Promise<readonly HostProbe[]> {
  const usesOnlyExec = context.direct.length === 0 && servers.length > 0
  const localProbes = usesOnlyExec ? [] : [probeFromHere(context)]
  return Promise.all([...localProbes, ...servers.map((server) => probeFromMember(server, context))])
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

interface Context {
  readonly members: readonly NetworkMember[]
  /** The members that this machine connects to directly. */
  readonly direct: readonly NetworkMember[]
  readonly names: readonly string[]
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

interface HostProbe {
  readonly view: NetworkView
  readonly links: readonly ProbedLink[]
  readonly namesSeen: ResolvedNames | null
}

/** Whether this machine got no contact: it found no open port, or could not run the probe on the member. */
function reachedNothing({ view, links }: HostProbe): boolean {
  return view.from === HERE ? links.every(({ outcome }) => outcome !== 'open') : !view.looked
}

async function probeFromHere({ direct, timeoutMs, signal }: Context): Promise<HostProbe> {
  const links = linksFrom(HERE, direct)
  const names = namesIn(direct)
  const [probedLinks, lookups] = await Promise.all([
    Promise.all(
      links.map(async (link) => ({
        ...link,
        ...(await reach(link.host, link.number, { timeoutMs, routes: null, signal })),
      })),
    ),
    Promise.all(names.map(async (name) => [name, await resolveName(name, timeoutMs)] as const)),
  ])
  const addressesByName = lookups.map(
    ([name, addresses]) => [name, addresses === 'timeout' ? null : [...new Set(addresses)].sort()] as const,
  )
  return {
    view: { from: HERE, looked: true, reason: null },
    links: probedLinks,
    namesSeen: { from: HERE, names: new Map(addressesByName) },
  }
}

async function probeFromMember(
  server: TargetServer,
  { members, names, timeoutMs, signal }: Context,
): Promise<HostProbe> {
  const from = String(server.id)
  const probe = await probeFrom(server, { links: linksFrom(from, members), names, timeoutMs, signal })
  if (probe.failed !== undefined) {
    return { view: { from, looked: false, reason: probe.failed }, links: [], namesSeen: null }
  }
  return { view: { from, looked: true, reason: null }, links: probe.links, namesSeen: { from, names: probe.names } }
}

/** A name that members resolve differently becomes an error if connections to it fail, because it explains them. */
function asCause(finding: Finding, links: readonly JudgedLink[]): Finding {
  const fails = links.some(
    ({ from, host, verdict }) => from !== HERE && host === finding.evidence?.name && verdict === 'fault',
  )
  return finding.code === 'network.names-differ' && fails ? { ...finding, severity: 'error' } : finding
}

function viewFindings(views: readonly NetworkView[]): readonly Finding[] {
  const failedViews = views.filter(({ looked }) => !looked)
  if (views.every(({ from }) => from === HERE)) {
    return [
      networkFinding('network.here-only', 'info', 'ports were tested only from this machine, not between members'),
    ]
  }
  return failedViews.map(({ from, reason }) =>
    networkFinding('network.no-view', 'warning', `cannot run tests from this member: ${reason}`, { member: from }),
  )
}

function unknownPorts(members: readonly NetworkMember[]): readonly Finding[] {
  const membersWithoutPorts = members.filter(({ peers, state }) => peers.length === 0 && state !== 'standalone')
  if (membersWithoutPorts.length === 0) return []
  const names = membersWithoutPorts.map(({ name }) => name)
  return [
    networkFinding('network.ports-unknown', 'info', `the quorum and election ports of ${names.join(', ')} are unknown`),
  ]
}

function unknownObserverMasters(members: readonly NetworkMember[]): readonly Finding[] {
  return members
    .filter(({ observerMasterPort }) => observerMasterPort === null)
    .map(({ name }) =>
      networkFinding('network.ports-unknown', 'info', 'it follows an observer master, whose port is unknown', {
        member: name,
      }),
    )
}
