import { join, resolve } from 'node:path'
import { stateDirectory } from '../support/state-directory.ts'
import { homeDirectory } from '../support/user.ts'

/** The directory of installed releases: ZKOPS_CACHE, or else `zkops` in the user's XDG cache directory. */
export function cacheDirectory(env = process.env): string {
  // Make the path absolute, because servers and Maven have other working directories.
  if (env.ZKOPS_CACHE) return resolve(env.ZKOPS_CACHE)
  return join(env.XDG_CACHE_HOME || join(homeDirectory(), '.cache'), 'zkops')
}

/** The directory of the state files, and of sandboxes without --dir: `zkops/sandboxes` in XDG_STATE_HOME. */
export function sandboxesDirectory(env = process.env): string {
  return stateDirectory('sandboxes', env)
}
