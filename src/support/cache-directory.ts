/* The private temporary directory for files that zkops can do without. */

import { existsSync, lstatSync, mkdirSync, statSync } from 'node:fs'

/** The directory of Node's own compile cache. */
const DIRECTORY_NAME = 'node-compile-cache'
const WRITABLE_BY_OTHERS = 0o022
const STICKY = 0o1000

/** A directory of this user in `parent`, which is created if `shouldCreate` is set. Undefined if none can be trusted. */
export function cacheDirectory(
  shouldCreate: boolean,
  parent: string = process.env.TMPDIR || '/tmp',
): string | undefined {
  const uid = process.geteuid?.()
  if (uid === undefined || process.env.NODE_DISABLE_COMPILE_CACHE) return undefined
  try {
    const { uid: owner, mode } = statSync(parent)
    const hasOtherOwner = owner !== 0 && owner !== uid
    const letsOthersRename = (mode & WRITABLE_BY_OTHERS) !== 0 && (mode & STICKY) === 0
    // Another user could replace the directory after it was checked.
    if (hasOtherOwner || letsOthersRename) return undefined

    // If another user owns the directory with the common name, one with the user id in its name is used.
    return [`${parent}/${DIRECTORY_NAME}`, `${parent}/${DIRECTORY_NAME}-${uid}`].find((path) => {
      if (shouldCreate && !existsSync(path)) mkdirSync(path, 0o700)
      const stats = lstatSync(path, { throwIfNoEntry: false })
      return stats?.isDirectory() && stats.uid === uid && !(stats.mode & WRITABLE_BY_OTHERS)
    })
  } catch {
    return undefined
  }
}
