/* Translates the paths in an undo bundle, and limits the files that they may name. `root` is the data directory. */

import { basename, dirname, isAbsolute, join, sep } from 'node:path'
import { mayWriteTo } from '../../datadir/access/local-user.ts'
import { resolveRealPath } from '../../datadir/target-checks.ts'
import { controlOf, isRoot } from '../../support/owner/control.ts'
import type { Bundle } from './undo-bundle.ts'

const LOG_OR_SNAPSHOT_NAME = /^(log|snapshot)\.-?[0-9a-f]+(\.(gz|snappy))?$/i
const EPOCH_OR_MARKER_NAME = /^((current|accepted)Epoch(\.tmp)?|initialize)$/i

/** Resolves a path of bundle.json against the data directory. Throws for a relative path that escapes it. */
export function resolveBundlePath(root: string, path: string): string {
  if (isAbsolute(path)) return path
  if (!staysInside(path)) throw new RangeError(path)
  return join(root, path)
}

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

/**
 * The user who could have written a bundle at `bundlePath`, if the file is out of that user's reach. Root must not
 * change such a file on the word of a bundle.
 */
export function authorWithoutAccess(bundlePath: string, file: string): number | undefined {
  const author = isRoot() ? controlOf(bundlePath).users.at(-1) : undefined
  return author === undefined || mayWriteTo(author.uid, dirname(file)) ? undefined : author.uid
}

export function staysInside(path: string): boolean {
  return !isAbsolute(path) && !path.split('/').includes('..')
}

export function mapPaths<T extends Pick<Bundle, 'entries' | 'folders' | 'createdDirectory'>>(
  bundle: T,
  mapPath: (path: string) => string,
): T {
  return {
    ...bundle,
    entries: bundle.entries.map((entry) => ({ ...entry, target: mapPath(entry.target) })),
    folders: bundle.folders.map((directory) => ({ ...directory, folder: mapPath(directory.folder) })),
    ...(bundle.createdDirectory === undefined ? {} : { createdDirectory: mapPath(bundle.createdDirectory) }),
  }
}
