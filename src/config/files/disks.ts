/* Maps block devices to their physical disks through sysfs. */
import { existsSync, readdirSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { textOrEmptySync } from '../../support/text-or-empty.ts'

/** Returns the sysfs directories of the disks under a disk, partition, LVM volume or RAID array. */
export function backingDisks(sysfsPath: string): readonly string[] {
  if (!existsSync(sysfsPath)) return []
  const device = realpathSync(sysfsPath)
  const disk = existsSync(join(device, 'partition')) ? dirname(device) : device
  const slaves = join(disk, 'slaves')
  const names = existsSync(slaves) ? readdirSync(slaves) : []
  return names.length === 0 ? [disk] : [...new Set(names.flatMap((name) => backingDisks(join(slaves, name))))]
}

/** What sysfs says about one disk. */
export interface DiskReport {
  readonly path: string
  /** The content of queue/rotational. */
  readonly rotational: string
  /** The vendor and the model. */
  readonly product: string
}

/** Reports whether any backing disk spins. Returns null if that is unknown. */
export function isRotational(sysfsPath: string): boolean | null {
  return rotationOf(backingDisks(sysfsPath).map(readDisk))
}

function readDisk(path: string): DiskReport {
  const product = ['vendor', 'model'].map((name) => textOrEmptySync(join(path, 'device', name))).join(' ')
  return { path, rotational: textOrEmptySync(join(path, 'queue/rotational')).trim(), product }
}

/** Like `isRotational`, for the disks of any machine. */
export function rotationOf(disks: readonly DiskReport[]): boolean | null {
  if (disks.some((disk) => disk.rotational === '1' && !isVirtual(disk))) return true
  return disks.length > 0 && disks.every(({ rotational }) => rotational === '0') ? false : null
}

/** Hypervisors report virtual disks as rotational regardless of the storage behind them. */
function isVirtual({ path, product }: DiskReport): boolean {
  return (
    /^(x?vd|loop|[nr]bd)/.test(basename(path)) || path.includes('/virtio') || /QEMU|VMware|VBOX|Virtual/i.test(product)
  )
}
