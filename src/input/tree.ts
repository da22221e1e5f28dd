/* The part of `openInput` that finds the snapshot and the logs from which a tree is loaded. */

import { findLogs } from '../datadir/data-files.ts'
import { isConfigName } from '../datadir/names.ts'
import type { DataInput } from '../datadir/resolve/input.ts'
import { isCode, ZkopsError } from '../support/errors.ts'
import { isFileOrStdin, openMember, withRecordLimit } from './common-steps.ts'
import type { TreeOptions } from './open.ts'
import { repositoryAt, repositorySource } from './repository.ts'

export async function openTree(request: TreeOptions): Promise<DataInput> {
  const input = await locateTree(await applyEnsembleSettings(request))
  return withRecordLimit(input, [input.layout])
}

/** Applies the chroot and the `backup` settings of the ensemble that the request selects, if any. */
async function applyEnsembleSettings(request: TreeOptions): Promise<TreeOptions> {
  const { live, location, repository } = request
  if (live === undefined) return request

  const repo = repository?.repo ?? repositoryAt(location)
  const { withEnsemble } = await import('./ensemble.ts')
  return withEnsemble(request, live, repo)
}

/** Tries the sources in order: a member, a backup repository, a single snapshot file, and a data directory. */
async function locateTree(request: TreeOptions): Promise<DataInput> {
  const { location: path, config, at, chroot, juteMaxbuffer, signal, progress } = request
  const replayed = at !== undefined || request.logDir !== undefined
  const commonFields = { at, chroot, replayed, juteMaxbuffer, signal, progress }

  const member = await openMember(request, [path])
  if (member !== undefined) {
    const { directory: location, snapshots, logs, layout } = member
    const logDir = logs === snapshots ? undefined : layout.dataLogDir.value
    return {
      ...commonFields,
      kind: 'directory',
      location,
      logDir,
      layout,
      logs: await directoryIfHasLogs(logDir ?? location),
    }
  }

  const source = repositorySource(path === undefined ? [] : [path], request)
  if (source !== undefined) {
    const { fetchTree } = await import('../backup/source.ts')
    const fetched = await fetchTree(source, { ...request, at }, request)
    const logs = await directoryIfHasLogs(fetched.location)
    return { ...commonFields, ...fetched, kind: 'repository', logs, at: undefined, replayed: true }
  }

  if (path === undefined && config === undefined) {
    throw new ZkopsError('usage', 'missing input: pass a snapshot, a data directory, or a zoo.cfg with --config', {
      missing: 'files',
    })
  }
  if (path !== undefined && !isConfigName(path) && (await isFileOrStdin(path))) {
    const logDir = await logDirOfSnapshot(request)
    return { ...commonFields, kind: 'file', location: path, logDir, logs: await logsToReplay(request, { logDir }) }
  }

  const { treeDirectories } = await import('./reader-directories.ts')
  const directories = treeDirectories({ ...request, directory: path })
  return { ...commonFields, ...directories, kind: 'directory', logs: await logsToReplay(request, directories) }
}

/** A single snapshot file has logs only if --log-dir or --config names them. */
async function logDirOfSnapshot(request: TreeOptions): Promise<string | undefined> {
  if (request.config === undefined) return request.logDir
  const { treeDirectories } = await import('./reader-directories.ts')
  const configuredDirectories = treeDirectories({ ...request, directory: undefined })
  return request.logDir ?? configuredDirectories.logDir
}

/**
 * Returns the directory whose logs are replayed, or an empty list. An explicit --log-dir is returned unchecked, so that
 * reading fails if it has no logs, unless the request makes logs optional. Any other directory may have none.
 */
async function logsToReplay(
  request: TreeOptions,
  { logDir, location }: Partial<Pick<DataInput, 'logDir' | 'location'>>,
): Promise<readonly string[]> {
  const areLogsOptional = logDir === undefined && request.mayLackLogs
  if (request.logDir !== undefined && !areLogsOptional) return [request.logDir]
  return directoryIfHasLogs(logDir ?? location)
}

/**
 * Returns a list with the directory, or an empty one if it has no logs. Errors other than a lack of logs are left to
 * the reader, because some commands read only the snapshots.
 */
async function directoryIfHasLogs(directory: string | undefined): Promise<readonly string[]> {
  if (directory === undefined) return []
  try {
    await findLogs([directory])
  } catch (error) {
    if (isCode(error, 'input.no-logs')) return []
  }
  return [directory]
}
