/* Opens the source of a backup: a directory, a member's `exec` or an AdminServer. */

import { type Address, parseConnect } from '../../../config/inventory/connect.ts'
import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import { selectedServer, selectorOf } from '../../../config/inventory/target.ts'
import { makeSnapshotName } from '../../../datadir/names.ts'
import type { LayoutOptions } from '../../../datadir/resolve/layout.ts'
import { accessOf } from '../../../ensemble/access.ts'
import {
  findServers,
  findTarget,
  isNoTarget,
  type LiveOptions,
  type Target,
} from '../../../ensemble/inventory/target.ts'
import { isLocalHost } from '../../../ensemble/member-host.ts'
import { routesOf } from '../../../ensemble/routes.ts'
import { authOf, type LiveContext } from '../../../ensemble/session.ts'
import { locateDirectories } from '../../../ensemble/survey/locate.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../../formats/txnlog/scan.ts'
import { defaultFiles } from '../../../input/default.ts'
import { type MemberLocation, openLocated } from '../../../input/member/open.ts'
import { type AdminSettings, overHttpOrHttps } from '../../../net/admin/admin-server.ts'
import { type AdminSnapshotOptions, adminSnapshot } from '../../../net/admin/admin-snapshot.ts'
import type { Endpoint } from '../../../net/exchange.ts'
import { idOf, stateOf } from '../../../net/observe/model.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { requireLocalPaths } from '../../../support/host-address.ts'
import { hostPort } from '../../../support/host-port.ts'
import { noProgress } from '../../../support/progress.ts'
import { chooseSource } from './choose.ts'
import { listDirectories, localSource, pathOf } from './local.ts'
import { Scratch } from './scratch.ts'
import type { Listing, Source } from './source.ts'

/** Downloads the snapshot immediately. Throws `server.*`. */
async function adminSource(address: Endpoint, access: AdminSettings, options: AdminSnapshotOptions): Promise<Source> {
  const scratch = new Scratch()
  let zxid = 0n
  const file = await scratch.write('snapshot', async (write) => {
    zxid = await overHttpOrHttps(access, (tls) => adminSnapshot({ ...address, tls }, write, options))
  })
  const listing: Listing = {
    logs: [],
    snapshots: [{ kind: 'snapshot', name: makeSnapshotName(zxid), zxid }],
    currentEpoch: null,
    acceptedEpoch: null,
    marker: undefined,
    findings: [],
  }
  return {
    label: hostPort(address),
    isServing: true,
    list: async () => listing,
    open: async () => file,
    isRunning: async () => true,
    close: () => scratch.remove(),
  }
}

/**
 * A member whose files are read through its `exec`. Every listing is a new mirror, so the files in use never change.
 * Throws `usage`, `input.*`, `stopped.*`, `server.*` and `refused.executor`.
 */
async function memberSource(server: InventoryServer, signal: AbortSignal): Promise<Source> {
  const located = { server, ...(await locateDirectories(server, signal)) }
  const options = { juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, signal, progress: noProgress, mayEvict: false }
  const scratch = new Scratch()
  const copies: MemberLocation[] = []
  return {
    label: `${server.host}:${located.dataDir}`,
    async list() {
      copies.push(...(await openLocated([located], { ...options, reuse: copies.at(-1)?.remote }).catch(asStopped)))
      const { layout } = copies.at(-1)!
      const listing = await listDirectories(layout, layout, server.id)
      if (listing.logs.length > 0 || located.dataLogDir !== null) return listing
      throw new ZkopsError('input.no-logs', `${layout.logs} of server ${server.id} contains no transaction logs`, {
        hint: 'Set dataLogDir or config for the server in zkops.yaml.',
      })
    },
    async open(file) {
      const { layout, remote } = copies.at(-1)!
      const path = pathOf(layout, file)
      return (await remote.mirror.fetchFrom(path).catch(asStopped)) ? scratch.readable(path, file, signal) : undefined
    },
    isRunning: async () => false,
    async close() {
      await Promise.all([scratch, ...copies.map(({ remote }) => remote)].map((temporary) => temporary.remove()))
    },
  }
}

/** Unlike a command that only reads, a backup can be resumed after a failure of `exec`. */
function asStopped(error: unknown): never {
  throw error instanceof ZkopsError && error.code === 'server.refused' ? error.cause : error
}

export interface SourceOptions extends LayoutOptions {
  /** The id of a server in the inventory. */
  readonly server: number | undefined
  /** The address of an AdminServer. */
  readonly admin: string | undefined
  readonly live: LiveOptions
}

const ADMIN_PORT = 8080
const SNAPSHOT_TIMEOUT_MS = 3_600_000

/** Throws `usage`, or the error from a failed attempt to reach the member. */
export async function openSource(options: SourceOptions, context: LiveContext): Promise<Source> {
  const { directory, config, logDir, server, admin, live } = options
  const isLocal = (directory ?? config ?? logDir) !== undefined
  if ([isLocal, server !== undefined, admin !== undefined].filter(Boolean).length > 1) {
    throw new ZkopsError('usage', 'pass only one source: a data directory, --member or --admin')
  }
  requireLocalPaths(live, [directory, config, logDir, admin])
  if (isLocal) return localSource({ directory, config, logDir }, context.signal)
  if (admin !== undefined) return fromAdminAddress(admin, options, context)
  return fromEnsemble(options, context)
}

async function fromAdminAddress(admin: string, options: SourceOptions, context: LiveContext): Promise<Source> {
  const { live } = options
  const address = admin.replace(/^https?:\/\//, '').replace(/\/.*$/, '')
  const connect = /:\d+$/.test(address) ? address : `${address}:${ADMIN_PORT}`
  const isNamed = (live.ensemble ?? live.inventory) !== undefined
  const { target } = await findTarget(isNamed ? live : { ...live, connect })
  return fromAdmin(parseConnect(connect).addresses[0]!, target, options, context)
}

/** Prefers the files of a member to the snapshot of an AdminServer. */
async function fromEnsemble(options: SourceOptions, context: LiveContext): Promise<Source> {
  const { server, live } = options
  const target = await findServers(live).catch((error) => {
    throw isNoTarget(error) ? noSource('no member to back up was specified', 'argument') : error
  })
  const named = target.source.kind === 'host' && server === undefined ? target.source : undefined
  if (named?.address.scheme === 'local') {
    const { config: localConfig } = await defaultFiles(selectorOf(live))
    if (localConfig !== undefined) return localSource({ config: localConfig }, context.signal)
  }

  // A named server that is down has old data, so the best member is chosen in its place.
  const id = server ?? (named?.isRunning ? named.ownId : undefined)
  const wanted = id === undefined ? target.servers : [selectedServer(target, id)]
  const reachable = wanted.filter(hasReadableFiles)
  if (reachable.length > 0) {
    const states = target.servers.length < 2 ? new Map() : await statesOf(live, context.signal)
    return chooseSource(
      { servers: reachable, states, open: (member) => sourceOf(member, context.signal) },
      context.signal,
    )
  }

  const adminServer = wanted.find(({ ports }) => typeof ports.admin === 'number')
  if (adminServer === undefined) {
    throw noSource(
      `cannot reach the data of ${target.ensemble ?? 'the ensemble'}: its servers have no exec and no ports.admin`,
    )
  }
  return fromAdmin(
    { host: adminServer.clientHost, port: adminServer.ports.admin! },
    (await findTarget(live)).target,
    options,
    context,
  )
}

function hasReadableFiles({ exec, host, dataDir, config }: InventoryServer): boolean {
  return exec !== null || (isLocalHost(host) && (dataDir ?? config) !== null)
}

function noSource(message: string, missing?: 'argument'): ZkopsError {
  return new ZkopsError('usage', message, {
    missing,
    hint: 'Pass a data directory, --connect ssh://HOST or --admin host:port, or set exec for the ensemble in zkops.yaml.',
  })
}

async function fromAdmin(
  endpoint: Address,
  target: Target,
  { live, admin: address }: SourceOptions,
  { prompt, signal }: LiveContext,
): Promise<Source> {
  const { tls, admin } = await accessOf(target)
  const isHttps = address?.startsWith('https:') ?? false
  const access = { tls, admin: { auth: null, tls: admin?.tls ?? (isHttps ? (tls ?? {}) : null) } }
  return adminSource(endpoint, access, {
    auth: admin?.auth ?? (await authOf(target, prompt)),
    deadline: performance.now() + (live.timeoutMs ?? SNAPSHOT_TIMEOUT_MS),
    routes: routesOf(target),
    signal,
  })
}

async function statesOf(live: LiveOptions, signal: AbortSignal): Promise<ReadonlyMap<number | null, string>> {
  const { observeTarget } = await import('../../../ensemble/observe-target.ts')
  // A backup needs no client port, so it goes ahead without this evidence.
  const members = (await observeTarget(live, signal).catch(() => signal.throwIfAborted()))?.overview.members ?? []
  return new Map(members.map((member) => [idOf(member), stateOf(member)]))
}

function sourceOf(server: InventoryServer, signal: AbortSignal): Promise<Source> {
  const { exec, dataDir, dataLogDir, config } = server
  const paths = {
    directory: dataDir ?? undefined,
    logDir: dataLogDir ?? undefined,
    config: dataDir === null ? config! : undefined,
  }
  const member = { ...server, reachesStopped: true }
  return exec === null ? localSource(paths, signal) : memberSource(member, signal)
}
