/*
 * V8's code cache, which spares a run most of its parsing and compiling. The cache is executable code, so it is kept only
 * in a directory that no other user can write to. Without such a directory, everything works, but starts more slowly.
 */

import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { crc32 } from 'node:zlib'

/** The directory of Node's own compile cache. */
const DIRECTORY_NAME = 'node-compile-cache'
const WRITABLE_BY_OTHERS = 0o022
const STICKY = 0o1000
const CHECKSUM_BYTES = 4
const FILE_PREFIX = 'zkops-'
/** The limit for the caches of all commands, builds and Node releases together. */
export const MAX_CACHE_BYTES = 64 << 20

/** A directory of this user in `parent`, which is created if `shouldCreate` is set. Undefined if none can be trusted. */
export function cacheDirectory(
  shouldCreate: boolean,
  parent: string = process.env.TMPDIR || '/tmp',
): string | undefined {
  const uid = process.geteuid?.()
  if (uid === undefined || process.env.NODE_DISABLE_COMPILE_CACHE) return undefined
  try {
    const { uid: owner, mode } = statSync(parent)
    const hasOtherOwner = owner !== 0 && owner !== uid
    const letsOthersRename = (mode & WRITABLE_BY_OTHERS) !== 0 && (mode & STICKY) === 0
    // Another user could replace the directory after it was checked.
    if (hasOtherOwner || letsOthersRename) return undefined

    // If another user owns the directory with the common name, one with the user id in its name is used.
    return [`${parent}/${DIRECTORY_NAME}`, `${parent}/${DIRECTORY_NAME}-${uid}`].find((path) => {
      if (shouldCreate && !existsSync(path)) mkdirSync(path, 0o700)
      const stats = lstatSync(path, { throwIfNoEntry: false })
      return stats?.isDirectory() && stats.uid === uid && !(stats.mode & WRITABLE_BY_OTHERS)
    })
  } catch {
    return undefined
  }
}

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
