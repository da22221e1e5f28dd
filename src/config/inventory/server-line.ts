import { bracketed } from '../../support/host-port.ts'
import type { ServerLine } from '../ensemble.ts'
import { hostKind } from '../topology.ts'
import type { InventoryServer } from './inventory.ts'

/** The host to which the client ports are bound, or null for every interface. A member on loopback stays there. */
export function clientBindHost({ host, clientHost }: InventoryServer): string | null {
  return clientHost === host && hostKind(host) !== 'loopback' ? null : clientHost
}

/** Returns the value of a server's `server.N` entry, with a TLS address if one of `others` has one (3.10). */
export function serverLineOf(server: InventoryServer, others: Iterable<ServerLine> = []): string {
  const { host, addresses, role, clientHost, clientAddress, ports } = server
  const peers = [`${bracketed(host)}:${ports.quorum}:${ports.election}`, ...addresses]
  const hostPrefix = clientBindHost(server) === null ? '' : `${bracketed(clientHost)}:`
  const defaultAddress = ports.client === null ? '' : `${hostPrefix}${ports.client}`
  const plainAddress = clientAddress ?? defaultAddress
  const listsTlsPort = ports.secure !== null && [...others].some((other) => other.secureClient)
  const tlsAddress = listsTlsPort ? `${hostPrefix}${ports.secure}` : ''
  return [peers.map((peer) => `${peer}:${role}`).join('|'), plainAddress, tlsAddress].join(';').replace(/;+$/, '')
}
