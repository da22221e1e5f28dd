/* The paths in an undo bundle. Paths inside the data directory are stored relative to it. */
import { basename, dirname, isAbsolute, join, sep } from 'node:path'
import { resolveRealPath } from '../../datadir/target-checks.ts'
import type { Bundle } from './undo-bundle.ts'

/** Throws for a relative path that escapes the directory. */
export function resolveBundlePath(root: string, path: string): string {
  if (isAbsolute(path)) return path
  if (!isWithin(path)) throw new RangeError(path)
  return join(root, path)
}

const SERVER_FILE_NAME = /^(log|snapshot)\.-?[0-9a-f]+(\.(gz|snappy))?$|^(current|accepted)Epoch(\.tmp)?$|^initialize$/i

/**
 * Whether a bundle of this data directory may change the file, after resolving links. A directory from another source
 * may contain an untrusted bundle. Any file in the data directory or in a `version-2` is allowed, and elsewhere only
 * the file names that servers use.
 */
export async function mayBeChanged(root: string, file: string): Promise<boolean> {
  const [realRoot, directory] = [await resolveRealPath(root), await resolveRealPath(dirname(file))]
  if (directory === realRoot || directory.startsWith(realRoot + sep) || basename(directory) === 'version-2') return true
  return SERVER_FILE_NAME.test(basename(file))
}

export function isWithin(path: string): boolean {
  return !isAbsolute(path) && !path.split('/').includes('..')
}

export function mapPaths<T extends Pick<Bundle, 'entries' | 'folders'>>(
  bundle: T,
  change: (path: string) => string,
): T {
  return {
    ...bundle,
    entries: bundle.entries.map((entry) => ({ ...entry, target: change(entry.target) })),
    folders: bundle.folders.map((one) => ({ ...one, folder: change(one.folder) })),
  }
}
