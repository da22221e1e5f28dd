/* Resolves the wildcard host that a running member may report for itself, from the other members' server lists. */

import { hostKind } from '../../../config/topology.ts'
import { wildcardEntries, withPeerHosts } from '../../../config/wildcard-hosts.ts'
import { accessOf } from '../../../ensemble/access.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import type { RunningConfig } from '../../../ensemble/running-config.ts'
import { configZnode } from '../../../net/observe/from-client.ts'
import type { Membership } from '../../../net/observe/membership.ts'

/** If no other member reports the host, uses the inventory's host, or else the one at which the member responded. */
export async function withLiveHosts(
  { membership, members }: RunningConfig,
  target: Target,
  signal: AbortSignal,
): Promise<Membership | null> {
  if (membership === null || wildcardEntries(membership).length === 0) return membership
  const context = { ...(await accessOf(target)), deadline: performance.now() + target.timeoutMs, signal }
  const results = await Promise.allSettled(members.map(({ address }) => configZnode({ ...context, address })))
  signal.throwIfAborted()
  const lists = results.flatMap((result) => (result.status === 'fulfilled' ? (result.value.membership ?? []) : []))
  const reached = members.flatMap(({ id, host }) => (id === null || hostKind(host) !== 'other' ? [] : [{ id, host }]))
  return withPeerHosts(membership, lists, [...target.servers, ...reached])
}
