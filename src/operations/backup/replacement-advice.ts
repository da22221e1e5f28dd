/* The way out of a restore that is refused because the host of a voter cannot be reached. Pure. */

import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { serverLineOf } from '../../config/inventory/server-line.ts'
import { containerOf } from '../../net/platform/container.ts'
import type { Refusal } from '../../support/change.ts'

/** Returns the running command with further flags. It must ask for confirmation again. */
export type Repeat = (flags: readonly string[]) => string

interface Attendance {
  readonly servers: readonly InventoryServer[]
  readonly reachedIds: readonly number[]
}

/** A replacement gets a new id, so that the old host cannot rejoin. */
export function withReplacementAdvice(refused: Refusal, { servers, reachedIds }: Attendance, repeat: Repeat): Refusal {
  const reached = servers.filter(({ id }) => reachedIds.includes(id))
  const absent = servers.filter(({ id, role }) => !reachedIds.includes(id) && role !== 'observer')
  const areHosts = servers.every((server) => server.exec !== null && containerOf(server) === undefined)
  if (refused.code !== 'refused.unreachable' || absent.length === 0 || !areHosts) return refused

  const firstNewId = Math.max(...servers.map(({ id }) => id)) + 1
  const entries = [
    ...reached.map((server) => `${server.id}=${entryOf(server, servers)}`),
    ...absent.map((_, i) => `${firstNewId + i}=NEW-HOST${absent.length === 1 ? '' : `-${i + 1}`}`),
  ]
  const command = repeat(['--server', ...entries])
  const advice = `If a host is gone for good, fence it, and put an empty host with ZooKeeper installed in place of NEW-HOST: ${command}`
  return { ...refused, why: `${refused.why.replace(/\.$/, '')}. ${advice}` }
}

/** A host name is enough for a voter that has the same ports as all others. */
function entryOf(server: InventoryServer, servers: readonly InventoryServer[]): string {
  const portsOf = ({ ports }: InventoryServer): string => `${ports.quorum} ${ports.election} ${ports.client}`
  const isUsual = servers.every((other) => portsOf(other) === portsOf(server)) && server.addresses.length === 0
  return isUsual && server.role !== 'observer' && !server.host.includes(':') ? server.host : serverLineOf(server)
}
