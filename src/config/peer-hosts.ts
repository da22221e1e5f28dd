/* A member may list its own host as 0.0.0.0. Its real host then appears only in the other members' server lists. */
import { bracketed } from '../support/host-port.ts'
import { type Ensemble, readEnsemble, type ServerLine } from './ensemble.ts'
import { hostKind } from './topology.ts'

/** Returns the entries whose host is a wildcard. */
export function wildcardEntries({ servers }: Ensemble): readonly ServerLine[] {
  return [...servers.values()].filter(({ addresses }) => addresses.some(({ host }) => hostKind(host) === 'wildcard'))
}

/** Resolves wildcard hosts from the other members' lists, or else from `listed`. Unresolved ones are left unchanged. */
export function withPeerHosts<T extends Ensemble>(
  ensemble: T,
  others: readonly Ensemble[],
  listed: readonly { readonly id: number; readonly host: string }[] = [],
): T {
  const servers = new Map(ensemble.servers)
  for (const { id, setting, addresses } of wildcardEntries(ensemble)) {
    const host = [
      ...others.flatMap((other) => other.servers.get(id)?.addresses[0]?.host ?? []),
      ...listed.flatMap((server) => (BigInt(server.id) === id ? [server.host] : [])),
    ].find((candidate) => hostKind(candidate) !== 'wildcard')
    if (host === undefined || addresses.length > 1) continue
    const value = setting.value.replace(/^(\[[^\]]*\]|[^:]*)/, () => bracketed(host))
    const resolved = readEnsemble([{ ...setting, value }]).servers.get(id)
    if (resolved !== undefined) servers.set(id, resolved)
  }
  return { ...ensemble, servers }
}
