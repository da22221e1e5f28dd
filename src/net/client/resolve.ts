/* Resolves server addresses, and checks whether any of them accepts connections. */
import { connect as connectSocket, isIP } from 'node:net'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import type { HostPort } from '../../support/host-port.ts'
import { addressesOf } from '../lookup.ts'
import { waitForConnect } from '../reach.ts'
import type { Routes } from '../transport.ts'

export interface Address extends HostPort {
  /** The host as the user specified it. */
  readonly name: string
  /** Whether that name has other addresses too, which may be other servers. */
  readonly shared?: boolean
}

/** Parses `host:port,…`. Throws `usage`. */
export function parseEndpoints(connect: string): readonly HostPort[] {
  return connect.split(',').map((member) => {
    const match = /^\[?([^\]]+)\]?:(\d+)$/.exec(member.trim())
    if (match === null) throw new ZkopsError('usage', `invalid address "${member}": expected host:port`)
    return { host: match[1]!, port: Number(match[2]) }
  })
}

/** Replaces each name by its addresses, unless a relay is used. Throws `server.unresolvable` if no name resolves. */
export async function resolveEndpoints(
  endpoints: readonly HostPort[],
  routes: Routes | null,
): Promise<readonly Address[]> {
  const found = await Promise.allSettled(endpoints.map((endpoint) => resolveEndpoint(endpoint, routes)))
  const all = found.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
  if (all.length > 0) return all
  throw (found[0] as PromiseRejectedResult).reason
}

async function resolveEndpoint({ host, port }: HostPort, routes: Routes | null): Promise<readonly Address[]> {
  if (isIP(host) !== 0 || (await routes?.to({ host, port })) != null) return [{ host, port, name: host }]
  try {
    const addresses = await addressesOf(host)
    return addresses.map(({ address }) => ({ host: address, port, name: host, shared: addresses.length > 1 }))
  } catch (error) {
    throw new ZkopsError('server.unresolvable', `cannot resolve ${host} (${systemErrorCode(error) ?? error})`, {
      cause: error,
    })
  }
}

/** Returns undefined as soon as one address accepts a connection. Otherwise returns the reason for the failure. */
export async function probeConnectFailure(
  endpoints: readonly HostPort[],
  timeoutMs: number,
): Promise<string | undefined> {
  const done = new AbortController()
  const attempts = endpoints.map(async ({ host, port }) => {
    const { outcome, detail } = await waitForConnect(connectSocket({ host, port }), timeoutMs, done.signal)
    if (outcome === 'open') done.abort()
    return detail
  })
  const [first] = await Promise.all(attempts)
  return done.signal.aborted ? undefined : (first ?? 'timed out')
}
