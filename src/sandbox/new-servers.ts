import { createServer } from 'node:net'
import { ZkopsError } from '../support/errors.ts'
import { textOrEmptySync } from '../support/text-or-empty.ts'
import type { SandboxSpec, ServerSpec } from './state.ts'

const PORTS_PER_SERVER = 4

/** Creates one server per role, with ids from `firstId` and ports that no sandbox uses. Requires the lock. */
export async function newServers(
  roles: readonly ServerSpec['role'][],
  firstId: number,
  hasAdminServer: boolean,
  sandboxes: readonly SandboxSpec[],
): Promise<readonly ServerSpec[]> {
  const takenPorts = new Set(sandboxes.flatMap(({ servers }) => servers.flatMap(portsOf)))
  const ports = await freePorts(roles.length * PORTS_PER_SERVER, takenPorts)
  return roles.map((role, i) => {
    const ownPorts = ports.slice(i * PORTS_PER_SERVER)
    const [clientPort, adminPort, quorumPort, electionPort] = ownPorts as [number, number, number, number]
    const isStandalone = role === 'standalone'
    return {
      id: firstId + i,
      role,
      clientPort,
      adminPort: hasAdminServer ? adminPort : null,
      quorumPort: isStandalone ? null : quorumPort,
      electionPort: isStandalone ? null : electionPort,
    }
  })
}

function portsOf({ clientPort, adminPort, quorumPort, electionPort }: ServerSpec): readonly number[] {
  return [clientPort, adminPort, quorumPort, electionPort].filter((port) => port !== null)
}

const MIN_PORT = 10_000
const MIN_RANGE_SIZE = 2000
const LINUX_EPHEMERAL_START = '32768'
const MAX_TRIES = 5000

/**
 * Returns `count` free loopback ports that are not in `takenPorts`. They are chosen at random, so that concurrent
 * programs rarely pick the same ones. Throws `environment.ports`.
 */
export async function freePorts(count: number, takenPorts: ReadonlySet<number>): Promise<readonly number[]> {
  // The ports are below the system's ephemeral range.
  const ephemeralStart = Number.parseInt(
    textOrEmptySync('/proc/sys/net/ipv4/ip_local_port_range') || LINUX_EPHEMERAL_START,
    10,
  )
  const rangeEnd = Math.max(ephemeralStart, MIN_PORT + MIN_RANGE_SIZE)
  const ports: number[] = []
  for (let tries = 0; ports.length < count; tries++) {
    if (tries > MAX_TRIES) {
      throw new ZkopsError('environment.ports', `cannot find ${count} free ports below ${rangeEnd}`)
    }
    const port = MIN_PORT + Math.floor(Math.random() * (rangeEnd - MIN_PORT))
    if (!takenPorts.has(port) && !ports.includes(port) && (await isFree(port))) ports.push(port)
  }
  return ports
}

export function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.on('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })
}
