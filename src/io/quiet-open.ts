import { closeSync, constants, openSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { systemErrorCode } from '../support/errors.ts'
import { type Extent, readableDeferredFile } from './deferred-files.ts'

/** Preserves the access time. Available only on Linux, to the owner of the file. */
const NO_ATIME = constants.O_NOATIME ?? 0

/** Opens a file for reading, without updating its access time if that is permitted. `extent` is what will be read. */
export async function openQuietly(file: string, extent: Extent = 'all'): Promise<FileHandle> {
  const deferred = readableDeferredFile(file)
  if (deferred !== undefined) return deferred.withContent(extent, () => open(file, 'r'))
  try {
    return await open(file, constants.O_RDONLY | NO_ATIME)
  } catch (error) {
    if (systemErrorCode(error) !== 'EPERM') throw error
    return open(file, 'r')
  }
}

/** Like `openQuietly`, but with a plain descriptor that is closed after `use`. A deferred file is not fetched. */
export function withQuietFile<T>(file: string, use: (descriptor: number) => T): T {
  // Called only to throw if the file is a placeholder for an unreadable one.
  readableDeferredFile(file)
  let descriptor: number
  try {
    descriptor = openSync(file, constants.O_RDONLY | NO_ATIME)
  } catch (error) {
    if (systemErrorCode(error) !== 'EPERM') throw error
    descriptor = openSync(file, 'r')
  }
  try {
    return use(descriptor)
  } finally {
    closeSync(descriptor)
  }
}
