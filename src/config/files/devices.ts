/* Reads the file system and disks of a directory from /proc and /sys. Unavailable facts are null. */

import { existsSync, statSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { fileSystemOf } from '../../support/free-space.ts'
import { textOrEmptySync } from '../../support/text-or-empty.ts'
import { isWithin } from '../../support/znode-path.ts'
import type { DirectoryFacts } from '../rules/rule.ts'
import { backingDisks, isRotational } from './disks.ts'

export interface Mount {
  readonly point: string
  readonly kind: string
  readonly options: readonly string[]
}

export function readMounts(): readonly Mount[] {
  const lines = textOrEmptySync('/proc/self/mounts').split('\n').filter(Boolean)
  return lines.map((line) => {
    const [, point = '', kind = '', options = ''] = line.split(' ')
    return { point: point.replaceAll('\\040', ' '), kind, options: options.split(',') }
  })
}

export type DeviceFacts = Pick<DirectoryFacts, 'disks' | 'freeBytes' | 'fileSystem' | 'mountOptions' | 'rotational'> & {
  readonly device: number
}

/** Takes an existing absolute path. System errors are thrown unchanged. */
export function deviceFacts(directory: string, mounts: readonly Mount[]): DeviceFacts {
  const { dev } = statSync(directory)
  const mount = mounts
    .filter(({ point }) => isWithin(directory, point))
    .sort((a, b) => b.point.length - a.point.length)[0]
  return {
    device: dev,
    disks: backingDisks(sysfsPath(dev)).map((disk) => basename(disk)),
    freeBytes: fileSystemOf(directory).freeBytes,
    fileSystem: mount?.kind ?? null,
    mountOptions: mount?.options ?? [],
    rotational: isRotational(sysfsPath(dev)),
  }
}

/** A directory that does not exist yet will be on the device of its nearest ancestor. */
export function nearestExisting(path: string): string {
  let directory = path
  while (!existsSync(directory) && directory !== dirname(directory)) directory = dirname(directory)
  return directory
}

/** The kernel names a device `major:minor`. The bits of a device number are laid out as in glibc's makedev. */
function sysfsPath(device: number): string {
  const major = (device >> 8) & 0xfff
  const minor = (device & 0xff) | ((device >> 12) & 0xfff00)
  return `/sys/dev/block/${major}:${minor}`
}
