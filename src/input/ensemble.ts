/* The part of `openInput` that applies an ensemble's chroot and `backup` settings. Only the znode commands load it. */

import { resolve } from 'node:path'
import { ZkopsError } from '../support/errors.ts'
import type { DefaultFiles, TreeEnsemble, TreeOptions } from './open.ts'

/** `repo` is the repository that the request names. Without any input, that of the inventory is read. */
export async function withEnsemble(request: TreeOptions, live: TreeEnsemble, repo?: string): Promise<TreeOptions> {
  const { location, member, at, isForLive } = request
  const isNamed = live.isNamed || member !== undefined
  const usesChroot = isNamed || isForLive
  if (!usesChroot && repo === undefined) return request

  const { backup, chroot: ensembleChroot = null } = (await live.listed()) ?? {}
  const chroot = usesChroot ? ensembleChroot : null
  const chrootedRequest = { ...request, chroot, at: at === undefined ? undefined : { chroot, ...at } }
  const repository = { ...request.repository, listed: backup }

  const hasInput = [repo, location, member].some((input) => input !== undefined)
  if (!hasInput) {
    if (backup !== undefined) return { ...chrootedRequest, repository: { ...repository, repo: backup.repo } }
    return { ...chrootedRequest, ...(await filesOfTarget(live)) }
  }

  if (backup === undefined || repo === undefined) return chrootedRequest
  return appliesBackupSettings(repo, backup.repo, isNamed) ? { ...chrootedRequest, repository } : chrootedRequest
}

/** The keys and endpoint of a default ensemble are not meant for another repository. */
function appliesBackupSettings(repo: string, ensembleRepo: string, isEnsembleNamed: boolean): boolean {
  return isEnsembleNamed || resolve(repo) === resolve(ensembleRepo)
}

/** Only the files of the ensemble that gets the znodes are a safe default. Throws `usage` if none can be reached. */
async function filesOfTarget(live: TreeEnsemble): Promise<DefaultFiles> {
  const files = await live.files()
  if (files.config !== undefined || files.member !== undefined) return files
  throw new ZkopsError('usage', 'missing source: pass --from, --member or --repo', {
    missing: 'files',
  })
}
