/*
 * Lists the snapshots and logs that a server recognizes by name (Util.getZxidFromName). A name has exactly two parts up
 * to 3.5, and two or more since 3.6. As in a server, the directory order decides between equal zxids.
 */

import { lstatSync, opendirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { ascending } from '../../support/bigint.ts'
import { attempt } from '../../support/errors.ts'
import { statOf } from '../../support/file-status.ts'
import { type LogFile, logFile, type NamedSnapshot, snapshotFile } from '../data-files.ts'
import { nameParts } from '../names.ts'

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

export const isUnlistable = ({ state, names }: DirectoryListing): boolean => state === 'there' && names === null

function namesIn(path: string): readonly string[] {
  const names: string[] = []
  using directory = opendirSync(path)
  for (let entry = directory.readSync(); entry !== null; entry = directory.readSync()) names.push(entry.name)
  return names
}

/** Newest first. */
export function snapshotsIn(listing: DirectoryListing, longNames: boolean): readonly NamedSnapshot[] {
  const files = recognizedFiles(listing, longNames).map(snapshotFile)
  const namedSnapshots = files.filter((file): file is NamedSnapshot => file.nameZxid !== null)
  return namedSnapshots.sort((a, b) => ascending(b.nameZxid, a.nameZxid))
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
  const files = recognizedFiles(listing, longNames).map(logFile)
  const namedLogs = files.filter((log): log is NamedLog => log.nameZxid !== undefined && log.nameZxid >= 0n)
  return namedLogs.reverse().sort((a, b) => ascending(a.nameZxid, b.nameZxid))
}

function recognizedFiles({ path, names }: DirectoryListing, longNames: boolean): readonly string[] {
  return (names ?? []).filter((name) => longNames || nameParts(name).length === 2).map((name) => join(path, name))
}

export function isDirectorySync(file: string): boolean {
  return statSync(file, { throwIfNoEntry: false })?.isDirectory() ?? false
}
