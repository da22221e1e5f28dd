import { bracketed } from '../../support/host-port.ts'
import { hostKind } from '../topology.ts'
import type { InventoryServer } from './inventory.ts'

/** The host to which the client ports are bound, or null for every interface. A member on loopback stays there. */
export function clientBindHost({ host, clientHost }: InventoryServer): string | null {
  return clientHost === host && hostKind(host) !== 'loopback' ? null : clientHost
}

/** Returns the value of a server's `server.N` entry, with the role and client address if known. */
export function serverLineOf(server: InventoryServer): string {
  const { host, addresses, role, clientHost, clientAddress, ports } = server
  const peers = [`${bracketed(host)}:${ports.quorum}:${ports.election}`, ...addresses]
  const clients = clientBindHost(server) === null ? '' : `${bracketed(clientHost)}:`
  const address = clientAddress ?? (ports.client === null ? null : `${clients}${ports.client}`)
  const client = address === null ? '' : `;${address}`
  return `${peers.map((peer) => `${peer}:${role}`).join('|')}${client}`
}
