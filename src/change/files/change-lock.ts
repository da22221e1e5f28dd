/*
 * Serializes changes to a data directory with a lock beside the undo bundles. A change is refused if another one was
 * applied or undone after it was planned. It is also refused if its files have changed, because a server that was
 * started in the meantime takes no lock.
 */

import { join } from 'node:path'
import { isDiskFull, withPurgeHint } from '../../datadir/disk-full.ts'
import { lstatOf } from '../../io/confirm.ts'
import { writeError } from '../../io/replace-file.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { withLock } from '../../support/lock.ts'
import { controlForWrite } from '../../support/owner/control.ts'
import { makeDirectories, rmdir } from '../../support/owner/fs.ts'
import { type DirectoryState, readDirectoryState, requireSameBundles, requireSameFiles } from './directory-state.ts'
import { unreadableBundles } from './read-bundles.ts'
import { UNDO_DIRECTORY, UNWRITABLE_HINT } from './undo-bundle.ts'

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
  { undoing, freesSpace = false }: LockOptions = {},
): Promise<RunLocked> {
  for (const directory of [join(root, UNDO_DIRECTORY), ...directories]) controlForWrite(directory)
  if (!undoing) await requireReadableBundles(root)
  const stateAtPlan = await readDirectoryState(root, directories)
  const assertUnchanged = () => requireSameFiles(stateAtPlan)

  return (work) =>
    runUnderLock(stateAtPlan, freesSpace, async () => {
      await requireSameBundles(stateAtPlan)
      await assertUnchanged()
      return work(assertUnchanged)
    })
}

async function requireReadableBundles(root: string): Promise<void> {
  const [unreadable] = await unreadableBundles(root).catch(() => [])
  if (unreadable === undefined) return
  const { why, directory: file, hint } = unreadable
  throw new ZkopsError('refused.undo-bundle', `an earlier change may be incomplete: ${why}`, { file, hint })
}

async function runUnderLock<T>(
  { root, directories }: DirectoryState,
  freesSpace: boolean,
  work: () => Promise<T>,
): Promise<T> {
  const directory = join(root, UNDO_DIRECTORY)
  const lock = join(directory, '.lock')
  let hasStarted = false
  const startWork = async () => {
    hasStarted = true
    // The result is wrapped so that it cannot be mistaken for 'busy'.
    return { done: await work() }
  }

  try {
    await createUndoDirectory(root, directory)
    const outcome = await withLock(lock, startWork, WAIT_MS)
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
    if (freesSpace && isDiskFull(error) && (await lstatOf(lock)) === undefined) {
      return await work()
    }
    throw withPurgeHint(writeError(error, directory, UNWRITABLE_HINT), root, directories)
  } finally {
    // This fails, as intended, if the directory contains a bundle.
    await rmdir(directory).catch(() => {})
  }
}

/** The directory is private, because its files may have been protected only by the mode of the log directory. */
async function createUndoDirectory(root: string, directory: string): Promise<void> {
  await makeDirectories(root)
  await makeDirectories(directory, 0o700)
}
