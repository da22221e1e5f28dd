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
  const { defaultFiles } = await import('./default.ts')
  return { ...request, ...(await defaultFiles(fallback)) }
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
  const other = [...paths, config, logDir, ...Object.values(repository ?? {})].find((input) => input !== undefined)
  if (other !== undefined) throw new ZkopsError('usage', `cannot read both --member and "${other}": pass one of them`)
  const { openMembers } = await import('./member/open.ts')
  const [location] = await openMembers(member, { ...options, mayEvict })
  return location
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
    const { fetchLogs } = await import('../backup/source.ts')
    const { location, ...fetched } = await fetchLogs(source, window, request)
    return { ...input, ...fetched, logPaths: [location] }
  }

  if (paths.length === 0 && config === undefined) {
    if (logDir !== undefined) return { ...input, logPaths: [logDir] }
    throw new ZkopsError('usage', 'no transaction logs specified', {
      missing: 'files',
      hint: 'Pass log files, a directory, - for standard input, or a zoo.cfg with --config.',
    })
  }

  const servers = await serversOf(paths, config)
  if (logDir !== undefined && servers.length > 1) {
    throw new ZkopsError('usage', '--log-dir can be used with only one data directory')
  }
  const { logPaths, layouts } = await distinctLogPaths(servers, logDir)
  return withLimit({ ...input, logPaths }, layouts)
}

/** `config` names one more server, unless the only path is a copy of its data directory. */
async function serversOf(paths: readonly string[], config: string | undefined): Promise<readonly LayoutOptions[]> {
  const servers: LayoutOptions[] = paths.map((directory) => ({ directory }))
  if (config === undefined) return servers
  if (paths.length === 1) {
    const { isCopyOf } = await directories()
    if (await isCopyOf(paths[0]!, config)) return [{ ...servers[0], config }]
  }
  return [...servers, { config }]
}

/** The dataDir and dataLogDir of one server resolve to the same two directories, which must be read only once. */
async function distinctLogPaths(
  servers: readonly LayoutOptions[],
  logDir: string | undefined,
): Promise<{ logPaths: readonly string[]; layouts: readonly (Layout | undefined)[] }> {
  const seenDirectories = new Set<string>()
  const logPaths: string[] = []
  const layouts: (Layout | undefined)[] = []
  for (const server of servers) {
    const found = await logsOf({ ...server, logDir })
    layouts.push(found.layout)
    for (const location of found.paths) {
      if (location !== '-' && (await isDirectory(location))) {
        const directory = resolve(await versionDirectoryIn(location))
        if (seenDirectories.has(directory)) continue
        seenDirectories.add(directory)
      }
      logPaths.push(location)
    }
  }
  return { logPaths, layouts }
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
    const { fetchTree } = await import('../backup/source.ts')
    const fetched = await fetchTree(source, { ...request, at }, request)
    const logs = await directoryIfHasLogs(fetched.location)
    return { ...input, ...fetched, kind: 'repository', logs, at: undefined, replayed: true }
  }

  if ((path ?? config) === undefined) {
    throw new ZkopsError('usage', 'missing input: pass a snapshot, a data directory, or a zoo.cfg with --config', {
      missing: 'files',
    })
  }
  if (path !== undefined && !isConfigName(path) && (await isFile(path))) {
    const logDir = await logDirOfSnapshot(request)
    return { ...input, kind: 'file', location: path, logDir, logs: await logsToReplay(request, { logDir }) }
  }

  const found = (await directories()).treeDirectories({ ...request, directory: path })
  return { ...input, ...found, kind: 'directory', logs: await logsToReplay(request, found) }
}

/** A single snapshot file has logs only if --log-dir or --config names them. */
async function logDirOfSnapshot(request: TreeOptions): Promise<string | undefined> {
  if (request.config === undefined) return request.logDir
  const configured = (await directories()).treeDirectories({ ...request, directory: undefined })
  return request.logDir ?? configured.logDir
}

/** An explicitly passed log directory must have logs. The snapshot directory or a configured one may have none. */
async function logsToReplay(
  request: TreeOptions,
  { logDir, location }: Partial<Pick<DataInput, 'logDir' | 'location'>>,
): Promise<readonly string[]> {
  const areLogsOptional = logDir === undefined && request.mayLackLogs
  if (request.logDir !== undefined && !areLogsOptional) return [request.logDir]
  return directoryIfHasLogs(logDir ?? location)
}

/** Errors other than a lack of logs are left to the reader, because some commands read only the snapshots. */
async function directoryIfHasLogs(directory: string | undefined): Promise<readonly string[]> {
  if (directory === undefined) return []
  return isCode(await findLogs([directory]).catch((error) => error), 'input.no-logs') ? [] : [directory]
}

async function isFile(path: string): Promise<boolean> {
  const explain = async (error: unknown): Promise<never> => {
    const { withNearestFiles } = await import('./missing-file.ts')
    throw await withNearestFiles(error, path)
  }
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
  const other = [...paths, config, logDir].find((input) => input !== undefined && input !== path)
  if (other !== undefined) {
    throw new ZkopsError('usage', `cannot read both ${path ?? '--repo'} and "${other}": pass one of them`)
  }
  const suffix = TIMELINE.exec(path ?? '')?.[1]
  const timeline = repository.timeline ?? (suffix ? Number(suffix) : undefined)
  const usesFlags = path === undefined || repository.timeline !== undefined
  return { ...repository, repo, juteMaxbuffer, timeline, path: usesFlags ? undefined : repo }
}
