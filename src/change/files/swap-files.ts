/*
 * Replaces, creates and removes a set of files as one change:
 *
 * 1. Each old file is hard-linked, or else copied, into an undo bundle, and the new files are staged there too. The
 *    bundle is complete on disk before anything is changed (prepare-swap.ts).
 * 2. New files are renamed into position, then removed files are unlinked. Each file is always either old or new.
 *
 * After a crash at any point, the bundle shows what is left to apply or to undo (undo-files.ts).
 */

import { lstat, readdir, readlink } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { syncDirectory } from '../../io/replace-file.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { copyFile, removeFile, removeTree, rename, symlink, unlink } from '../../support/owner/fs.ts'
import { quoted } from '../../support/shell-words.ts'
import { type Bundle, type BundleEntry, LEFTOVER, rootOfBundle, undoCommand } from './undo-bundle.ts'
import { entryState } from './undo-state.ts'

/** The file is on another file system, on one without hard links, or owned by another user. */
export function cannotLink(error: unknown): boolean {
  return ['EXDEV', 'EPERM', 'EMLINK', 'ENOTSUP'].includes(systemErrorCode(error) ?? '')
}

/** Applies a bundle, or its remainder. Throws `stopped.*` with the commands to resume and to undo. */
export async function applySwap(bundle: Bundle): Promise<number> {
  let done = 0
  try {
    for (const { folder: dir } of bundle.folders) await removeLeftovers(dir)
    const installs = bundle.entries.filter(({ fresh }) => fresh !== null)
    const removals = bundle.entries.filter(({ fresh }) => fresh === null)
    for (const entry of [...installs, ...removals]) {
      const state = await entryState(entry, bundle.directory)
      if (state === 'other') {
        const message = `${entry.target} was modified during the change: stopped after ${done} of ${bundle.entries.length} files`
        throw new ZkopsError('stopped.moved', message, { file: entry.target, hint: recoveryHint(bundle) })
      }
      if (state === 'old') await applyEntry(entry, bundle.directory)
      done++
    }
    for (const { folder: dir } of bundle.folders) await syncDirectory(dir)
    await syncDirectory(bundle.directory)
  } catch (error) {
    throw stoppedError(error, bundle, done)
  }
  return done
}

async function applyEntry({ target, old, fresh }: BundleEntry, directory: string): Promise<void> {
  if (fresh !== null) await moveAtomically(join(directory, fresh.name), target)
  else if (old?.kind === 'directory') await rename(target, join(directory, old.name))
  else await unlink(target)
}

/** Moves a file atomically. Across file systems, it is first copied under a temporary name that servers ignore. */
export async function moveAtomically(file: string, target: string): Promise<void> {
  try {
    await rename(file, target)
  } catch (error) {
    if (systemErrorCode(error) !== 'EXDEV') throw error
    const temporaryPath = join(dirname(target), `.zkops-${basename(target)}`)
    const sourceStats = await lstat(file)
    if (sourceStats.isSymbolicLink()) {
      await symlink(await readlink(file), temporaryPath)
      return rename(temporaryPath, target)
    }
    await removeFile(temporaryPath)
    await copyFile(file, temporaryPath)
    await rename(temporaryPath, target)
  }
}

function recoveryHint(bundle: Bundle): string {
  return `Run "zkops data repair ${quoted(rootOfBundle(bundle))}" to resume the change, or "${undoCommand(bundle)}" to undo it.`
}

export function stoppedError(error: unknown, bundle: Bundle, done: number): unknown {
  const code = systemErrorCode(error)
  // A refusal would claim that nothing has changed.
  if (code === undefined || (error instanceof ZkopsError && code !== 'refused.link')) return error
  const message = `stopped after ${done} of ${bundle.entries.length} files (${code}): ${(error as Error).message}`
  return new ZkopsError('stopped.change', message, { cause: error, hint: recoveryHint(bundle) })
}

/** Removes the partial files of an interrupted change. */
export async function removeLeftovers(dir: string, pattern = LEFTOVER): Promise<void> {
  for (const name of await readdir(dir).catch(() => [])) {
    if (pattern.test(name)) await removeTree(join(dir, name))
  }
}
