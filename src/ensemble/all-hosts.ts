/* The way from the target of this host, which reaches the other members only through their client ports, to all hosts. */

import { type Target, type TargetServer, targetFlags } from '../config/inventory/target.ts'
import { hostKind } from '../config/topology.ts'
import { hostAddressText } from '../support/host-address.ts'
import { unbracketed } from '../support/host-port.ts'
import { isPlainHost } from './network/script.ts'

export const withoutHostAccess = ({ servers }: Pick<Target, 'servers'>): readonly TargetServer[] =>
  servers.filter(({ exec }) => exec === null)

const hasName = ({ host }: TargetServer): boolean => hostKind(host) === 'other' && isPlainHost(host)

/**
 * The ssh address of the ensemble. It names this host if the server list has a name for it, because it is known to be
 * up. `config` then tells the server from others on its host. Undefined unless one of the `peers` elsewhere has a name.
 */
export function addressForAllHosts(
  ownServer: TargetServer | undefined,
  peers: readonly TargetServer[],
  config: string | undefined,
): string | undefined {
  const peer = peers.find(hasName)
  if (peer === undefined) return undefined
  const namesThisHost = ownServer !== undefined && hasName(ownServer)
  const host = unbracketed((namesThisHost ? ownServer : peer).host)
  return hostAddressText({ scheme: 'ssh', host, config: namesThisHost ? config : undefined })
}

/** The flags that select the same ensemble through ssh. Undefined unless the target is this host and has members elsewhere. */
export function flagsForAllHosts({ source, servers, given }: Target): string | undefined {
  if (source.kind !== 'host' || source.address.scheme !== 'local') return undefined
  const ownServer = servers.find(({ id }) => id === source.ownId)
  const connect = addressForAllHosts(ownServer, withoutHostAccess({ servers }), source.address.config)
  return connect && targetFlags({ ...given, connect, sudo: true })
}
