/*
 * Chooses the client address to record for a running member. A relayed member is queried through a command on its
 * host, instead of a direct connection.
 */

import { DEFAULT_PORTS, type InventoryServer } from '../../../config/inventory/inventory.ts'
import { hostKind } from '../../../config/topology.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { routesOf } from '../../../ensemble/routes.ts'
import type { RunningMember } from '../../../ensemble/running-config.ts'
import { isListening } from '../../../net/listening.ts'

/** Falls back to the address at which a member responded if its configured one is unreachable from this machine. */
export async function withReachableAddress(
  server: InventoryServer,
  members: readonly RunningMember[],
  target: Target,
): Promise<InventoryServer> {
  const { clientHost, ports } = server
  const member = members.find(({ id }) => id === server.id)
  // A relay connects to the member's loopback address anyway, and is selected by the member's host.
  if ((member ?? members[0])?.isRelayed && hostKind(clientHost) === 'loopback') {
    return { ...server, clientHost: server.host }
  }

  const listens = (port: number): Promise<boolean | null> =>
    isListening(clientHost, port, target.timeoutMs, routesOf(target))
  const { client } = DEFAULT_PORTS
  if (mayHaveUnreportedPort(server, member) && (await listens(client))) {
    return { ...server, ports: { ...ports, client } }
  }

  const endpoint = member?.address
  if (endpoint?.clientPort == null) return server
  const respondedAsConfigured = endpoint.host === clientHost && endpoint.clientPort === ports.client
  if (respondedAsConfigured) return server
  if (ports.client !== null && (await listens(ports.client))) return server
  return { ...server, clientHost: endpoint.host, ports: { ...ports, client: endpoint.clientPort } }
}

/** Without conf, a member that was queried over TLS does not report its plaintext port, which may be the default. */
function mayHaveUnreportedPort({ ports }: InventoryServer, member: RunningMember | undefined): boolean {
  if (ports.client !== null || member?.settings.has('clientPort')) return false
  return ports.secure !== null && ports.secure !== DEFAULT_PORTS.client
}
