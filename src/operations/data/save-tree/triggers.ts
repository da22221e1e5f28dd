/* The two ways to make a running server write a snapshot: the AdminServer, and writes that fail but are logged. */

import { randomUUID } from 'node:crypto'
import { accessOf } from '../../../ensemble/access.ts'
import type { SessionAccess } from '../../../ensemble/session.ts'
import type { RunningMember } from '../../../ensemble/stop/observe.ts'
import { overHttpOrHttps } from '../../../net/admin/admin-server.ts'
import { adminSnapshot } from '../../../net/admin/admin-snapshot.ts'
import { withSession } from '../../../net/client/session.ts'
import { noClientPort, sessionEndpoint } from '../../../net/observe/source.ts'
import { clock } from '../../../support/clock.ts'
import { ignoreCodes, isKind } from '../../../support/errors.ts'
import { hostPort } from '../../../support/host-port.ts'
import type { SaveContext } from './members.ts'

export const WRITES_PER_SECOND = 10_000

/** Stays below a follower's share of the default globalOutstandingLimit, at which other clients are throttled. */
const CONCURRENT_WRITES = 200

const IMPOSSIBLE_VERSION = -2

const SNAPSHOT_TIMEOUT_MS = 600_000

/** The command needs a login. It does not roll the log, so it cannot replace a deleted one that is still in use. */
export function allowsAdminSnapshot({ answer, release, survey }: RunningMember, { found }: SaveContext): boolean {
  const openLogs = survey?.process?.openLogs ?? []
  const hasLog = openLogs.length > 0 && openLogs.every(({ isDeleted }) => !isDeleted)
  return hasLog && release.minor >= 9 && answer?.via === 'admin' && found.target.admin?.auth != null
}

/** If the AdminServer refuses, the repair continues and causes the snapshot with failing writes. */
export async function requestSnapshot(
  { observed }: RunningMember,
  { found, signal, progress }: SaveContext,
): Promise<void> {
  const access = await accessOf(found.target)
  const deadline = performance.now() + SNAPSHOT_TIMEOUT_MS
  const options = { auth: access.admin?.auth ?? null, routes: access.routes, deadline, signal }
  try {
    await overHttpOrHttps(access, (tls) => adminSnapshot({ ...observed.address.admin!, tls }, () => {}, options))
  } catch (error) {
    if (!isKind(error, 'server')) throw error
    progress.step(error.message)
  }
}

/** Deletes a znode that does not exist, `count` times. Throws `server.*`. */
export async function sendFailingWrites(
  { observed }: RunningMember,
  count: number,
  access: SessionAccess,
  signal: AbortSignal,
): Promise<void> {
  const endpoint = sessionEndpoint(observed, access.tls)
  if (endpoint === null) throw noClientPort(observed)
  const connect = hostPort({ host: observed.address.host, port: endpoint.port })
  const path = `/zkops-save-tree-${randomUUID().slice(0, 8)}/none`
  await withSession({ ...access, connect, signal }, async (session) => {
    const fail = (): Promise<void> => session.delete(path, IMPOSSIBLE_VERSION).catch(ignoreCodes('server.no-node'))
    for (let sent = 0; sent < count; sent += CONCURRENT_WRITES) {
      const writes = Array.from({ length: Math.min(CONCURRENT_WRITES, count - sent) }, fail)
      await Promise.all([...writes, clock.sleep((1000 * CONCURRENT_WRITES) / WRITES_PER_SECOND, signal)])
    }
  })
}
