/* A snapshot from an AdminServer as the source of a backup. */

import { type Address, parseConnect } from '../../../config/inventory/connect.ts'
import { makeSnapshotName } from '../../../datadir/names.ts'
import { accessOf } from '../../../ensemble/access.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { routesOf } from '../../../ensemble/routes.ts'
import { authOf, type LiveContext } from '../../../ensemble/session.ts'
import { type AdminSettings, overHttpOrHttps } from '../../../net/admin/admin-server.ts'
import { type AdminSnapshotOptions, adminSnapshot } from '../../../net/admin/admin-snapshot.ts'
import type { Endpoint } from '../../../net/exchange.ts'
import { hostPort } from '../../../support/host-port.ts'
import type { SourceOptions } from './open.ts'
import { Scratch } from './scratch.ts'
import type { Listing, Source } from './source.ts'

const ADMIN_PORT = 8080

const SNAPSHOT_TIMEOUT_MS = 3_600_000

/** Converts the value of --admin to `host:port`. */
export function adminAddress(admin: string): string {
  const address = admin.replace(/^https?:\/\//, '').replace(/\/.*$/, '')
  return /:\d+$/.test(address) ? address : `${address}:${ADMIN_PORT}`
}

export async function fromAdminAddress(admin: string, options: SourceOptions, context: LiveContext): Promise<Source> {
  const { target } = await options.target.live()
  return fromAdmin(parseConnect(adminAddress(admin)).addresses[0]!, target, options, context)
}

export async function fromAdmin(
  endpoint: Address,
  target: Target,
  { admin: address }: SourceOptions,
  { prompt, signal }: LiveContext,
): Promise<Source> {
  const { tls, admin } = await accessOf(target)
  const isHttps = address?.startsWith('https:') ?? false
  const tlsForScheme = isHttps ? (tls ?? {}) : null
  const access = { tls, admin: { auth: null, tls: admin?.tls ?? tlsForScheme } }
  return adminSource(endpoint, access, {
    auth: admin?.auth ?? (await authOf(target, prompt)),
    deadline: performance.now() + (target.given.timeoutMs ?? SNAPSHOT_TIMEOUT_MS),
    routes: routesOf(target),
    signal,
  })
}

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
