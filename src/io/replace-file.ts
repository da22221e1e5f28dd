/*
 * Replaces a file atomically: write a temporary file, sync it, rename it. The old file is kept under another name. A
 * crash leaves either the old or the new content, and at most a hidden temporary file.
 */

import { type FileHandle, open, readFile, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { systemErrorCode, ZkopsError } from '../support/errors.ts'
import { type Owner, realPathForWrite } from '../support/owner/control.ts'
import { createFile, link, ownerOfResult, PERMISSION_BITS, removeFile } from '../support/owner/fs.ts'
import { confirmedRename, confirmWritten } from './confirm.ts'

/**
 * `backupName` is the old file's new name in the same directory. A file of that name is replaced if it has the same content.
 * Throws `stopped.*`, `refused.target-exists`.
 */
export async function replaceFile(file: string, bytes: Uint8Array, backupName: string): Promise<void> {
  // Replace the target of a symbolic link, not the link.
  const target = realPathForWrite(file)
  const backupPath = join(dirname(target), backupName)
  const stats = await stat(target)
  await putFile(target, bytes, { mode: stats.mode, owner: stats }, async () => {
    const earlierBackup = await readFile(backupPath).catch(() => null)
    if (earlierBackup?.equals(await readFile(target))) await removeFile(backupPath)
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
 * Creates or replaces `target` atomically, by default for the owner of its directory. `beforeRename` runs just before
 * the rename. Throws `stopped.*`.
 */
export async function putFile(
  target: string,
  bytes: Uint8Array,
  { mode, owner }: { readonly mode: number; readonly owner?: Owner | undefined },
  beforeRename: () => Promise<void> = async () => {},
): Promise<void> {
  const directory = dirname(target)
  const temporaryPath = join(directory, `.${basename(target)}.zkops-new`)
  try {
    // An existing temporary file could be a link planted by another user.
    await removeFile(temporaryPath)
    const handle = await createFile(temporaryPath, mode, owner)
    try {
      await handle.writeFile(bytes)
      await handle.chmod(mode & PERMISSION_BITS)
      await handle.sync()
    } finally {
      await handle.close()
    }
    await confirmWritten(temporaryPath, bytes.length)
    await beforeRename()
    await confirmedRename(temporaryPath, target)
    await syncDirectory(directory)
  } catch (error) {
    await removeFile(temporaryPath)
    throw writeError(error, target, 'The file is unchanged. Fix the cause and run the command again.')
  }
}

/** Converts a system error to `stopped.output`. Other errors are returned unchanged. */
export function writeError(error: unknown, file: string, hint: string): unknown {
  const code = systemErrorCode(error)
  if (code === undefined || error instanceof ZkopsError) return error
  return new ZkopsError('stopped.output', `cannot write ${file}: ${code}`, { file, cause: error, hint })
}

/** Writes a result or a record of zkops. Throws `stopped.*`. */
export function putOwnFile(target: string, bytes: Uint8Array, mode: number): Promise<void> {
  return putFile(target, bytes, { mode, owner: ownerOfResult(mode) })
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
