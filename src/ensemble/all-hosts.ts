/* The way from the target of this host, which reaches the other members only through their client ports, to all hosts. */

import { type Target, type TargetServer, targetFlags } from '../config/inventory/target.ts'
import { hostKind } from '../config/topology.ts'
import { hostAddressText } from '../support/host-address.ts'
import { unbracketed } from '../support/host-port.ts'

export const withoutHostAccess = ({ servers }: Pick<Target, 'servers'>): readonly TargetServer[] =>
  servers.filter(({ exec }) => exec === null)

/**
 * The flags that select the same ensemble through ssh. They name this host if the server list has a name for it,
 * because it is known to be up. Undefined unless the target is this host and has members elsewhere.
 */
export function flagsForAllHosts({ source, servers, given }: Target): string | undefined {
  if (source.kind !== 'host' || source.address.scheme !== 'local') return undefined
  const hasName = ({ host }: TargetServer): boolean => hostKind(host) === 'other'
  const peer = withoutHostAccess({ servers }).find(hasName)
  if (peer === undefined) return undefined
  const ownServer = servers.filter(hasName).find(({ id }) => id === source.ownId)
  // A path in the address tells the server from others on its host.
  const config = ownServer === undefined ? undefined : source.address.config
  const connect = hostAddressText({ scheme: 'ssh', host: unbracketed((ownServer ?? peer).host), config })
  return targetFlags({ ...given, connect, sudo: true })
}
