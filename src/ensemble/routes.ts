/* Decides which members are reached through a relay in their `exec`, and provides those routes. */

import { isIP } from 'node:net'
import type { InventoryServer, Via } from '../config/inventory/inventory.ts'
import { podOf } from '../config/inventory/pod.ts'
import { addressesOf } from '../net/lookup.ts'
import type { RelayPool } from '../net/relay/pool.ts'
import type { Executor } from '../net/remote/command.ts'
import { execTimeoutMs } from '../net/remote/time-limit.ts'
import type { Route, Routes } from '../net/transport.ts'
import { getOrInsert } from '../support/group.ts'
import { type HostPort, unbracketed } from '../support/host-port.ts'
import { warn } from '../support/warn.ts'
import type { Target } from './inventory/target.ts'
import { isPlainHost } from './network/script.ts'

export type RoutedServer = Executor & { readonly via?: Via | undefined }

type RoutedTarget = Pick<Target, 'ensemble' | 'servers' | 'executor' | 'timeoutMs'>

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
  return getOrInsert(routesCache, servers, () => createRoutes(target))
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
  return {
    async platformState(address, { id = null, execError, signal = new AbortController().signal }) {
      const server = serverAt(address, id)
      if (server?.exec == null) return undefined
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
      const key = JSON.stringify([server, host])
      const isFallback = server.via !== 'exec'
      // A relay that already runs is used without another lookup.
      const needsRelay = server.via === 'exec' || pools.get(key)?.isRunning || (await isUnresolved(host))
      if (!needsRelay) return null

      const { RelayPool } = await import('../net/relay/pool.ts')
      const pool = getOrInsert(pools, key, () => new RelayPool(server, host, execTimeoutMs(target.timeoutMs)))
      return routeOver(pool, address.port, { isFallback, warns: target.executor === undefined })
    },
  }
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

/** Servers that share a host are distinguished by their ports. */
export function listedServer(
  servers: readonly InventoryServer[],
  { host, port }: HostPort,
): InventoryServer | undefined {
  const onHost = servers.filter((server) => server.clientHost === host || server.host === host)
  return onHost.find(({ ports }) => Object.values(ports).includes(port)) ?? onHost[0]
}

/**
 * The executor for a host that the inventory does not list: a member under another name, a joiner, or a server that
 * `config inventory init` discovers. Undefined unless it is certain to reach that host and not another member.
 */
export function unlistedServer(target: RoutedTarget, host: string, id: number | null): RoutedServer | undefined {
  const { servers, ensemble } = target
  // A server reports this name, and it becomes an argument of `exec`.
  if (!isPlainHost(host)) return undefined
  const serverWithId = servers.find((server) => server.id === id)
  if (serverWithId !== undefined && isIP(host) === 0 && firstLabel(serverWithId.host) === firstLabel(host)) {
    return serverWithId
  }

  const { exec = null, via } = target.executor ?? commonExecutor(servers) ?? {}
  // While no server is known, exec was given for this very host, so it needs no placeholder.
  const isFirstContact = id === null && servers.length === 0
  const serverId = isFirstContact ? idInName(host) : id
  if (exec === null || serverId === null) return undefined

  // Only a placeholder directs exec to this host. The id of a listed server would lead to its listed host instead.
  const placeholderPattern = serverWithId === undefined ? /\{(host|id|pod|ordinal)\}/ : /\{host\}/
  if (!isFirstContact && !placeholderPattern.test(exec)) return undefined

  const identity = { id: serverId, host }
  const pod = podOf(identity, [...servers, identity], ensemble)
  return { ...identity, ...pod, exec, via, zone: null, dataDir: null, dataLogDir: null, config: null }
}

const firstLabel = (host: string): string => host.split('.')[0]!

function commonExecutor(servers: readonly InventoryServer[]): InventoryServer | undefined {
  const [first] = servers
  return servers.every(({ exec, via }) => exec === first!.exec && via === first!.via) ? first : undefined
}

const FIRST_SERVER_ID = 1

/** Guesses the value of `{id}` from the host name until the server reports its id. Pod 0 is usually server 1. */
function idInName(host: string): number {
  if (isIP(host) !== 0) return FIRST_SERVER_ID
  const trailingNumber = Number(/\d+$/.exec(firstLabel(host))?.[0] ?? 0)
  return Math.max(FIRST_SERVER_ID, trailingNumber)
}
