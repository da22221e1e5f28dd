/* Queries about paths that may be missing or inaccessible. Only `readStart` throws. */
import { accessSync, closeSync, constants, openSync, readdirSync, readSync, type Stats, statSync } from 'node:fs'
import { attempt } from './errors.ts'

/** Follows symbolic links. */
export const statOf = (path: string): Stats | undefined => attempt(() => statSync(path))

/** `mode` is a combination of `R_OK`, `W_OK` and `X_OK`. */
export function isAccessible(path: string, mode: number): boolean {
  try {
    accessSync(path, mode)
    return true
  } catch {
    return false
  }
}

/** Sorted. A directory that cannot be listed is treated as empty. */
export const namesIn = (directory: string): string[] => attempt(() => readdirSync(directory).sort()) ?? []

/** Reads up to `length` bytes from the start of a file, without waiting for a pipe. Throws a system error. */
export function readStart(file: string, length: number): Buffer {
  const descriptor = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK)
  try {
    const bytes = Buffer.alloc(length)
    return bytes.subarray(0, readSync(descriptor, bytes))
  } finally {
    closeSync(descriptor)
  }
}
