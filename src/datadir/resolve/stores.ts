/* Finds directories that may be a dataDir or a dataLogDir. No snapshot or log is opened. */

import { type Dirent, existsSync, readdirSync, realpathSync, type Stats, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { attempt, fileError, isCode, systemErrorCode, withFileErrors, ZkopsError } from '../../support/errors.ts'
import { statOf } from '../../support/file-status.ts'
import { isRepository } from '../file-kind.ts'
import { zxidFromName } from '../names.ts'

/** A directory, summarised by the ZooKeeper files in it. */
export interface Store {
  /** The path that would be configured as dataDir or dataLogDir. */
  readonly root: string
  /** The version-2 directory, or the root if there is none. */
  readonly path: string
  readonly isVersioned: boolean
  /** The entries of `path`. */
  readonly names: readonly string[]
  /** The zxids in the names of the snapshots. */
  readonly snapshots: readonly bigint[]
  /** The zxids in the names of the logs. */
  readonly logs: readonly bigint[]
  readonly hasEpochs: boolean
  readonly hasMyid: boolean
  /** Set if `path` exists but cannot be read, so that its content is unknown. */
  readonly error: ZkopsError | undefined
}

export interface Search {
  readonly stores: readonly Store[]
  /** False if the search stopped at its directory limit. */
  readonly isComplete: boolean
}

export const VERSION_DIR = 'version-2'
const MAX_DEPTH = 10
const MAX_ANCESTORS = 255
const MAX_DIRECTORIES = 20_000
export const SKIPPED_DIRECTORY = /^(zkops-undo|lost\+found|node_modules|__MACOSX|\..*)$/
const VIRTUAL_FILE_SYSTEMS: ReadonlySet<string> = new Set(['/proc', '/sys', '/dev'])

/** Accepts a directory or its version-2. `names` is empty for a missing or unreadable directory. */
export function storeAt(directory: string): Store {
  const versionPath = join(directory, VERSION_DIR)
  const containsVersionDir = existsSync(versionPath)
  const isVersionDir = !containsVersionDir && basename(resolve(directory)) === VERSION_DIR
  const root = isVersionDir ? join(directory, '..') : directory
  const path = containsVersionDir ? versionPath : directory
  const { entries, error } = listEntries(path)
  const names = entries.map(({ name }) => name)
  const zxids = (kind: 'log' | 'snapshot'): bigint[] => names.flatMap((name) => zxidFromName(name, kind) ?? [])
  return {
    root,
    path,
    isVersioned: containsVersionDir || isVersionDir,
    names,
    snapshots: zxids('snapshot'),
    logs: zxids('log'),
    hasEpochs: names.includes('currentEpoch') || names.includes('acceptedEpoch'),
    hasMyid: existsSync(join(root, 'myid')),
    error,
  }
}

export function hasData({ snapshots, logs, hasEpochs }: Store): boolean {
  return snapshots.length > 0 || logs.length > 0 || hasEpochs
}

/**
 * Whether the directory has exactly one snapshot and no logs, as a restore or recovery leaves it. A server that has run
 * keeps its older snapshots, and snapshot.0 is what a new server writes.
 */
export function looksRestored({ snapshots, logs }: Store): boolean {
  return logs.length === 0 && snapshots.length === 1 && snapshots[0] !== 0n
}

/** Searches breadth-first. Symbolic links are not followed: in a mounted volume they point into this machine. */
export function storesBelow(directory: string): Search {
  const stores: Store[] = []
  let directoriesAtDepth: readonly string[] = [directory]
  for (let depth = 0; depth < MAX_DEPTH; depth++) {
    directoriesAtDepth = directoriesAtDepth.flatMap((parent) => subdirectories(parent))
    if (stores.length + directoriesAtDepth.length > MAX_DIRECTORIES) return { stores, isComplete: false }
    stores.push(...directoriesAtDepth.map(storeAt))
  }
  return { stores, isComplete: true }
}

interface SubdirectoryOptions {
  readonly followLinks?: boolean
  readonly isWanted?: (path: string) => boolean
}

/** Lists subdirectories other than version-2, hidden directories, undo bundles and backup repositories. */
export function subdirectories(
  parent: string,
  { followLinks = false, isWanted = () => true }: SubdirectoryOptions = {},
): readonly string[] {
  return listEntries(parent)
    .entries.filter(({ name }) => name !== VERSION_DIR && !SKIPPED_DIRECTORY.test(name))
    .filter((entry) => entry.isDirectory() || (followLinks && entry.isSymbolicLink()))
    .map(({ name }) => join(parent, name))
    .filter((path) => isWanted(path) && !VIRTUAL_FILE_SYSTEMS.has(resolve(path)) && !isRepository(path))
    .sort()
}

/** Lists the directory itself and up to `count` of its ancestors as absolute paths, nearest first. */
export function ancestors(directory: string, count: number): readonly string[] {
  let path = resolve(directory)
  const paths = [path]
  while (paths.length <= count && dirname(path) !== path) {
    path = dirname(path)
    paths.push(path)
  }
  return paths
}

export function isSamePath(a: string, b: string): boolean {
  return canonical(a) === canonical(b)
}

/** Resolves symbolic links. If that fails, the path is only made absolute. */
export function canonical(path: string): string {
  return attempt(() => realpathSync.native(path)) ?? resolve(path)
}

/** A missing directory counts as empty. Only one that cannot be read has an `error`. */
function listEntries(directory: string): { readonly entries: readonly Dirent[]; readonly error?: ZkopsError } {
  try {
    // Appending the dot also checks the permission to enter the directory.
    return { entries: readdirSync(`${directory}/.`, { withFileTypes: true }) }
  } catch (cause) {
    const error = fileError(cause, directory)
    if (!isCode(error, 'input.unreadable')) return { entries: [] }
    if (systemErrorCode(cause) !== 'EACCES') return { entries: [], error }
    // If the directory itself is hidden, the nearest visible ancestor is the one that denies access.
    const blockingDirectory =
      statOf(directory) === undefined ? ancestors(directory, MAX_ANCESTORS).find(statOf)! : directory
    const hint = `Run the command as the owner of the directory (uid ${statOf(blockingDirectory)?.uid}), or as root.`
    const message = `${blockingDirectory} cannot be opened: permission denied`
    return { entries: [], error: new ZkopsError('input.unreadable', message, { file: blockingDirectory, hint }) }
  }
}

/** Throws `input.unreadable` for a directory whose content is unknown. */
export function requireReadable(directory: string): void {
  const { error } = storeAt(directory)
  if (error !== undefined) throw error
}

/** Throws `input.missing` and `input.unreadable`. */
export function statOrThrow(path: string): Stats {
  return withFileErrors(path, () => statSync(path))
}

export { statOf }

/** Marks the output of `backup restore`, which needs no transaction logs until a server has run on it. */
export const MARKER_NAME = 'zkops-restore.json'
