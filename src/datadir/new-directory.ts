/*
 * Creates a directory atomically: the files are written to a temporary sibling, which is synced and then renamed. If
 * the process is killed, at most `.<name>.partial-…` remains, which no server reads.
 */

import { randomBytes } from 'node:crypto'
import { type Stats, statSync, writeSync } from 'node:fs'
import { type FileHandle, mkdir, open, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { syncDirectory } from '../io/replace-file.ts'
import { fileError, isKind, systemErrorCode, ZkopsError } from '../support/errors.ts'
import { rootOf } from './log-files.ts'
import { obstacle, resolveRealPath } from './target-checks.ts'

/** A directory under construction. It is discarded unless `commit` succeeds. */
export interface NewDirectory {
  /** The directory that holds the files until the commit. */
  readonly temporary: string
  /** Writes a file and creates its parents. The file is readable at once, but durable only after `commit`. */
  write(
    name: string,
    fill: (write: (bytes: Uint8Array) => Promise<void>) => Promise<void>,
    mode?: number,
  ): Promise<void>
  /**
   * Syncs the directory and gives it its final name. Throws `refused.target-exists` if the target has appeared in the
   * meantime, and also throws if aborted.
   */
  commit(signal: AbortSignal): Promise<void>
  /** Removes what was written, unless it was committed. */
  dispose(): Promise<void>
}

/** Large enough that writing it takes longer than the fixed cost of a sync. */
const SYNC_EVERY_BYTES = 32 << 20

/** The maximum number of files that are synced concurrently. */
const MAX_SYNCING = 4

/** The modes of new files and directories, before the umask. */
interface Access {
  readonly file: number
  readonly directory: number
}

/** Returns modes under which a user can read the result only if they can read all of its sources. */
export function accessOf(files: readonly string[]): Access {
  const sources = files.filter((file) => file !== '')
  if (sources.length === 0) return { file: 0o600, directory: 0o700 }
  const statOf = (path: string): Stats | undefined => statSync(path, { throwIfNoEntry: false })
  const common = (paths: readonly string[], mode: number): number =>
    paths.reduce((bits, path) => bits & (statOf(path)?.mode ?? 0), mode)
  // Servers write world-readable files and rely on the mode of dataDir.
  const directories = [...new Set(sources.map((file) => dirname(file)))].flatMap((dirPath) => [
    dirPath,
    rootOf(dirPath),
  ])
  return { file: common(sources, 0o666) | 0o600, directory: common(directories, 0o777) | 0o700 }
}

/** Throws `refused.*` if the directory may no longer be created, and `stopped.*` if it cannot be written. */
export async function newDirectory(directory: string, access?: Access): Promise<NewDirectory> {
  const blocked = await obstacle(directory)
  if (blocked !== undefined) throw new ZkopsError(blocked.code, blocked.why, { file: directory })
  const target = await resolveRealPath(directory)
  const parent = dirname(target)
  const temporary = await withOutputErrors(target, async () => {
    await mkdir(parent, { recursive: true })
    const created = join(parent, `.${basename(target)}.partial-${randomBytes(4).toString('hex')}`)
    await mkdir(created, access?.directory)
    return created
  })
  const directories = new Set([temporary])
  /** A sync takes as long as the write, so it overlaps with writing the next file or reading one back. */
  const syncing: Promise<void>[] = []
  let committed = false
  return {
    temporary,
    write: (name, fill, mode) =>
      withOutputErrors(join(directory, name), async () => {
        const file = join(temporary, name)
        await mkdir(dirname(file), { recursive: true, mode: access?.directory })
        directories.add(dirname(file))
        const handle = await open(file, 'wx', mode ?? access?.file)
        const backgroundSync = startBackgroundSync(handle)
        try {
          await fill(async (bytes) => {
            for (let at = 0; at < bytes.length; ) at += writeSync(handle.fd, bytes, at)
            backgroundSync.wrote(bytes.length)
          })
        } catch (error) {
          await backgroundSync.end().catch(() => {})
          await handle.close()
          throw error
        }
        const synced = backgroundSync
          .end()
          .then(() => handle.sync())
          .finally(() => handle.close())
        // The error is handled where the promise is awaited.
        synced.catch(() => {})
        syncing.push(synced)
        if (syncing.length > MAX_SYNCING) await syncing.shift()
      }),
    commit: (signal) =>
      withOutputErrors(target, async () => {
        await Promise.all(syncing)
        for (const dirPath of directories) await syncDirectory(dirPath)
        signal.throwIfAborted()
        try {
          // The rename replaces an empty directory, and fails on anything else.
          await rename(temporary, target)
        } catch (error) {
          const code = systemErrorCode(error)
          if (code !== 'ENOTEMPTY' && code !== 'EEXIST' && code !== 'ENOTDIR') throw error
          throw new ZkopsError('refused.target-exists', `${directory} already exists`, { file: directory })
        }
        committed = true
        await syncDirectory(parent).catch((error) => {
          throw new ZkopsError('stopped.sync', `${directory} is complete, but ${parent} could not be synced`, {
            file: directory,
            hint: 'The directory may be lost in a power failure. Check the storage device, then verify the directory.',
            cause: error,
          })
        })
      }),
    dispose: async () => {
      await Promise.allSettled(syncing)
      if (!committed) await rm(temporary, { recursive: true, force: true })
    },
  }
}

/** Flushes in the background during a write. `end` throws any flush error, since the OS reports it only once. */
function startBackgroundSync(handle: FileHandle): { wrote(bytes: number): void; end(): Promise<void> } {
  let unsyncedBytes = 0
  let syncing: Promise<void> | undefined
  let failure: unknown
  return {
    wrote(bytes) {
      unsyncedBytes += bytes
      if (unsyncedBytes < SYNC_EVERY_BYTES || syncing !== undefined) return
      unsyncedBytes = 0
      syncing = handle.datasync().then(
        () => void (syncing = undefined),
        (error) => void (failure = error),
      )
    },
    async end() {
      await syncing
      if (failure !== undefined) throw failure
    },
  }
}

/** Converts file errors to `stopped.output`. No partial output remains, so a retry is safe. */
async function withOutputErrors<T>(file: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    const converted = fileError(error, file)
    if (!isKind(converted, 'input')) throw converted
    throw new ZkopsError('stopped.output', converted.message, {
      file,
      cause: error,
      hint: 'No partial output was left. Fix the cause and run the command again.',
    })
  }
}
