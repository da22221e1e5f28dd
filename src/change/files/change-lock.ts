/*
 * Serializes changes to a data directory with a lock beside the undo bundles. A change is refused if another one was
 * applied or undone after it was planned. It is also refused if its files have changed, because a server that was
 * started in the meantime takes no lock.
 */

import { lchown, mkdir, readdir, rmdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { isDiskFull, withPurgeHint } from '../../datadir/disk-full.ts'
import { writeError } from '../../io/replace-file.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { withLock } from '../../support/lock.ts'
import { LEFTOVER, listBundles, UNDO_DIRECTORY, UNWRITABLE_HINT, unreadableBundles } from './undo-bundle.ts'
import { lstatOf } from './undo-state.ts'

/** How long to wait for a lock holder that is about to exit. */
const WAIT_MS = 300

/** Runs a change under the directory's lock. Throws `refused.busy`, `refused.moved`, `stopped.output`. */
export type RunLocked = <T>(work: (assertUnchanged: AssertUnchanged) => Promise<T>) => Promise<T>

/** Call it before any write. Throws `refused.moved` if the directories have changed since the plan. */
export type AssertUnchanged = () => Promise<void>

interface LockOptions {
  /** The caller handles unreadable bundles. Otherwise they are refused, because their change may be incomplete. */
  readonly undoing?: boolean
  /** The change only deletes files, and must work on a disk that has no space for the lock. */
  readonly freesSpace?: boolean
}

/** Call it before planning. `directories` are the ones that the plan reads, except any that a server may write to. */
export async function changeLockFor(
  root: string,
  directories: readonly string[] = [],
  { undoing, freesSpace }: LockOptions = {},
): Promise<RunLocked> {
  const [unreadable] = undoing ? [] : await unreadableBundles(root).catch(() => [])
  if (unreadable !== undefined) {
    const { why, directory: file, hint } = unreadable
    throw new ZkopsError('refused.undo-bundle', `an earlier change may be incomplete: ${why}`, { file, hint })
  }

  const directory = join(root, UNDO_DIRECTORY)
  const readBundleIds = () => listBundles(root).then((all) => all.map(({ id }) => id).join())
  const bundleIdsAtPlan = await readBundleIds().catch(() => '')
  const filesAtPlan = await filesIn(directories)
  const assertUnchanged = async () => {
    const currentFiles = await filesIn(directories)
    const changedFile = [...filesAtPlan.keys(), ...currentFiles.keys()].find(
      (file) => filesAtPlan.get(file) !== currentFiles.get(file),
    )
    if (changedFile !== undefined) throw changedSincePlanError(root, `${changedFile} was created, modified or removed`)
  }

  return async (work) => {
    let hasStarted = false
    const checkAndRun = async () => {
      hasStarted = true
      if ((await readBundleIds()) !== bundleIdsAtPlan) {
        throw changedSincePlanError(root, `another change was made to ${root}`)
      }
      await assertUnchanged()
      return { done: await work(assertUnchanged) }
    }
    try {
      await createUndoDirectory(root, directory)
      const outcome = await withLock(join(directory, '.lock'), checkAndRun, WAIT_MS)
      if (outcome !== 'busy') return outcome.done
      const message = `another zkops process is changing ${root}: no changes were made`
      throw new ZkopsError('refused.busy', message, {
        file: root,
        hint: 'Wait for it to finish, then retry.',
      })
    } catch (error) {
      const isLockFailure = !hasStarted && systemErrorCode(error) !== undefined && !(error instanceof ZkopsError)
      if (!isLockFailure) throw withPurgeHint(error, root, directories)
      // The disk has no space for the lock, and no other process holds it, so a purge runs without it.
      if (freesSpace && isDiskFull(error) && (await lstatOf(join(directory, '.lock'))) === undefined) {
        return (await checkAndRun()).done
      }
      throw withPurgeHint(writeError(error, directory, UNWRITABLE_HINT), root, directories)
    } finally {
      // This fails, as intended, if the directory contains a bundle.
      await rmdir(directory).catch(() => {})
    }
  }
}

/** The directory is private, because its files may have been protected only by the mode of the log directory. */
async function createUndoDirectory(root: string, directory: string): Promise<void> {
  await mkdir(root, { recursive: true })
  const { uid, gid } = await stat(root)
  try {
    await mkdir(directory, { mode: 0o700 })
    // Only root may change the owner, and the owner needs to change only when running as root.
    await lchown(directory, uid, gid).catch(() => {})
  } catch (error) {
    if (systemErrorCode(error) !== 'EEXIST') throw error
  }
}

function changedSincePlanError(file: string, what: string): ZkopsError {
  const message = `${what} after this change was planned: no changes were made`
  return new ZkopsError('refused.moved', message, { file, hint: 'Run the command again.' })
}

/** Maps the path of each entry in the directories to its inode, size and modification time. */
async function filesIn(directories: readonly string[]): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>()
  for (const directory of directories) {
    // The plan also treats an unreadable directory as empty.
    for (const name of await readdir(directory).catch(() => [])) {
      if (name === UNDO_DIRECTORY || LEFTOVER.test(name)) continue
      const entry = await lstatOf(join(directory, name)).catch(() => undefined)
      const sizeAndTime = entry?.isDirectory() ? '' : `${entry?.size} ${entry?.mtimeMs}`
      files.set(join(directory, name), `${entry?.ino} ${sizeAndTime}`)
    }
  }
  return files
}
