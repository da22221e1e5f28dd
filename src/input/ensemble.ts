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
  const isNamed = (live.ensemble ?? live.inventory ?? member) !== undefined
  if (!isNamed && !isForLive && repo === undefined) return request
  const { backup, ensemble, chroot: own = null } = (await findListedTarget(live)) ?? {}
  const chroot = isNamed || isForLive ? own : null
  const rooted = { ...request, chroot, at: at && { chroot, ...at } }
  const hasInput = (repo ?? location ?? member) !== undefined
  if (backup === undefined) {
    if (hasInput) return rooted
    // Only the files of the server that gets the znodes are a safe default.
    const source = ensemble === undefined ? (await findServers(live).catch(ignoreKinds('usage')))?.source : undefined
    if (source?.kind === 'host') return { ...rooted, ...(await defaultFiles(selectorOf(live))) }
    throw new ZkopsError('usage', 'missing source: pass --from, --member or --repo, or set backup.repo in zkops.yaml', {
      missing: 'files',
    })
  }
  // The keys and endpoint of a default ensemble are not meant for another repository.
  if (hasInput && (repo === undefined || (!isNamed && resolve(repo) !== resolve(backup.repo)))) return rooted
  const names = { ensemble: ensemble ?? undefined, inventory: live.inventory }
  return { ...rooted, repository: { ...request.repository, ...names, ...(hasInput ? {} : { repo: backup.repo }) } }
}
