/*
 * Decides whether the server's user can read and write the files of a start, and whether there is space for them. The
 * doctor, the checks after repairs, lint, the preflight and --collect all ask these functions. Pure.
 *
 * A start creates version-2 and writes a snapshot of its last zxid, over any file of that name. A member replaces its
 * epoch files through temporary files. The first transaction opens a log that is named after the next zxid.
 */
import { posix } from 'node:path'
import { hasBehavior } from '../../config/patch-releases.ts'
import { isSince, type Release } from '../../config/release.ts'
import { makeLogName, zxidFromName } from '../names.ts'
import type { Role } from '../startup/settings.ts'
import type { Denial, Permission } from './permissions.ts'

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

export interface Obstacle {
  readonly code: 'data.missing' | 'data.not-writable' | 'data.unlistable' | 'data.unreadable' | 'data.disk-full'
  readonly path: string
  /** `refuses`: the server does not start. `fails`: it starts, and then fails or loses data. `risk`: it may work. */
  readonly effect: 'refuses' | 'fails' | 'risk'
  /** A sentence without its subject, such as "cannot write to /data: …". */
  readonly problem: string
  readonly denial?: Denial | undefined
  readonly space?: { readonly free: number; readonly needed: number } | undefined
  /** What a start needs beyond the free space. A negative number is a surplus. */
  readonly missing?: { readonly bytes: number; readonly inodes: number } | undefined
}

export interface AccessVerdict {
  readonly obstacles: readonly Obstacle[]
  /** What could not be determined. The answer is yes only if this and `obstacles` are empty. */
  readonly unknowns: readonly { readonly path: string; readonly fact: 'permission' | 'files' | 'space' }[]
}

/** A disk with less space stops the server soon, even if it starts. */
const FULL_DISK_BYTES = 1 << 20
/** The space for the epoch files and the first records of a log, whose preallocation is sparse. */
const LOG_BYTES = 32 * 1024
const BLOCK_BYTES = 4096
const EPOCH_FILES = ['acceptedEpoch', 'currentEpoch']

/** An access that a start needs, with the obstacle that results if it is denied. */
type Need = Omit<Obstacle, 'problem' | 'denial'> & { readonly action: string; readonly permission: Permission }

export function judgeWrites(evidence: StartEvidence): AccessVerdict {
  const { release, snapshots, logs } = evidence
  const directories = distinctDirectories([logs, snapshots])
  const needs = directories.map(({ store: { path, isMissing, writable } }): Need => {
    if (isMissing) return { code: 'data.missing', path, effect: 'refuses', action: 'create', permission: writable }
    const effect = hasBehavior(release, 'checksWritable') ? 'refuses' : 'fails'
    return { code: 'data.not-writable', path, effect, action: 'write to', permission: writable }
  })
  needs.push(...overwriteNeeds(evidence))

  const { obstacles, unknowns } = verdictOf(needs, directories)
  const unknownSpace = directories
    .filter(({ disk }) => disk === undefined)
    .map(({ store }) => ({ path: store.path, fact: 'space' }) as const)
  return { obstacles: [...obstacles, ...spaceObstacles(evidence)], unknowns: [...unknowns, ...unknownSpace] }
}

/** The existing files that a start writes again: temporary epoch files, its snapshot and its first log. */
function overwriteNeeds(evidence: StartEvidence): Need[] {
  const { role, snapshots, logs, lastZxid } = evidence
  const epochNames = role === 'quorum' ? EPOCH_FILES : []
  const needs = epochNames.map((name) => overwriteNeed(snapshots, fileNamed(snapshots, `${name}.tmp`), 'refuses'))
  if (lastZxid === undefined) {
    // The snapshot is then a guess, and the name of the log is unknown.
    needs.push(overwriteNeed(snapshots, rewrittenSnapshot(evidence), 'risk'))
  } else {
    needs.push(overwriteNeed(snapshots, rewrittenSnapshot(evidence), snapshotEffect(role)))
    needs.push(overwriteNeed(logs, fileNamed(logs, makeLogName(lastZxid + 1n)), 'fails'))
  }
  return needs.filter((need) => need !== undefined)
}

function overwriteNeed({ store }: DataDirectory, file: DataFile | undefined, effect: Need['effect']): Need | undefined {
  if (file === undefined) return undefined
  const path = posix.join(store.path, file.name)
  return { code: 'data.not-writable', path, effect, action: 'overwrite', permission: file.writable }
}

function fileNamed({ dataFiles }: DataDirectory, name: string): DataFile | undefined {
  return dataFiles?.find((file) => file.name === name)
}

/** A server skips the snapshots that it cannot open, and replays from the last log that starts before the loaded one. */
export function judgeReads({ role, snapshots, logs, snapshotZxid }: StartEvidence): AccessVerdict {
  const directories = distinctDirectories([logs, snapshots])
  const needs = directories.flatMap(listNeeds)

  const candidates = filesOf(snapshots, 'snapshot')
  const loadedSnapshot = candidates.find(
    ({ file, zxid }) => (snapshotZxid === undefined || zxid <= snapshotZxid) && file.readable.answer !== 'no',
  )
  // The server tries each snapshot down to the one that loads. Skipping one is only a risk if an older one loads.
  for (const candidate of candidates) {
    const hasFallback = loadedSnapshot !== undefined && candidate !== loadedSnapshot
    needs.push(readNeed(snapshots, candidate.file, hasFallback ? 'risk' : 'refuses'))
    if (candidate === loadedSnapshot) break
  }

  // Without a list of the snapshots, the files that the start reads are unknown.
  if (snapshots.dataFiles === undefined) return verdictOf(needs, directories)

  const startSnapshot = loadedSnapshot ?? candidates[0]
  for (const file of replayedLogs(logs, startSnapshot?.zxid ?? 0n)) needs.push(readNeed(logs, file, 'refuses'))

  // An unreadable epoch file is only a risk, because a member writes it again with the epoch of its data.
  const epochNames = role === 'quorum' ? [...EPOCH_FILES, 'currentEpoch.tmp'] : []
  const epochFiles = snapshots.dataFiles.filter(({ name }) => epochNames.includes(name))
  needs.push(...epochFiles.map((file) => readNeed(snapshots, file, 'risk')))
  return verdictOf(needs, directories)
}

/** The logs that start after the snapshot, and the last one that starts at or before it. Newest first. */
function replayedLogs(logs: DataDirectory, snapshotZxid: bigint): readonly DataFile[] {
  const files: DataFile[] = []
  for (const { file, zxid } of filesOf(logs, 'log')) {
    files.push(file)
    if (zxid <= snapshotZxid) break
  }
  return files
}

function listNeeds({ store: { path, listable } }: DataDirectory): Need[] {
  if (listable === undefined) return []
  return [{ code: 'data.unlistable', path, effect: 'fails', action: 'list', permission: listable }]
}

function readNeed({ store }: DataDirectory, { name, readable }: DataFile, effect: Need['effect']): Need {
  return { code: 'data.unreadable', path: posix.join(store.path, name), effect, action: 'read', permission: readable }
}

export function judgeStart(evidence: StartEvidence): AccessVerdict {
  const writes = judgeWrites(evidence)
  const reads = judgeReads(evidence)
  return { obstacles: [...writes.obstacles, ...reads.obstacles], unknowns: [...writes.unknowns, ...reads.unknowns] }
}

function verdictOf(needs: readonly Need[], directories: readonly DataDirectory[]): AccessVerdict {
  const obstacles: Obstacle[] = []
  const unknowns: AccessVerdict['unknowns'][number][] = []
  for (const { action, permission, ...need } of needs) {
    if (permission.answer === 'unknown') unknowns.push({ path: need.path, fact: 'permission' })
    if (permission.answer !== 'no') continue
    // The permission to create a directory is that of its nearest ancestor, so the message must name that path.
    const why = action === 'create' ? (permission.whyWithPath ?? permission.why) : permission.why
    obstacles.push({ ...need, problem: `cannot ${action} ${need.path}: ${why}`, denial: permission })
  }
  for (const { store, dataFiles } of directories) {
    if (dataFiles === undefined) unknowns.push({ path: store.path, fact: 'files' })
  }
  return { obstacles, unknowns }
}

/** What a start writes to one file system. */
interface SpaceDemand {
  /** The size of the snapshot, or undefined if none is written there. */
  readonly snapshotBytes: number | undefined
  /** The part of that size which does not replace an existing file. */
  readonly growthBytes: number
  readonly newFiles: number
  readonly hasEpochFiles: boolean
}

function spaceObstacles(evidence: StartEvidence): readonly Obstacle[] {
  const { snapshots, logs } = evidence
  const sharesDevice = snapshots.disk?.device !== undefined && snapshots.disk.device === logs.disk?.device
  return distinctDirectories(sharesDevice ? [snapshots] : [snapshots, logs]).flatMap((directory) => {
    const { disk, store } = directory
    if (disk === undefined) return []
    const hasLog = sharesDevice || store.path === logs.store.path
    return diskFullObstacle(store.path, disk, spaceDemand(evidence, directory, hasLog), evidence.role) ?? []
  })
}

function spaceDemand(evidence: StartEvidence, directory: DataDirectory, hasLog: boolean): SpaceDemand {
  const { role, snapshots } = evidence
  const hasEpochFiles = directory === snapshots && role === 'quorum'
  if (directory !== snapshots || !writesSnapshot(evidence)) {
    return { snapshotBytes: undefined, growthBytes: 0, newFiles: 1, hasEpochFiles }
  }

  // The newest snapshot may have been cut off by the full disk, so the one before it is measured too.
  const recentSnapshots = filesOf(snapshots, 'snapshot').slice(0, 2)
  const snapshotBytes = evidence.snapshotBytes ?? Math.max(0, ...recentSnapshots.map(({ file }) => file.bytes))
  const replacedSnapshot = rewrittenSnapshot(evidence)
  const growthBytes = Math.max(0, snapshotBytes - (replacedSnapshot?.bytes ?? 0))
  const createsSnapshotAndLog = hasLog && replacedSnapshot === undefined
  const newFiles = createsSnapshotAndLog ? 2 : 1
  return { snapshotBytes, growthBytes, newFiles, hasEpochFiles }
}

function diskFullObstacle(path: string, disk: DiskSpace, demand: SpaceDemand, role: Role): Obstacle | undefined {
  const { snapshotBytes, growthBytes, newFiles, hasEpochFiles } = demand
  const freeBytes = disk.freeBytes + (disk.reservedBytes ?? 0)
  // Without an inode, no file can be created in the free space.
  const usableBytes = disk.freeInodes === 0 ? 0 : freeBytes
  const needed = growthBytes + LOG_BYTES
  const missing = { bytes: needed - freeBytes, inodes: newFiles - (disk.freeInodes ?? Infinity) }
  const isShort = missing.bytes > 0 || missing.inodes > 0
  if (!isShort && disk.freeBytes >= FULL_DISK_BYTES) return undefined

  let shortage: Obstacle['effect'] = 'risk'
  if (usableBytes < growthBytes) shortage = snapshotEffect(role)
  else if (isShort) shortage = 'fails'

  const files = growthBytes > 0 ? `a snapshot of about ${snapshotBytes} bytes` : 'new files'
  const failure = shortage === 'risk' ? 'will soon be unable to write' : `cannot write ${files}`
  const problem = `${failure} to ${path}: the disk is full (${freeSpaceText(disk, usableBytes, missing.inodes)})`
  // A member that has no block for an epoch file does not start at all.
  const lacksEpochSpace = hasEpochFiles && usableBytes < BLOCK_BYTES
  const effect = lacksEpochSpace ? 'refuses' : shortage
  return { code: 'data.disk-full', path, effect, problem, space: { free: usableBytes, needed }, missing }
}

function freeSpaceText(disk: DiskSpace, freeBytes: number, missingInodes: number): string {
  if (missingInodes > 0) return disk.freeInodes === 0 ? 'no free inodes' : 'too few free inodes'
  return disk.reservedBytes ? `${freeBytes} bytes free for root` : `${freeBytes} bytes free`
}

const writesSnapshot = ({ release, role }: StartEvidence): boolean => role === 'quorum' || isSince(release, '3.5.0')

/** A member writes the snapshot only when it is elected or synced. */
const snapshotEffect = (role: Role): Obstacle['effect'] => (role === 'standalone' ? 'refuses' : 'fails')

/** Without the last zxid, a snapshot that is newer than every log is taken to have it. */
function rewrittenSnapshot(evidence: StartEvidence): DataFile | undefined {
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

const distinctDirectories = (directories: readonly DataDirectory[]): readonly DataDirectory[] =>
  directories.filter(({ store }, i) => directories.findIndex((other) => other.store.path === store.path) === i)
