/*
 * Reads the undo bundles of a data directory (`root`). The directory may come from another source, so each bundle is
 * validated before its paths are used. undo-bundle.ts has the format.
 */

import { readdir } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { ignoreCodes, throwFileError, ZkopsError } from '../../support/errors.ts'
import { LIMITS, readTextFile } from '../../support/limits.ts'
import { authorWithoutAccess, mapPaths, mayBeChanged, resolveBundlePath } from './bundle-paths.ts'
import {
  BUNDLE_FILE,
  type Bundle,
  type BundleDirectory,
  FORMAT_VERSION,
  isBundleId,
  removableDirectory,
  UNDO_DIRECTORY,
} from './undo-bundle.ts'

const BUNDLED_FILE_NAME = /^(old|new)-\d+-[^/]+$/

/** Limits how much of an unknown format version a message quotes. */
const MAX_VERSION_CHARS = 20
/** A bundle that this release cannot use. Whether its change was completed is unknown. */
export interface UnreadableBundle {
  readonly id: string
  readonly directory: string
  readonly why: string
  readonly hint: string
}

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
async function isValidBundle(bundle: Bundle, root: string): Promise<boolean> {
  const { directory, kind, time, entries, folders } = bundle
  const parents = new Set(entries.map(({ target }) => dirname(target)))
  if (![kind, time].every((text) => typeof text === 'string')) return false
  const isValidDirectory = ({ folder, mtimeMs, others }: BundleDirectory): boolean =>
    parents.has(folder) && typeof mtimeMs === 'number' && others.every(hasName)
  if (!folders.every(isValidDirectory)) return false
  for (const { target, old, fresh } of entries) {
    if ([old, fresh].some((file) => file !== null && !BUNDLED_FILE_NAME.test(file.name))) return false
    if (!(await mayBeChanged(root, target))) return false
  }
  const paths = [...entries.map(({ target }) => target), removableDirectory(bundle)]
  const bundleFile = join(directory, BUNDLE_FILE)
  return paths.every((path) => path === undefined || authorWithoutAccess(bundleFile, path) === undefined)
}

const hasName = (entry: { readonly name: unknown } | null): boolean => typeof entry?.name === 'string'
