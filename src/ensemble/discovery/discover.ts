/*
 * Turns a host address, or the lack of one, into a target. The results are cached for the length of a command, so that
 * its target stays the same while it stops and starts servers.
 *
 * The result is an inventory in memory. templates/exec/discover.sh reports a host's servers, the pure choose.ts
 * selects and confirms them, and each platform has one file that finds the ways to the peers. local-report.ts gives
 * the same report of this machine's running servers without a shell, and a test compares the two. An unconfirmed
 * member gets an `exec` that fails with the reason, so no command needs a case for it.
 */

import { baseOfConnect, type TargetBase } from '../../config/inventory/build-target.ts'
import { DEFAULT_PORTS } from '../../config/inventory/inventory.ts'
import { DEFAULT_TIMEOUT_MS, type LiveOptions } from '../../config/inventory/target.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type HostAddress, hostAddressText } from '../../support/host-address.ts'
import { commandSignal, onShutdown } from '../../support/shutdown.ts'
import { changeAmbiguity } from './choose.ts'
import { baseOfDiscovery } from './inventory.ts'
import { noServerError } from './members.ts'
import type { Discovery, Search } from './model.ts'
import { askThisHost, describeLocal, discoverFromThisHost, type ThisHost, widerAddressOf } from './this-host.ts'

type Options = Pick<LiveOptions, 'sudo' | 'timeoutMs' | 'scheduled'> & Partial<Pick<Search, 'isThorough' | 'onChosen'>>

const LOCAL: HostAddress = { scheme: 'local' }
const PROBE_MS = 1000

const hostCache = new Map<string, Promise<ThisHost>>()
const baseCache = new Map<string, Promise<TargetBase>>()

async function clearCaches(): Promise<void> {
  hostCache.clear()
  baseCache.clear()
}

function cached<T>(cache: Map<string, T>, address: HostAddress, { sudo }: Options, ask: () => T): T {
  onShutdown(clearCaches)
  return cache.getOrInsertComputed(`${hostAddressText(address)} ${sudo === true}`, ask)
}

function searchOf({ sudo = false, timeoutMs = DEFAULT_TIMEOUT_MS, isThorough = false, onChosen }: Options): Search {
  return { sudo, timeoutMs, isThorough, onChosen, signal: commandSignal() }
}

/** Throws `usage` and `server.refused`. */
export function peekAtThisHost(options: Options, address: HostAddress = LOCAL): Promise<ThisHost> {
  return cached(hostCache, address, options, () => askThisHost(address, searchOf(options)))
}

/** Like `peekAtThisHost`, but also reports this server as the target. */
export async function selectThisHost(options: Options, address: HostAddress = LOCAL): Promise<ThisHost> {
  const { server, report, ambiguity } = await peekAtThisHost(options, address)
  if (server !== undefined) {
    options.onChosen?.({
      description: describeLocal({ server, report, ambiguity }, address),
      isImplicit: true,
      lacksRoot: !report.isRoot,
      changeAmbiguity: changeAmbiguity(report, address),
      widerAddress: widerAddressOf({ server, report }, address),
    })
  }
  return { server, report, ambiguity }
}

/** Throws `usage`, `input.*` and `server.refused`. */
export async function discover(address: HostAddress, options: Options): Promise<Discovery> {
  const search = searchOf(options)
  if (address.scheme === 'ssh') {
    const { discoverThroughSsh } = await import('./ssh.ts')
    return discoverThroughSsh(address, search)
  }
  if (address.scheme === 'kubectl') {
    const { discoverPods } = await import('./pods.ts')
    return discoverPods(address, search)
  }
  if (address.scheme !== 'local') {
    const { discoverContainers } = await import('./containers.ts')
    return discoverContainers(address, search)
  }

  const { server, report } = await selectThisHost(options, address)
  if (server === undefined) throw noServerError(address, report)
  return discoverFromThisHost({ server, report }, address, search)
}

/** Throws like `discover`. */
export function baseOfAddress(address: HostAddress, options: Options): Promise<TargetBase> {
  return cached(baseCache, address, options, async () => {
    try {
      return baseOfDiscovery(await discover(address, options), address, options.sudo === true)
    } catch (error) {
      const isHostLost = address.scheme === 'ssh' && error instanceof ZkopsError && error.code === 'server.refused'
      if (!isHostLost || options.scheduled === undefined) throw error
      const { baseWithoutNamedHost } = await import('./lost-host.ts')
      return baseWithoutNamedHost(address, error, searchOf(options), options.scheduled.state)
    }
  })
}

/** The ensemble of this host's server, for a command that has another target. Throws like `discover`. */
export async function peekAtLocalBase(): Promise<TargetBase | undefined> {
  const { server, report } = await peekAtThisHost({})
  if (server === undefined) return undefined
  return baseOfDiscovery(await discoverFromThisHost({ server, report }, LOCAL, searchOf({})), LOCAL, false)
}

/** The target of a command that names none. Undefined if this host has no server. Throws like `discover`. */
export async function baseOfThisHost(options: Options): Promise<TargetBase | undefined> {
  const { server } = await selectThisHost(options)
  if (server === undefined) return baseOfUnknownListener(options)

  // Without its zoo.cfg, the default port counts only if the server's user listens there.
  const usesDefaultPort = server.settings === undefined && (await listensOnDefaultPort(server))
  return usesDefaultPort ? baseOfDefaultPort() : baseOfAddress(LOCAL, options)
}

async function listensOnDefaultPort({ process: serverProcess }: NonNullable<ThisHost['server']>): Promise<boolean> {
  if (serverProcess === undefined) return false
  const { socketTable } = await import('../../datadir/server-process.ts')
  const sockets = (await socketTable()) ?? []
  return sockets.some(({ port, uid }) => port === DEFAULT_PORTS.client && uid === serverProcess.uid)
}

/** On a host that shows no installation, selects whatever listens on the default port. */
async function baseOfUnknownListener({ onChosen }: Options): Promise<TargetBase | undefined> {
  const { isListening } = await import('../../net/listening.ts')
  if (!(await isListening('localhost', DEFAULT_PORTS.client, PROBE_MS, null))) return undefined
  const description = `localhost:${DEFAULT_PORTS.client}, because this host shows no installation`
  onChosen?.({ description, isImplicit: true, lacksRoot: false })
  return baseOfDefaultPort()
}

function baseOfDefaultPort(): TargetBase {
  return baseOfConnect({ addresses: [{ host: 'localhost', port: DEFAULT_PORTS.client }], chroot: null })
}
