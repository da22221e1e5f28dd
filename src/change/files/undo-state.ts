/* Compares the files on disk with what an undo bundle (undo-bundle.ts) has recorded. */

import { createHash } from 'node:crypto'
import { createReadStream, type Stats } from 'node:fs'
import { lstat, readdir, readlink } from 'node:fs/promises'
import { join } from 'node:path'
import { lstatOf } from '../../io/confirm.ts'
import { fileError, throwFileError } from '../../support/errors.ts'
import { listBundles } from './read-bundles.ts'
import { type Bundle, type BundleDirectory, type BundleEntry, type Content, LEFTOVER } from './undo-bundle.ts'

const READ_BYTES = 1 << 20

/** Times that differ by less are equal, because they are floating-point numbers. */
const TIME_EPSILON_MS = 0.001

/** The progress of a change or its undo. `other` means that a file matches neither its old nor its new version. */
export type BundleState = 'old' | 'half' | 'new' | 'other'

export async function bundleState({ entries, directory }: Bundle): Promise<{ state: BundleState; other?: string }> {
  let oldFiles = 0
  for (const entry of entries) {
    const state = await entryState(entry, directory)
    if (state === 'other') return { state, other: entry.target }
    if (state === 'old') oldFiles++
  }
  if (oldFiles === entries.length) return { state: 'old' }
  return { state: oldFiles === 0 ? 'new' : 'half' }
}

/** Lists the bundles in one of these states, oldest first. Omits a bundle if its directories have other changes. */
export async function currentBundles(root: string, states: readonly BundleState[]): Promise<readonly Bundle[]> {
  const current: Bundle[] = []
  for (const bundle of await listBundles(root).catch(() => [])) {
    if ((await findChangedSibling(bundle)) !== undefined) continue
    const { state } = await bundleState(bundle)
    if (states.includes(state)) current.push(bundle)
  }
  return current
}

/**
 * Which version of a file is on disk. `old` is null if the change creates the file, and `fresh` is null if it removes
 * the file. `directory` is the bundle's directory.
 */
export async function entryState(
  { target, old, fresh }: BundleEntry,
  directory: string,
): Promise<'old' | 'new' | 'other'> {
  const targetStats = await lstatOf(target)
  if (targetStats === undefined) {
    if (fresh === null) return 'new'
    return old === null ? 'old' : 'other'
  }
  if (old !== null && old.kind !== 'directory') {
    const savedStats = await lstatOf(join(directory, old.name))
    // The saved file is a hard link to the target.
    if (savedStats?.ino === targetStats.ino && savedStats.dev === targetStats.dev) return 'old'
  }
  // Hashing is slow, so it is skipped for a file that cannot be either version.
  const kindAndSizeMatch = [old, fresh].some(
    (version) => version !== null && kindOf(targetStats) === version.kind && sizeOf(targetStats) === version.bytes,
  )
  if (!kindAndSizeMatch) return 'other'
  const content = await contentOf(target)
  if (sameContent(content, old)) return 'old'
  return sameContent(content, fresh) ? 'new' : 'other'
}

export function sameContent(content: Content, recorded: Content | null): boolean {
  return content.kind === recorded?.kind && content.bytes === recorded.bytes && content.sha256 === recorded.sha256
}

/** Returns a file outside the change that was added, removed or written since, or undefined. */
export async function findChangedSibling({ entries, folders }: Bundle): Promise<string | undefined> {
  const targets = new Set(entries.map(({ target }) => target))
  for (const { folder: dir, others } of folders) {
    if ((await lstatOf(dir)) === undefined) return dir
    const name = changedName(others, await listOtherFiles(dir, targets))
    if (name !== undefined) return join(dir, name)
  }
  return undefined
}

/** The first name that differs between two listings of a directory. */
export function changedName(
  recorded: BundleDirectory['others'],
  currentFiles: BundleDirectory['others'],
): string | undefined {
  const unmatchedFiles = new Map(recorded.map((file) => [file.name, file]))
  for (const { name, bytes, mtimeMs } of currentFiles) {
    const before = unmatchedFiles.get(name)
    if (before?.bytes !== bytes) return name
    // Either time may be the one that has lost precision.
    if (!isSameTime(mtimeMs, before.mtimeMs) && !isSameTime(before.mtimeMs, mtimeMs)) return name
    unmatchedFiles.delete(name)
  }
  const [removedName] = unmatchedFiles.keys()
  return removedName
}

/** Equal times, allowing for a copy or a tool that has reduced the precision of `time`, at most to seconds. */
function isSameTime(time: number, exact: number): boolean {
  const delta = Math.abs(time - exact)
  const isMultipleOf = (unitMs: number) => Math.abs(time - Math.round(time / unitMs) * unitMs) < TIME_EPSILON_MS
  const isRoundedToMs = delta < 1 && isMultipleOf(1)
  const isTruncatedToSeconds = delta < 1000 && time <= exact && isMultipleOf(1000)
  return delta < TIME_EPSILON_MS || isRoundedToMs || isTruncatedToSeconds
}

export async function listOtherFiles(dir: string, targets: ReadonlySet<string>): Promise<BundleDirectory['others']> {
  const others: { name: string; bytes: number; mtimeMs: number }[] = []
  const names = await readdir(dir).catch(throwFileError(dir))
  for (const name of names.sort()) {
    if (targets.has(join(dir, name)) || LEFTOVER.test(name)) continue
    const stat = await lstatOf(join(dir, name))
    // A directory's modification time changes with its content, so it is ignored.
    if (stat !== undefined) others.push({ name, bytes: sizeOf(stat), mtimeMs: stat.isDirectory() ? 0 : stat.mtimeMs })
  }
  return others
}

/** Throws `input.*`. */
export async function contentOf(file: string): Promise<Content> {
  try {
    const stat = await lstat(file)
    const kind = kindOf(stat)
    if (kind === 'directory') return { kind, bytes: 0, sha256: '' }
    const hash = createHash('sha256')
    if (kind === 'link') {
      hash.update(await readlink(file))
    } else {
      for await (const piece of createReadStream(file, { highWaterMark: READ_BYTES })) hash.update(piece as Buffer)
    }
    return { kind, bytes: sizeOf(stat), sha256: hash.digest('hex') }
  } catch (error) {
    throw fileError(error, file)
  }
}

function kindOf(stat: Stats): Content['kind'] {
  if (stat.isDirectory()) return 'directory'
  return stat.isSymbolicLink() ? 'link' : 'file'
}

function sizeOf(stat: Stats): number {
  return stat.isDirectory() ? 0 : stat.size
}
