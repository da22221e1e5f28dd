/* Proposes the name of a new inventory entry, because plans and confirmations show it. Pure. */

import type { HostAddress } from '../../../support/host-address.ts'

/** The name that the members share: that of the host, the container or the pod, without its domain and its number. */
export function proposedName(address: HostAddress, thisHost: string): string | undefined {
  const stem = /^([A-Za-z][\w-]{0,63}?)[-_\d]*(?:\.|$)/.exec(memberName(address, thisHost))?.[1]
  return stem === 'localhost' ? undefined : stem
}

function memberName(address: HostAddress, thisHost: string): string {
  if (address.scheme === 'local') return thisHost
  if (address.scheme === 'ssh') return address.host
  return address.scheme === 'kubectl' ? address.pod : address.name
}
