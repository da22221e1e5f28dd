/* Reads the free space of a file system, and chooses where temporary files go. */
import { constants, type StatsFs, statfsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { resolve } from 'node:path'
import { isAccessible } from './file-status.ts'

/** The free space excludes what is reserved for root. Throws a system error. */
export function fileSystemOf(path: string): StatsFs & { readonly freeBytes: number; readonly totalBytes: number } {
  const figures = statfsSync(path)
  return { ...figures, freeBytes: figures.bavail * figures.bsize, totalBytes: figures.blocks * figures.bsize }
}

/** Small files and other programs need some space too. */
const RESERVE_BYTES = 1 << 20

/** How much may be written to a temporary directory. */
export const usableBytes = (directory: string): number => fileSystemOf(directory).freeBytes - RESERVE_BYTES

const isWritable = (directory: string): boolean => isAccessible(`${directory}/`, constants.W_OK)

/**
 * TMPDIR if it is set and writable, however little space it has. Otherwise the first temporary directory with space for
 * `bytes`, or else the one with the most. Memory is the last resort.
 */
export function temporaryParent(bytes = 0): string {
  const { TMPDIR } = process.env
  if (TMPDIR && isWritable(TMPDIR)) return resolve(TMPDIR)

  const isUsable = (path: string): boolean => isWritable(path) && usableBytes(path) > 0
  const disks = [resolve(tmpdir()), '/var/tmp', '/tmp'].filter(isUsable)
  const fittingDisk = disks.find((path) => usableBytes(path) > bytes)
  if (fittingDisk !== undefined) return fittingDisk
  const [largestDisk] = disks.sort((a, b) => usableBytes(b) - usableBytes(a))
  return largestDisk ?? '/dev/shm'
}
