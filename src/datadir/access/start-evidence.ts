/* What is known about a server's directories before a start, and which snapshot the start writes. Pure. */

import { isSince, type Release } from '../../config/release.ts'
import { zxidFromName } from '../names.ts'
import type { Role } from '../startup/settings.ts'
import type { Obstacle } from './obstacles.ts'
import type { Permission } from './permissions.ts'

export interface DiskSpace {
  /** Equal for the directories of one file system, if known. */
  readonly device?: number | undefined
  /** The space that every user may use. */
  readonly freeBytes: number
  /** The further space that the server may use because it runs as root. */
  readonly reservedBytes?: number | undefined
  /** Undefined if the file system has no limit. */
  readonly freeInodes: number | undefined
}

export interface DataFile {
  readonly name: string
  readonly bytes: number
  readonly modifiedMs: number
  /** Its owner, if a survey has read it. */
  readonly uid?: number | undefined
  readonly readable: Permission
  readonly writable: Permission
}

/** A dataDir or dataLogDir, as the server's user sees it. */
export interface DataDirectory {
  readonly path: string
  /** Its version-2. If that is missing, `writable` says whether the server can create it. */
  readonly store: {
    readonly path: string
    readonly isMissing?: boolean
    readonly writable: Permission
    readonly listable?: Permission
  }
  /** The files in version-2, or undefined if they cannot be listed. */
  readonly dataFiles: readonly DataFile[] | undefined
  readonly disk: DiskSpace | undefined
  /** It was judged as writable through a read-only bind mount, which the server is not known to use. */
  readonly isReadOnlyView?: boolean | undefined
  /** For a directory without data: the mount point above it that is configured, but not mounted. */
  readonly unmounted?: string | undefined
}

export interface StartEvidence {
  readonly release: Release
  readonly role: Role
  readonly snapshots: DataDirectory
  readonly logs: DataDirectory
  /** The zxid that the start reaches, if known. */
  readonly lastZxid?: bigint | undefined
  /** The zxid of the snapshot to which the start falls back because newer ones do not load, if known. */
  readonly snapshotZxid?: bigint | undefined
  /** The size of the snapshot that the start writes (default: that of the recent snapshots). */
  readonly snapshotBytes?: number | undefined
}

export const writesSnapshot = ({ release, role }: StartEvidence): boolean =>
  role === 'quorum' || isSince(release, '3.5.0')

/** A member writes the snapshot only when it is elected or synced. */
export const snapshotEffect = (role: Role): Obstacle['effect'] => (role === 'standalone' ? 'refuses' : 'fails')

/**
 * Returns the existing snapshot that the start overwrites, which is the one named after its last zxid. If that zxid is
 * unknown, a snapshot that is newer than every log is taken to have it.
 */
export function rewrittenSnapshot(evidence: StartEvidence): DataFile | undefined {
  const { snapshots, logs, lastZxid } = evidence
  const snapshotFiles = writesSnapshot(evidence) ? filesOf(snapshots, 'snapshot') : []
  if (lastZxid !== undefined) return snapshotFiles.find(({ zxid }) => zxid === lastZxid)?.file
  const newestSnapshot = snapshotFiles[0]?.file
  const newestLog = filesOf(logs, 'log')[0]?.file
  return newestSnapshot !== undefined && newestSnapshot.modifiedMs >= (newestLog?.modifiedMs ?? 0)
    ? newestSnapshot
    : undefined
}

/** Newest first. */
export function filesOf(
  directory: DataDirectory,
  kind: 'log' | 'snapshot',
): readonly { file: DataFile; zxid: bigint }[] {
  const files = (directory.dataFiles ?? []).flatMap((file) => {
    const zxid = zxidFromName(file.name, kind)
    return zxid === undefined ? [] : [{ file, zxid }]
  })
  return files.sort((a, b) => (a.zxid < b.zxid ? 1 : -1))
}

export const distinctDirectories = (directories: readonly DataDirectory[]): readonly DataDirectory[] =>
  directories.filter(({ store }, i) => directories.findIndex((other) => other.store.path === store.path) === i)
