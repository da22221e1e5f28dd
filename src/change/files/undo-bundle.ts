/*
 * An undo bundle records a change to files. It has its own directory outside version-2, and is complete on disk before
 * the first file is changed:
 *
 *     <data directory>/zkops-undo/<id>/bundle.json      the changed files, with content hashes
 *     <data directory>/zkops-undo/<id>/old-<n>-<name>   the original file, as a hard link if possible, or else a copy
 *     <data directory>/zkops-undo/<id>/new-<n>-<name>   a staged new file
 *
 * The bundle is also the journal. Every file is either old or new at any time, so the files themselves show what is
 * left to apply or to undo.
 *
 * Paths in bundle.json are relative to the data directory, so a bundle stays valid if that directory is moved or
 * copied. Only paths outside it (a separate log directory) are absolute. After a move they may belong to another data
 * directory, so such a bundle is then refused.
 */

import { basename, dirname, relative, resolve } from 'node:path'
import { resolveRealPath } from '../../datadir/target-checks.ts'
import { quoted } from '../../support/shell-words.ts'
import { mapPaths, staysInside } from './bundle-paths.ts'

/** Identifies the content of a file. */
export interface Content {
  readonly kind: 'file' | 'link' | 'directory'
  readonly bytes: number
  /** For a symbolic link, the hash of its target path. Empty for a directory. */
  readonly sha256: string
}

export interface OldFile extends Content {
  /** The name in the bundle. A directory is moved there only when it is removed. */
  readonly name: string
  readonly mode: number
  readonly uid: number
  readonly gid: number
  readonly mtimeMs: number
}

export interface NewFile extends Content {
  readonly name: string
}

/** A file that is created, replaced or removed. */
export interface BundleEntry {
  readonly target: string
  /** Null if the change creates the file. */
  readonly old: OldFile | null
  /** The new content, or null if the change removes the file. */
  readonly fresh: NewFile | null
}

/** A directory in which files are changed, with its other entries. */
export interface BundleDirectory {
  readonly folder: string
  readonly mtimeMs: number
  readonly others: readonly { readonly name: string; readonly bytes: number; readonly mtimeMs: number }[]
}

export interface Bundle {
  readonly directory: string
  /** The real path of the data directory when the bundle was created. */
  readonly root: string
  /** The name of the bundle's directory, made of the time and the command. */
  readonly id: string
  /** The name of the command that created the bundle. */
  readonly kind: string
  readonly time: string
  readonly entries: readonly BundleEntry[]
  readonly folders: readonly BundleDirectory[]
  /** A missing directory that was created for the change. Use `removableDirectory` to read it. */
  readonly createdDirectory?: string | undefined
}

export const UNDO_DIRECTORY = 'zkops-undo'
export const BUNDLE_FILE = 'bundle.json'
/** A temporary file, or a directory of staged files. Servers ignore these names. */
export const LEFTOVER = /^\.zkops-/
/** A bundle whose creation or removal was interrupted. */
export const PARTIAL_BUNDLE = /^\.\d{4}-\d\d-\d\dT.*\.(partial-|removed)/

export const FORMAT_VERSION = 3
export const UNWRITABLE_HINT =
  'No changes were made. Make sure that the directory is writable and has free space, then retry.'

/** Matches ids such as `2026-11-22T10-00-00-123Z-data-repair`. */
export function isBundleId(candidate: string): boolean {
  return /^\d{4}-\d\d-\d\dT[\d-]+Z-[a-z-]+$/.test(candidate)
}

export function bundleId(kind: string, time: string = new Date().toISOString()): string {
  return `${time.replace(/[:.]/g, '-')}-${kind.replaceAll(' ', '-')}`
}

/** Whether the bundle's change has replaced the data of all members, so that it can only be undone on all of them. */
export const isEnsembleBundle = (id: string): boolean => /Z-(backup-restore|data-undo)$/.test(id)

/** The content of bundle.json. */
export function bundleText(bundle: Omit<Bundle, 'directory' | 'id'>, root: string): string {
  // A path may begin with the data directory as given or with its real path. A path outside both stays absolute.
  const toBundlePath = (path: string): string =>
    [resolve(root), bundle.root].map((base) => relative(base, path)).find(staysInside) ?? path
  return `${JSON.stringify({ zkopsUndo: FORMAT_VERSION, ...mapPaths(bundle, toBundlePath) }, null, 2)}\n`
}

/**
 * If the data directory was moved or copied since the bundle was created, returns a target outside it, which may now
 * belong to another server. Returns undefined if all targets are still valid.
 */
export async function staleOutsideTarget(bundle: Bundle): Promise<string | undefined> {
  const { root, entries } = bundle
  if (root === (await resolveRealPath(rootOfBundle(bundle)))) return undefined
  const currentRoot = resolve(rootOfBundle(bundle))
  const paths = [...entries.map(({ target }) => target), removableDirectory(bundle)]
  return paths.find((path) => path !== undefined && !staysInside(relative(currentRoot, path)))
}

/** The directory that an undo removes if it is empty. A bundle may be untrusted, so only a `version-2` qualifies. */
export function removableDirectory({ createdDirectory }: Bundle): string | undefined {
  return basename(createdDirectory ?? '') === 'version-2' ? createdDirectory : undefined
}

/** Explains a result of `staleOutsideTarget`. */
export function staleTargetReason(bundle: Bundle, file: string): string {
  return `the change was made when the data directory was ${bundle.root}; ${file} is outside that directory and may now belong to another server`
}

/** The data directory that a bundle belongs to. */
export function rootOfBundle({ directory }: Bundle): string {
  return dirname(dirname(directory))
}

/** The command that undoes the bundle's change. */
export function undoCommand(bundle: Bundle): string {
  return `zkops data undo ${bundle.id}${isEnsembleBundle(bundle.id) ? '' : ` ${quoted(rootOfBundle(bundle))}`}`
}
