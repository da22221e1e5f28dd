/*
 * An alias is a seed that is not the address in a `server.N` entry: a load balancer, a name for all members, or a
 * mapped port. It may reach different servers, so it is used for a member only if that member's own address fails.
 */

import type { ServerLine } from '../../config/ensemble.ts'
import { hostKind } from '../../config/topology.ts'
import { ownNames } from '../../support/own-names.ts'
import { filterAsync } from '../../support/pool.ts'
import { refuseForeign } from './foreign-seed.ts'
import { entryClientAddress, type Membership, serverWithId } from './membership.ts'
import { addressKey, idOf, type MemberAddress, type ObservedMember, type ObserveOptions } from './model.ts'
import { queryAtOwnAddresses } from './own-addresses.ts'
import { addressesOf } from './seeds.ts'
import { listDifferences } from './server-lists.ts'

export async function findAliases(
  seeds: readonly ObservedMember[],
  membership: Membership,
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const aliases = await filterAsync(seeds, (seed) => isAlias(seed, membership, options.timeoutMs))
  if (seeds.length > 1) await Promise.all(aliases.map((alias) => refuseForeign(alias, membership, options)))
  // If every member has a mapped port, those are kept, because the members' own addresses would only time out.
  const hasAliasPerMember = new Set(aliases.map(idOf)).size === membership.servers.size && !seeds[0]?.address.expanded
  return hasAliasPerMember ? [] : aliases
}

async function isAlias(seed: ObservedMember, membership: Membership, timeoutMs: number): Promise<boolean> {
  const { address, answer } = seed
  const entry = serverWithId(membership, idOf(seed))
  if (isWildcard(entry)) return false
  if (address.expanded) return true
  if (answer === null || entry === undefined) return false

  // A server outside the ensemble can have a member's id, and must stay visible.
  if (answer.state === 'standalone' || (answer.state === 'looking' && answer.via === 'admin')) return false
  if (answer.membership !== null && listDifferences(answer.membership, membership).length > 0) return false

  if (await isAddressOf(entry, seed, timeoutMs)) return false
  const lines = [...membership.servers.values()]
  const matchingLines = await filterAsync(lines, (line) => isAddressOf(line, seed, timeoutMs))
  return matchingLines.length === 0
}

/** Whether a member was queried at the client address of this `server.N` entry, under any name of that host. */
async function isAddressOf(line: ServerLine, { address, answer }: ObservedMember, timeoutMs: number): Promise<boolean> {
  const { host, port } = entryClientAddress(line)
  // If the entry has no client port, the one that the server reports is used. Without either, the port cannot differ.
  const listeningPort = port ?? (Number(answer?.settings.get('clientPort')) || address.clientPort)
  if (address.clientPort !== null && listeningPort !== address.clientPort) return false
  const isLocal = hostKind(address.host) === 'loopback'
  // The loopback address of another host is not reachable from here.
  if (host === address.host || (hostKind(host) === 'loopback' && !isLocal)) return true
  const [entryIps, seedIps] = await Promise.all([addressesOf(host, timeoutMs), addressesOf(address.host, timeoutMs)])
  if (seedIps.length > 0 && seedIps.every((ip) => entryIps.includes(ip))) return true
  // A seed such as localhost also matches an entry that has one of this machine's network addresses.
  return isLocal && entryIps.some((ip) => hostKind(ip) === 'other' && ownNames().has(ip))
}

/** A member may list itself as 0.0.0.0. The other members' server lists then determine whether `seed` is an alias. */
export async function withoutWildcardAlias(
  members: readonly ObservedMember[],
  seed: MemberAddress,
  membership: Membership,
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const seedMembers = members.filter(({ address }) => addressKey(address) === addressKey(seed))
  const [seedId = null] = seedMembers.map(idOf)
  if (!isWildcard(serverWithId(membership, seedId)) || hostKind(seed.host) === 'loopback') return members

  const namesSeedHost = (list: Membership): boolean => {
    const entry = serverWithId(list, seedId)
    return entry !== undefined && !isWildcard(entry)
  }
  const peerList = members.flatMap(({ answer }) => answer?.membership ?? []).find(namesSeedHost)
  if (peerList === undefined) return members
  const aliases = await findAliases(seedMembers, peerList, options)
  if (aliases.length === 0) return members

  const directMembers = members.filter((member) => !aliases.includes(member))
  const identified = { known: directMembers, membership: peerList, unassignedIds: new Set<number>() }
  return [...directMembers, ...(await queryAtOwnAddresses(aliases, identified, options))]
}

const isWildcard = (line: ServerLine | undefined): boolean =>
  line !== undefined && hostKind(entryClientAddress(line).host) === 'wildcard'
