/* Provides local file access and name resolution to the emulation of the server's parser. */

import { constants, readFileSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { systemErrorCode } from '../../support/errors.ts'
import { isAccessible, readStart } from '../../support/file-status.ts'
import { LIMITS, type SizeLimit, tooLarge } from '../../support/limits.ts'
import type { Resolved } from '../java/inet.ts'
import { type PropertiesFile, parseProperties } from '../java/properties.ts'
import type { Problem, ServerView } from '../verdict/verdict.ts'
import { isProblem } from './problem.ts'

export interface DiskViewOptions {
  readonly flags: ReadonlyMap<string, string>
  /** Maps a path to the file that is read instead. */
  readonly pathOverrides?: ReadonlyMap<string, string>
  /** Contents that were read already, e.g. from standard input. */
  readonly preloadedFiles?: ReadonlyMap<string, Uint8Array>
}

/** A synchronous view. Host names that have not been looked up yet are collected in `unresolved`. */
export interface DiskView extends ServerView {
  readonly unresolved: ReadonlySet<string>
  addResolved(host: string, resolved: Resolved): void
}

export function diskView({ flags, pathOverrides, preloadedFiles }: DiskViewOptions): DiskView {
  const files = new Map<string, PropertiesFile | Problem>()
  const ids = new Map<string, ReturnType<typeof readFirstLine>>()
  const names = new Map<string, Resolved>()
  const unresolved = new Set<string>()
  return {
    flags,
    unresolved,
    properties(path) {
      return files.getOrInsertComputed(path, () => {
        const bytes = preloadedFiles?.get(path) ?? readBytes(pathOverrides?.get(path) ?? path)
        return isProblem(bytes) ? bytes : parseProperties(bytes)
      })
    },
    myid(dataDir) {
      const path = `${dataDir}/myid`
      return ids.getOrInsertComputed(path, () => readFirstLine(pathOverrides?.get(path) ?? path))
    },
    lookup(host) {
      const resolution = names.get(host)
      if (resolution === undefined) unresolved.add(host)
      return resolution ?? { error: host }
    },
    addResolved(host, resolved) {
      names.set(host, resolved)
      unresolved.delete(host)
    },
    writable: (path) => isAccessible(dirname(path), constants.W_OK),
  }
}

/** Returns the contents of a regular file, or the reason why it cannot be read. Throws `input.too-long`. */
export function readBytes(path: string, limit: SizeLimit = LIMITS.configuration): Buffer | Problem {
  const bytes = readRegular(path, (size) => (size <= limit.bytes ? readFileSync(path) : undefined))
  if (bytes === undefined) throw tooLarge(path, limit)
  return bytes
}

function readFirstLine(path: string): { readonly line: string | null } | Problem {
  return readRegular(path, (size) => {
    const text = readStart(path, Math.min(LIMITS.myid.bytes, size)).toString()
    return { line: text === '' ? null : text.split(/\r\n|\r|\n/, 1)[0]! }
  })
}

/** Maps a system error to the problem that a server would see. */
function readRegular<T>(path: string, read: (size: number) => T): T | Problem {
  try {
    const stat = statSync(path)
    if (stat.isDirectory()) return 'directory'
    return stat.isFile() ? read(stat.size) : 'special'
  } catch (error) {
    const code = systemErrorCode(error)
    if (code === undefined) throw error
    if (code !== 'EACCES' && code !== 'EPERM') return 'missing'
    // Java's File.exists returns false if a parent directory cannot be entered.
    return (error as NodeJS.ErrnoException).syscall === 'stat' ? 'hidden' : 'denied'
  }
}
