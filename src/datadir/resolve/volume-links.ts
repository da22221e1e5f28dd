/*
 * Follows symbolic links in a volume that is mounted somewhere else. An absolute link in such a volume refers to the
 * volume's own root, and not to that of this machine.
 */

import { existsSync, readlinkSync } from 'node:fs'
import { isAbsolute, join, relative } from 'node:path'
import { attempt } from '../../support/errors.ts'
import { ancestors } from './stores.ts'

/** How far up from a directory the root of its volume is searched for. */
export const MAX_LEVELS = 5
const MAX_LINKS = 8

/** Finds the myid file. Debian's is an absolute link into /etc, which must be followed inside the mounted volume. */
export function myidFile(dataDir: string): string {
  const file = join(dataDir, 'myid')
  if (linkTarget(file) === undefined) return file
  const targets = ancestors(dataDir, MAX_LEVELS).map((root) => resolveInRoot(root, relative(root, file)))
  return targets.find(existsSync) ?? file
}

/** Follows symbolic links as if `root` were the root of the file system. */
export function resolveInRoot(root: string, path: string): string {
  const parts = path.split('/')
  let current = root
  let links = 0
  while (parts.length > 0) {
    const next = join(current, parts.shift()!)
    const target = links < MAX_LINKS ? linkTarget(next) : undefined
    if (target === undefined) {
      current = next
      continue
    }
    links++
    if (isAbsolute(target)) current = root
    parts.unshift(...target.split('/'))
  }
  return current
}

function linkTarget(path: string): string | undefined {
  return attempt(() => readlinkSync(path))
}
