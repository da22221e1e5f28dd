/*
 * Lists the snapshots and logs that a server recognizes by name (Util.getZxidFromName). A name has exactly two parts up
 * to 3.5, and two or more since 3.6. As in a server, the directory order decides between equal zxids.
 */

import { type Dirent, lstatSync, opendirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { ascending } from '../../support/bigint.ts'
import { attempt } from '../../support/errors.ts'
import { statOf } from '../../support/file-status.ts'
import { type LogFile, logFile, type NamedSnapshot, readEntries, snapshotFile } from '../data-files.ts'
import { isStrayName, nameParts, zxidFromName } from '../names.ts'
import type { DataLocation } from '../resolve/input.ts'
import { EPOCH_FILES, EPOCH_LEFTOVERS } from './epoch/files.ts'

export type EntryKind = 'log' | 'snapshot' | 'epoch' | 'leftover' | 'folder' | 'foreign'

export interface DataEntry {
  readonly file: string
  readonly kind: EntryKind
  /** The zxid in its name. */
  readonly nameZxid: bigint | null
  /** A log in the snapshot directory, or the reverse. A server then refuses to start or ignores the file. */
  readonly misplaced: boolean
  /** @description A copy with more than two parts in its name. Servers read it from 3.6 on. */
  readonly stray: boolean
}

/** Sorted by kind and zxid: snapshots, logs, the rest. Throws `input.*`. */
export async function dataEntries(location: DataLocation): Promise<readonly DataEntry[]> {
  const hasSeparateLogDir = location.logs !== location.snapshots
  const directories = hasSeparateLogDir ? [location.snapshots, location.logs] : [location.snapshots]
  const found: DataEntry[] = []
  for (const directory of directories) {
    for (const entry of await readEntries(directory)) found.push(dataEntry(entry, directory, location))
  }
  return found.sort(byKind)
}

function dataEntry(entry: Dirent, directory: string, location: DataLocation): DataEntry {
  const file = join(directory, entry.name)
  const logZxid = zxidFromName(entry.name, 'log')
  const nameZxid = entry.isDirectory() ? null : (logZxid ?? snapshotFile(entry.name).nameZxid)
  if (nameZxid === null) return { file, kind: otherKindOf(entry), nameZxid, misplaced: false, stray: false }

  const kind = logZxid === undefined ? 'snapshot' : 'log'
  const expectedDirectory = kind === 'log' ? location.logs : location.snapshots
  return { file, kind, nameZxid, misplaced: directory !== expectedDirectory, stray: isStrayName(entry.name) }
}

function otherKindOf(entry: Dirent): EntryKind {
  if (entry.isDirectory()) return 'folder'
  if (EPOCH_FILES.some((name) => name === entry.name)) return 'epoch'
  return EPOCH_LEFTOVERS.includes(entry.name) ? 'leftover' : 'foreign'
}

const ORDER: readonly EntryKind[] = ['snapshot', 'log', 'epoch', 'leftover', 'folder', 'foreign']

function byKind(a: DataEntry, b: DataEntry): number {
  if (a.kind !== b.kind) return ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind)
  return ascending(a.nameZxid ?? 0n, b.nameZxid ?? 0n) || (a.file < b.file ? -1 : 1)
}

/** A directory listing, read with the current user's permissions. */
export interface DirectoryListing {
  readonly path: string
  readonly state: 'there' | 'missing' | 'no-directory'
  /** Null if the directory cannot be listed, which a server treats as empty. */
  readonly names: readonly string[] | null
}

export function listDirectory(path: string): DirectoryListing {
  const stat = statOf(path)
  // Java reports an inaccessible path as nonexistent.
  if (!stat?.isDirectory()) return { path, names: null, state: stat === undefined ? 'missing' : 'no-directory' }
  return { path, state: 'there', names: attempt(() => namesIn(path)) ?? null }
}

function namesIn(path: string): readonly string[] {
  const names: string[] = []
  const directory = opendirSync(path)
  try {
    for (let entry = directory.readSync(); entry !== null; entry = directory.readSync()) names.push(entry.name)
    return names
  } finally {
    directory.closeSync()
  }
}

/** Newest first. */
export function snapshotsIn(listing: DirectoryListing, longNames: boolean): readonly NamedSnapshot[] {
  const found = recognizedFiles(listing, longNames).map(snapshotFile)
  const named = found.filter((file): file is NamedSnapshot => file.nameZxid !== null)
  return named.sort((a, b) => ascending(b.nameZxid, a.nameZxid))
}

/** Like `snapshotsIn`, but without directories, which contain no data whatever their name. */
export function snapshotFilesIn(listing: DirectoryListing): readonly NamedSnapshot[] {
  return snapshotsIn(listing, true).filter(
    ({ file }) => lstatSync(file, { throwIfNoEntry: false })?.isDirectory() !== true,
  )
}

/** A log whose name has a zxid. */
export type NamedLog = LogFile & { readonly nameZxid: bigint }

/** Lists the logs in reading order: by the zxid in the name, and in reverse directory order for equal zxids. */
export function logsIn(listing: DirectoryListing, longNames: boolean): readonly NamedLog[] {
  const found = recognizedFiles(listing, longNames).map(logFile)
  const named = found.filter((log): log is NamedLog => log.nameZxid !== undefined && log.nameZxid >= 0n)
  return named.reverse().sort((a, b) => ascending(a.nameZxid, b.nameZxid))
}

function recognizedFiles({ path, names }: DirectoryListing, longNames: boolean): readonly string[] {
  return (names ?? []).filter((name) => longNames || nameParts(name).length === 2).map((name) => join(path, name))
}

export function isDirectorySync(file: string): boolean {
  return statSync(file, { throwIfNoEntry: false })?.isDirectory() ?? false
}
