import { statSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Compression } from '../io/decompress.ts'
import { ascending } from '../support/bigint.ts'
import { systemErrorCode, ZkopsError } from '../support/errors.ts'
import { rejectForeignFile } from './file-kind.ts'
import { isDirectory, type LogFile, readEntries, versionDirectoryIn } from './log-files.ts'
import { isStrayName, nameParts, zxidFromName } from './names.ts'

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
  const last = nameParts(name).at(-1)!.toLowerCase()
  const namedForm = last === 'gz' ? 'gzip' : last === 'snappy' ? 'snappy' : 'none'
  return { file, nameZxid: zxid, namedForm, stray: isStrayName(name) }
}

/**
 * Selects the logs that a server reads to continue at the zxid `next` (FileTxnLog.getLogFiles): the last one named
 * below it, and all named at or above it. A file without a zxid in its name is always kept.
 */
export function logsFrom(logs: readonly LogFile[], next: bigint): readonly LogFile[] {
  const below = logs.filter(({ nameZxid }) => nameZxid !== undefined && nameZxid < next).at(-1)
  return logs.filter((log) => log === below || log.nameZxid === undefined || log.nameZxid >= next)
}
