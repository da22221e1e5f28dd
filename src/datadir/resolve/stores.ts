/* Finds directories that may be a dataDir or a dataLogDir. No snapshot or log is opened. */

import { type Dirent, existsSync, readdirSync, readFileSync, realpathSync, type Stats, statSync } from 'node:fs'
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
  readonly snapshots: readonly bigint[]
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
const MAX_DIRECTORIES = 20_000
export const SKIPPED_DIRECTORY = /^(zkops-undo|lost\+found|node_modules|__MACOSX|\..*)$/
const VIRTUAL_FILE_SYSTEMS: ReadonlySet<string> = new Set(['/proc', '/sys', '/dev'])

/** Accepts a directory or its version-2. `names` is empty for a missing or unreadable directory. */
export function storeAt(directory: string): Store {
  const inside = join(directory, VERSION_DIR)
  const isParent = existsSync(inside)
  const isVersionDir = !isParent && basename(resolve(directory)) === VERSION_DIR
  const root = isVersionDir ? join(directory, '..') : directory
  const path = isParent ? inside : directory
  const { entries, error } = list(path)
  const names = entries.map(({ name }) => name)
  const zxids = (kind: 'log' | 'snapshot'): bigint[] => names.flatMap((name) => zxidFromName(name, kind) ?? [])
  return {
    root,
    path,
    isVersioned: isParent || isVersionDir,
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

/** A restore or recovery writes one snapshot and no logs. A server that has run keeps its older snapshots. */
export function looksRestored({ snapshots, logs }: Store): boolean {
  return logs.length === 0 && snapshots.length === 1 && snapshots[0] !== 0n
}

/** Searches breadth-first. Symbolic links are not followed: in a mounted volume they point into this machine. */
export function storesBelow(directory: string): Search {
  const stores: Store[] = []
  let level: readonly string[] = [directory]
  for (let depth = 0; depth < MAX_DEPTH; depth++) {
    level = level.flatMap((parent) => subdirectories(parent, false))
    if (stores.length + level.length > MAX_DIRECTORIES) return { stores, isComplete: false }
    stores.push(...level.map(storeAt))
  }
  return { stores, isComplete: true }
}

/** Lists subdirectories other than version-2, hidden directories, undo bundles and backup repositories. */
export function subdirectories(
  parent: string,
  followLinks: boolean,
  isWanted: (path: string) => boolean = () => true,
): readonly string[] {
  return list(parent)
    .entries.filter(({ name }) => name !== VERSION_DIR && !SKIPPED_DIRECTORY.test(name))
    .filter((entry) => entry.isDirectory() || (followLinks && entry.isSymbolicLink()))
    .map(({ name }) => join(parent, name))
    .filter((path) => isWanted(path) && !VIRTUAL_FILE_SYSTEMS.has(resolve(path)) && !isRepository(path))
    .sort()
}

/** Lists the directory itself and up to `count` of its ancestors as absolute paths, nearest first. */
export function ancestors(directory: string, count: number): readonly string[] {
  const found = [resolve(directory)]
  while (found.length <= count && dirname(found.at(-1)!) !== found.at(-1)) found.push(dirname(found.at(-1)!))
  return found
}

export function isSamePath(a: string, b: string): boolean {
  return canonical(a) === canonical(b)
}

export function canonical(path: string): string {
  return attempt(() => realpathSync.native(path)) ?? resolve(path)
}

function list(directory: string): { readonly entries: readonly Dirent[]; readonly error?: ZkopsError } {
  try {
    // Appending the dot also checks the permission to enter the directory.
    return { entries: readdirSync(`${directory}/.`, { withFileTypes: true }) }
  } catch (cause) {
    const error = fileError(cause, directory)
    if (!isCode(error, 'input.unreadable')) return { entries: [] }
    if (systemErrorCode(cause) !== 'EACCES') return { entries: [], error }
    const file = statOf(directory) === undefined ? ancestors(directory, 255).find(statOf)! : directory
    const hint = `Run the command as the owner of the directory (uid ${statOf(file)?.uid}), or as root.`
    const message = `${file} cannot be opened: permission denied`
    return { entries: [], error: new ZkopsError('input.unreadable', message, { file, hint }) }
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
/** The maximum delay between writing the marker and writing the snapshot, in a restore or a copy of one. */
const WRITE_MS = 1000

/** `log` is a possible dataLogDir, which may show that a server has run. */
export function isUnusedRestore(data: Store, log?: Store): boolean {
  const [zxid, ...others] = data.snapshots
  if (zxid === undefined || others.length > 0 || data.logs.length > 0) return false
  const file = join(data.root, MARKER_NAME)
  const marker = jsonIn(file) as { zxid?: unknown; acceptedEpoch?: unknown } | undefined
  if (marker?.zxid !== `0x${zxid.toString(16)}`) return false
  // A member accepts a new epoch before it logs anything.
  if (data.hasEpochs) return jsonIn(join(data.path, 'acceptedEpoch')) === marker.acceptedEpoch
  // A standalone server writes the snapshot again when it starts, and begins its first log after that zxid.
  const restoredMs = statOf(file)?.mtimeMs ?? 0
  if (modifiedMs(data, 'snapshot', zxid) > restoredMs + WRITE_MS) return false
  const hasLoggedSince = log?.logs.every((first) => first > zxid) && modifiedMs(log, 'log', zxid + 1n) >= restoredMs
  return !hasLoggedSince
}

function modifiedMs({ path, names }: Store, kind: 'log' | 'snapshot', zxid: bigint): number {
  const name = names.find((entry) => zxidFromName(entry, kind) === zxid)
  return (name === undefined ? undefined : statOf(join(path, name))?.mtimeMs) ?? -Infinity
}

/** Undefined for a file that is missing or damaged. */
function jsonIn(file: string): unknown {
  return statOf(file)?.isFile() ? attempt(() => JSON.parse(readFileSync(file, 'utf8'))) : undefined
}
