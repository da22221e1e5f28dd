/*
 * Replaces a file atomically: write a temporary file, sync it, rename it. The old file is kept under another name. A
 * crash leaves either the old or the new content, and at most a hidden temporary file.
 */
import { constants, type Stats } from 'node:fs'
import { type FileHandle, link, open, readFile, realpath, rm, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { systemErrorCode, ZkopsError } from '../support/errors.ts'
import { confirmedRename, confirmWritten } from './confirm.ts'

/** The bits of a mode without the file type. */
const PERMISSION_BITS = 0o7777

/**
 * `backupName` is the old file's new name in the same directory. A file of that name is replaced if it has the same content.
 * Throws `stopped.*`, `refused.target-exists`.
 */
export async function replaceFile(file: string, bytes: Uint8Array, backupName: string): Promise<void> {
  // Replace the target of a symbolic link, not the link.
  const target = await realpath(file)
  const backupPath = join(dirname(target), backupName)
  await putFile(target, bytes, await stat(target), async () => {
    const earlierBackup = await readFile(backupPath).catch(() => null)
    if (earlierBackup?.equals(await readFile(target))) await rm(backupPath)
    try {
      await link(target, backupPath)
    } catch (error) {
      if (systemErrorCode(error) !== 'EEXIST') throw error
      throw new ZkopsError('refused.target-exists', `${backupPath} already exists`, { file })
    }
    await confirmWritten(backupPath)
  })
}

/**
 * Creates or replaces `target` atomically, with the given owner and mode. `beforeRename` runs just before the rename.
 * Throws `stopped.*`.
 */
export async function putFile(
  target: string,
  bytes: Uint8Array,
  { mode, uid, gid }: Pick<Stats, 'mode' | 'uid' | 'gid'>,
  beforeRename: () => Promise<void> = async () => {},
): Promise<void> {
  const directory = dirname(target)
  const temporaryPath = join(directory, `.${basename(target)}.zkops-new`)
  try {
    // An existing temporary file could be a link planted by another user.
    await rm(temporaryPath, { force: true })
    const handle = await open(temporaryPath, 'wx', mode)
    try {
      await handle.writeFile(bytes)
      await handle.chmod(mode & PERMISSION_BITS)
      // Only root may change the owner, and the owner needs to change only when running as root.
      await handle.chown(uid, gid).catch(() => {})
      await handle.sync()
    } finally {
      await handle.close()
    }
    await confirmWritten(temporaryPath, bytes.length)
    await beforeRename()
    await confirmedRename(temporaryPath, target)
    await syncDirectory(directory)
  } catch (error) {
    await rm(temporaryPath, { force: true })
    throw writeError(error, target, 'The file is unchanged. Fix the cause and run the command again.')
  }
}

/** Converts a system error to `stopped.output`. Other errors are returned unchanged. */
export function writeError(error: unknown, file: string, hint: string): unknown {
  const code = systemErrorCode(error)
  if (code === undefined || error instanceof ZkopsError) return error
  return new ZkopsError('stopped.output', `cannot write ${file}: ${code}`, { file, cause: error, hint })
}

/** Writes a file that the current user owns. Throws `stopped.*`. */
export function putOwnFile(target: string, bytes: Uint8Array, mode: number): Promise<void> {
  return putFile(target, bytes, { mode, uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 })
}

type FileAttributes = Pick<Stats, 'mode' | 'uid' | 'gid'> & Partial<Pick<Stats, 'atimeMs' | 'mtimeMs'>>

/** Sets the owner, mode and times. Never follows a symbolic link, which the server's user could have planted. */
export async function copyAttributes(
  file: string,
  { mode, uid, gid, atimeMs, mtimeMs }: FileAttributes,
): Promise<void> {
  const handle = await open(file, constants.O_RDONLY | constants.O_NOFOLLOW)
  try {
    await handle.chmod(mode & PERMISSION_BITS)
    await handle.chown(uid, gid).catch(() => {})
    if (atimeMs !== undefined && mtimeMs !== undefined) await handle.utimes(atimeMs / 1000, mtimeMs / 1000)
  } finally {
    await handle.close()
  }
}

/** Makes the creations and renames in a directory durable. */
export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r')
  await handle.sync().finally(() => handle.close())
}

/** Syncs while a file is being written. The kernel reports a failed write only once, so `finish` throws any error. */
export function backgroundSyncs(handle: FileHandle, everyBytes = 0) {
  let unsyncedBytes = 0
  let runningSync: Promise<void> | undefined
  return {
    wrote(bytes = 0): void {
      unsyncedBytes += bytes
      if (unsyncedBytes < everyBytes || runningSync !== undefined) return
      unsyncedBytes = 0
      runningSync = handle.datasync().then(() => {
        runningSync = undefined
      })
      // A rejected promise stays in `runningSync`, where `finish` awaits it.
      runningSync.catch(() => {})
    },
    async finish(): Promise<void> {
      await runningSync
      await handle.sync()
    },
  }
}
