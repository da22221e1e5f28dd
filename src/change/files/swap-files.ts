/*
 * Replaces, creates and removes a set of files as one change:
 *
 * 1. Each old file is hard-linked, or else copied, into an undo bundle, and the new files are staged there too. The
 *    bundle is complete on disk before anything is changed.
 * 2. New files are renamed into position, then removed files are unlinked. Each file is always either old or new.
 *
 * After a crash at any point, the bundle shows what is left to apply or to undo (undo-files.ts).
 */

import { constants, createReadStream, type Stats } from 'node:fs'
import {
  copyFile,
  lchown,
  link,
  lstat,
  open,
  readdir,
  readlink,
  rename,
  rm,
  stat,
  symlink,
  unlink,
} from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { type NewDirectory, newDirectory } from '../../datadir/new-directory.ts'
import { resolveRealPath } from '../../datadir/target-checks.ts'
import { confirmWritten } from '../../io/confirm.ts'
import { copyAttributes, syncDirectory, writeError } from '../../io/replace-file.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'
import {
  BUNDLE_FILE,
  type Bundle,
  type BundleDirectory,
  type BundleEntry,
  bundleId,
  bundleText,
  LEFTOVER,
  mayBeChanged,
  PARTIAL_BUNDLE,
  rootOfBundle,
  UNDO_DIRECTORY,
  UNWRITABLE_HINT,
  undoCommand,
} from './undo-bundle.ts'
import { contentOf, entryState, listOtherFiles, lstatOf, READ_BYTES, sameContent } from './undo-state.ts'

export type FileChange =
  | { readonly kind: 'remove'; readonly target: string }
  /** Installs `source` without removing it. If zkops created it (`own`), it gets the target's owner and mode. */
  | { readonly kind: 'put'; readonly target: string; readonly source: string; readonly own: boolean }
  | { readonly kind: 'write'; readonly target: string; readonly bytes: Uint8Array }

/**
 * Writes the bundle without changing any target. `root` is the data directory. Throws `refused.*`, `stopped.*`,
 * `input.*`.
 */
export async function prepareSwap(
  root: string,
  kind: string,
  requestedChanges: readonly FileChange[],
  signal: AbortSignal,
): Promise<Bundle> {
  const changes = requestedChanges.map((change) => ({ ...change, target: resolve(change.target) }))
  await removeLeftovers(join(root, UNDO_DIRECTORY), PARTIAL_BUNDLE)
  const time = new Date().toISOString()
  const id = bundleId(kind, time)
  const directory = await newDirectory(join(root, UNDO_DIRECTORY, id))
  try {
    const entries: BundleEntry[] = []
    for (const [i, change] of changes.entries()) {
      const entry = await prepare(change, i + 1, directory, root)
      const { old, fresh } = entry
      if (old === null || fresh === null || !sameContent(fresh, old)) entries.push(entry)
    }

    const targets = new Set(changes.map(({ target }) => target))
    const directories: BundleDirectory[] = []
    for (const dir of new Set(changes.map(({ target }) => dirname(target)))) {
      const { mtimeMs } = await stat(dir)
      directories.push({ folder: dir, mtimeMs, others: await listOtherFiles(dir, targets) })
    }

    const bundle = { root: await resolveRealPath(root), kind, time, entries, folders: directories }
    await directory.write(BUNDLE_FILE, (write) => write(Buffer.from(bundleText(bundle, root))))
    // The owner of the data directory must be able to undo a change made by root.
    const { uid, gid } = await stat(root)
    for (const created of [join(directory.temporary, BUNDLE_FILE), directory.temporary]) {
      await lchown(created, uid, gid).catch(() => {})
    }
    await directory.commit(signal)
    return { ...bundle, id, directory: await resolveRealPath(join(root, UNDO_DIRECTORY, id)) }
  } catch (error) {
    throw writeError(error, join(root, UNDO_DIRECTORY), UNWRITABLE_HINT)
  } finally {
    await directory.dispose()
  }
}

async function prepare(change: FileChange, n: number, directory: NewDirectory, root: string): Promise<BundleEntry> {
  const { target } = change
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

  const stat = await lstatOf(target)
  const owner = await ownerAndModeOf(target, stat)
  const name = `old-${n}-${basename(target)}`
  const old = stat ? { ...(await contentOf(target)), name, ...attributesOf(stat) } : null
  if (old?.kind === 'directory') await requireSameDevice(target, stat!, directory)
  else if (old !== null) await linkOrCopy(target, stat!, name, directory)
  if (change.kind === 'remove') {
    if (old === null) throw missingFileError(target)
    return { target, old, fresh: null }
  }

  const stagedName = `new-${n}-${basename(target)}`
  const staged = join(directory.temporary, stagedName)
  if (change.kind === 'put') {
    const source = await lstatOf(change.source)
    if (source === undefined) throw missingFileError(change.source)
    await linkOrCopy(change.source, source, stagedName, directory)
  } else {
    await directory.write(stagedName, (write) => write(change.bytes))
  }
  if (change.kind === 'write' || change.own) await copyAttributes(staged, owner)
  return { target, old, fresh: { ...(await contentOf(staged)), name: stagedName } }
}

/** A new file gets the owner and mode that the server would give it. Only root can assign those of another user. */
async function ownerAndModeOf(target: string, old: Stats | undefined): Promise<Pick<Stats, 'uid' | 'gid' | 'mode'>> {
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

async function linkOrCopy(file: string, from: Stats, name: string, directory: NewDirectory): Promise<void> {
  const to = join(directory.temporary, name)
  try {
    await link(file, to)
  } catch (error) {
    if (!cannotLink(error)) throw error
    if (from.isSymbolicLink()) return symlink(await readlink(file), to)
    await directory.write(name, async (write) => {
      for await (const piece of createReadStream(file, { highWaterMark: READ_BYTES })) await write(piece as Buffer)
    })
    await copyAttributes(to, from)
  }
  await confirmWritten(to)
}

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
    for (const entry of [...installs, ...bundle.entries.filter(({ fresh }) => fresh === null)]) {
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
    const from = await lstat(file)
    if (from.isSymbolicLink()) {
      await symlink(await readlink(file), temporaryPath)
      return rename(temporaryPath, target)
    }
    await rm(temporaryPath, { force: true })
    await copyFile(file, temporaryPath, constants.COPYFILE_EXCL)
    await copyAttributes(temporaryPath, from)
    const handle = await open(temporaryPath, 'r')
    await handle.sync().finally(() => handle.close())
    await rename(temporaryPath, target)
  }
}

/** The hint on how to resume or undo the change. */
function recoveryHint(bundle: Bundle): string {
  return `Run zkops data repair ${quoted(rootOfBundle(bundle))} to resume the change, or ${undoCommand(bundle)} to undo it.`
}

export function stoppedError(error: unknown, bundle: Bundle, done: number): unknown {
  const code = systemErrorCode(error)
  if (code === undefined || error instanceof ZkopsError) return error
  const message = `stopped after ${done} of ${bundle.entries.length} files (${code}): ${(error as Error).message}`
  return new ZkopsError('stopped.change', message, { cause: error, hint: recoveryHint(bundle) })
}

/** Removes the partial files of an interrupted change. */
export async function removeLeftovers(dir: string, pattern = LEFTOVER): Promise<void> {
  for (const name of await readdir(dir).catch(() => [])) {
    if (pattern.test(name)) await rm(join(dir, name), { recursive: true, force: true })
  }
}
