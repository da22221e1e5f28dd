/* What --detect has found on one or more machines, and the facts that suit all of them. Pure. */

import type { LogDevice } from '../../../config/profiles/facts.ts'
import { NETWORK_KINDS } from '../../../config/rules/durability.ts'
import { isDedicated } from '../../../config/rules/storage.ts'
import type { Volume } from '../../../hosts/machine.ts'
import { javaMajor } from '../../../support/java-version.ts'
import type { Count } from '../../../support/json-types.ts'

interface LogDeviceFacts {
  readonly logDevice: LogDevice | null
  readonly logDeviceBytes: Count | null
  /** @description Whether the transaction logs share no disk with the snapshots. */
  readonly hasLogDisk: boolean | null
}

/** Null is unknown. */
export interface Hardware extends LogDeviceFacts {
  /** @description The memory of the machine, or a lower limit of the server. */
  readonly ramBytes: Count
  readonly cores: Count | null
}

export interface DetectedMember extends Hardware {
  readonly id: Count
  readonly host: string
  readonly java: string | null
  readonly zookeeper: string | null
}

/** From the worst to the best. A device of unknown type may be worse than any good one. */
const DEVICE_ORDER: readonly (LogDevice | null)[] = ['shared', 'network', 'hdd', null, 'ssd', 'nvme']

export function logDeviceFacts(data: Omit<Volume, 'totalBytes'>, log: Volume): LogDeviceFacts {
  const hasLogDisk = isDedicated(data, log)
  return { logDevice: deviceType(log, hasLogDisk), logDeviceBytes: log.totalBytes, hasLogDisk }
}

function deviceType({ fileSystem, rotational, disks }: Volume, hasLogDisk: boolean | null): LogDevice | null {
  if (fileSystem !== null && NETWORK_KINDS.test(fileSystem)) return 'network'
  if (hasLogDisk === false) return 'shared'
  if (rotational === null) return null
  if (rotational) return 'hdd'
  return disks.every((disk) => disk.startsWith('nvme')) ? 'nvme' : 'ssd'
}

export function withWorstLogDevice(members: readonly DetectedMember[]): DetectedMember {
  const rank = ({ logDevice }: DetectedMember): number => DEVICE_ORDER.indexOf(logDevice)
  return members.toSorted((a, b) => rank(a) - rank(b))[0]!
}

/** Any member can become the leader, and all hold the same data, so each resource is that of the member with the least. */
export function smallestHardware(members: readonly DetectedMember[]): Hardware {
  const least = (resource: 'ramBytes' | 'cores' | 'logDeviceBytes'): number | null => {
    const values = members.flatMap((member) => member[resource] ?? [])
    return values.length === 0 ? null : Math.min(...values)
  }
  const { logDevice, hasLogDisk } = withWorstLogDevice(members)
  return {
    ramBytes: least('ramBytes')!,
    cores: least('cores'),
    logDevice,
    logDeviceBytes: least('logDeviceBytes'),
    hasLogDisk,
  }
}

/** The newest Java rejects the most options. */
export function newestJava(members: readonly DetectedMember[]): number | undefined {
  const versions = members.flatMap(({ java }) => javaMajor(java ?? '') ?? [])
  return versions.length === 0 ? undefined : Math.max(...versions)
}
