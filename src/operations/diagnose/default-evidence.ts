/* Decides what a diagnosis without --collect examines. */

import type { LiveOptions } from '../../config/inventory/target.ts'

/** The given `files` alone, also the servers' client `ports`, or everything that their `hosts` have. */
export async function defaultEvidence(
  paths: readonly string[],
  live: LiveOptions,
): Promise<'files' | 'ports' | 'hosts'> {
  const hasTargetFlag = [live.ensemble, live.connect, live.inventory].some((flag) => flag !== undefined)
  if (paths.length > 0) return hasTargetFlag ? 'ports' : 'files'
  const { findServers, isNoTarget } = await import('../../ensemble/inventory/target.ts')
  const target = await findServers(live).catch((error) => (isNoTarget(error) ? undefined : Promise.reject(error)))
  if (target === undefined) return 'files'
  const reachesHosts = !hasTargetFlag && target.servers.some(({ exec }) => exec !== null)
  return target.source.kind === 'host' || reachesHosts ? 'hosts' : 'ports'
}
