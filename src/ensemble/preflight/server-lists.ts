/* Compares a server list on disk with one that is in use. Pure. */

import { isIP } from 'node:net'
import { type Ensemble, peerAddress, type ServerLine } from '../../config/ensemble.ts'
import { hostKind } from '../../config/topology.ts'
import type { Membership } from '../../net/observe/membership.ts'
import type { Membership as QuorumList } from '../../quorum/quorum.ts'
import { listText } from '../../quorum/rolling-change.ts'
import { unbracketed } from '../../support/host-port.ts'

const ascending = (a: number, b: number): number => a - b

/** Normalizes the ids, roles, groups and weights of a list, so that equivalent quorum configurations compare equal. */
export function quorumList({ servers, groups, weights }: Ensemble): QuorumList {
  const byId = <T>(entries: [number, T][]): Map<number, T> => new Map(entries.sort(([a], [b]) => a - b))
  return {
    servers: byId([...servers].map(([id, { role }]) => [Number(id), role])),
    groups: byId([...groups].map(([id, ids]) => [Number(id), ids.map(Number).sort(ascending)])),
    weights: byId([...weights].flatMap(([id, weight]) => (weight === 1n ? [] : [[Number(id), Number(weight)]]))),
  }
}

/** A voting view omits observers and groups, so they are copied from `complete`. */
export function completeVotingView(list: Membership, complete: Membership): Membership {
  if (list.from !== 'voting-view') return list
  const observers = [...complete.servers].filter(([, { role }]) => role === 'observer')
  return {
    ...list,
    servers: new Map([...observers, ...list.servers]),
    groups: complete.groups,
    weights: complete.weights,
  }
}

/** `certain` compares hosts unless one is a name and the other an IP address, which a server may report by name. */
type HostComparison = 'all' | 'certain' | 'none'

export interface AddressChange {
  readonly key: string
  readonly running: string
  readonly deployed: string
}

/** Returns the entries that are in both lists but have different addresses. */
export function addressChanges(
  deployed: Membership,
  running: Membership,
  hosts: HostComparison,
): readonly AddressChange[] {
  // The reported addresses come from the server's own file only if the list is static.
  if (running.version || running.from === 'file') return []
  return [...deployed.servers].flatMap(([id, { addresses }]) => {
    const inUse = running.servers.get(id)?.addresses ?? addresses
    const portsOnly = hosts === 'none' || (hosts === 'certain' && !areHostsComparable([...addresses, ...inUse]))
    const comparedText = portsOnly ? portsText : addressesText
    if (comparedText(addresses) === comparedText(inUse)) return []
    return [{ key: `server.${id}`, deployed: addressesText(addresses), running: addressesText(inUse) }]
  })
}

type Addresses = ServerLine['addresses']

const addressesText = (addresses: Addresses): string => addresses.map(peerAddress).sort().join('|')

const portsText = (addresses: Addresses): string =>
  addressesText(addresses.map((address) => ({ ...address, host: '' })))

function areHostsComparable(addresses: Addresses): boolean {
  const names = addresses.map(({ host }) => unbracketed(host))
  const mixesNamesAndIps = new Set(names.map((name) => isIP(name) === 0)).size > 1
  return !mixesNamesAndIps && !names.some((name) => hostKind(name) === 'wildcard')
}

/**
 * Describes how the list `deployed` differs from `running`. By default, hosts are checked only by the network probes.
 * Ports are compared here, because nothing listens on the quorum port of a follower.
 */
export function listChange(
  deployed: Membership,
  running: Membership,
  hosts: HostComparison = 'none',
): string | undefined {
  const next = listText(quorumList(deployed))
  const now = listText(quorumList(completeVotingView(running, deployed)))
  if (next !== now) return `the servers ${next} instead of ${now}`
  const [moved] = addressChanges(deployed, running, hosts)
  return moved && `${moved.key}=${moved.deployed} instead of ${moved.running}`
}
