/*
 * An alias is a seed that is not the address in a `server.N` entry: a load balancer, a name for all members, or a
 * mapped port. It may reach different servers, so it is used for a member only if that member's own address fails.
 */

import type { ServerLine } from '../../config/ensemble.ts'
import { hostKind } from '../../config/topology.ts'
import { ZkopsError } from '../../support/errors.ts'
import { MAX_PORT } from '../../support/host-address.ts'
import { ownNames } from '../../support/own-names.ts'
import { filterAsync } from '../../support/pool.ts'
import { queryDiscoveredMembers, unqueriedMembers } from './discover.ts'
import { hasConfigZnode, type Identified, isReadFailure, readConfig } from './identify.ts'
import { entryClientAddress, type Membership, serverWithId } from './membership.ts'
import { addressKey, idOf, isInQuorum, type MemberAddress, type ObservedMember, type ObserveOptions } from './model.ts'
import { addressesOf } from './seeds.ts'
import { listDifferences } from './server-lists.ts'

const DEFAULT_CLIENT_PORT = 2181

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

/** Throws `usage` if the hosts in the seed's own list all resolve to other addresses than those of the members. */
async function refuseForeign(seed: ObservedMember, membership: Membership, options: ObserveOptions): Promise<void> {
  const seedList = await serverListOf(seed, options)
  if (seedList === null) return
  const seedHosts = routableHosts(seedList)
  const memberHosts = routableHosts(membership)
  if (seedHosts.length === 0 || memberHosts.length === 0 || seedHosts.some((host) => memberHosts.includes(host))) return

  const resolve = (hosts: readonly string[]) => Promise.all(hosts.map((host) => addressesOf(host, options.timeoutMs)))
  const [seedAddresses, memberAddresses] = await Promise.all([resolve(seedHosts), resolve(memberHosts)])
  const hasUnresolvedHost = [...seedAddresses, ...memberAddresses].some(({ length }) => length === 0)
  const shareAddress = seedAddresses.flat().some((address) => memberAddresses.flat().includes(address))
  if (hasUnresolvedHost || shareAddress) return

  const message = `the addresses belong to two ensembles: ${addressKey(seed.address)} is one of ${seedHosts.join(', ')}, and not of ${memberHosts.join(', ')}`
  throw new ZkopsError('usage', message, { hint: 'Correct the connect string, also in the clients that use it.' })
}

async function serverListOf(member: ObservedMember, options: ObserveOptions): Promise<Membership | null> {
  const reportedList = member.answer?.membership ?? null
  if (reportedList !== null || !hasConfigZnode(member)) return reportedList
  const config = await readConfig(member, options)
  return isReadFailure(config) ? null : config.membership
}

/** The first host of each entry, except loopback and wildcard addresses. */
function routableHosts({ servers }: Membership): readonly string[] {
  const firstAddresses = [...servers.values()].flatMap(({ addresses }) => addresses.slice(0, 1))
  return firstAddresses.map(({ host }) => host).filter((host) => hostKind(host) === 'other')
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

/** Queries every member that is not in `known` at its own address, falling back to the alias that reached it. */
export async function queryAtOwnAddresses(
  aliases: readonly ObservedMember[],
  { known, membership, unassignedIds }: Identified & { readonly membership: Membership },
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const queryWithPortsOf = (templates: readonly MemberAddress[]): Promise<readonly ObservedMember[]> =>
    queryDiscoveredMembers(unqueriedMembers(known, membership, unassignedIds, templates), known, membership, options)
  const directMembers = known.filter(({ answer }) => answer !== null)
  const membersAtGuessedPort = await queryWithPortsOf(
    (directMembers.length > 0 ? directMembers : aliases).map(listeningAddress),
  )
  const membersAtDefaultPort = mayUseDefaultPort(membersAtGuessedPort, membership)
    ? await queryWithPortsOf([{ ...aliases[0]!.address, clientPort: DEFAULT_CLIENT_PORT }])
    : []
  const discoveredMembers = membersAtDefaultPort.some(hasAnswer) ? membersAtDefaultPort : membersAtGuessedPort
  // If a quorum serves behind the aliases although no member responds directly, the members are not down: their
  // addresses cannot be reached from this host.
  const unroutable = ![...directMembers, ...discoveredMembers].some(hasAnswer) && aliases.some(isInQuorum)
  return discoveredMembers.map((member) => {
    if (hasAnswer(member)) return member
    const memberAliases = aliases.filter((alias) => idOf(alias) === idOf(member))
    const answeringAlias = memberAliases.find(hasAnswer)
    if (answeringAlias !== undefined) return answeringAlias
    if (!unroutable) return member
    return memberAliases[0] ?? { ...member, address: { ...member.address, unroutable } }
  })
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

const hasAnswer = ({ answer }: ObservedMember): boolean => answer !== null

/** The port of a load balancer may differ from those of the members, so the reported port is preferred. */
function listeningAddress({ address, answer }: ObservedMember): MemberAddress {
  const reportedPort = Number(answer?.settings.get('clientPort'))
  const isValidPort = reportedPort > 0 && reportedPort <= MAX_PORT
  return address.clientPort !== null && isValidPort ? { ...address, clientPort: reportedPort } : address
}

/** Whether every member is on a separate host, and each host refused a guessed port. */
function mayUseDefaultPort(members: readonly ObservedMember[], { servers }: Membership): boolean {
  const hosts = new Set([...servers.values()].map((line) => entryClientAddress(line).host))
  const isWrongGuess = ({ address, answer, failures }: ObservedMember): boolean =>
    address.guessed === true &&
    ![null, DEFAULT_CLIENT_PORT].includes(address.clientPort) &&
    answer === null &&
    failures.at(-1)?.unreached !== true
  return hosts.size === servers.size && members.every(isWrongGuess)
}
