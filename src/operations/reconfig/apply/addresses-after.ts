/*
 * Predicts where each member answers once a membership change is committed. A member keeps its known address unless
 * the change has moved it, that is, has changed a host or port in its server.N entry.
 */

import { memberAddressesOf } from '../../../ensemble/observe-target.ts'
import { idOf, type MemberAddress } from '../../../net/observe/model.ts'
import { addressFromEntry } from '../observe/locate.ts'
import type { CommittedConfig, EnsembleObservation, JoinerObservation } from '../observe/observe.ts'
import { isMoved } from '../plan/wanted.ts'

/** The addresses of all members after a change. An entry has no AdminServer, so known addresses are preferred. */
export function addressesAfter(
  { membership }: CommittedConfig,
  { target, overview, access }: Pick<EnsembleObservation, 'target' | 'overview' | 'access'>,
  joined: readonly JoinerObservation[] = [],
): readonly MemberAddress[] {
  // Later sources override earlier ones: an observed address is preferred to that in the inventory.
  const knownAddresses = new Map([
    ...memberAddressesOf(target).map((endpoint) => [endpoint.id, endpoint] as const),
    ...overview.members.map((member) => [idOf(member), member.address] as const),
    ...joined.map(({ id, member }) => [id, member.address] as const),
  ])
  return [...membership.lines].map(([id, line]) => {
    const endpoint = addressFromEntry(id, line, target)
    const oldAddress = knownAddresses.get(id)
    if (oldAddress === undefined) return endpoint
    if (!isMoved(access.committed?.membership.lines.get(id), line)) return oldAddress
    // The entry's port is plaintext, so it does not apply to a member that is reached only through TLS.
    const entryHasPort = line.client !== null && (target.tls === null || oldAddress.clientPort !== null)
    const isRunning = overview.members.some((member) => idOf(member) === id && member.answer !== null)
    return movedAddress(oldAddress, endpoint, { entryHasPort, isRunning })
  })
}

/** The address of a member whose entry has changed. `endpoint` is the address that the new entry implies. */
function movedAddress(
  oldAddress: MemberAddress,
  endpoint: MemberAddress,
  { entryHasPort, isRunning }: { readonly entryHasPort: boolean; readonly isRunning: boolean },
): MemberAddress {
  const admin = oldAddress.admin === null ? null : { host: endpoint.host, port: oldAddress.admin.port }
  if (entryHasPort) {
    return oldAddress.host === endpoint.host && oldAddress.clientPort === endpoint.clientPort
      ? oldAddress
      : { ...endpoint, admin }
  }
  // The client ports come from zoo.cfg, so a running server stays where it answered.
  if (isRunning || oldAddress.host === endpoint.host) return oldAddress
  return { ...endpoint, clientPort: oldAddress.clientPort, securePort: oldAddress.securePort, admin }
}
