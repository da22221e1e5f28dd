/*
 * V8's code cache, which spares a run most of its parsing and compiling. The cache is executable code, so it is kept only
 * in a directory that no other user can write to. Without such a directory, everything works, but starts more slowly.
 */

import { lstatSync, readdirSync, readFileSync, renameSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import { cacheDirectory } from '../support/cache-directory.ts'

const CHECKSUM_BYTES = 4
const FILE_PREFIX = 'zkops-'
/** The limit for the caches of all commands, builds and Node releases together. */
export const MAX_CACHE_BYTES = 64 << 20

export interface CachedCode {
  readonly code: Buffer
  /** A run that has failed, or has not ended, may have compiled only a small part of its command. */
  readonly isPartial: boolean
}

/** A file holds the code, one byte for `isPartial`, and a checksum, because damaged code crashes V8. Never throws. */
export function readCache(name: string): CachedCode | undefined {
  const directory = cacheDirectory(false)
  if (directory === undefined) return undefined
  try {
    const file = readFileSync(`${directory}/${FILE_PREFIX}${name}`)
    const content = file.subarray(0, -CHECKSUM_BYTES)
    if (crc32(content) !== file.readUInt32BE(content.length)) return undefined
    return { code: content.subarray(0, -1), isPartial: content.at(-1) === 1 }
  } catch {
    return undefined
  }
}

/** Calls `serialize` only if there is a directory for its result. Never throws. */
export function writeCache(name: string, serialize: () => CachedCode): void {
  const directory = cacheDirectory(true)
  if (directory === undefined) return
  const file = `${directory}/${FILE_PREFIX}${name}`
  const temporaryFile = `${file}.${process.pid}`
  try {
    const { code, isPartial } = serialize()
    const bytes = Buffer.concat([code, Buffer.of(Number(isPartial)), Buffer.alloc(CHECKSUM_BYTES)])
    bytes.writeUInt32BE(crc32(bytes.subarray(0, -CHECKSUM_BYTES)), bytes.length - CHECKSUM_BYTES)
    deleteOldest(directory, MAX_CACHE_BYTES - bytes.length)
    // The data of a server may be on the same file system, and a purge must not lose the space that it has just freed.
    const { bavail, bsize } = statfsSync(directory)
    if (bavail * bsize < MAX_CACHE_BYTES) return
    try {
      writeFileSync(temporaryFile, bytes, { mode: 0o600, flag: 'wx' })
      renameSync(temporaryFile, file)
    } finally {
      rmSync(temporaryFile, { force: true })
    }
  } catch {
    // A full or read-only file system only leaves the next run without a cache.
  }
}

function deleteOldest(directory: string, keptBytes: number): void {
  const newestFirst = readdirSync(directory)
    .filter((name) => name.startsWith(FILE_PREFIX))
    .map((name) => ({ file: `${directory}/${name}`, stats: lstatSync(`${directory}/${name}`) }))
    .sort((a, b) => b.stats.mtimeMs - a.stats.mtimeMs)
  let total = 0
  for (const { file, stats } of newestFirst) {
    total += stats.size
    if (total > keptBytes) rmSync(file, { force: true })
  }
}
