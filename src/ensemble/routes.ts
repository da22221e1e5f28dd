/* Decides which members are reached through a relay in their `exec`, and provides those routes. */

import { isIP } from 'node:net'
import { addressesOf } from '../net/lookup.ts'
import type { RelayPool } from '../net/relay/pool.ts'
import { execTimeoutMs } from '../net/remote/time-limit.ts'
import type { Route, Routes } from '../net/transport.ts'
import { type HostPort, unbracketed } from '../support/host-port.ts'
import { warn } from '../support/warn.ts'
import { listedServer, type RoutedServer, type RoutedTarget, unlistedServer } from './routed-server.ts'

/** A failed lookup can take seconds, so it is not repeated for every connection. */
const UNRESOLVED_MS = 10_000

const FALLBACK_WARNING =
  'member names do not resolve on this machine, so zkops connects through exec. Set "via: exec" in zkops.yaml to confirm this.'

/** The pools are shared by all targets of a command that run the same `exec`. */
const pools = new Map<string, RelayPool>()

const routesCache = new WeakMap<RoutedTarget['servers'], Routes>()

/**
 * Decides which members are reached through their `exec`: those with `via: exec`, and those whose names do not resolve.
 * Null if no member has an `exec`.
 */
export function routesOf(target: RoutedTarget): Routes | null {
  const { servers, executor } = target
  if (executor === undefined && servers.every(({ exec }) => exec === null)) return null
  return routesCache.getOrInsertComputed(servers, () => createRoutes(target))
}

const mayRelay = ({ exec, via }: RoutedServer): boolean => exec !== null && via !== 'direct'

/** Returns a check of whether a name fails to resolve on this machine. It remembers failures for a short time. */
function createUnresolvedCheck(): (host: string) => Promise<boolean> {
  const unresolvedUntil = new Map<string, number>()
  return async (host: string): Promise<boolean> => {
    if (isIP(unbracketed(host)) !== 0) return false
    if ((unresolvedUntil.get(host) ?? 0) > performance.now()) return true
    if ((await addressesOf(host).catch(() => null)) !== null) return false
    unresolvedUntil.set(host, performance.now() + UNRESOLVED_MS)
    return true
  }
}

function createRoutes(target: RoutedTarget): Routes {
  const discoveredServers = new Map<string, RoutedServer>()
  const isUnresolved = createUnresolvedCheck()
  const serverAt = (address: HostPort, id: number | null): RoutedServer | undefined =>
    listedServer(target.servers, address) ??
    discoveredServers.get(address.host) ??
    unlistedServer(target, address.host, id)
  const routes: Routes = {
    withRelayTo(relayed, id) {
      const server = serverAt(relayed, id)
      if (server === undefined || !mayRelay(server)) return undefined
      // With another `via`, the relays have their own pool, so the member's other ports stay direct.
      const relay = () => relayIfNeeded(target, { ...server, via: 'exec' }, relayed, isUnresolved)
      const isRelayed = ({ host, port }: HostPort): boolean => host === relayed.host && port === relayed.port
      return { ...routes, to: (address, otherId) => (isRelayed(address) ? relay() : routes.to(address, otherId)) }
    },
    async platformState(address, { id = null, execError, signal = new AbortController().signal }) {
      const server = serverAt(address, id)
      if (server?.exec == null) return undefined
      if (server.platform !== undefined) return server.platform
      // The alert for a member that is reached directly must not wait long for its platform.
      const timeoutMs = execError === undefined ? target.timeoutMs : execTimeoutMs(target.timeoutMs)
      const { askPlatform } = await import('../net/platform/ask.ts')
      return askPlatform(server, execError, { timeoutMs, signal })
    },
    async to(address, id = null) {
      const { host } = address
      const server = serverAt(address, id)
      if (server === undefined || !mayRelay(server)) return null
      const inventoryServers: readonly RoutedServer[] = target.servers
      // A later call may come without the id that was needed to find this server.
      if (!inventoryServers.includes(server)) discoveredServers.set(host, server)
      return relayIfNeeded(target, server, address, isUnresolved)
    },
  }
  return routes
}

/** Null if the server is reached directly. A relay is a fallback if the inventory does not ask for it. */
async function relayIfNeeded(
  target: RoutedTarget,
  server: RoutedServer,
  { host, port }: HostPort,
  isUnresolved: (host: string) => Promise<boolean>,
): Promise<Route | null> {
  const poolKey = JSON.stringify([server, host])
  const isRequested = server.via === 'exec'
  // A relay that already runs is used without another lookup.
  const needsRelay = isRequested || pools.get(poolKey)?.isRunning || (await isUnresolved(host))
  if (!needsRelay) return null

  const { RelayPool } = await import('../net/relay/pool.ts')
  const pool = pools.getOrInsertComputed(poolKey, () => new RelayPool(server, host, execTimeoutMs(target.timeoutMs)))
  return routeOver(pool, port, { isFallback: !isRequested, warns: target.executor === undefined })
}

function routeOver(
  pool: RelayPool,
  port: number,
  { isFallback, warns }: Record<'isFallback' | 'warns', boolean>,
): Route {
  const warnIfFallback = <T>(result: T): T => {
    if (isFallback && warns) warn(FALLBACK_WARNING)
    return result
  }
  return {
    isFallback,
    get delayMs() {
      return pool.delayMs
    },
    ready: (signal) => pool.ready(port, signal).then(warnIfFallback),
    connect: (to, use, signal) => pool.connect(to, use, signal).then(warnIfFallback),
  }
}
