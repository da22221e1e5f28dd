/* Writes the undo bundle of a change to files, with the old and the new files. swap-files.ts applies it. */

import type { Stats } from 'node:fs'
import { readlink, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { type NewDirectory, newDirectory } from '../../datadir/new-directory.ts'
import { resolveRealPath } from '../../datadir/target-checks.ts'
import { confirmWritten, lstatOf } from '../../io/confirm.ts'
import { writeError } from '../../io/replace-file.ts'
import { ZkopsError } from '../../support/errors.ts'
import { realPathForWrite } from '../../support/owner/control.ts'
import { copyFile, link, setAttributes, symlink } from '../../support/owner/fs.ts'
import { authorWithoutAccess, mayBeChanged } from './bundle-paths.ts'
import { cannotLink, removeLeftovers } from './swap-files.ts'
import {
  BUNDLE_FILE,
  type Bundle,
  type BundleDirectory,
  type BundleEntry,
  bundleId,
  bundleText,
  type NewFile,
  type OldFile,
  PARTIAL_BUNDLE,
  UNDO_DIRECTORY,
  UNWRITABLE_HINT,
} from './undo-bundle.ts'
import { contentOf, listOtherFiles, sameContent } from './undo-state.ts'

type OwnerAndMode = Pick<Stats, 'uid' | 'gid' | 'mode'>

export type FileChange =
  | { readonly kind: 'remove'; readonly target: string }
  /** Installs `source` without removing it. If zkops created it (`own`), it gets the target's owner and mode. */
  | { readonly kind: 'put'; readonly target: string; readonly source: string; readonly own: boolean }
  | { readonly kind: 'write'; readonly target: string; readonly bytes: Uint8Array }

/**
 * Writes the bundle without changing any target. `root` is the data directory, and `createdDirectory` is one that the
 * caller has created for the change. Throws `refused.*`, `stopped.*`, `input.*`.
 */
export async function prepareSwap(
  root: string,
  kind: string,
  requestedChanges: readonly FileChange[],
  signal: AbortSignal,
  createdDirectory?: string,
): Promise<Bundle> {
  const changes = requestedChanges.map((change) => ({ ...change, target: resolve(change.target) }))
  await removeLeftovers(join(root, UNDO_DIRECTORY), PARTIAL_BUNDLE)
  const time = new Date().toISOString()
  const id = bundleId(kind, time)
  await using directory = await newDirectory(join(root, UNDO_DIRECTORY, id))
  try {
    const entries: BundleEntry[] = []
    for (const [i, change] of changes.entries()) {
      const entry = await prepareEntry(change, i + 1, directory, root)
      const { old, fresh } = entry
      const isUnchanged = old !== null && fresh !== null && sameContent(fresh, old)
      if (!isUnchanged) entries.push(entry)
    }

    const directories = await describeDirectories(changes)
    const bundle = {
      root: await resolveRealPath(root),
      kind,
      time,
      entries,
      folders: directories,
      createdDirectory: createdDirectory && resolve(createdDirectory),
    }
    await directory.write(BUNDLE_FILE, (write) => write(Buffer.from(bundleText(bundle, root))))
    await directory.commit(signal)
    return { ...bundle, id, directory: realPathForWrite(join(root, UNDO_DIRECTORY, id)) }
  } catch (error) {
    throw writeError(error, join(root, UNDO_DIRECTORY), UNWRITABLE_HINT)
  }
}

/** Records the modification time of each affected directory, and the files in it that the change leaves alone. */
async function describeDirectories(changes: readonly FileChange[]): Promise<BundleDirectory[]> {
  const targets = new Set(changes.map(({ target }) => target))
  const directories: BundleDirectory[] = []
  for (const folder of new Set(changes.map(({ target }) => dirname(target)))) {
    const { mtimeMs } = await stat(folder)
    directories.push({ folder, mtimeMs, others: await listOtherFiles(folder, targets) })
  }
  return directories
}

/** Saves the old file in the bundle, and stages the new one there. */
async function prepareEntry(
  change: FileChange,
  entryNumber: number,
  directory: NewDirectory,
  root: string,
): Promise<BundleEntry> {
  const { target } = change
  await requireChangeable(root, target)

  const oldStats = await lstatOf(target)
  const ownerAndMode = await chooseOwnerAndMode(target, oldStats)
  const savedName = `old-${entryNumber}-${basename(target)}`
  const old = oldStats === undefined ? null : await saveOldFile(target, oldStats, savedName, directory)
  if (change.kind === 'remove') {
    if (old === null) throw missingFileError(target)
    return { target, old, fresh: null }
  }

  const stagedName = `new-${entryNumber}-${basename(target)}`
  return { target, old, fresh: await stageNewFile(change, ownerAndMode, stagedName, directory) }
}

async function requireChangeable(root: string, target: string): Promise<void> {
  if (!(await mayBeChanged(root, target))) {
    throw new ZkopsError(
      'refused.other-place',
      `cannot change ${target}: not a ZooKeeper data file, and outside ${root}`,
      {
        file: target,
        hint: 'No changes were made. Move the file elsewhere manually, then retry.',
      },
    )
  }
  const uid = authorWithoutAccess(join(root, UNDO_DIRECTORY), target)
  if (uid === undefined) return
  throw new ZkopsError(
    'refused.other-user',
    `cannot change ${target}: uid ${uid} controls ${root}, but not that file`,
    {
      file: target,
      hint: "No changes were made. Make the server's user the owner of both directories, then retry.",
    },
  )
}

/** A directory is only recorded here. It moves into the bundle when the change is applied. */
async function saveOldFile(target: string, stats: Stats, name: string, directory: NewDirectory): Promise<OldFile> {
  const old = { ...(await contentOf(target)), name, ...attributesOf(stats) }
  if (old.kind === 'directory') await requireSameDevice(target, stats, directory)
  else await linkOrCopy(target, stats, name, directory)
  return old
}

async function stageNewFile(
  change: Exclude<FileChange, { kind: 'remove' }>,
  ownerAndMode: OwnerAndMode,
  stagedName: string,
  directory: NewDirectory,
): Promise<NewFile> {
  const stagedPath = join(directory.temporary, stagedName)
  if (change.kind === 'put') {
    const sourceStats = await lstatOf(change.source)
    if (sourceStats === undefined) throw missingFileError(change.source)
    await linkOrCopy(change.source, sourceStats, stagedName, directory)
  } else {
    await directory.write(stagedName, (write) => write(change.bytes))
  }
  if (change.kind === 'write' || change.own) await setAttributes(stagedPath, ownerAndMode)
  return { ...(await contentOf(stagedPath)), name: stagedName }
}

/**
 * A replacement keeps the owner and mode of the old file, and a new file gets the owner of its directory. Only root can
 * assign another user's ownership, so any other caller must be that owner.
 */
async function chooseOwnerAndMode(target: string, old: Stats | undefined): Promise<OwnerAndMode> {
  const currentUid = process.geteuid?.() ?? 0
  const { uid, gid, mode } = old ?? { ...(await stat(dirname(target))), mode: 0o644 }
  if (currentUid === 0 || currentUid === uid) return { uid, gid, mode }
  throw new ZkopsError('refused.other-user', `${target} is owned by user ${uid}: no changes were made`, {
    file: target,
    hint: 'Run the command as the service user or as root.',
  })
}

const attributesOf = ({ mode, uid, gid, mtimeMs }: Stats) => ({ mode: mode & 0o7777, uid, gid, mtimeMs })

function missingFileError(file: string): ZkopsError {
  return new ZkopsError('refused.moved', `${file} no longer exists: no changes were made`, { file })
}

/** A directory cannot be hard-linked, so it is moved, which requires the same file system. */
async function requireSameDevice(target: string, { dev }: Stats, { temporary }: NewDirectory): Promise<void> {
  if ((await stat(temporary)).dev === dev) return
  const why = `cannot quarantine directory ${target}: ${temporary} is on a different file system; move the directory manually`
  throw new ZkopsError('refused.other-device', why, { file: target })
}

async function linkOrCopy(file: string, sourceStats: Stats, name: string, directory: NewDirectory): Promise<void> {
  const destination = join(directory.temporary, name)
  try {
    await link(file, destination)
  } catch (error) {
    if (!cannotLink(error)) throw error
    if (sourceStats.isSymbolicLink()) return symlink(await readlink(file), destination)
    await copyFile(file, destination)
  }
  await confirmWritten(destination)
}
