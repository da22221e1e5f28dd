/* Decides whether another host has a peer of the server that an address names. Pure. */

import { type Ensemble, similarity } from '../../config/ensemble.ts'
import { hostKind } from '../../config/topology.ts'
import { firstLabel, memberIdOf, outsideContainers, type Sighted } from './choose.ts'
import type { FoundServer, HostReport } from './report.ts'

/** Returns the server in `report` that is member `id` of the ensemble of `namedServer`, or else why there is none. */
export function confirmPeer(id: number, report: HostReport, namedServer: FoundServer): FoundServer | string {
  const servers = outsideContainers(report).filter(({ unread }) => unread?.status !== 'missing')
  const objections = servers.map((server) => objectionTo({ server, report }, id, namedServer))
  const peer = servers.find((_, i) => objections[i] === undefined)
  if (peer !== undefined) return peer
  return objections[0] ?? 'has no ZooKeeper server'
}

function objectionTo(peer: Sighted, id: number, namedServer: FoundServer): string | undefined {
  const { settings, config, myid } = peer.server
  if (settings === undefined) return `does not let this user read ${config || 'its zoo.cfg'}`
  const peerId = memberIdOf(peer)
  if (peerId === undefined) return 'has no readable myid'
  if (peerId !== id) return `is server ${peerId}`

  const network = networkVerdict(peer, namedServer)
  // A member that has lost its server list must stay reachable, so that it can be repaired.
  const isMember =
    settings.ensemble.servers.size === 0
      ? myid === id && network === 'same'
      : network !== 'different' && listsAgree(peer.server, namedServer)
  return isMember ? undefined : `is server ${id} of another ensemble`
}

const addressesOf = ({ resolved }: FoundServer): readonly string[] =>
  resolved.map(({ address }) => address).filter((address) => hostKind(address) === 'other')

/** Lists may spell their hosts differently, and each member may have a wildcard for itself. */
function listsAgree(peer: FoundServer, other: FoundServer): boolean {
  const hostsOf = (server: FoundServer): string => [...new Set(addressesOf(server))].sort().join()
  const hasSameHosts = hostsOf(peer) !== '' && hostsOf(peer) === hostsOf(other)
  const byLabel = (list: Ensemble): Ensemble => {
    const label = (host: string): string => (/^[a-z]/i.test(host) ? firstLabel(host) : host)
    const entries = [...list.servers].map(([id, line]) => {
      const addresses = line.addresses.map((address) => ({ ...address, host: hasSameHosts ? '' : label(address.host) }))
      return [id, { ...line, addresses }] as const
    })
    return { ...list, servers: new Map(entries) }
  }
  return similarity(byLabel(peer.settings!.ensemble), byLabel(other.settings!.ensemble)) >= 0
}

/** Two ensembles can use the same names in different networks. It is `unknown` if the hosts show no addresses. */
function networkVerdict({ server, report }: Sighted, namedServer: FoundServer): 'same' | 'different' | 'unknown' {
  const expectedAddresses = addressesOf(namedServer)
  const resolved = addressesOf(server)
  if ([...resolved, ...report.addresses].some((address) => expectedAddresses.includes(address))) return 'same'
  return expectedAddresses.length === 0 || resolved.length === 0 ? 'unknown' : 'different'
}
