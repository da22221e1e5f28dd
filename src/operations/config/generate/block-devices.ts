/* Lists this machine's block devices from sysfs, with the mount points of their partitions. */

import { isRotational } from '../../../config/files/disks.ts'
import { namesIn } from '../../../support/file-status.ts'
import { textOrEmptySync } from '../../../support/text-or-empty.ts'

export interface BlockDevice {
  readonly name: string
  readonly rotational: boolean | null
  readonly bytes: number | null
  readonly mounts: readonly string[]
}

/** sysfs counts in this unit, regardless of the sector size of the device. */
const SECTOR_BYTES = 512

/** The mount points of each device, by its `major:minor` numbers. */
type MountPoints = ReadonlyMap<string, readonly string[]>

function mountPointsByDevice(): MountPoints {
  const mountPoints = new Map<string, string[]>()
  for (const line of textOrEmptySync('/proc/self/mountinfo').split('\n')) {
    // For example "36 25 8:1 / /data rw": mount id, parent id, device numbers, root, mount point, options.
    const [, , numbers, , point] = line.split(' ')
    if (numbers === undefined || point === undefined) continue
    // mountinfo writes a space as an octal escape.
    mountPoints.set(numbers, [...(mountPoints.get(numbers) ?? []), point.replaceAll('\\040', ' ')])
  }
  return mountPoints
}

export function blockDevices(): readonly BlockDevice[] {
  const mountPoints = mountPointsByDevice()
  const devices = namesIn('/sys/block').map((name) => readDevice(name, mountPoints))
  return devices.filter((device) => device !== undefined)
}

/** Undefined for an unused device, such as a loop device without a backing file. */
function readDevice(name: string, mountPoints: MountPoints): BlockDevice | undefined {
  const sysfsPath = `/sys/block/${name}`
  const sectors = Number(textOrEmptySync(`${sysfsPath}/size`))
  const mounts = [...new Set(deviceNumbersIn(sysfsPath).flatMap((numbers) => mountPoints.get(numbers) ?? []))]
  if (sectors === 0 && mounts.length === 0) return undefined
  return { name, rotational: isRotational(sysfsPath), bytes: sectors * SECTOR_BYTES, mounts }
}

/** The device and each of its partitions have a file with their numbers. */
function deviceNumbersIn(sysfsPath: string): readonly string[] {
  const entries = namesIn(sysfsPath).map((name) => `${sysfsPath}/${name}`)
  return [sysfsPath, ...entries].map((path) => textOrEmptySync(`${path}/dev`).trim())
}
