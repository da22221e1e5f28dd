/* Decides whether another host has a peer of the server that an address names. Pure. */

import { type Ensemble, similarity } from '../../config/ensemble.ts'
import { hostKind } from '../../config/topology.ts'
import { outsideContainers } from './choose.ts'
import { firstLabel, memberIdOf, type Sighted } from './member-id.ts'
import type { FoundServer, HostReport } from './report.ts'

/** Returns the server in `report` that is member `id` of the ensemble of `namedServer`, or else why there is none. */
export function confirmPeer(id: number, report: HostReport, namedServer: FoundServer): FoundServer | string {
  const servers = outsideContainers(report).filter(({ unread }) => unread?.status !== 'missing')
  const objections = servers.map((server) => findObjection({ server, report }, id, namedServer))
  const peer = servers.find((_, i) => objections[i] === undefined)
  if (peer !== undefined) return peer
  return objections[0] ?? 'has no ZooKeeper server'
}

/** Returns why `peer` is not member `id`, as a clause that follows the host's name, or undefined if it is. */
function findObjection(peer: Sighted, id: number, namedServer: FoundServer): string | undefined {
  const { settings, config, myid } = peer.server
  if (settings === undefined) return `does not let this user read ${config || 'its zoo.cfg'}`
  const peerId = memberIdOf(peer)
  if (peerId === undefined) return 'has no readable myid'
  if (peerId !== id) return `is server ${peerId}`

  const network = networkVerdict(peer, namedServer)
  // A member that has lost its server list must stay reachable for repairs, so its myid and network suffice.
  const isMember =
    settings.ensemble.servers.size === 0
      ? myid === id && network === 'same'
      : network !== 'different' && listsAgree(peer.server, namedServer)
  return isMember ? undefined : `is server ${id} of another ensemble`
}

/** The addresses that the members' names resolve to on this server's host, without loopback and wildcard addresses. */
const routableAddresses = ({ resolved }: FoundServer): readonly string[] =>
  resolved.map(({ address }) => address).filter((address) => hostKind(address) === 'other')

/**
 * Whether two server lists can describe one ensemble. They may spell their hosts differently, so names are compared by
 * their first label. If both lists resolve to the same addresses, the hosts are blanked before the comparison.
 */
function listsAgree(peer: FoundServer, other: FoundServer): boolean {
  const comparableHost = resolveToSameAddresses(peer, other) ? () => '' : shortName
  const peerList = mapHosts(peer.settings!.ensemble, comparableHost)
  const otherList = mapHosts(other.settings!.ensemble, comparableHost)
  // The score is negative if most of the common ids have different addresses.
  return similarity(peerList, otherList) >= 0
}

function resolveToSameAddresses(peer: FoundServer, other: FoundServer): boolean {
  const addressSetKey = (server: FoundServer): string => [...new Set(routableAddresses(server))].sort().join()
  return addressSetKey(peer) !== '' && addressSetKey(peer) === addressSetKey(other)
}

/** Removes the domain from a name, and leaves a numeric address as it is. */
const shortName = (host: string): string => (/^[a-z]/i.test(host) ? firstLabel(host) : host)

function mapHosts(list: Ensemble, mapHost: (host: string) => string): Ensemble {
  const servers = new Map(list.servers)
  for (const [id, entry] of list.servers) {
    const addresses = entry.addresses.map((address) => ({ ...address, host: mapHost(address.host) }))
    servers.set(id, { ...entry, addresses })
  }
  return { ...list, servers }
}

/**
 * Two ensembles can use the same names in different networks, so this checks whether the two servers have any address
 * in common. Without a match, the result is `unknown` if either of them has resolved no address.
 */
function networkVerdict({ server, report }: Sighted, namedServer: FoundServer): 'same' | 'different' | 'unknown' {
  const expectedAddresses = routableAddresses(namedServer)
  const peerAddresses = routableAddresses(server)
  if ([...peerAddresses, ...report.addresses].some((address) => expectedAddresses.includes(address))) return 'same'
  return expectedAddresses.length === 0 || peerAddresses.length === 0 ? 'unknown' : 'different'
}
