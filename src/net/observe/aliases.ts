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
import { hasConfigZnode, type Identified, readConfig } from './identify.ts'
import { entryClientAddress, listDifferences, type Membership } from './membership.ts'
import { addressKey, idOf, isInQuorum, type MemberAddress, type ObservedMember, type ObserveOptions } from './model.ts'
import { addressesOf } from './seeds.ts'

const DEFAULT_CLIENT_PORT = 2181

export async function findAliases(
  seeds: readonly ObservedMember[],
  membership: Membership,
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const aliases = await filterAsync(seeds, (seed) => isAlias(seed, membership, options.timeoutMs))
  if (seeds.length > 1) await Promise.all(aliases.map((alias) => refuseForeign(alias, membership, options)))
  // If every member has a mapped port, those are kept, because the members' own addresses would only time out.
  const isComplete = new Set(aliases.map(idOf)).size === membership.servers.size && !seeds[0]?.address.expanded
  return isComplete ? [] : aliases
}

async function isAlias(seed: ObservedMember, membership: Membership, timeoutMs: number): Promise<boolean> {
  const { address, answer } = seed
  const own = membership.servers.get(BigInt(idOf(seed) ?? -1))
  if (isWildcard(own)) return false
  if (address.expanded) return true
  if (answer === null || own === undefined) return false

  // A server outside the ensemble can have a member's id, and must stay visible.
  if (answer.state === 'standalone' || (answer.state === 'looking' && answer.via === 'admin')) return false
  if (answer.membership !== null && listDifferences(answer.membership, membership).length > 0) return false

  if (await isAddressOf(own, seed, timeoutMs)) return false
  const lines = [...membership.servers.values()]
  return !(await Promise.all(lines.map((line) => isAddressOf(line, seed, timeoutMs)))).includes(true)
}

/** Throws `usage` if the hosts in the seed's own list all resolve to other addresses than those of the members. */
async function refuseForeign(seed: ObservedMember, membership: Membership, options: ObserveOptions): Promise<void> {
  const read = seed.answer?.membership == null && hasConfigZnode(seed) ? await readConfig(seed, options) : seed.answer
  const list = read === null || 'code' in read ? null : read.membership
  const hostsOf = (serverList: Membership | null): readonly string[] =>
    [...(serverList?.servers.values() ?? [])].flatMap(({ addresses: [first] }) =>
      first && hostKind(first.host) === 'other' ? first.host : [],
    )
  const own = hostsOf(list)
  const known = hostsOf(membership)
  if (own.length === 0 || known.length === 0 || own.some((host) => known.includes(host))) return
  const resolve = (hosts: readonly string[]) => Promise.all(hosts.map((host) => addressesOf(host, options.timeoutMs)))
  const [ownAddresses, knownAddresses] = await Promise.all([resolve(own), resolve(known)])
  if ([...ownAddresses, ...knownAddresses].some(({ length }) => length === 0)) return
  if (ownAddresses.flat().some((address) => knownAddresses.flat().includes(address))) return
  const message = `the addresses belong to two ensembles: ${addressKey(seed.address)} is one of ${own.join(', ')}, and not of ${known.join(', ')}`
  throw new ZkopsError('usage', message, { hint: 'Correct the connect string, also in the clients that use it.' })
}

async function isAddressOf(line: ServerLine, { address, answer }: ObservedMember, timeoutMs: number): Promise<boolean> {
  const { host, port } = entryClientAddress(line)
  const listening = port ?? (Number(answer?.settings.get('clientPort')) || address.clientPort)
  if (address.clientPort !== null && listening !== address.clientPort) return false
  const isLocal = hostKind(address.host) === 'loopback'
  // The loopback address of another host is not reachable from here.
  if (host === address.host || (hostKind(host) === 'loopback' && !isLocal)) return true
  const [own, given] = await Promise.all([addressesOf(host, timeoutMs), addressesOf(address.host, timeoutMs)])
  if (given.length > 0 && given.every((ip) => own.includes(ip))) return true
  return isLocal && own.some((ip) => hostKind(ip) === 'other' && ownNames().has(ip))
}

/** Queries every member that is not in `known` at its own address, falling back to the alias that reached it. */
export async function queryAtOwnAddresses(
  aliases: readonly ObservedMember[],
  { known, membership, unassignedIds }: Identified & { readonly membership: Membership },
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const queryWithPortsOf = (templates: readonly MemberAddress[]): Promise<readonly ObservedMember[]> =>
    queryDiscoveredMembers(unqueriedMembers(known, membership, unassignedIds, templates), known, membership, options)
  const direct = known.filter(({ answer }) => answer !== null)
  const guessed = await queryWithPortsOf((direct.length > 0 ? direct : aliases).map(listeningAddress))
  const retried = mayUseDefaultPort(guessed, membership)
    ? await queryWithPortsOf([{ ...aliases[0]!.address, clientPort: DEFAULT_CLIENT_PORT }])
    : []
  const found = retried.some(hasAnswer) ? retried : guessed
  const unroutable = ![...direct, ...found].some(hasAnswer) && aliases.some(isInQuorum)
  return found.map((member) => {
    if (hasAnswer(member)) return member
    const reached = aliases.filter((alias) => idOf(alias) === idOf(member))
    const answering = reached.find(hasAnswer)
    if (answering !== undefined) return answering
    if (!unroutable) return member
    return reached[0] ?? { ...member, address: { ...member.address, unroutable } }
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
  const line = (list: Membership): ServerLine | undefined => list.servers.get(BigInt(seedMembers.map(idOf)[0] ?? -1))
  if (!isWildcard(line(membership)) || hostKind(seed.host) === 'loopback') return members
  const list = members
    .flatMap(({ answer }) => answer?.membership ?? [])
    .find((reported) => line(reported) && !isWildcard(line(reported)))
  const aliases = list === undefined ? [] : await findAliases(seedMembers, list, options)
  if (aliases.length === 0) return members
  const known = members.filter((member) => !aliases.includes(member))
  return [
    ...known,
    ...(await queryAtOwnAddresses(aliases, { known, membership: list!, unassignedIds: new Set() }, options)),
  ]
}

const isWildcard = (line: ServerLine | undefined): boolean =>
  line !== undefined && hostKind(entryClientAddress(line).host) === 'wildcard'

const hasAnswer = ({ answer }: ObservedMember): boolean => answer !== null

/** The port of a load balancer may differ from those of the members, so the reported port is preferred. */
function listeningAddress({ address, answer }: ObservedMember): MemberAddress {
  const reported = Number(answer?.settings.get('clientPort'))
  const isValidPort = reported > 0 && reported <= MAX_PORT
  return address.clientPort !== null && isValidPort ? { ...address, clientPort: reported } : address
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
