/*
 * Decides whether the tree of a restore comes from the connected ensemble. Standalone servers and 3.4 store no server
 * list, and a chart gives every cluster the same one, so the top-level znodes are compared too, and at last the hosts.
 */

import { hostname } from 'node:os'
import { membershipIn, originFindings } from '../../backup/origin.ts'
import { type Connection, liveMembership, withChroot } from '../../change/znodes/connection.ts'
import type { LiveZnode } from '../../change/znodes/model.ts'
import { readStats } from '../../change/znodes/read.ts'
import { epochOf } from '../../formats/zxid.ts'
import { sameHost } from '../../net/observe/match-ids.ts'
import { ignoreCodes } from '../../support/errors.ts'
import type { OfflineTree } from '../../znodes/offline.ts'
import { isAbsent } from '../../znodes/source.ts'
import type { RestoreOptions } from './restore.ts'

const MAX_COMPARED = 100

/** Why the tree is that of another ensemble. Undefined without such evidence. */
export async function otherOriginReason(connection: Connection, options: RestoreOptions): Promise<string | undefined> {
  const { tree } = options
  const stored = await membershipIn(tree, connection.signal)
  const live = await liveMembership(connection)
  const [otherMembers] = originFindings(stored, live)
  if (otherMembers !== undefined) return otherMembers.message

  const znodes = await topLevelZnodes(connection)
  for (const znode of znodes) if (await isStoredIn(tree, znode)) return undefined

  // A tree with missing transactions lacks znodes of its own history.
  const isIntact = tree.findings.every(({ severity }) => severity !== 'error')
  const older = znodes.find((znode) => isIntact && predates(znode, tree))
  if (older !== undefined) return `the backup does not have the znode ${older.path} that these servers had at its time`
  if (stored !== null && live !== null) return undefined

  // Only a leader raises the epoch.
  const liveZxid = connection.session().lastZxid?.()
  if (live !== null && tree.zxid !== null && epochOf(tree.zxid) < 1) return 'the backup is of a standalone server'
  if (stored !== null && liveZxid !== undefined && epochOf(liveZxid) < 1) {
    return 'the backup is of an ensemble, and this is a standalone server'
  }
  return otherHostReason(connection, options)
}

async function topLevelZnodes(connection: Connection): Promise<readonly LiveZnode[]> {
  const listing = await connection.read((session) => session.children('/').catch(ignoreCodes('server.no-auth')))
  const paths = (listing?.names ?? []).map((name) => `/${name}`).filter((path) => path !== connection.systemPath)
  return readStats(withChroot(connection, null), paths.slice(0, MAX_COMPARED))
}

/** Two histories do not create a znode with the same zxid in the same millisecond. */
async function isStoredIn(tree: OfflineTree, { path, stat }: LiveZnode): Promise<boolean> {
  const stored = await tree.stat(path)
  return !isAbsent(stored) && stored.stat.czxid === stat?.czxid && stored.stat.ctime === stat.ctime
}

/** A server that has lost its data counts its zxids again, but not its times. */
function predates({ stat }: LiveZnode, { zxid, timeMs }: OfflineTree): boolean {
  return stat !== undefined && zxid !== null && timeMs !== null && stat.czxid <= zxid && stat.ctime <= timeMs
}

/** A host may have other names, so this weaker evidence counts only if the restore may overwrite something. */
async function otherHostReason(
  connection: Connection,
  { path, sourceHosts = [] }: RestoreOptions,
): Promise<string | undefined> {
  const { connect, servers, timeoutMs } = connection.target
  const [root] = await readStats(connection, [path])
  if (sourceHosts.length === 0 || root!.state === 'missing') return undefined
  // A backup of local files names this machine by its host name.
  const backupHosts = sourceHosts.includes(hostname()) ? [...sourceHosts, 'localhost'] : sourceHosts
  for (const { host } of [...connect, ...servers]) {
    for (const backupHost of backupHosts) if (await sameHost(host, backupHost, timeoutMs)) return undefined
  }
  return `the backup is of ${sourceHosts.join(', ')}, and has no top-level znode in common with these servers`
}
