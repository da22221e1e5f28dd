/* Decides, while a change is planned, whether the current user can create its files and whether they fit. */

import { accessSync, constants, lstatSync, realpathSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { isReadOnly } from '../io/mounts.ts'
import { type Refusal, refusal } from '../support/change.ts'
import { attempt, systemErrorCode, writeFailure } from '../support/errors.ts'
import { fileSystemOf } from '../support/free-space.ts'
import { groupDefinedBy } from '../support/group.ts'
import { controlForWrite, isRoot } from '../support/owner/control.ts'
import { reservedBytesFor } from './access/space.ts'

interface PlannedFile {
  readonly path: string
  readonly bytes: number
}

/** The existing directory in or below which a file will be created. */
export interface Destination {
  readonly directory: string
  /** The code of the system error that a write would get. */
  readonly error?: string
  /** Undefined if the file system does not report its size. */
  readonly space?: Space | undefined
}

interface Space {
  readonly device: number
  readonly blockBytes: number
  readonly freeBytes: number
}

/**
 * Returns null unless a write would fail. `reclaimedBytes` are deleted before the files are written. A change in place
 * has no other location to suggest.
 */
export function outputRefusal(files: readonly PlannedFile[], reclaimedBytes = 0, isInPlace = false): Refusal | null {
  const destinations = files.map(({ path, bytes }) => ({ ...destinationOf(resolve(path)), bytes }))
  return judgeOutput(destinations, reclaimedBytes, isInPlace, isRoot())
}

/** The decision of `outputRefusal`, as a pure function. */
export function judgeOutput(
  files: readonly (Destination & { readonly bytes: number })[],
  reclaimedBytes: number,
  isInPlace = false,
  callerIsRoot = false,
): Refusal | null {
  const alternative = isInPlace ? '' : ', or choose another location'
  const unwritableFile = files.find(({ error }) => error !== undefined)
  if (unwritableFile !== undefined) {
    // Root is denied only where it has no rights of its own, as on NFS with root_squash.
    const otherUser = callerIsRoot ? 'its owner, since root has no rights there' : 'its owner or as root'
    const remedy = unwritableFile.error === 'EACCES' ? `Run the command as ${otherUser}` : 'Make it writable'
    const why = `cannot write to ${unwritableFile.directory}: ${writeFailure(unwritableFile.error!)}. ${remedy}${alternative}`
    return refusal('output', why)
  }
  for (const sameDevice of groupDefinedBy(files, ({ space }) => space?.device).values()) {
    const { directory, space } = sameDevice[0]!
    if (space === undefined) continue
    const { blockBytes, freeBytes } = space
    // The additional block of each file allows for directories and for estimated sizes.
    const neededBytes = sameDevice.reduce((sum, { bytes }) => sum + (Math.ceil(bytes / blockBytes) + 1) * blockBytes, 0)
    if (neededBytes <= freeBytes + reclaimedBytes) continue
    const lackingMib = Math.ceil((neededBytes - freeBytes - reclaimedBytes) / 2 ** 20)
    const why = `cannot write to ${directory}: not enough space. Free ${lackingMib} MiB${alternative}`
    return refusal('output', why, { neededBytes, freeBytes })
  }
  return null
}

function destinationOf(file: string): Destination {
  controlForWrite(dirname(file))
  let directory = file
  while (!exists(directory) && directory !== dirname(directory)) directory = dirname(directory)
  try {
    // An existing file is replaced in the directory that its links lead to.
    if (directory === file) directory = dirname(realpathSync(file))
    // The dot makes the call fail for a file. Syncing a directory needs the permission to read it.
    accessSync(`${directory}/.`, constants.R_OK | constants.W_OK)
  } catch (error) {
    return { directory, error: isReadOnly(directory) ? 'EROFS' : (systemErrorCode(error) ?? 'EIO') }
  }
  return { directory, space: spaceOf(directory) }
}

function exists(path: string): boolean {
  return attempt(() => lstatSync(path, { throwIfNoEntry: false })) !== undefined
}

const MAX_BLOCK_BYTES = 4096

function spaceOf(directory: string): Space | undefined {
  try {
    const figures = fileSystemOf(directory)
    const { blocks, bsize } = figures
    const freeBytes = figures.freeBytes + reservedBytesFor(process.geteuid?.(), figures)
    // Network file systems report their transfer size as the block size.
    const blockBytes = Math.min(bsize, MAX_BLOCK_BYTES)
    return blocks === 0 ? undefined : { device: statSync(directory).dev, blockBytes, freeBytes }
  } catch {
    return undefined
  }
}
