/*
 * Decides whether the disks have the bytes and inodes for a start, which writes a snapshot, a new log and the epoch
 * files. Directories on the same file system are judged together. Pure.
 */

import type { Role } from '../startup/settings.ts'
import type { Obstacle } from './obstacles.ts'
import {
  type DataDirectory,
  type DiskSpace,
  distinctDirectories,
  filesOf,
  rewrittenSnapshot,
  type StartEvidence,
  snapshotEffect,
  writesSnapshot,
} from './start-evidence.ts'

/** A disk with less space stops the server soon, even if it starts. */
const FULL_DISK_BYTES = 1 << 20
/** The space for the epoch files and the first records of a log, whose preallocation is sparse. */
const LOG_BYTES = 32 * 1024
const BLOCK_BYTES = 4096
/** What a start writes to one file system. */
interface SpaceDemand {
  /** The size of the snapshot, or undefined if none is written there. */
  readonly snapshotBytes: number | undefined
  /** The part of that size which does not replace an existing file. */
  readonly growthBytes: number
  readonly newFiles: number
  readonly hasEpochFiles: boolean
}

export function spaceObstacles(evidence: StartEvidence): readonly Obstacle[] {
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
