/* The part of `openInput` that applies an ensemble's chroot and `backup` settings. Only the znode commands load it. */

import { resolve } from 'node:path'
import { selectorOf } from '../config/inventory/target.ts'
import { findListedTarget, findServers, type LiveOptions } from '../ensemble/inventory/target.ts'
import { ignoreKinds, ZkopsError } from '../support/errors.ts'
import { defaultFiles } from './default.ts'
import type { TreeOptions } from './open.ts'

/** `repo` is the repository that the request names. Without any input, that of the inventory is read. */
export async function withEnsemble(request: TreeOptions, live: LiveOptions, repo?: string): Promise<TreeOptions> {
  const { location, member, at, isForLive } = request
  const isNamed = [live.ensemble, live.inventory, member].some((flag) => flag !== undefined)
  const usesChroot = isNamed || isForLive
  if (!usesChroot && repo === undefined) return request

  const { backup, ensemble, chroot: ensembleChroot = null } = (await findListedTarget(live)) ?? {}
  const chroot = usesChroot ? ensembleChroot : null
  const chrootedRequest = { ...request, chroot, at: at === undefined ? undefined : { chroot, ...at } }
  const repository = { ...request.repository, ensemble: ensemble ?? undefined, inventory: live.inventory }

  const hasInput = [repo, location, member].some((input) => input !== undefined)
  if (!hasInput) {
    if (backup !== undefined) return { ...chrootedRequest, repository: { ...repository, repo: backup.repo } }
    return { ...chrootedRequest, ...(await filesOfTarget(live, { isListed: ensemble !== undefined })) }
  }

  if (backup === undefined || repo === undefined) return chrootedRequest
  return appliesBackupSettings(repo, backup.repo, isNamed) ? { ...chrootedRequest, repository } : chrootedRequest
}

/** The keys and endpoint of a default ensemble are not meant for another repository. */
function appliesBackupSettings(repo: string, ensembleRepo: string, isEnsembleNamed: boolean): boolean {
  return isEnsembleNamed || resolve(repo) === resolve(ensembleRepo)
}

/** Only the files of the server that gets the znodes are a safe default. Throws `usage` if the target is not a host. */
async function filesOfTarget(
  live: LiveOptions,
  { isListed }: { readonly isListed: boolean },
): ReturnType<typeof defaultFiles> {
  const target = isListed ? undefined : await findServers(live).catch(ignoreKinds('usage'))
  if (target?.source.kind === 'host') return defaultFiles(selectorOf(live))
  throw new ZkopsError('usage', 'missing source: pass --from, --member or --repo, or set backup.repo in zkops.yaml', {
    missing: 'files',
  })
}
