/* Deletes the files that a purge has selected, unless they have changed or are in use. */

import { realpath, stat } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import type { SnapshotFile } from '../../datadir/data-files.ts'
import { openFileCheck } from '../../datadir/open-file-check.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import { listDirectory, snapshotsIn } from '../../datadir/startup/listing.ts'
import { confirmRemoved } from '../../io/confirm.ts'
import { syncDirectory } from '../../io/replace-file.ts'
import type { Applied } from '../../support/change.ts'
import { NOTHING_APPLIED } from '../../support/change.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { unlink } from '../../support/owner/fs.ts'

export interface FileToDelete {
  readonly file: string
  readonly bytes: number
  readonly inode: number
  readonly changedMs: number
}

/** Throws `refused.moved` if the anchor is gone, and `stopped.purge`. */
export async function deleteFiles(
  toDelete: readonly FileToDelete[],
  anchor: SnapshotFile,
  location: DataLocation,
): Promise<Applied> {
  if ((await stat(anchor.file).catch(() => undefined)) === undefined) {
    throw new ZkopsError('refused.moved', `${anchor.file} no longer exists: nothing was deleted`, {
      file: anchor.file,
    })
  }

  const isOpen = openFileCheck()
  let done = 0
  const abort = (file: string, why: string, cause?: unknown): never => {
    const message = `${file} ${why}; ${done} files were deleted, and all required files remain`
    throw new ZkopsError('stopped.purge', message, { file, cause, hint: 'Run the command again to resume the purge.' })
  }
  for (const { file, inode, changedMs } of toDelete) {
    const currentStat = await stat(file).catch(() => undefined)
    if (currentStat !== undefined && (currentStat.ino !== inode || currentStat.mtimeMs !== changedMs)) {
      abort(file, 'was modified during the purge')
    }
    // A leader reads old logs when it syncs a learner.
    if (isOpen(await realpath(file).catch(() => file))) abort(file, 'is open in another process')
    try {
      await unlink(file)
    } catch (error) {
      // The server's own purge may have deleted the file.
      if (systemErrorCode(error) !== 'ENOENT') abort(file, `cannot be deleted (${systemErrorCode(error)})`, error)
    }
    await confirmRemoved(file)
    done++
  }

  for (const dirPath of new Set(toDelete.map(({ file }) => dirname(file)))) {
    await syncDirectory(dirPath).catch((error) => {
      const code = systemErrorCode(error)
      if (code === undefined) throw error
      abort(dirPath, `cannot be synced (${code}), so deleted files may reappear after a power failure`, error)
    })
  }
  const anchorExists = snapshotsIn(listDirectory(location.snapshots), true).some(({ file }) => file === anchor.file)
  const detail = `${basename(anchor.file)} and the logs after it were read in full before the purge and still exist`
  return { ...NOTHING_APPLIED, stepsDone: done, verified: [{ check: 'retention window', ok: anchorExists, detail }] }
}
