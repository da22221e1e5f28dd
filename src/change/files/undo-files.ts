/*
 * Restores the files of a bundle with their content, mode, owner and times, and the times of their directories.
 *
 * 1. The undo is refused if a file matches neither its old nor its new version, or if another file in its directory
 *    was added or modified since the change. Either means that a server or a user has written to the directory.
 * 2. Old files are renamed into position, then created files are unlinked. Each file is always either old or new.
 * 3. The bundle is removed last, so that an interrupted undo can be repeated.
 */

import { basename, dirname, join } from 'node:path'
import { confirmedRename, lstatOf } from '../../io/confirm.ts'
import { syncDirectory } from '../../io/replace-file.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { link, removeTree, rename, rmdir, setDirectoryTime, unlink } from '../../support/owner/fs.ts'
import { cannotLink, moveAtomically, removeLeftovers, stoppedError } from './swap-files.ts'
import {
  type Bundle,
  type BundleEntry,
  removableDirectory,
  staleOutsideTarget,
  staleTargetReason,
} from './undo-bundle.ts'
import { bundleState, contentOf, entryState, findChangedSibling, sameContent } from './undo-state.ts'

export interface UndoObstacle {
  readonly why: string
  readonly file: string
}

/** Returns why the undo is unsafe, or undefined. Reads every file that would be restored. Throws `input.*`. */
export async function undoObstacle(bundle: Bundle): Promise<UndoObstacle | undefined> {
  const staleTarget = await staleOutsideTarget(bundle)
  if (staleTarget !== undefined) return { why: staleTargetReason(bundle, staleTarget), file: staleTarget }
  const { other } = await bundleState(bundle)
  if (other !== undefined) return { why: `${other} matches neither the original nor the changed version`, file: other }
  const changedSibling = await findChangedSibling(bundle)
  if (changedSibling !== undefined) {
    return { why: `${changedSibling} was created, modified or removed after the change`, file: changedSibling }
  }
  for (const entry of bundle.entries) {
    const { old } = entry
    if (old === null || (await entryState(entry, bundle.directory)) === 'old') continue
    const saved = join(bundle.directory, old.name)
    if ((await lstatOf(saved)) === undefined || !sameContent(await contentOf(saved), old)) {
      return { why: `the saved copy ${saved} is missing or was modified`, file: saved }
    }
  }
  return undefined
}

/** Throws `stopped.*` and leaves a safe state, from which the same call resumes. */
export async function undoSwap(bundle: Bundle): Promise<number> {
  let done = 0
  try {
    for (const { folder: dir } of bundle.folders) await removeLeftovers(dir)
    const restorable = bundle.entries.filter(({ old }) => old !== null)
    for (const entry of [...restorable, ...bundle.entries.filter(({ old }) => old === null)]) {
      const state = await entryState(entry, bundle.directory)
      if (state === 'other') {
        const { target } = entry
        throw new ZkopsError('stopped.moved', `${target} was modified during the undo: stopped after ${done} files`, {
          file: target,
        })
      }
      if (state === 'new') await restoreEntry(entry, bundle.directory)
      done++
    }
    for (const { folder: dir, mtimeMs } of bundle.folders) {
      await setDirectoryTime(dir, mtimeMs)
      await syncDirectory(dir)
    }
  } catch (error) {
    throw stoppedError(error, bundle, done)
  }
  return done
}

async function restoreEntry({ target, old }: BundleEntry, directory: string): Promise<void> {
  if (old === null) return unlink(target)
  const saved = join(directory, old.name)
  if (old.kind === 'directory') return rename(saved, target)
  const temporaryPath = join(dirname(target), `.zkops-${basename(target)}`)
  try {
    // A hard link leaves the saved file in the bundle.
    await link(saved, temporaryPath)
  } catch (error) {
    if (!cannotLink(error)) throw error
    return moveAtomically(saved, target)
  }
  await rename(temporaryPath, target)
}

/**
 * Removes the bundle of a change that was undone or never applied, and the directory that was created for the change.
 * That directory stays if it has files or cannot be removed.
 */
export async function removeBundle(bundle: Bundle): Promise<void> {
  await removeBundleFiles(bundle)
  // This comes last, because a bundle cannot be undone again without its directories.
  const directory = removableDirectory(bundle)
  if (directory !== undefined) await rmdir(directory).catch(() => {})
}

/** Also removes the undo directory if it is then empty. */
async function removeBundleFiles({ directory, id }: Bundle): Promise<void> {
  const dir = dirname(directory)
  const removedPath = join(dir, `.${id}.removed`)
  try {
    await confirmedRename(directory, removedPath)
    await syncDirectory(dir)
    await removeTree(removedPath)
    await rmdir(dir)
  } catch (error) {
    const code = systemErrorCode(error)
    // Other bundles remain.
    if (code === 'ENOTEMPTY' || code === 'EEXIST') return
    if (code === undefined) throw error
    throw new ZkopsError('stopped.change', `cannot remove ${directory}: ${code}`, {
      file: directory,
      cause: error,
      hint: 'The undo is complete. Remove the bundle manually, or run the command again.',
    })
  }
}
