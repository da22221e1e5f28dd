/*
 * Creates a directory, or fills an empty one, which keeps its owner, mode and mount. The files are written to a hidden
 * staging directory that no server reads (staging.ts), synced, and then renamed.
 */

import type { FileHandle } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { confirmedRename, confirmWritten } from '../io/confirm.ts'
import { writeFully } from '../io/pieces.ts'
import { backgroundSyncs, syncDirectory } from '../io/replace-file.ts'
import { isKind, systemErrorCode, writeFailure, ZkopsError } from '../support/errors.ts'
import { realPathForWrite } from '../support/owner/control.ts'
import { createFile, makeDirectories, mkdir, removeTree } from '../support/owner/fs.ts'
import { warn } from '../support/warn.ts'
import { abandonedStaging, discardStaging, foreignEntries, moveUp, newStagingPath } from './staging.ts'
import { obstacle } from './target-checks.ts'

/** The modes of new files and directories, before the umask. */
interface Access {
  readonly file: number
  readonly directory: number
}

/** For files with znode values, which no ACL protects any more. */
export const PRIVATE: Access = { file: 0o600, directory: 0o700 }

type FillFile = (write: (bytes: Uint8Array) => Promise<void>) => Promise<void>

/** Large enough that writing it takes longer than the fixed cost of a sync. */
const SYNC_EVERY_BYTES = 32 << 20

/** The maximum number of files that are synced concurrently. */
const MAX_SYNCING = 4

/** Throws `refused.*` if the directory may no longer be created, and `stopped.*` if it cannot be written. */
export async function newDirectory(directory: string, access?: Access): Promise<NewDirectory> {
  const targetObstacle = await obstacle(directory)
  if (targetObstacle !== undefined) throw new ZkopsError(targetObstacle.code, targetObstacle.why, { file: directory })
  const target = realPathForWrite(directory)
  const stagedDirectory = new NewDirectory(directory, target, access)
  await withOutputErrors(target, () => createStaging(stagedDirectory.temporary, target, access))
  return stagedDirectory
}

/** A directory under construction. It is discarded unless `commit` succeeds. */
export class NewDirectory {
  /** The directory that holds the files until the commit. */
  readonly temporary: string
  /** The output as messages name it. `target` is its real path. */
  private readonly directory: string
  private readonly target: string
  private readonly access: Access | undefined
  private readonly fileModeMask: number
  private readonly createdDirectories: Set<string>
  /** A sync takes as long as the write, so it overlaps with writing the next file or reading one back. */
  private readonly pendingSyncs: Promise<void>[] = []
  private isCommitted = false

  constructor(directory: string, target: string, access: Access | undefined) {
    this.directory = directory
    this.target = target
    this.access = access
    this.temporary = newStagingPath(target)
    this.createdDirectories = new Set([this.temporary])

    // The staging directory is inside a target that exists, and beside one that does not.
    const targetExists = dirname(this.temporary) === target
    // An existing directory keeps its mode, so the files themselves must exclude other users.
    this.fileModeMask = targetExists && access !== undefined ? access.directory : 0o777
  }

  /** Writes a file and creates its parents. The file is readable at once, but durable only after `commit`. */
  write(name: string, fill: FillFile, mode = this.access?.file ?? 0o666): Promise<void> {
    const { pendingSyncs } = this
    return withOutputErrors(join(this.directory, name), async () => {
      const file = join(this.temporary, name)
      await this.createDirectory(dirname(file))
      const handle = await createFile(file, mode & this.fileModeMask)
      const syncs = backgroundSyncs(handle, SYNC_EVERY_BYTES)
      await fillFile(handle, file, fill, syncs)

      const finalSync = syncs.finish().finally(() => handle.close())
      // The error is handled where the promise is awaited.
      finalSync.catch(() => {})
      pendingSyncs.push(finalSync)
      if (pendingSyncs.length > MAX_SYNCING) await pendingSyncs.shift()
    })
  }

  /**
   * Syncs the directory and gives it its final name. Throws `refused.target-exists` if the target has appeared in the
   * meantime, and also throws if aborted.
   */
  commit(signal: AbortSignal): Promise<void> {
    const { directory, target, temporary } = this
    return withOutputErrors(target, async () => {
      await Promise.all(this.pendingSyncs)
      for (const path of this.createdDirectories) await syncDirectory(path)
      signal.throwIfAborted()
      if (!(await publish(temporary, target))) {
        throw new ZkopsError('refused.target-exists', `${directory} already exists`, { file: directory })
      }
      this.isCommitted = true
      await syncParent(dirname(temporary), directory)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.pendingSyncs)
    try {
      if (this.isCommitted) await removeTree(this.temporary)
      else await discardStaging(this.temporary)
    } catch {
      // An error here would hide the outcome of the work, and the next run removes what is left.
    }
  }

  /**
   * Creates a directory and its parents one at a time. A recursive mkdir would recreate a staging directory that
   * another process has discarded, without its files.
   */
  private async createDirectory(path: string): Promise<void> {
    if (this.createdDirectories.has(path)) return
    await this.createDirectory(dirname(path))
    await mkdir(path, this.access?.directory)
    this.createdDirectories.add(path)
  }
}

async function createStaging(staging: string, target: string, access: Access | undefined): Promise<void> {
  for (const abandoned of abandonedStaging(target)) {
    await discardStaging(abandoned).catch(() => warn(`cannot remove ${abandoned}*, which an interrupted run left.`))
  }
  await makeDirectories(dirname(staging))
  await mkdir(staging, access?.directory)
}

/** Writes the content and confirms its length. After a success, the handle stays open for the caller to sync. */
async function fillFile(
  handle: FileHandle,
  file: string,
  fill: FillFile,
  syncs: ReturnType<typeof backgroundSyncs>,
): Promise<void> {
  let writtenBytes = 0
  try {
    await fill(async (bytes) => {
      writeFully(handle.fd, bytes)
      syncs.wrote(bytes.length)
      writtenBytes += bytes.length
    })
    await confirmWritten(file, writtenBytes)
  } catch (error) {
    // Closing waits for a sync that is in progress.
    await handle.close()
    throw error
  }
}

async function syncParent(parent: string, directory: string): Promise<void> {
  await syncDirectory(parent).catch((error) => {
    throw new ZkopsError('stopped.sync', `${directory} is complete, but ${parent} could not be synced`, {
      file: directory,
      hint: 'The directory may be lost in a power failure. Check the storage device, then verify the directory.',
      cause: error,
    })
  })
}

/** Writes a private directory. Commits it if `fill` succeeds, and discards it otherwise. */
export async function fillDirectory<T>(
  { output, signal }: { readonly output: string; readonly signal: AbortSignal },
  fill: (directory: NewDirectory) => Promise<T>,
): Promise<T> {
  await using directory = await newDirectory(output, PRIVATE)
  const result = await fill(directory)
  await directory.commit(signal)
  return result
}

/**
 * Moves the staged files into an existing target, or else renames the staging directory to the target. Returns false if
 * the target has received other content in the meantime.
 */
async function publish(staging: string, target: string): Promise<boolean> {
  if (dirname(staging) === target) {
    if (foreignEntries(target, [staging, ...abandonedStaging(target)]).length > 0) return false
    await moveUp(staging)
    return true
  }
  try {
    await confirmedRename(staging, target)
    return true
  } catch (error) {
    if (['ENOTEMPTY', 'EEXIST', 'ENOTDIR'].includes(systemErrorCode(error) ?? '')) return false
    throw error
  }
}

/** Converts file errors to `stopped.output`. No partial output remains, so a retry is safe. */
async function withOutputErrors<T>(file: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    const code = systemErrorCode(error) ?? ''
    // Only input errors and errno codes such as ENOSPC are converted.
    if (!isKind(error, 'input') && !/^E[A-Z]+$/.test(code)) throw error
    const message = isKind(error, 'input') ? error.message : `cannot write ${file}: ${writeFailure(code)}`
    throw new ZkopsError('stopped.output', message, {
      file,
      cause: error,
      hint: 'No partial output was left. Fix the cause and run the command again.',
    })
  }
}
