/* A member may list its own host as 0.0.0.0. Its real host then appears only in the other members' server lists. */
import { bracketed } from '../support/host-port.ts'
import { type Ensemble, readEnsemble, type ServerLine } from './ensemble.ts'
import { hostKind } from './topology.ts'

/** Returns the entries whose host is a wildcard. */
export function wildcardEntries({ servers }: Ensemble): readonly ServerLine[] {
  return [...servers.values()].filter(({ addresses }) => addresses.some(({ host }) => hostKind(host) === 'wildcard'))
}

/** Returns an entry with a loopback host, if the list also has another host, from which that entry is unreachable. */
export function unreachableLoopback(lines: readonly ServerLine[]): ServerLine | undefined {
  const isLocal = ({ addresses }: ServerLine): boolean => addresses.every(({ host }) => hostKind(host) === 'loopback')
  return lines.every(isLocal) ? undefined : lines.find(isLocal)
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

/**
 * Continues the numbering of the other members' hosts, such as `zk-0.zk` and `zk-1.zk`, to this server. Undefined unless
 * at least two hosts follow one rule and none departs from it. The result is a guess until that server answers there.
 */
export function numberedHost({ servers }: Ensemble, id: bigint): string | undefined {
  const guesses = [...servers.values()].flatMap((other) => {
    const host = other.addresses[0]?.host ?? ''
    if (hostKind(host) === 'wildcard') return []
    const [, prefix, digits, domain] = /^([a-z][^.:]*?)(\d+)(\..*)?$/i.exec(host) ?? []
    const number = digits === undefined ? -1n : BigInt(digits) + id - other.id
    return [number < 0n ? undefined : `${prefix}${String(number).padStart(digits!.length, '0')}${domain ?? ''}`]
  })
  return guesses.length > 1 && new Set(guesses).size === 1 ? guesses[0] : undefined
}
