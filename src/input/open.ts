/*
 * Resolves command-line arguments to snapshots and logs. A path is a file, a directory or zoo.cfg, or a backup
 * repository, and --member replaces a path. The code for directories, repositories and members is loaded on demand, so
 * reading a single file does not load it.
 */

import { resolve } from 'node:path'
import type { RepositorySource, TreeRequest } from '../backup/source.ts'
import type { LiveOptions, Selector } from '../config/inventory/target.ts'
import { findLogs, isDirectory, listLogs, versionDirectoryIn } from '../datadir/data-files.ts'
import { isRepository, rejectEmptyFile, rejectForeignFile } from '../datadir/file-kind.ts'
import { isConfigName } from '../datadir/names.ts'
import type { SelectionFlags } from '../datadir/read/log-selection.ts'
import type { ReadLogsOptions, ReadOptions } from '../datadir/read/read-logs.ts'
import type { DataInput, DataLocation } from '../datadir/resolve/input.ts'
import type { Layout, LayoutOptions } from '../datadir/resolve/layout.ts'
import { isCode, ZkopsError } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'
import { requireLocalPaths } from '../support/host-address.ts'
import type { MemberLocation } from './member/open.ts'

/** The values of --member, and of the flags that select its ensemble. */
export interface MemberSelection extends Selector {
  /** Undefined selects every member. */
  readonly ids: readonly number[] | undefined
}

interface DataRequest extends Omit<LayoutOptions, 'directory'> {
  readonly member?: MemberSelection | undefined
  /** Selects the server whose files are read if the request names no input. Without it, there is no default. */
  readonly fallback?: Selector | undefined
  /** A member that `openSides` has opened. It replaces every other input. */
  readonly opened?: MemberLocation | undefined
  /** The values of --repo and its related flags. */
  readonly repository?: Omit<RepositorySource, 'juteMaxbuffer'> | undefined
}

export interface TreeLocation extends DataRequest, Partial<TreeRequest>, Pick<DataInput, 'chroot'> {
  readonly location?: string | undefined
  /** If `logDir` is the dataDir, it need not contain logs, and no other directory is searched for them. */
  readonly mayLackLogs?: boolean
  /** Selects the ensemble whose chroot and `backup` settings apply. */
  readonly live?: LiveOptions
  /** The tree is written to that ensemble, so the chroot applies even if no flag names it. */
  readonly isForLive?: boolean
}

export type TreeOptions = TreeLocation & ReadOptions

interface LogOptions extends DataRequest, ReadLogsOptions {
  /** From a repository or a member, only the logs that overlap this range are fetched. */
  readonly window?: SelectionFlags
  /** The result depends on the logs outside the range too, so all logs of a member are read. */
  readonly needsState?: boolean
}

export type MemberOptions = DataRequest & ReadOptions & Pick<LogOptions, 'window'> & { readonly mayBeMissing?: boolean }
type LogInput = ReadLogsOptions & { readonly findings: readonly Finding[] }

const TIMELINE = /@timeline-(\d+)$/
const directories = () => import('./directories.ts')

/** Throws `usage` and `input.*`, and `refused.*` for a point in time that a repository cannot restore. */
export function openInput(request: LogOptions, need: 'logs'): Promise<LogInput>
export function openInput(request: TreeOptions, need: 'tree'): Promise<DataInput>
export function openInput(request: LayoutOptions, need: 'server'): Promise<DataLocation>
export async function openInput(given: AnyRequest, need: string): Promise<object> {
  const request = await withDefault(given)
  if (need === 'logs') return logInput(request as LogOptions)
  if (need === 'tree') {
    const input = await treeInput(await forEnsemble(request as TreeOptions))
    return withLimit(input, [input.layout])
  }
  const member = await openMember(request as MemberOptions, [request.directory])
  return member ?? (await directories()).resolveServerDirectories(request)
}

type AnyRequest = LayoutOptions & TreeLocation & { readonly logPaths?: readonly string[] }

async function withDefault(request: AnyRequest): Promise<AnyRequest> {
  const { fallback, member, opened, live, directory, location, logPaths = [], config, logDir, repository } = request
  if (fallback === undefined || (member ?? opened ?? live) !== undefined) return request
  const paths = [directory, location, ...logPaths, config, logDir, repository?.repo]
  requireLocalPaths(fallback, paths)
  if (paths.some((path) => path !== undefined)) return request
  return { ...request, ...(await (await import('./default.ts')).defaultFiles(fallback)) }
}

async function forEnsemble(request: TreeOptions): Promise<TreeOptions> {
  const { live, location = '', repository } = request
  if (live === undefined) return request
  const repo = repository?.repo ?? (location && isRepositoryPath(location) ? location.replace(TIMELINE, '') : undefined)
  return (await import('./ensemble.ts')).withEnsemble(request, live, repo)
}

async function withLimit<T extends DataInput | LogInput>(
  input: T,
  layouts: readonly (Layout | undefined)[],
): Promise<T> {
  const servers = layouts.flatMap((layout) => ((layout?.jvm ?? layout?.config.value) ? { layout } : []))
  if (servers.length === 0) return input
  return (await import('../datadir/resolve/record-limit.ts')).withServerLimit(input, ...servers)
}

/** Returns undefined without --member. Throws `usage` if the request names another input too. */
export async function openMember(
  { member, opened, config, logDir, repository, ...options }: MemberOptions,
  paths: readonly (string | undefined)[],
  mayEvict = false,
): Promise<MemberLocation | undefined> {
  if (member === undefined) return opened
  const other = [...paths, config, logDir, ...Object.values(repository ?? {})].find((one) => one !== undefined)
  if (other !== undefined) throw new ZkopsError('usage', `cannot read both --member and "${other}": pass one of them`)
  return (await (await import('./member/open.ts')).openMembers(member, { ...options, mayEvict }))[0]
}

async function logInput(request: LogOptions): Promise<LogInput> {
  const { logPaths: paths, config, logDir, window = {}, juteMaxbuffer, signal, progress } = request
  const input = { juteMaxbuffer, signal, progress, findings: [] }
  const member = await openMember({ ...request, window: request.needsState ? {} : window }, paths, true)
  if (member !== undefined) {
    const { logs, snapshots, findings } = member
    const hasSnapshots = logs !== snapshots && (await listLogs(snapshots)).snapshots.length > 0
    return withLimit({ ...input, findings, logPaths: hasSnapshots ? [logs, snapshots] : [logs] }, [member.layout])
  }
  const source = repositorySource(paths, request)
  if (source !== undefined) {
    const { location, ...fetched } = await (await import('../backup/source.ts')).fetchLogs(source, window, request)
    return { ...input, ...fetched, logPaths: [location] }
  }
  if (paths.length === 0 && config === undefined) {
    if (logDir !== undefined) return { ...input, logPaths: [logDir] }
    throw new ZkopsError('usage', 'no transaction logs specified', {
      missing: 'files',
      hint: 'Pass log files, a directory, - for standard input, or a zoo.cfg with --config.',
    })
  }
  const servers: LayoutOptions[] = paths.map((directory) => ({ directory }))
  if (config !== undefined) {
    if (paths.length === 1 && (await (await directories()).isCopyOf(paths[0]!, config))) {
      servers[0] = { ...servers[0], config }
    } else {
      servers.push({ config })
    }
  }
  if (logDir !== undefined && servers.length > 1) {
    throw new ZkopsError('usage', '--log-dir can be used with only one data directory')
  }
  // The dataDir and dataLogDir of one server resolve to the same two directories, which must be read only once.
  const uniquePaths = new Map<unknown, string>()
  const layouts: (Layout | undefined)[] = []
  for (const server of servers) {
    const found = await logsOf({ ...server, logDir })
    layouts.push(found.layout)
    for (const location of found.paths) {
      const key =
        location !== '-' && (await isDirectory(location))
          ? resolve(await versionDirectoryIn(location))
          : uniquePaths.size
      if (!uniquePaths.has(key)) uniquePaths.set(key, location)
    }
  }
  return withLimit({ ...input, logPaths: [...uniquePaths.values()] }, layouts)
}

/** The snapshots are included because they show which gaps are harmless. */
async function logsOf(server: LayoutOptions): Promise<{ paths: readonly string[]; layout?: Layout }> {
  const { directory: path, config, logDir } = server
  let explicitLogDir: string | undefined
  if (path !== undefined && (config ?? logDir) === undefined && !isConfigName(path)) {
    if (await isFile(path)) {
      rejectEmptyFile(path)
      return { paths: [path] }
    }
    const { logs, snapshots } = await listLogs(await versionDirectoryIn(path))
    if (logs.length > 0 && snapshots.length > 0) {
      const { checkForOtherLogs } = await directories()
      checkForOtherLogs(path)
      return { paths: [path] }
    }
    if (logs.length > 0) explicitLogDir = path
  }
  return (await directories()).logDirectories(server, explicitLogDir)
}

async function treeInput(request: TreeOptions): Promise<DataInput> {
  const { location: path, config, at, chroot, juteMaxbuffer, signal, progress } = request
  const input = { at, chroot, replayed: (at ?? request.logDir) !== undefined, juteMaxbuffer, signal, progress }
  const member = await openMember(request, [path])
  if (member !== undefined) {
    const { directory: location, snapshots, logs, layout } = member
    const logDir = logs === snapshots ? undefined : layout.dataLogDir.value
    return { ...input, kind: 'directory', location, logDir, layout, logs: await directoryIfHasLogs(logDir ?? location) }
  }
  const source = repositorySource(path === undefined ? [] : [path], request)
  if (source !== undefined) {
    const fetched = await (await import('../backup/source.ts')).fetchTree(source, { ...request, at }, request)
    const logs = await directoryIfHasLogs(fetched.location)
    return { ...input, ...fetched, kind: 'repository', logs, at: undefined, replayed: true }
  }
  if ((path ?? config) === undefined) {
    throw new ZkopsError('usage', 'missing input: pass a snapshot, a data directory, or a zoo.cfg with --config', {
      missing: 'files',
    })
  }
  const file = path !== undefined && !isConfigName(path) && (await isFile(path)) ? path : undefined
  const found: Pick<DataInput, 'location' | 'logDir'> =
    file !== undefined && config === undefined
      ? { location: file }
      : (await directories()).treeDirectories({ ...request, directory: file === undefined ? path : undefined })
  const logDir = file === undefined ? found.logDir : (request.logDir ?? found.logDir)
  // An explicitly passed log directory must have logs. The snapshot directory or a configured one may have none.
  const required = logDir === undefined && request.mayLackLogs ? undefined : request.logDir
  const logs =
    required === undefined ? await directoryIfHasLogs(logDir ?? (file ? undefined : found.location)) : [required]
  if (file !== undefined) return { ...input, kind: 'file', location: file, logDir, logs }
  return { ...input, ...found, kind: 'directory', logs }
}

/** Errors other than a lack of logs are left to the reader, because some commands read only the snapshots. */
async function directoryIfHasLogs(directory: string | undefined): Promise<readonly string[]> {
  if (directory === undefined) return []
  return isCode(await findLogs([directory]).catch((error) => error), 'input.no-logs') ? [] : [directory]
}

async function isFile(path: string): Promise<boolean> {
  const explain = async (error: unknown): Promise<never> =>
    Promise.reject(await (await import('./missing-file.ts')).withNearestFiles(error, path))
  if (path !== '-' && (await isDirectory(path).catch(explain))) return false
  rejectForeignFile(path)
  return true
}

/** Whether a path has the form s3://BUCKET, REPO or REPO@timeline-N. */
export function isRepositoryPath(path: string): boolean {
  return path.startsWith('s3://') || isRepository(path.replace(TIMELINE, ''))
}

/** Returns undefined if the input is not a repository. Throws `usage` if a repository is combined with files. */
export function repositorySource(
  paths: readonly string[],
  { repository = {}, config, logDir, juteMaxbuffer }: DataRequest & { readonly juteMaxbuffer: number },
): RepositorySource | undefined {
  const path = repository.repo === undefined ? paths.find(isRepositoryPath) : undefined
  const repo = repository.repo ?? path?.replace(TIMELINE, '')
  if (repo === undefined) {
    const flags = { 's3-endpoint': repository.endpoint, identity: repository.identity, timeline: repository.timeline }
    const [stray] = Object.entries(flags).find(([, value]) => value !== undefined) ?? []
    if (stray !== undefined) throw new ZkopsError('usage', `--${stray} requires --repo`)
    return undefined
  }
  const other = [...paths, config, logDir].find((one) => one !== undefined && one !== path)
  if (other !== undefined) {
    throw new ZkopsError('usage', `cannot read both ${path ?? '--repo'} and "${other}": pass one of them`)
  }
  const suffix = TIMELINE.exec(path ?? '')?.[1]
  const timeline = repository.timeline ?? (suffix ? Number(suffix) : undefined)
  const usesFlags = path === undefined || repository.timeline !== undefined
  return { ...repository, repo, juteMaxbuffer, timeline, path: usesFlags ? undefined : repo }
}
