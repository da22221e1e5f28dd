/* Lint rules about how transaction logs are synced, extended and rolled. */

import { type Member, numberOf, settingOf } from '../member.ts'
import { DEFAULT_PRE_ALLOC_KIB, DEFAULT_SNAP_COUNT, MIN_RETAINED_SNAPSHOTS } from '../profiles/space.ts'
import type { Release } from '../release.ts'
import { memberRule, type Rule, whenSet } from './rule.ts'

const MAX_FSYNC_THRESHOLD_MS = 1000
const MIN_PRE_ALLOC_KIB = 1024
const MIN_SNAP_COUNT = 10_000
const MAX_SNAP_COUNT_ON_HDD = 1_000_000
/** The number of snapshots, and of logs, that are assumed to be written before the next purge. */
const UNPURGED_FILES = 2

/** Estimates the bytes that the retained files and the unpurged ones need. */
function neededSpace(
  member: Member,
  snapshotBytes: number,
  release: Release,
): { forSnapshots: number; forLogs: number } {
  const logBytes = (numberOf(member, 'preAllocSize', release) ?? DEFAULT_PRE_ALLOC_KIB) * 1024
  const retainCount = numberOf(member, 'autopurge.snapRetainCount', release) ?? 0
  const fileCount = Math.max(MIN_RETAINED_SNAPSHOTS, retainCount) + UNPURGED_FILES
  // The extra byte keeps the requirement above zero if there is no snapshot yet.
  return { forSnapshots: fileCount * (snapshotBytes + 1), forLogs: fileCount * logBytes }
}

export const TRANSACTION_LOG_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.force-sync',
    level: 'ERROR',
    isRisk: true,
    summary: 'Writes are acknowledged before they are on disk.',
    cause: 'forceSync=no. A power failure loses acknowledged writes, and members may diverge.',
    evidence: 'The line.',
    remedy: 'Remove forceSync=no. If the disk is too slow, use a faster one.',
    source: 'FileTxnLog',
    check: whenSet('forceSync', 'no', 'acknowledged writes can be lost'),
  }),
  memberRule({
    code: 'config.fsync-threshold',
    level: 'LOW',
    summary: 'Slow disks go unnoticed.',
    cause: 'fsync.warningthresholdms is above one second, or above half of tickTime times syncLimit.',
    evidence: 'The threshold.',
    remedy: 'Set fsync.warningthresholdms to 1000 or less.',
    source: 'FileTxnLog',
    *check(member, { release }) {
      const thresholdMs = numberOf(member, 'fsync.warningthresholdms', release)
      const setting = settingOf(member, 'fsync.warningthresholdms')
      if (thresholdMs === null || setting === undefined) return
      const tickMs = numberOf(member, 'tickTime', release)
      const syncLimit = numberOf(member, 'syncLimit', release)
      // If the sync timeout is unknown, infinity leaves only the fixed maximum to compare with.
      const halfSyncLimitMs =
        tickMs === null || syncLimit === null ? Number.POSITIVE_INFINITY : (tickMs * syncLimit) / 2
      if (thresholdMs > MAX_FSYNC_THRESHOLD_MS || thresholdMs >= halfSyncLimitMs) {
        yield {
          setting,
          message: `only fsyncs of ${thresholdMs} ms or more are logged`,
          evidence: { thresholdMs },
        }
      }
    },
  }),
  memberRule({
    code: 'config.small-log-limit',
    level: 'MEDIUM',
    summary: 'Logs are rolled so early that each may hold one transaction.',
    cause: 'txnLogSizeLimitInKb is below twice preAllocSize, and preallocated space counts towards the limit.',
    evidence: 'Both values.',
    remedy: 'Set txnLogSizeLimitInKb to a multiple of preAllocSize, at least twice its value.',
    source: 'FileTxnLog; configuration parameters',
    *check(member, { release }) {
      const limitKb = numberOf(member, 'txnLogSizeLimitInKb', release)
      const preAllocKb = numberOf(member, 'preAllocSize', release)
      if (release.minor < 6 || limitKb === null || preAllocKb === null) return
      const isDisabled = limitKb <= 0
      if (isDisabled || limitKb >= 2 * preAllocKb) return
      yield {
        setting: settingOf(member, 'txnLogSizeLimitInKb'),
        message: `txnLogSizeLimitInKb=${limitKb} is less than twice preAllocSize=${preAllocKb}`,
        evidence: { limitKb, preAllocKb },
      }
    },
  }),
  memberRule({
    code: 'config.pre-allocation',
    level: 'LOW',
    summary: 'The preallocation size of transaction logs is too small or too large.',
    cause:
      'preAllocSize is below 1 MB (every few writes the file is extended), or more than a log can hold before it is rolled.',
    evidence: 'The size.',
    remedy: 'Set preAllocSize to the default of 65536.',
    source: 'FilePadding',
    *check(member, { release }) {
      const setting = settingOf(member, 'preAllocSize')
      const preAllocKb = numberOf(member, 'preAllocSize', release)
      const snapCount = numberOf(member, 'snapCount', release)
      if (setting === undefined || preAllocKb === null || preAllocKb <= 0) return
      // At an assumed 1 KB per transaction, the number of transactions is also the size of a log in KB.
      const expectedKb = snapCount ?? DEFAULT_SNAP_COUNT
      if (preAllocKb < MIN_PRE_ALLOC_KIB) {
        yield {
          setting,
          message: `preAllocSize=${preAllocKb} KB: logs are extended too often`,
          evidence: { kb: preAllocKb },
        }
      } else if (preAllocKb > Math.max(DEFAULT_PRE_ALLOC_KIB, expectedKb)) {
        yield {
          setting,
          message: `preAllocSize=${preAllocKb} KB is more than a log of ${snapCount} transactions of 1 KB`,
          evidence: { kb: preAllocKb, expectedKb },
        }
      }
    },
  }),
  memberRule({
    code: 'config.snap-count',
    level: 'MEDIUM',
    summary: 'Snapshots are taken too often or too rarely.',
    cause:
      'snapCount is below 10,000 (snapshots keep the disk busy), or above a million on a slow disk (log replay slows down startup).',
    evidence: 'The count.',
    remedy: 'Set snapCount to 100000, unless measurements support another value.',
    source: 'SyncRequestProcessor',
    *check(member, { release, facts }) {
      const setting = settingOf(member, 'snapCount')
      const snapCount = numberOf(member, 'snapCount', release)
      if (setting === undefined || snapCount === null) return
      const isOnSpinningDisk =
        facts.directories.get(member.settings.get('dataLogDir')?.value ?? '')?.rotational === true
      if (snapCount < MIN_SNAP_COUNT) {
        yield {
          setting,
          message: `snapCount=${snapCount}: a snapshot every ${Math.floor(snapCount / 2)} to ${snapCount} writes`,
          evidence: { count: snapCount },
        }
      } else if (snapCount > MAX_SNAP_COUNT_ON_HDD && isOnSpinningDisk) {
        yield {
          setting,
          message: `snapCount=${snapCount} on a spinning disk: startup replays up to ${snapCount} writes`,
          evidence: { count: snapCount },
        }
      }
    },
  }),
  memberRule({
    code: 'config.free-space',
    level: 'HIGH',
    summary: 'There is not enough free space for snapshots and logs.',
    cause:
      'The device is too small or too full. A server that cannot write exits, and a truncated file can prevent it from starting.',
    evidence: 'Free and needed bytes.',
    remedy: 'Free space, purge more often, or use a larger device.',
    source: "Administrator's Guide: Ongoing Data Directory Cleanup; PurgeTxnLog, FilePadding",
    *check(member, { release, facts }) {
      const dataDir = member.settings.get('dataDir')?.value
      const logDir = member.settings.get('dataLogDir')?.value ?? dataDir
      const snapshotBytes = facts.directories.get(dataDir ?? '')?.snapshotBytes ?? 0
      const space = neededSpace(member, snapshotBytes, release)
      const demands = [
        { directory: dataDir, neededBytes: space.forSnapshots },
        { directory: logDir, neededBytes: space.forLogs },
      ]
      for (const { directory, neededBytes } of demands) {
        const freeBytes = facts.directories.get(directory ?? '')?.freeBytes
        if (freeBytes == null || freeBytes >= neededBytes) continue
        yield {
          key: directory === logDir ? 'dataLogDir' : 'dataDir',
          message: `${directory} has ${freeBytes} bytes free, but needs at least ${neededBytes}`,
          evidence: { freeBytes, neededBytes },
        }
      }
    },
  }),
]
