/* Decides whether another host has a peer of the server that an address names. Pure. */

import { type Ensemble, similarity } from '../../config/ensemble.ts'
import { hostKind } from '../../config/topology.ts'
import { memberIdOf, type Sighted, shortName } from './member-id.ts'
import { distinctServers, type FoundServer, type HostReport, outsideContainers } from './report.ts'

/** Returns the server in `report` that is member `id` of the ensemble of `namedServer`, or else why there is none. */
export function confirmPeer(id: number, report: HostReport, namedServer: FoundServer): FoundServer | string {
  const servers = outsideContainers(report).filter(({ unread, process }) => process || unread?.status !== 'missing')
  const objections = servers.map((server) => findObjection({ server, report }, id, namedServer))
  const peers = distinctServers(servers.filter((_, i) => objections[i] === undefined))
  const listedPeers = peers.filter(hasList)
  // A neighbour can have the same id and similar names, or no list. The member's list has the same addresses.
  const peer = listedPeers.find((server) => sharesAddress(server, namedServer)) ?? listedPeers[0] ?? peers[0]
  return peer ?? objections[0] ?? 'has no ZooKeeper server'
}

export const hasList = ({ settings }: FoundServer): boolean => Boolean(settings?.ensemble.servers.size)

/** Whether these servers of one host have different ids, and each is listed and confirmed by all the others. */
export function formOneEnsemble(servers: readonly FoundServer[], report: HostReport): boolean {
  const isPeerOf = (other: FoundServer, server: FoundServer): boolean => {
    const { myid } = server
    if (myid === undefined || myid === other.myid || !other.settings?.ensemble.servers.has(BigInt(myid))) return false
    // On one host, two lists of an ensemble have no reason to spell an entry differently.
    const hasSameEntries = hasList(server) && similarity(server.settings!.ensemble, other.settings.ensemble) > 0
    return hasSameEntries && findObjection({ server, report }, myid, other) === undefined
  }
  return servers.every((server) => servers.every((other) => other === server || isPeerOf(other, server)))
}

/** Returns why `peer` is not member `id`, as a clause that follows the host's name, or undefined if it is. */
function findObjection(peer: Sighted, id: number, namedServer: FoundServer): string | undefined {
  const { settings, config, myid, dataDir, unread } = peer.server
  if (unread?.status === 'missing') return `runs a server that cannot start again: ${unread.path} does not exist`
  if (settings === undefined) return `does not let this user read ${config || 'its zoo.cfg'}`
  if (dataDir === undefined && !hasList(peer.server)) return `has neither a dataDir nor a server list in ${config}`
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

export const sharesAddress = (server: FoundServer, other: FoundServer): boolean =>
  routableAddresses(server).some((address) => routableAddresses(other).includes(address))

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
