/* Finds the server that a command line names by its id or its host. Pure. */

import { isIP } from 'node:net'
import type { InventoryServer } from '../config/inventory/inventory.ts'
import { ZkopsError } from '../support/errors.ts'
import { hostPort } from '../support/host-port.ts'
import { parseServerId } from '../support/id64.ts'

type Named = Pick<InventoryServer, 'id' | 'host' | 'clientHost' | 'ports' | 'pod'>

const ID = /^(server\.)?\d+$/

/** Throws `usage` unless the name is an id, or belongs to exactly one of the servers. */
export function serverIdOf(name: string, servers: readonly Named[]): number {
  if (ID.test(name)) return parseServerId(name)
  const matches = servers.filter((server) => namesOf(server).includes(name.toLowerCase()))
  if (matches.length === 1) return matches[0]!.id

  const choices = (matches.length > 1 ? matches : servers).map(({ id, host }) => `${id} (${host})`)
  const hint = choices.length === 0 ? 'Pass the id that "zkops status" shows.' : `Pass an id: ${choices.join(', ')}.`
  const message =
    matches.length > 1 ? `"${name}" names several members` : `invalid server "${name}": expected an id or a known host`
  throw new ZkopsError('usage', message, { hint })
}

/** A host is also known by its first label, and with a client port. */
function namesOf({ host, clientHost, ports, pod }: Named): readonly string[] {
  const hosts = [host, clientHost].flatMap((full) => (isIP(full) ? [full] : [full, full.split('.')[0]!]))
  const clientPorts = [ports.client, ports.secure].filter((port) => port !== null)
  const addresses = hosts.flatMap((known) => clientPorts.map((port) => hostPort({ host: known, port })))
  return [...hosts, ...addresses, ...(pod ? [pod] : [])].map((known) => known.toLowerCase())
}
