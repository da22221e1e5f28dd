/*
 * Matches a data directory with the member whose server log was read, and with its transaction log directory. The
 * directory may be a copy, so the paths in the server log need not apply on this machine.
 */

import { resolve } from 'node:path'
import { relocate } from '../../../datadir/resolve/configs.ts'
import { type Layout, resolveLayout } from '../../../datadir/resolve/layout.ts'
import { resolveMyid } from '../../../datadir/resolve/server.ts'
import { isSamePath, storeAt } from '../../../datadir/resolve/stores.ts'
import type { Member } from '../../../serverlog/members.ts'
import { type Candidate, isLogsOnly } from './directory-candidates.ts'

/** What the arguments of the diagnosis contain. */
interface ArgumentContents {
  readonly members: readonly Member[]
  /** The directories that were passed. Each is a dataDir or has only transaction logs. */
  readonly stores: readonly string[]
  readonly dataDirCount: number
}

export interface DirectoryLocation {
  readonly myid: number | null
  readonly member: Member | undefined
  readonly logDir: string | undefined
  readonly layout: Layout
}

/** Finds the member and the log directory. Undefined if a path from a log belongs to another member on this machine. */
export function locate(
  { directory, config, member: loggedMember }: Candidate,
  { members, stores, dataDirCount }: ArgumentContents,
): DirectoryLocation | undefined {
  const defaultLayout = resolveLayout({ directory, config })
  const myid = resolveMyid(defaultLayout).value
  const acceptsAnyId = loggedMember === undefined || (loggedMember.id === null && loggedMember.role === 'standalone')
  if (!acceptsAnyId && myid !== loggedMember.id) return undefined

  const member = loggedMember ?? memberOf(defaultLayout, myid, members, dataDirCount <= 1)
  // A log directory among the arguments can be assigned only if there is a single dataDir.
  const logDir = logDirOf(defaultLayout, member, dataDirCount === 1 ? stores.filter(isLogsOnly) : [])
  const layout = logDir === undefined ? defaultLayout : resolveLayout({ directory, config, logDir })
  return { myid, member, logDir, layout }
}

/** Matches a directory to a log by its id, by its path, or because there is only one of each. */
function memberOf(
  { dataDir }: Layout,
  id: number | null,
  members: readonly Member[],
  isOnlyDataDir: boolean,
): Member | undefined {
  const byId = members.find((member) => id !== null && member.id === id)
  if (byId !== undefined) return byId

  // Two known ids that differ rule a member out. A copy may keep its path as a suffix, as in /tmp/zk1/var/lib/zookeeper.
  const compatibleMembers = members.filter((member) => id === null || member.id === null)
  const byPath = compatibleMembers.filter(
    (member) => member.dataDir !== undefined && resolve(dataDir.value).endsWith(member.dataDir),
  )
  if (byPath.length === 1) return byPath[0]
  return isOnlyDataDir && members.length === 1 ? compatibleMembers[0] : undefined
}

/** The dataLogDir from the log, relocated like the dataDir, or else the only transaction log directory passed. */
function logDirOf(
  { dataDir, dataLogDir, config }: Layout,
  member: Member | undefined,
  passedLogDirs: readonly string[],
): string | undefined {
  if (config.status === 'given' || dataDir.status === 'unknown') return undefined
  if (member?.dataDir !== undefined && member.dataLogDir !== undefined) {
    const relocatedLogDir = relocate(member.dataLogDir, member.dataDir, dataDir.value)
    // A copy of the dataDir must not be combined with the server's original logs, which may have changed since.
    const isOriginal = isSamePath(relocatedLogDir, member.dataLogDir) && !isSamePath(dataDir.value, member.dataDir)
    if (storeAt(relocatedLogDir).logs.length > 0 && !isOriginal) return relocatedLogDir
  }
  return dataLogDir.status === 'unknown' && passedLogDirs.length === 1 ? passedLogDirs[0] : undefined
}
