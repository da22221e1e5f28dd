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

import { readdir } from 'node:fs/promises'
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path'
import { resolveRealPath } from '../../datadir/target-checks.ts'
import { ignoreCodes, throwFileError, ZkopsError } from '../../support/errors.ts'
import { LIMITS, readTextFile } from '../../support/limits.ts'
import { quoted } from '../../support/shell-words.ts'

/** Resolves a path of bundle.json against the data directory. Throws for a relative path that escapes it. */
export function resolveBundlePath(root: string, path: string): string {
  if (isAbsolute(path)) return path
  if (!staysInside(path)) throw new RangeError(path)
  return join(root, path)
}

const LOG_OR_SNAPSHOT_NAME = /^(log|snapshot)\.-?[0-9a-f]+(\.(gz|snappy))?$/i
const EPOCH_OR_MARKER_NAME = /^((current|accepted)Epoch(\.tmp)?|initialize)$/i

/**
 * Whether a bundle of this data directory may change the file, after resolving links. A directory from another source
 * may contain an untrusted bundle. Any file in the data directory or in a `version-2` is allowed, and elsewhere only
 * the file names that servers use.
 */
export async function mayBeChanged(root: string, file: string): Promise<boolean> {
  const realRoot = await resolveRealPath(root)
  const directory = await resolveRealPath(dirname(file))
  if (directory === realRoot || directory.startsWith(realRoot + sep) || basename(directory) === 'version-2') return true
  const name = basename(file)
  return LOG_OR_SNAPSHOT_NAME.test(name) || EPOCH_OR_MARKER_NAME.test(name)
}

function staysInside(path: string): boolean {
  return !isAbsolute(path) && !path.split('/').includes('..')
}

export function mapPaths<T extends Pick<Bundle, 'entries' | 'folders'>>(
  bundle: T,
  mapPath: (path: string) => string,
): T {
  return {
    ...bundle,
    entries: bundle.entries.map((entry) => ({ ...entry, target: mapPath(entry.target) })),
    folders: bundle.folders.map((directory) => ({ ...directory, folder: mapPath(directory.folder) })),
  }
}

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
}

export const UNDO_DIRECTORY = 'zkops-undo'
export const BUNDLE_FILE = 'bundle.json'
/** A temporary file, or a directory of staged files. Servers ignore these names. */
export const LEFTOVER = /^\.zkops-/
/** A bundle whose creation or removal was interrupted. */
export const PARTIAL_BUNDLE = /^\.\d{4}-\d\d-\d\dT.*\.(partial-|removed)/

const BUNDLED_FILE_NAME = /^(old|new)-\d+-[^/]+$/

/** Limits how much of an unknown format version a message quotes. */
const MAX_VERSION_CHARS = 20
const FORMAT_VERSION = 3
export const UNWRITABLE_HINT =
  'No changes were made. Make sure that the directory is writable and has free space, then retry.'

/** A bundle that this release cannot use. Whether its change was completed is unknown. */
export interface UnreadableBundle {
  readonly id: string
  readonly directory: string
  readonly why: string
  readonly hint: string
}

/** Matches ids such as `2026-11-22T10-00-00-123Z-data-repair`. */
export function isBundleId(candidate: string): boolean {
  return /^\d{4}-\d\d-\d\dT[\d-]+Z-[a-z-]+$/.test(candidate)
}

export function bundleId(kind: string, time: string = new Date().toISOString()): string {
  return `${time.replace(/[:.]/g, '-')}-${kind.replaceAll(' ', '-')}`
}

/** Whether the bundle's change has replaced the data of all members, so that it can only be undone on all of them. */
export const isEnsembleBundle = (id: string): boolean => /Z-(backup-restore|data-undo)$/.test(id)

const isReadable = (bundle: Bundle | UnreadableBundle): bundle is Bundle => 'entries' in bundle

/** Lists the usable bundles of a data directory, oldest first. Throws `input.*`. */
export async function listBundles(root: string): Promise<readonly Bundle[]> {
  const bundles = await scanBundles(root)
  return bundles.filter(isReadable)
}

/** Lists the damaged bundles and those of another format version, oldest first. Throws `input.*`. */
export async function unreadableBundles(root: string): Promise<readonly UnreadableBundle[]> {
  const bundles = await scanBundles(root)
  return bundles.filter((bundle): bundle is UnreadableBundle => !isReadable(bundle))
}

async function scanBundles(root: string): Promise<readonly (Bundle | UnreadableBundle)[]> {
  const undoDirectory = join(root, UNDO_DIRECTORY)
  const entries = await readdir(undoDirectory).catch(throwFileError(undoDirectory)).catch(ignoreCodes('input.missing'))
  const names = (entries ?? []).filter((name) => !name.startsWith('.')).sort()
  const bundles: (Bundle | UnreadableBundle)[] = []
  for (const name of names) {
    const bundle = await readBundle(join(undoDirectory, name), name)
    if (bundle !== undefined) bundles.push(bundle)
  }
  return bundles
}

/** Returns undefined for an entry that is not a bundle at all. */
async function readBundle(directory: string, id: string): Promise<Bundle | UnreadableBundle | undefined> {
  const discardHint = `If the change is complete and will not be undone, move the bundle out of ${UNDO_DIRECTORY}.`
  const describeUnreadable = (cause: string, hint: string): UnreadableBundle => {
    return { id, directory, why: `cannot read undo bundle ${directory}: ${cause}`, hint: `${hint} ${discardHint}` }
  }

  let cause = `${BUNDLE_FILE} is damaged or refers to files outside the server's directories`
  try {
    const { zkopsUndo: formatVersion, ...fields } = JSON.parse(
      readTextFile(join(directory, BUNDLE_FILE), LIMITS.undoManifest),
    )
    if (formatVersion !== undefined && formatVersion !== FORMAT_VERSION) {
      const version = JSON.stringify(formatVersion).slice(0, MAX_VERSION_CHARS)
      return describeUnreadable(
        `unsupported format version ${version} (this zkops reads version ${FORMAT_VERSION})`,
        'Use the zkops release that wrote the bundle.',
      )
    }
    const root = resolve(dirname(dirname(directory)))
    const bundle: Bundle = mapPaths({ ...fields, directory, id }, (path) => resolveBundlePath(root, path))
    if (formatVersion === FORMAT_VERSION && typeof fields.root === 'string' && (await isValidBundle(bundle, root))) {
      return bundle
    }
  } catch (error) {
    // A read error has a more specific cause. Any other exception comes from malformed content.
    if (error instanceof ZkopsError) cause = error.message
  }
  return isBundleId(id) ? describeUnreadable(cause, 'The original files are stored in the bundle as old-*.') : undefined
}

/** Validates the bundle, so that no file is moved to or from a path that a change could not have used. */
async function isValidBundle({ kind, time, entries, folders }: Bundle, root: string): Promise<boolean> {
  const parents = new Set(entries.map(({ target }) => dirname(target)))
  if (![kind, time].every((text) => typeof text === 'string')) return false
  const isValidDirectory = ({ folder, mtimeMs, others }: BundleDirectory): boolean =>
    parents.has(folder) && typeof mtimeMs === 'number' && others.every(hasName)
  if (!folders.every(isValidDirectory)) return false
  for (const { target, old, fresh } of entries) {
    if ([old, fresh].some((file) => file !== null && !BUNDLED_FILE_NAME.test(file.name))) return false
    if (!(await mayBeChanged(root, target))) return false
  }
  return true
}

const hasName = (entry: { readonly name: unknown } | null): boolean => typeof entry?.name === 'string'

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
  return entries.find(({ target }) => !staysInside(relative(currentRoot, target)))?.target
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
  return `zkops data undo ${bundle.id} ${isEnsembleBundle(bundle.id) ? '--ensemble NAME' : quoted(rootOfBundle(bundle))}`
}
