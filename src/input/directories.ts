/*
 * Resolves the user's paths to the snapshot and log directories of one or more servers. A backup repository is refused,
 * and so is a single path that contains several servers.
 */

import { existsSync } from 'node:fs'
import { isDirectory, versionDirectoryIn } from '../datadir/data-files.ts'
import { isRepository } from '../datadir/file-kind.ts'
import type { ReadLogsOptions } from '../datadir/read/read-logs.ts'
import type { DataLocation } from '../datadir/resolve/input.ts'
import { type Layout, type LayoutOptions, resolveLayout } from '../datadir/resolve/layout.ts'
import { ancestors, canonical, hasData, requireReadable, storeAt } from '../datadir/resolve/stores.ts'
import { ZkopsError } from '../support/errors.ts'
import { quoted } from '../support/shell-words.ts'
import type { MemberSelection } from './open.ts'

/** A repository is searched for up to the root of any realistic path. */
const MAX_ANCESTORS = 255

export async function resolveServerDirectories(options: LayoutOptions): Promise<DataLocation> {
  const layout = singleLayout(serverLayout(options))
  for (const path of [layout.snapshots, layout.logs]) requireReadable(path)
  const snapshots = await versionDirectoryOf(layout.dataDir.value)
  const logs =
    layout.logs === layout.snapshots ? snapshots : await versionDirectoryOf(options.logDir ?? layout.dataLogDir.value)
  return { directory: options.directory ?? layout.dataDir.value, snapshots, logs, layout }
}

export interface ServersOptions extends Omit<ReadLogsOptions, 'logPaths'> {
  readonly config?: string | undefined
  readonly logDirs?: readonly string[] | undefined
  /** The members to read. The result lists them after the directories. */
  readonly members?: MemberSelection | undefined
  /** The files decide a change, so an inventory that a member's host contradicts is refused. */
  readonly isChange?: boolean
}

/** Resolves the directories of several servers. Log directories must be specified for all of them or for none. */
export async function resolveAllServerDirectories(
  directories: readonly string[],
  options: ServersOptions,
): Promise<DataLocation[]> {
  const { config, logDirs, members } = options
  if (members === undefined) return resolveLocalServers(directories, options)

  if (members.ids !== undefined) rejectIdsAsPaths(members.ids, directories)
  const hasPaths = directories.length > 0 || config !== undefined || logDirs !== undefined
  const localServers = hasPaths ? await resolveLocalServers(directories, options) : []
  const { openMembers } = await import('./member/open.ts')
  const remoteServers = await openMembers(members, { ...options, mayEvict: false, showsHost: hasPaths })
  return [...localServers, ...remoteServers]
}

/** --member takes one word, so that directories can follow it. Throws `usage` if further ids follow it instead. */
function rejectIdsAsPaths(memberIds: readonly number[], directories: readonly string[]): void {
  const ids = directories.filter((word) => /^\d+$/.test(word) && !existsSync(word))
  if (ids.length === 0) return
  throw new ZkopsError('usage', `${ids[0]} is not a directory, and --member takes its ids as one word`, {
    hint: `Pass --member ${[...memberIds, ...ids].join(',')}.`,
  })
}

async function resolveLocalServers(
  directories: readonly string[],
  { config, logDirs }: ServersOptions,
): Promise<DataLocation[]> {
  // Without a directory, --config selects one server.
  const count = Math.max(directories.length, 1)
  if (logDirs !== undefined && logDirs.length !== count) {
    throw new ZkopsError('usage', `--log-dir was passed ${logDirs.length} times for ${count} directories`, {
      hint: 'Pass --log-dir once for each directory, in the same order.',
    })
  }
  if (config !== undefined && count > 1) {
    throw new ZkopsError('usage', '--config selects one data directory: pass either --config or several directories')
  }
  const resolvedServers: DataLocation[] = []
  for (let i = 0; i < count; i++) {
    resolvedServers.push(await resolveServerDirectories({ directory: directories[i], config, logDir: logDirs?.[i] }))
  }
  return resolvedServers
}

/** Unlike `resolveServerDirectories`, accepts missing and unresolved directories, which the doctor reports itself. */
export function serverLayout(options: LayoutOptions): Layout {
  if (options.directory !== undefined) refuseRepository(options.directory)
  const layout = resolveLayout(options)
  for (const path of new Set([layout.snapshots, layout.logs])) {
    refuseRepository(path)
    // An unreadable version-2 may be the fault, which the doctor decides.
    if (!existsSync(path)) requireReadable(path)
  }
  return layout
}

/** Throws `input.repository` for a backup repository and for any path inside one. */
export function refuseRepository(path: string): void {
  const repository = path.startsWith('s3://') ? path : enclosingRepository(path)
  if (repository === undefined) return
  const isRepositoryRoot = repository === path || repository === canonical(path)
  const what = isRepositoryRoot ? 'a backup repository' : `inside the backup repository ${repository}`
  throw new ZkopsError('input.repository', `${path} is ${what}, not a server's data directory`, {
    file: repository,
    hint: `To check it, run: zkops backup verify --repo ${quoted(repository)}. To create a data directory from it, use "zkops backup restore".`,
  })
}

export function enclosingRepository(path: string): string | undefined {
  return ancestors(canonical(path), MAX_ANCESTORS).find(isRepository)
}

/** Throws `input.ambiguous` if the path contains several servers. */
export function singleLayout(layout: Layout): Layout {
  const { dataDir, candidates, unknowns } = layout
  const isAmbiguous = dataDir.status === 'unknown' && candidates.length > 0 && !hasData(storeAt(dataDir.value))
  if (!isAmbiguous) return layout
  throw new ZkopsError('input.ambiguous', dataDir.source, { file: dataDir.value, hint: unknowns[0]!.hint })
}

async function versionDirectoryOf(dataPath: string): Promise<string> {
  if (await isDirectory(dataPath)) return versionDirectoryIn(dataPath)
  throw new ZkopsError('input.not-a-directory', `${dataPath} is not a directory`, { file: dataPath })
}
