/* Decides what a diagnosis without --collect examines. */

import type { TargetHosts } from '../../../config/inventory/target.ts'

/** The given `files` alone, also the servers' client `ports`, or everything that their `hosts` have. */
export function defaultEvidence(
  paths: readonly string[],
  target: TargetHosts | undefined,
  { hasTargetFlag }: { readonly hasTargetFlag: boolean },
): 'files' | 'ports' | 'hosts' {
  if (target === undefined) return 'files'
  if (paths.length > 0) return 'ports'
  const reachesHosts = !hasTargetFlag && target.servers.some(({ exec }) => exec !== null)
  return target.source.kind === 'host' || reachesHosts ? 'hosts' : 'ports'
}
