/* Finds the server of this host. Peers on other hosts are reached through their client ports only. */

import { existsSync } from 'node:fs'
import { hostname } from 'node:os'
import { memberDefaults, serversOf } from '../../config/inventory/from-config.ts'
import type { TargetServer } from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { addressesOf } from '../../net/lookup.ts'
import { type HostAddress, serverSelectorOf } from '../../support/host-address.ts'
import { ownNames } from '../../support/own-names.ts'
import { addressForAllHosts } from '../all-hosts.ts'
import {
  type Choice,
  candidatesIn,
  changeAmbiguity,
  chooseServer,
  isSettledByProcesses,
  neighbourNote,
  OnlyInContainersError,
  selectedIn,
  unreadError,
} from './choose.ts'
import { confirmPeer } from './confirm-peer.ts'
import { hasLocalStoppedUnit } from './down-units.ts'
import { localReport } from './local-report.ts'
import { localStanding } from './local-standing.ts'
import { memberIdOf, type Sighted } from './member-id.ts'
import { findMembers, listedHostOf, type NamedServer, ownMemberOf } from './members.ts'
import type { Discovery, FoundMember, Reach, Search, Way } from './model.ts'
import { withStanding } from './outsider.ts'
import type { FoundServer, HostReport } from './report.ts'

export interface ThisHost extends Choice {
  readonly report: HostReport
}

const wayToThisHost = ({ sudo }: Search): Way => ({
  name: 'this host',
  exec: sudo ? 'sudo -n sh -c' : 'sh -c',
  host: hostname(),
  hint: () => 'Run zkops itself with sudo, or omit --sudo.',
})

/**
 * Finds the server among the local processes. If that is not conclusive and the system has /proc, the discovery script
 * runs too. Throws `usage` if the server is ambiguous, and `server.refused` if sudo fails.
 */
export async function askThisHost(address: HostAddress, search: Search): Promise<ThisHost> {
  const selector = serverSelectorOf(address)
  let report = localReport()
  const isIdentified = (server: FoundServer): boolean => memberIdOf({ server, report }) !== undefined
  const isConclusive = isSettledByProcesses(report, selector) && selectedIn(report, selector).every(isIdentified)
  const isLocalReportEnough = isConclusive && !search.sudo && !search.isThorough
  const needsScript = !isLocalReportEnough || (selector.config === undefined && (await hasLocalStoppedUnit()))
  if (needsScript && existsSync('/proc/self')) {
    const { askNamed } = await import('./ask.ts')
    report = await askNamed(wayToThisHost(search), search, selector)
  }
  try {
    return { ...chooseServer(report, address), report }
  } catch (error) {
    if (!(error instanceof OnlyInContainersError)) throw error
    const { withContainerNames } = await import('./containers.ts')
    throw new OnlyInContainersError('usage', error.message, { hint: await withContainerNames(error.hint!, search) })
  }
}

/** Names the chosen server for the user, and says what sudo would add. */
export function describeLocal({ server, report, ambiguity }: Sighted & Choice, address: HostAddress): string {
  if (ambiguity !== undefined)
    return `the ${candidatesIn(report).length} members on this host${neighbourNote(report, address)}`
  // The id is shown only for a server that has a server list.
  const id = server.settings?.ensemble.servers.size ? memberIdOf({ server, report }) : undefined
  const isStopped = server.process === undefined && !report.hidesProcesses
  const details = [server.config || `process ${server.process?.pid}`]
  if (isStopped) details.push('not running')

  const hiddenParts = hiddenFromUser({ server, report })
  const sudoNote =
    hiddenParts.length === 0 || report.isRoot ? '' : `; sudo would also show its ${hiddenParts.join(' and ')}`
  const container = report.servers.find((candidate) => candidate.container !== undefined)?.container
  const containerNote = container === undefined ? '' : `, not the one in ${container}`
  const name = id === undefined ? 'the server' : `server ${id}`
  return `${name} on this host (${details.join(', ')})${containerNote}${neighbourNote(report, address)}${sudoNote}`
}

function hiddenFromUser({ server, report }: Sighted): readonly string[] {
  const hiddenParts: string[] = []
  if (server.unread?.status === 'denied') hiddenParts.push('configuration')
  if (server.process === undefined && report.hidesProcesses) hiddenParts.push('process')
  if (server.data === 'denied') hiddenParts.push('data files')
  return hiddenParts
}

/** An address of the ensemble, if its members are on several hosts. */
export function widerAddressOf(sighted: Sighted, address: HostAddress): string | undefined {
  const { settings } = sighted.server
  const servers = settings === undefined ? [] : serversOf(settings.ensemble, memberDefaults(settings))
  if (new Set(servers.map(({ host }) => host)).size < 2) return undefined
  const ownId = memberIdOf(sighted)
  const ownServer = servers.find(({ id }) => id === ownId)
  const peers = servers.filter(({ host }) => host !== ownServer?.host)
  return addressForAllHosts(ownServer, peers, serverSelectorOf(address))
}

/** Lists the members from the local server's configuration, without a login to any peer. Throws `input.*`. */
export async function discoverFromThisHost(sighted: Sighted, address: HostAddress, search: Search): Promise<Discovery> {
  if (sighted.server.unread !== undefined) throw unreadError(sighted.server, address)
  const { ambiguity } = chooseServer(sighted.report, address)
  const way = wayToThisHost(search)
  const named: NamedServer = { ...sighted, kind: 'confirmed', id: memberIdOf(sighted), way, ambiguity }
  const members = await findMembers(named, (entry) => reachPeer(entry, named, search))
  const entries = members.map(({ entry }) => entry)
  const [localMembers, standing] = await Promise.all([
    Promise.all(members.map(withLocalClientHost)),
    named.id === undefined ? undefined : localStanding({ ...sighted, id: named.id }, entries, search),
  ])
  const discovery: Discovery = {
    ...ownMemberOf(named),
    changeAmbiguity: changeAmbiguity(sighted.report, address),
    members: localMembers,
    via: 'direct',
  }
  return standing === undefined ? discovery : withStanding(discovery, way, standing)
}

/** A peer on this host is confirmed as it is through ssh. Any other is reached through its client port. */
async function reachPeer({ id, host }: TargetServer, named: NamedServer, search: Search): Promise<Reach> {
  const { server, report, way } = named
  const isBesideNamed = host === listedHostOf(named)
  const isOnThisHost = isBesideNamed || hostKind(host) === 'loopback'
  const peer = confirmPeer(id, report, server)
  // A nearby file may be the copy of one that only the search for stopped servers finds.
  const isFound = typeof peer !== 'string' && peer.origin !== 'nearby'
  // The server may be left over from a member that has moved, so its entry must name this host.
  const isConfirmed = isFound && (isOnThisHost || (await resolvesToThisHost(host)))
  if (isConfirmed) return { kind: 'confirmed', way, server: peer, report }
  if (!isBesideNamed) return { kind: 'direct' }

  const { askPeer } = await import('./ask.ts')
  const reach = await askPeer(id, way, server, search)
  return reach.kind === 'confirmed' ? reach : { kind: 'direct' }
}

async function resolvesToThisHost(host: string): Promise<boolean> {
  const addresses = await addressesOf(host).catch(() => [])
  const localNames = ownNames()
  return addresses.length > 0 && addresses.every(({ address }) => localNames.has(address) || address.startsWith('127.'))
}

/**
 * The name that the peers use for the local member may be a NAT address, or resolve to another host from here. Clients
 * therefore connect to localhost, unless the name resolves only to this machine.
 */
async function withLocalClientHost(member: FoundMember): Promise<FoundMember> {
  const { entry, reach } = member
  if (reach.kind !== 'confirmed' || entry.clientHost !== entry.host) return member
  return (await resolvesToThisHost(entry.host)) ? member : { reach, entry: { ...entry, clientHost: 'localhost' } }
}
