/*
 * Finds the real host of a server whose entry has a wildcard address. The evidence is the other members' server lists,
 * the inventory, or the numbering of the other hosts.
 */

import { bracketed } from '../support/host-port.ts'
import { type Ensemble, readEnsemble, type ServerLine } from './ensemble.ts'
import type { Member } from './member.ts'
import { hostKind } from './topology.ts'

/** Returns the host of each server id, taken from the first file that does not use a wildcard for it. */
export function advertisedHosts(members: readonly Member[]): ReadonlyMap<bigint, string> {
  const hosts = new Map<bigint, string>()
  for (const { ensemble } of members) {
    for (const { id, addresses } of ensemble.servers.values()) {
      const host = addresses[0]?.host
      if (host !== undefined && !hosts.has(id) && hostKind(host) !== 'wildcard') hosts.set(id, host)
    }
  }
  return hosts
}

/** A member may list its own host as 0.0.0.0. Its real host then appears only in the other members' server lists. */
export function wildcardEntries({ servers }: Ensemble): readonly ServerLine[] {
  return [...servers.values()].filter(({ addresses }) => addresses.some(({ host }) => hostKind(host) === 'wildcard'))
}

/** The host of an entry: `0.0.0.0` in `0.0.0.0:2888:3888`, or `[::]` in `[::]:2888:3888`. */
const LEADING_HOST = /^(\[[^\]]*\]|[^:]*)/

/** Resolves wildcard hosts from the other members' lists, or else from the inventory. Unresolved ones are kept. */
export function withPeerHosts<T extends Ensemble>(
  ensemble: T,
  others: readonly Ensemble[],
  inventoryServers: readonly { readonly id: number; readonly host: string }[] = [],
): T {
  const servers = new Map(ensemble.servers)
  for (const { id, setting, addresses } of wildcardEntries(ensemble)) {
    const peerHosts = others.flatMap((other) => other.servers.get(id)?.addresses[0]?.host ?? [])
    const inventoryHosts = inventoryServers.filter((server) => BigInt(server.id) === id).map((server) => server.host)
    const host = [...peerHosts, ...inventoryHosts].find((candidate) => hostKind(candidate) !== 'wildcard')
    // In an entry with several addresses, it is unknown which of them the host stands for.
    if (host === undefined || addresses.length > 1) continue
    const value = setting.value.replace(LEADING_HOST, () => bracketed(host))
    const resolvedEntry = readEnsemble([{ ...setting, value }]).servers.get(id)
    if (resolvedEntry !== undefined) servers.set(id, resolvedEntry)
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
    return [shiftHostNumber(host, id - other.id)]
  })
  return guesses.length > 1 && new Set(guesses).size === 1 ? guesses[0] : undefined
}

/** A host name whose first label ends in a number. */
const NUMBERED_HOST = /^([a-z][^.:]*?)(\d+)(\..*)?$/i

/** Turns `zk-01.example` into `zk-03.example` for a distance of 2. Undefined if there is no such host name. */
function shiftHostNumber(host: string, distance: bigint): string | undefined {
  const [, prefix, digits, domain = ''] = NUMBERED_HOST.exec(host) ?? []
  if (digits === undefined) return undefined
  const number = BigInt(digits) + distance
  if (number < 0n) return undefined
  return `${prefix}${String(number).padStart(digits.length, '0')}${domain}`
}
