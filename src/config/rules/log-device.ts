import type { DirectoryFacts } from './facts.ts'
import { type Level, memberRule } from './rule.ts'

type Device = Pick<DirectoryFacts, 'device' | 'disks'>

/** Whether the logs share no disk with the data. Returns null if the disks of either directory are unknown. */
export function isDedicated(data: Device, log: Device): boolean | null {
  if (log.device !== null && log.device === data.device) return false
  if (data.disks.length === 0 || log.disks.length === 0) return null
  return !log.disks.some((disk) => data.disks.includes(disk))
}

/** Sharing a disk costs little unless the disk has to seek. */
const levelOn = (log: DirectoryFacts | undefined): Level => (log?.rotational === true ? 'HIGH' : 'LOW')

export const rule = memberRule(
  {
    id: 'L-D01',
    code: 'config.log-device',
    level: 'LOW',
    summary: 'Transaction logs are not on a dedicated device.',
    cause:
      'dataLogDir is unset, equal to dataDir, or on the same disk. Every write waits for an fsync of the log, which competes with snapshot I/O.',
    evidence: 'Both directories; with --check-files their devices.',
    remedy:
      'Put dataLogDir on a dedicated SSD; a partition of a shared device is not enough. While the server is stopped, move the existing version-2/log.* to version-2 in the new directory.',
    source: 'deployment guide; configuration parameters',
  },
  function* (member, { facts }) {
    const data = member.settings.get('dataDir')
    const log = member.settings.get('dataLogDir')
    if (data === undefined) return
    if (log === undefined || log.value === data.value) {
      yield {
        setting: log ?? data,
        key: 'dataLogDir',
        level: levelOn(facts.directories.get(data.value)),
        message: `transaction logs and snapshots share ${data.value}`,
        evidence: { dataDir: data.value, dataLogDir: log?.value ?? null },
      }
      return
    }
    const [a, b] = [facts.directories.get(data.value), facts.directories.get(log.value)]
    if (a === undefined || b === undefined || isDedicated(a, b) !== false) return
    yield {
      setting: log,
      level: levelOn(b),
      message: `${log.value} and ${data.value} are on the same ${a.device === b.device ? 'file system' : 'disk'}`,
      evidence: { device: b.device, disks: b.disks, rotational: b.rotational },
    }
  },
)
