/* Lint rules about where logs and snapshots are kept, and for how long. */

import { HOUR_MS } from '../../support/duration.ts'
import { effectiveOf, numberOf } from '../member.ts'
import { purgeIntervalOf } from '../purge-interval.ts'
import { type DirectoryFacts, type Level, memberRule, type Rule } from './rule.ts'

type Device = Pick<DirectoryFacts, 'device' | 'disks'>

/** Whether the logs share no disk with the data. Returns null if the disks of either directory are unknown. */
export function isDedicated(dataDevice: Device, logDevice: Device): boolean | null {
  if (logDevice.device !== null && logDevice.device === dataDevice.device) return false
  if (dataDevice.disks.length === 0 || logDevice.disks.length === 0) return null
  return !logDevice.disks.some((disk) => dataDevice.disks.includes(disk))
}

/** Sharing a disk costs little unless the disk has to seek, so only a known spinning disk is HIGH. */
const sharedDiskLevel = (logFacts: DirectoryFacts | undefined): Level =>
  logFacts?.rotational === true ? 'HIGH' : 'LOW'

export const STORAGE_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.log-device',
    level: 'LOW',
    summary: 'Transaction logs are not on a dedicated device.',
    cause:
      'dataLogDir is unset, equal to dataDir, or on the same disk. Every write waits for an fsync of the log, which competes with snapshot I/O.',
    evidence: 'Both directories; with --check-files their devices.',
    remedy:
      'Put dataLogDir on a dedicated SSD; a partition of a shared device is not enough. Before the next start, move the existing logs with zkops data repair --remedy data.mixed.',
    source: 'deployment guide; configuration parameters',
    *check(member, { facts }) {
      const dataDir = member.settings.get('dataDir')
      const logDir = member.settings.get('dataLogDir')
      if (dataDir === undefined) return
      if (logDir === undefined || logDir.value === dataDir.value) {
        yield {
          setting: logDir ?? dataDir,
          key: 'dataLogDir',
          level: sharedDiskLevel(facts.directories.get(dataDir.value)),
          message: `transaction logs and snapshots share ${dataDir.value}`,
          evidence: { dataDir: dataDir.value, dataLogDir: logDir?.value ?? null },
        }
        return
      }

      // Separate directories are reported only if they are known to share a disk, and not if the disks are unknown.
      const dataFacts = facts.directories.get(dataDir.value)
      const logFacts = facts.directories.get(logDir.value)
      if (dataFacts === undefined || logFacts === undefined || isDedicated(dataFacts, logFacts) !== false) return
      yield {
        setting: logDir,
        level: sharedDiskLevel(logFacts),
        remedy: 'Put dataLogDir on a dedicated SSD; a partition of a shared device is not enough.',
        message: `${logDir.value} and ${dataDir.value} are on the same ${dataFacts.device === logFacts.device ? 'file system' : 'disk'}`,
        evidence: { device: logFacts.device, disks: logFacts.disks, rotational: logFacts.rotational },
      }
    },
  }),
  memberRule({
    code: 'config.no-autopurge',
    level: 'HIGH',
    summary: 'Old snapshots and logs are never deleted.',
    cause:
      'autopurge.purgeInterval is not set, or not above 0. In 3.10, intervals above 596 hours overflow. The disk fills up.',
    evidence: 'The value.',
    remedy: 'Set autopurge.purgeInterval=1, or purge from a timer and ignore this finding.',
    source: 'DatadirCleanupManager',
    *check(member, { release }) {
      const key = 'autopurge.purgeInterval'
      const value = effectiveOf(member, key, release)!
      // 3.10 converts the interval to milliseconds in a 32-bit integer. Older releases use the number of hours.
      const interval = release.minor >= 10 ? purgeIntervalOf(value) : undefined
      const hours = interval === undefined ? numberOf(member, key, release) : interval.effectiveMs / HOUR_MS
      if (hours === null || hours > 0) return

      // The effective interval is not positive here, so a positive value in the file must have overflowed.
      const overflows = interval !== undefined && interval.writtenMs > 0
      const problem = overflows ? `${key}=${value} overflows in ${release.name}` : `${key} is ${hours}`
      yield {
        setting: member.settings.get(key),
        key,
        message: `${problem}: snapshots and logs are never deleted`,
        evidence: { hours },
      }
    },
  }),
  memberRule({
    code: 'config.retain-count',
    level: 'LOW',
    summary: 'Fewer than three retained snapshots are configured.',
    cause: 'autopurge.snapRetainCount is below 3; the server keeps 3.',
    evidence: 'The value.',
    remedy: 'Set autopurge.snapRetainCount to 3 or more.',
    source: 'QuorumPeerConfig',
    *check(member, { release }) {
      const count = numberOf(member, 'autopurge.snapRetainCount', release)
      if (count !== null && count < 3) {
        yield {
          setting: member.settings.get('autopurge.snapRetainCount'),
          message: `autopurge.snapRetainCount=${count} is raised to 3`,
          evidence: { count },
        }
      }
    },
  }),
  memberRule({
    code: 'config.log-directory-moved',
    level: 'HIGH',
    summary: 'Transaction logs are in a directory that the server no longer reads them from.',
    cause:
      'dataLogDir was set on a server that had its logs in dataDir. The server refuses to start, or starts from the last snapshot without the later transactions.',
    evidence: 'The number of logs in dataDir.',
    remedy: 'Move the logs to dataLogDir with zkops data repair --remedy data.mixed.',
    source: 'FileTxnSnapLog.checkSnapDir; ZOOKEEPER-2967',
    *check(member, { facts }) {
      const dataDir = member.settings.get('dataDir')
      const logDir = member.settings.get('dataLogDir')
      if (dataDir === undefined || logDir === undefined || logDir.value === dataDir.value) return
      const misplacedLogCount = facts.directories.get(dataDir.value)?.logs ?? 0
      const misplacedSnapshotCount = facts.directories.get(logDir.value)?.snapshots ?? 0
      if (misplacedLogCount > 0) {
        yield {
          setting: logDir,
          message: `${misplacedLogCount} logs are in ${dataDir.value}, but dataLogDir is ${logDir.value}`,
          evidence: { logs: misplacedLogCount },
        }
      }
      if (misplacedSnapshotCount > 0) {
        yield {
          setting: logDir,
          message: `${misplacedSnapshotCount} snapshots are in ${logDir.value}, which is the log directory`,
          evidence: { snapshots: misplacedSnapshotCount },
        }
      }
    },
  }),
]
