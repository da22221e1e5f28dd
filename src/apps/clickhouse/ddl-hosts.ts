/* Determines whether a host of an ON CLUSTER task is down. */

import { type HostPort, hostPort } from '../../support/host-port.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { bytesOf } from '../values.ts'
import { addressIn, parseHostId } from './formats.ts'
import { isHeld, pickReplica, type TableLayout } from './layout.ts'

interface Server {
  readonly address: HostPort
  readonly active: boolean
}

/** Returns a test of whether the host with an id is down. The replicas are read at most once, and only if needed. */
export function downHostTest(
  queue: TreeNode,
  tables: readonly TableLayout[],
  context: Context,
): (id: string) => Promise<boolean> {
  let servers: Promise<readonly Server[]> | undefined
  return async (id) => {
    // Current releases register the hosts in a sibling znode of the queue.
    const registration = queue.sibling('replicas')?.child(id)
    if (registration !== undefined && !registration.unreadable) return !isHeld(registration.child('active'))
    servers ??= readServers(tables, context)
    const matchingServers = (await servers).filter(({ address }) => isSameServer(address, parseHostId(id)))
    return matchingServers.length > 0 && matchingServers.every(({ active }) => !active)
  }
}

/** Reads only one active replica per session. */
async function readServers(tables: readonly TableLayout[], { values }: Context): Promise<readonly Server[]> {
  const sessions = new Set<bigint | null>()
  const replicas: { readonly path: string; readonly active: boolean }[] = []
  for (const table of tables) {
    for (const replica of table.nodes.replicas?.children() ?? []) {
      const marker = pickReplica(replica).is_active
      if (replica.unreadable || (marker !== undefined && sessions.has(marker.session))) continue
      if (marker?.session) sessions.add(marker.session)
      replicas.push({ path: replica.below('host'), active: isHeld(marker) })
    }
  }

  const servers = new Map<string, Server>()
  const paths = replicas.map(({ path }) => path)
  await values.each(paths, (value, index) => {
    const address = addressIn(bytesOf(value))
    const { active } = replicas[index]!
    if (address !== null) servers.set(`${hostPort(address)} ${active}`, { address, active })
  })
  return [...servers.values()]
}

/** A replica records its fully qualified host name, while a cluster definition often has the short one. */
function isSameServer(a: HostPort, b: HostPort): boolean {
  if (a.port !== b.port) return false
  const hostA = normalizeHost(a.host)
  const hostB = normalizeHost(b.host)
  return hostA === hostB || hostA.startsWith(`${hostB}.`) || hostB.startsWith(`${hostA}.`)
}

function normalizeHost(host: string): string {
  return host === 'localhost' ? '127.0.0.1' : host.toLowerCase()
}
