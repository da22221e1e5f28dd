/*
 * Resolves command-line arguments to snapshots and logs. A path is a file, a directory or zoo.cfg, or a backup
 * repository, and --member replaces a path. The code for directories, repositories and members is loaded on demand, so
 * reading a single file does not load it.
 *
 * Every offline command calls `openInput` with what it needs, and readers such as `openTree` resolve no paths
 * themselves:
 *
 * - `logs`: the logs, and the snapshots that explain their gaps. A repository is fetched into a temporary directory.
 * - `tree`: a snapshot or its directory, the logs and the point in time. A repository is fetched likewise.
 * - `server`: the two directories of one server. A repository is refused. The doctor calls only the first half,
 *   `serverLayout`, because it reports missing and undecided directories itself.
 *
 * datadir/read/reaches-point.ts alone decides whether files reach a requested point, and `disambiguate` settles an
 * ambiguous --at for files and repositories alike.
 */

import type { RepositorySource, TreeRequest } from '../backup/source.ts'
import type { TargetBase } from '../config/inventory/build-target.ts'
import type { LazyTarget, Selector } from '../config/inventory/target.ts'
import type { SelectionFlags } from '../datadir/read/log-selection.ts'
import type { ReadLogsOptions, ReadOptions } from '../datadir/read/read-logs.ts'
import type { DataInput, DataLocation } from '../datadir/resolve/input.ts'
import type { LayoutOptions } from '../datadir/resolve/layout.ts'
import type { Finding } from '../support/finding.ts'
import { requireOnlyPaths } from '../support/host-address.ts'
import { openMember } from './common-steps.ts'
import { logInput } from './logs.ts'
import type { MemberLocation } from './member/open.ts'
import { openTree } from './tree.ts'

/** The values of --member, and the ensemble that they refer to. */
export interface MemberSelection {
  readonly target: LazyTarget
  /** Undefined selects every member. */
  readonly ids: readonly number[] | undefined
}

export interface DefaultFiles {
  readonly config: string | undefined
  readonly member: MemberSelection | undefined
}

/** The files of the command's target. The flags that select it cannot be combined with a path. */
export interface DefaultSource extends Selector {
  files(): Promise<DefaultFiles>
}

/** The ensemble whose chroot and `backup` settings apply to a tree. */
export interface TreeEnsemble {
  /** A flag names the ensemble. */
  readonly isNamed: boolean
  /** Undefined if only a host could describe it. */
  listed(): Promise<TargetBase | undefined>
  /** The files of one of its members. */
  files(): Promise<DefaultFiles>
}

export interface DataRequest extends Omit<LayoutOptions, 'directory'> {
  readonly member?: MemberSelection | undefined
  /** The files that are read if the request names no input. Without it, there is no default. */
  readonly fallback?: DefaultSource | undefined
  /** A member that `openSides` has opened. It replaces every other input. */
  readonly opened?: MemberLocation | undefined
  /** The values of --repo and its related flags. */
  readonly repository?: Omit<RepositorySource, 'juteMaxbuffer'> | undefined
}

export interface TreeLocation extends DataRequest, Partial<TreeRequest>, Pick<DataInput, 'chroot'> {
  readonly location?: string | undefined
  /** If `logDir` is the dataDir, it need not contain logs, and no other directory is searched for them. */
  readonly mayLackLogs?: boolean
  readonly live?: TreeEnsemble
  /** The tree is written to that ensemble, so the chroot applies even if no flag names it. */
  readonly isForLive?: boolean
}

export type TreeOptions = TreeLocation & ReadOptions

export interface LogOptions extends DataRequest, ReadLogsOptions {
  /** From a repository or a member, only the logs that overlap this range are fetched. */
  readonly window?: SelectionFlags
  /** The result depends on the logs outside the range too, so all logs of a member are read. */
  readonly needsState?: boolean
}

export type MemberOptions = DataRequest & ReadOptions & Pick<LogOptions, 'window'> & { readonly mayBeMissing?: boolean }
export type LogInput = ReadLogsOptions & { readonly findings: readonly Finding[] }

/** Throws `usage` and `input.*`, and `refused.*` for a point in time that a repository cannot restore. */
export function openInput(request: LogOptions, need: 'logs'): Promise<LogInput>
export function openInput(request: TreeOptions, need: 'tree'): Promise<DataInput>
export function openInput(request: LayoutOptions, need: 'server'): Promise<DataLocation>
export async function openInput(...[request, need]: InputArguments): Promise<LogInput | DataInput | DataLocation> {
  switch (need) {
    case 'logs':
      return logInput(await withDefault(request))
    case 'tree':
      return openTree(await withDefault(request))
    case 'server':
      return openServer(await withDefault(request))
  }
}

type InputArguments = [LogOptions, 'logs'] | [TreeOptions, 'tree'] | [LayoutOptions, 'server']

async function openServer(request: LayoutOptions): Promise<DataLocation> {
  // A command that accepts --member also passes the read options, which are unused without it.
  const member = await openMember(request as MemberOptions, [request.directory])
  if (member !== undefined) return member

  const { resolveServerDirectories } = await import('./directories.ts')
  return resolveServerDirectories(request)
}

type AnyRequest = LayoutOptions & TreeLocation & { readonly logPaths?: readonly string[] }

/** Adds the files of the `fallback` server to a request that names no input. */
async function withDefault<Request extends AnyRequest>(request: Request): Promise<Request> {
  const { fallback, member, opened, live, directory, location, logPaths = [], config, logDir, repository } = request
  const selectsServer = member !== undefined || opened !== undefined || live !== undefined
  if (fallback === undefined || selectsServer) return request

  const paths = [directory, location, ...logPaths, config, logDir, repository?.repo]
  requireOnlyPaths(fallback, paths)
  if (paths.some((path) => path !== undefined)) return request
  return { ...request, ...(await fallback.files()) }
}
