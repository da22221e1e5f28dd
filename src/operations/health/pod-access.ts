/* The advice for members that are pods, which ssh does not reach. Pure. */

import type { Overview } from '../../ensemble/overview.ts'
import { podAddressOf } from '../../net/platform/pod-host.ts'
import { GET_HOSTS, NEEDS_HOSTS } from '../../support/advice.ts'
import { capitalized } from '../../support/capitalized.ts'

/** Replaces the general request for access to the hosts. */
export function withPodAccess<T extends string | undefined>(advice: T, { members, membership }: Overview): T {
  const listedHosts = [...(membership?.servers.values() ?? [])].map(({ addresses }) => addresses[0]?.host ?? '')
  const [address] = [...members.map(({ address }) => address.host), ...listedHosts].flatMap(
    (host) => podAddressOf(host) ?? [],
  )
  if (address === undefined) return advice
  const way = `pass --connect ${address} on a machine with kubectl`
  return advice?.replace(GET_HOSTS, way).replace(NEEDS_HOSTS, `${capitalized(way)}.`) as T
}
