/* Chooses the modes of new files from their sources. */

import { statSync } from 'node:fs'
import { dirname } from 'node:path'
import { rootOf } from './data-files.ts'

/** The modes of new files and directories, before the umask. */
export interface Access {
  readonly file: number
  readonly directory: number
}

/** Returns modes under which a user can read the result only if they can read all of its sources. */
export function accessOf(files: readonly string[]): Access {
  const sources = files.filter((file) => file !== '')
  if (sources.length === 0) return { file: 0o600, directory: 0o700 }
  const parents = new Set(sources.map((file) => dirname(file)))
  // Servers write world-readable files and rely on the mode of dataDir, so that mode counts as well.
  const directories = [...parents].flatMap((parent) => [parent, rootOf(parent)])
  return { file: commonMode(sources, 0o666) | 0o600, directory: commonMode(directories, 0o777) | 0o700 }
}

/** Returns the bits of `widestMode` that all paths have. A missing path has none. */
function commonMode(paths: readonly string[], widestMode: number): number {
  let mode = widestMode
  for (const path of paths) mode &= statSync(path, { throwIfNoEntry: false })?.mode ?? 0
  return mode
}

/** Widens each search bit of a directory's mode to rwx: 0o750 becomes 0o770. */
export function searchBitsToMask(directoryMode: number): number {
  return (directoryMode & 0o111) * 0o7
}
