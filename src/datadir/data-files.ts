/* Finds the transaction logs and snapshots at the given paths. */

import { type Dirent, statSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { LONG_BYTES } from '../formats/jute/sizes.ts'
import { LOG_HEADER_BYTES, LOG_MAGIC, readLogHeader } from '../formats/txnlog/header.ts'
import { FIELD } from '../formats/txnlog/ops.ts'
import { openSource } from '../io/byte-source.ts'
import type { Compression } from '../io/decompress.ts'
import { readFully } from '../io/pieces.ts'
import { ascending } from '../support/bigint.ts'
import { fileError, systemErrorCode, throwFileError, ZkopsError } from '../support/errors.ts'
import { quoted } from '../support/shell-words.ts'
import { rejectForeignFile } from './file-kind.ts'
import { isMemberFile, isStrayName, nameParts, strayKind, zxidFromName } from './names.ts'

/** One transaction log to read. */
export interface LogFile {
  /** As given on the command line, joined with the entry's name; `-` is standard input. */
  readonly file: string
  /** The zxid in the file name; undefined if the name is not that of a log. */
  readonly nameZxid: bigint | undefined
  /** `copy` for a name such as log.5.bak, which 3.6 and later read; `compressed` if they would not decompress it. */
  readonly stray: false | 'copy' | 'compressed'
}

export interface FoundLogs {
  /** Sorted by the zxid in the name, or else of the first record. Files with neither come first, as given. */
  readonly logs: readonly LogFile[]
  /** The zxids of the snapshots at the same paths. */
  readonly snapshots: readonly bigint[]
  readonly logNamedDirectories: readonly string[]
}

/**
 * Finds the logs at the given paths: files of any name, directories of logs (a `version-2`, backups), data directories
 * (their `version-2` is read), or `-`. A directory with only snapshots is accepted alongside others. So are a server's
 * other files, which `version-2/*` matches. Throws `input.missing`, `input.unreadable` or `input.no-logs`.
 */
export async function findLogs(inputPaths: readonly string[]): Promise<FoundLogs> {
  const logs: LogFile[] = []
  const snapshots: bigint[] = []
  const logNamedDirectories: string[] = []
  for (const path of inputPaths) {
    if (path === '-' || !(await isDirectory(path))) {
      const snapshot = zxidFromName(basename(path), 'snapshot')
      if (snapshot !== undefined) snapshots.push(snapshot)
      else if (!isMemberFile(path)) logs.push(logFile(path))
      continue
    }
    const listing = await listLogs(await versionDirectoryIn(path))
    // With a separate dataLogDir, the user may pass both directories, so snapshots alone are not an error.
    if (!hasLogEntries(listing) && listing.snapshots.length === 0) throw noLogs(path)
    logs.push(...listing.logs)
    snapshots.push(...listing.snapshots)
    logNamedDirectories.push(...listing.logNamedDirectories)
  }
  if (inputPaths.length > 0 && !hasLogEntries({ logs, logNamedDirectories })) throw noLogs(inputPaths[0]!)

  return { logs: sortedByZxid(logs, await firstZxidsOfUnnamed(logs)), snapshots, logNamedDirectories }
}

/** A directory with the name of a log counts, so that the caller can report it. */
export function hasLogEntries({ logs, logNamedDirectories }: Omit<FoundLogs, 'snapshots'>): boolean {
  return logs.length > 0 || logNamedDirectories.length > 0
}

/** Sorts before every zxid that a server assigns. */
const UNKNOWN_ZXID = -1n

/** A log without a zxid in its name is ordered by its first record. A single log needs no order, so it is not read. */
async function firstZxidsOfUnnamed(logs: readonly LogFile[]): Promise<ReadonlyMap<LogFile, bigint>> {
  const firstZxids = new Map<LogFile, bigint>()
  if (logs.length <= 1) return firstZxids
  for (const log of logs) {
    if (log.nameZxid === undefined) firstZxids.set(log, (await firstZxidIn(log.file)) ?? UNKNOWN_ZXID)
  }
  return firstZxids
}

function noLogs(path: string): ZkopsError {
  if (zxidFromName(basename(path), 'snapshot') !== undefined) {
    return new ZkopsError('input.no-logs', `${path} is a snapshot, not a transaction log`, {
      file: path,
      hint: `To print its contents, run: zkops snapshot dump ${quoted(path)}`,
    })
  }
  return new ZkopsError('input.no-logs', `${path} contains no transaction logs (log.<zxid>)`, {
    file: path,
    hint: 'Pass a transaction log, a directory of logs or a data directory, or the zoo.cfg with --config.',
  })
}

/** Lists the logs and snapshots in one directory, which may have none. Throws `input.*` if it cannot be read. */
export async function listLogs(directory: string): Promise<FoundLogs> {
  const entries = await readEntries(directory)
  const logEntries = entries.filter(({ name }) => zxidFromName(name, 'log') !== undefined)
  const pathOf = ({ name }: Dirent): string => join(directory, name)
  const logPaths = logEntries.filter((entry) => !entry.isDirectory()).map(pathOf)
  return {
    logs: sortedByZxid(logPaths.map(logFile)),
    snapshots: entries.map(({ name }) => zxidFromName(name, 'snapshot')).filter((zxid) => zxid !== undefined),
    logNamedDirectories: logEntries.filter((entry) => entry.isDirectory()).map(pathOf),
  }
}

function sortedByZxid(
  logs: readonly LogFile[],
  firstZxids: ReadonlyMap<LogFile, bigint> = new Map(),
): readonly LogFile[] {
  const zxidOf = (log: LogFile) => log.nameZxid ?? firstZxids.get(log) ?? UNKNOWN_ZXID
  // The sort is stable, so logs with equal zxids keep their order.
  return [...logs].sort((a, b) => ascending(zxidOf(a), zxidOf(b)))
}

/** Reads only regular files, which can be read again. Returns undefined if the first record is unreadable. */
async function firstZxidIn(file: string): Promise<bigint | undefined> {
  const stats = file === '-' ? undefined : await stat(file).catch(() => undefined)
  if (!stats?.isFile()) return undefined
  const head = Buffer.alloc(LOG_HEADER_BYTES + FIELD.zxid + LONG_BYTES)
  await using source = await openSource(file).catch(() => undefined)
  if (source === undefined) return undefined
  // An error is reported when the log is read.
  const filled = await readFully(source.read, head).catch(() => 0)
  const isLog = filled === head.length && readLogHeader(head).magic === LOG_MAGIC
  return isLog ? head.readBigInt64BE(LOG_HEADER_BYTES + FIELD.zxid) : undefined
}

export function logFile(file: string): LogFile {
  const name = basename(file)
  return { file, nameZxid: zxidFromName(name, 'log'), stray: strayKind(name, basename(dirname(resolve(file)))) }
}

export async function isDirectory(path: string): Promise<boolean> {
  return (await stat(path).catch(throwFileError(path))).isDirectory()
}

/** Returns the version-2 of a data directory, or the directory itself if it has none. */
export async function versionDirectoryIn(path: string): Promise<string> {
  const versionDirectory = join(path, 'version-2')
  try {
    return (await stat(versionDirectory)).isDirectory() ? versionDirectory : path
  } catch (error) {
    if (systemErrorCode(error) === 'EACCES') throw fileError(error, path)
    return path
  }
}

/** The directory that contains `version-2`, and files such as myid. */
export function rootOf(directory: string): string {
  return basename(resolve(directory)) === 'version-2' ? dirname(resolve(directory)) : directory
}

/** Sorted by name, so that logs of equal zxid keep a stable order. */
export async function readEntries(directory: string): Promise<Dirent[]> {
  const entries = await readdir(directory, { withFileTypes: true }).catch(throwFileError(directory))
  return entries.sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** One snapshot to read. */
export interface SnapshotFile {
  /** As given on the command line, joined with the entry's name; `-` is standard input. */
  readonly file: string
  /** The zxid in the file name; null for any other name, which no server reads. */
  readonly nameZxid: bigint | null
  /** The compression that a server infers from the extension; null if the name is not that of a snapshot. */
  readonly namedForm: Compression | null
  /** A copy such as snapshot.5.bak, which servers from 3.6 on read. */
  readonly stray: boolean
}

/** A snapshot whose name has a zxid. */
export type NamedSnapshot = SnapshotFile & { readonly nameZxid: bigint }

/**
 * Finds the snapshots at a path, newest first, as a server tries them. The path is a single file of any name, `-`, or a
 * directory: a `version-2`, backups, or a data directory, whose `version-2` is read. Throws `input.missing`,
 * `input.unreadable` or `input.no-snapshots`.
 */
export async function findSnapshots(path: string): Promise<readonly SnapshotFile[]> {
  if (path === '-' || !(await isDirectory(path))) {
    rejectForeignFile(path)
    return [snapshotFile(path)]
  }
  const directory = await versionDirectoryIn(path)
  const files = (await readEntries(directory))
    .map(({ name }) => snapshotFile(join(directory, name)))
    .filter(({ nameZxid }) => nameZxid !== null)
  if (files.length === 0) {
    throw new ZkopsError('input.no-snapshots', `${path} contains no snapshots (snapshot.<zxid>)`, {
      file: path,
      hint: 'Pass a snapshot, a version-2 directory or a data directory.',
    })
  }
  return files.sort((a, b) => ascending(b.nameZxid!, a.nameZxid!))
}

/** Returns why an entry with a snapshot's name is not a file, so that a server skips it; undefined for a file. */
export function whyNotAFile(file: string): string | undefined {
  try {
    return statSync(file).isDirectory() ? 'the path is a directory' : undefined
  } catch (error) {
    // Other errors are reported when the file is opened.
    return systemErrorCode(error) === 'ENOENT' ? 'the file is a broken symbolic link or was just removed' : undefined
  }
}

export function snapshotFile(file: string): SnapshotFile {
  const name = basename(file)
  const zxid = zxidFromName(name, 'snapshot')
  // Util.getZxidFromName uses -1 for a name without a zxid.
  if (zxid === undefined || zxid === -1n) return { file, nameZxid: null, namedForm: null, stray: false }
  return { file, nameZxid: zxid, namedForm: compressionFromName(name), stray: isStrayName(name) }
}

function compressionFromName(name: string): Compression {
  const extension = nameParts(name).at(-1)!.toLowerCase()
  if (extension === 'gz') return 'gzip'
  return extension === 'snappy' ? 'snappy' : 'none'
}

/**
 * Selects the logs that a server reads to continue at the zxid `next` (FileTxnLog.getLogFiles): the last one named
 * below it, and all named at or above it. A file without a zxid in its name is always kept.
 */
export function logsFrom(logs: readonly LogFile[], next: bigint): readonly LogFile[] {
  const precedingLog = logs.filter(({ nameZxid }) => nameZxid !== undefined && nameZxid < next).at(-1)
  return logs.filter((log) => log === precedingLog || log.nameZxid === undefined || log.nameZxid >= next)
}
