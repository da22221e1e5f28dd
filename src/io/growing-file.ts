import { closeSync, fstatSync, openSync, readSync, type Stats, statSync } from 'node:fs'
import { fileError, systemErrorCode, withFileErrors } from '../support/errors.ts'

/** Random access to a file that another process is writing. */
export interface GrowingFile {
  /** Reads from `position` into the start of `into` and returns the byte count. */
  read(into: Uint8Array, position: number): number
  /** The current size in bytes. */
  size(): number
  /** Whether the path still refers to this file. */
  named(): 'same' | 'replaced' | 'removed'
  close(): void
}

/** Throws `input.missing` or `input.unreadable`, as its methods do. */
export function openGrowing(file: string): GrowingFile {
  const fd = withFileErrors(file, () => openSync(file, 'r'))
  const identity = identityOf(withFileErrors(file, () => fstatSync(fd)))
  return {
    read: (into, position) => withFileErrors(file, () => readSync(fd, into, 0, into.length, position)),
    size: () => withFileErrors(file, () => fstatSync(fd).size),
    named() {
      const currentIdentity = fileIdentity(file)
      if (currentIdentity === undefined) return 'removed'
      return currentIdentity === identity ? 'same' : 'replaced'
    },
    close: () => closeSync(fd),
  }
}

/** Distinguishes a file from a later one with the same name. Returns undefined if it does not exist. */
export function fileIdentity(file: string): string | undefined {
  try {
    return identityOf(statSync(file))
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined
    throw fileError(error, file)
  }
}

/** Includes the birth time, because inode numbers are reused immediately. */
function identityOf({ dev, ino, birthtimeMs }: Stats): string {
  return `${dev}:${ino}:${birthtimeMs}`
}
