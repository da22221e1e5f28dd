/* Finds and queries the members that the membership lists but the user did not name. */

import type { ServerLine } from '../../config/ensemble.ts'
import { hostKind } from '../../config/topology.ts'
import { numberedHost } from '../../config/wildcard-hosts.ts'
import { groupBy } from '../../support/group.ts'
import { ownNames } from '../../support/own-names.ts'
import { warn } from '../../support/warn.ts'
import { hasConfigZnode, isReadFailure, readConfig } from './identify.ts'
import { sameHost } from './match-ids.ts'
import { observeMember } from './member.ts'
import { type ClientAddress, entryClientAddress, type Membership, serverWithId } from './membership.ts'
import {
  addressKey,
  GUESSED_ADMIN_PORT,
  idOf,
  isInQuorum,
  type MemberAddress,
  type ObservedMember,
  type ObserveOptions,
} from './model.ts'

/**
 * Whether several entries have the same loopback client address, such as 127.0.0.1:2181, which then means another host
 * in each. `all` lists the client address of every member, including this one.
 */
export function isSharedLoopback({ host, port }: ClientAddress, all: readonly ClientAddress[]): boolean {
  if (port === null || hostKind(host) !== 'loopback') return false
  return all.filter((other) => other.host === host && other.port === port).length > 1
}

/** Switches a member's address to the host in its `server.N` entry, where its AdminServer or TLS port may respond. */
function atPeerHost(address: MemberAddress, host: string): MemberAddress {
  const admin = address.admin === null ? null : { host, port: address.admin.port }
  return { ...address, host, admin, peerHost: undefined, loopbackOnly: true }
}

/** Assigns each shared address to the server that responds there. If its id is unknown, its entry has no id. */
export async function resolveSharedLoopback(
  addresses: readonly MemberAddress[],
  options: ObserveOptions,
): Promise<readonly MemberAddress[]> {
  const groups = groupBy(addresses, (address) => (address.peerHost === undefined ? undefined : addressKey(address)))
  const resolvedGroups = await Promise.all([...groups.values()].map((group) => resolveGroup(group, options)))
  return [...addresses.filter(({ peerHost }) => peerHost === undefined), ...resolvedGroups.flat()]
}

async function resolveGroup(
  group: readonly MemberAddress[],
  options: ObserveOptions,
): Promise<readonly MemberAddress[]> {
  const { query = observeMember } = options
  const loopbackAddress: MemberAddress = { ...group[0]!, id: null, role: null, peerHost: undefined }
  const member = await query(loopbackAddress, options)
  const id = member.answer?.id ?? (await unreportedId(member, loopbackAddress, options))
  const owner = group.find((address) => address.id === id)
  const others = group.filter((address) => address !== owner).map((address) => atPeerHost(address, address.peerHost!))
  return [{ ...(owner ?? loopbackAddress), peerHost: undefined }, ...others]
}

/** The id of a server that reports none. It comes from a session, or else from an earlier run. */
async function unreportedId(
  member: ObservedMember,
  address: MemberAddress,
  options: ObserveOptions,
): Promise<number | null | undefined> {
  const config = hasConfigZnode(member) ? await readConfig(member, options) : undefined
  if (config !== undefined && !isReadFailure(config)) return config.id
  return options.knownMembers?.[addressKey(address)]?.id
}

/** Server ids fit in one byte. The limit keeps a bogus membership from causing connections to any number of hosts. */
const MAX_FOLLOWED = 255

/** The members of the configuration that were not specified. Ports that it omits are guessed from those in `templates`. */
export function unqueriedMembers(
  members: readonly ObservedMember[],
  membership: Membership,
  unassignedIds: ReadonlySet<number>,
  templates: readonly MemberAddress[] = members.map(({ address }) => address),
): readonly MemberAddress[] {
  const ids = new Set([...members.map(idOf), ...unassignedIds])
  const queriedKeys = new Set(members.map(({ address }) => `${address.host}:${address.clientPort}`))
  const ports = new Set(templates.flatMap(({ clientPort }) => clientPort ?? []))
  const usualPort = ports.size === 1 ? [...ports][0]! : null
  const usesOnlyTls = templates[0]?.clientPort === null
  const addresses = [...membership.servers.values()].map(entryClientAddress)
  return [...membership.servers.values()].slice(0, MAX_FOLLOWED).flatMap((server): MemberAddress[] => {
    const id = Number(server.id)
    if (ids.has(id)) return []
    const { host, port: configuredPort } = entryClientAddress(server)
    const isUsualPortTaken = queriedKeys.has(`${host}:${usualPort}`)
    const guess = isUsualPortTaken ? null : usualPort
    const securePort = usesOnlyTls ? (server.secureClient?.port ?? templates[0]?.securePort ?? null) : null
    const address: MemberAddress = {
      id,
      host,
      role: server.role,
      clientPort: configuredPort ?? guess,
      securePort,
      guessed: configuredPort === null,
      quorumPort: server.addresses[0]?.quorumPort,
      admin: { host, port: GUESSED_ADMIN_PORT },
    }
    if (!isSharedLoopback({ host, port: configuredPort }, addresses)) return [address]

    // The plaintext port is bound to another host's loopback interface, so a known TLS port replaces it.
    const remoteAddress = securePort === null ? address : { ...address, clientPort: null }
    return [atPeerHost(remoteAddress, server.addresses[0]?.host ?? host)]
  })
}

/**
 * If a serving member was reached at an address other than the one in its entry (a mapped port, a load balancer), the
 * configured address is queried too. If no configured address responds, they are assumed to be unroutable from this
 * host, and no member is reported as down.
 */
export async function queryDiscoveredMembers(
  memberAddresses: readonly MemberAddress[],
  knownMembers: readonly ObservedMember[],
  membership: Membership,
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  if (memberAddresses.length === 0) return []
  const { servers } = membership
  const { query = observeMember, timeoutMs } = options
  const servingMember = knownMembers.find(isInQuorum)
  const line = servingMember === undefined ? undefined : serverWithId(membership, idOf(servingMember))
  const entryAddress =
    servingMember === undefined || line === undefined
      ? null
      : await configuredAddress(servingMember.address, line, timeoutMs)
  const [memberAtEntry, ...discoveredMembers] = await Promise.all([
    entryAddress === null ? null : query(entryAddress, options),
    ...memberAddresses.map((address) =>
      hostKind(address.host) === 'wildcard'
        ? queryWildcard(address, membership, knownMembers, options)
        : queryDiscovered(address, servers, options),
    ),
  ])
  const verifiedMembers = discoveredMembers.map(withVerifiedId)
  const unroutable = memberAtEntry?.answer === null && verifiedMembers.every(({ answer }) => answer === null)
  return unroutable
    ? verifiedMembers.map((member) => ({ ...member, address: { ...member.address, unroutable } }))
    : verifiedMembers
}

/**
 * With reconfig, the first leader commits its own list, in which its host may be 0.0.0.0. That address would reach this
 * machine, so it is only tried if all members run here. A guessed host counts only if it reports this id and
 * these peers.
 */
async function queryWildcard(
  address: MemberAddress,
  membership: Membership,
  knownMembers: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<ObservedMember> {
  const query = (candidate: MemberAddress): Promise<ObservedMember> =>
    queryDiscovered(candidate, membership.servers, options)
  const host = numberedHost(membership, BigInt(address.id!))
  if (host !== undefined) {
    const member = await query({ ...address, host, admin: { host, port: GUESSED_ADMIN_PORT } })
    const { id, membership: reportedList } = member.answer ?? {}
    if (id === address.id && reportedList != null && numberedHost(reportedList, BigInt(id!)) === host) return member
  }

  const peerAddresses = [...membership.servers.values()].flatMap(({ addresses }) => addresses)
  const hosts = [...peerAddresses, ...knownMembers.map((member) => member.address)].map((endpoint) => endpoint.host)
  if (hosts.every((name) => hostKind(name) !== 'other' || ownNames().has(name))) return query(address)
  const message = `the host of server ${address.id} is unknown: its entry has the wildcard ${address.host}`
  const failures = [{ source: '4lw', code: 'server.no-port', message } as const]
  return { address: { ...address, unroutable: true }, answer: null, failures }
}

/**
 * A server.N entry has only the plaintext port. With TLS settings, the TLS port of the other members is tried first,
 * unless it would reach another member on the same host. The plaintext port gets only four-letter commands.
 */
async function queryDiscovered(
  address: MemberAddress,
  servers: Membership['servers'],
  options: ObserveOptions,
): Promise<ObservedMember> {
  const { query = observeMember, tls } = options
  if (tls === null || address.clientPort === null || address.securePort === null) return query(address, options)
  const host = secureHostOf(servers.get(BigInt(address.id!))!)
  const isHostShared = [...servers.values()].filter((line) => secureHostOf(line) === host).length > 1
  const tlsResult = isHostShared ? null : await query({ ...address, host, clientPort: null }, options)
  // After a TLS attempt, plaintext is tried only if the port was wrong: it is closed, or it is the plaintext port.
  const isPlainPort = host === address.host && address.securePort === address.clientPort
  const lacksTlsPort =
    tlsResult?.answer == null && (isPlainPort || tlsResult?.failures.at(-1)?.code === 'server.refused')
  if (tlsResult !== null && !lacksTlsPort) return tlsResult

  const plaintextResult = await query(address, options)
  if (plaintextResult.answer?.via === '4lw') {
    warn(`server ${address.id} was queried in plaintext, because its TLS port is unknown. List that port in --connect.`)
  }
  return plaintextResult.answer === null ? (tlsResult ?? plaintextResult) : plaintextResult
}

/** A plaintext port that is bound to loopback does not imply that the TLS port is. */
function secureHostOf(line: ServerLine): string {
  const { host } = entryClientAddress(line)
  return hostKind(host) === 'loopback' ? (line.addresses[0]?.host ?? host) : host
}

/** The client address in the member's entry. Null if that is the address at which it was reached. */
async function configuredAddress(
  address: MemberAddress,
  line: ServerLine,
  timeoutMs: number,
): Promise<MemberAddress | null> {
  const { host, port } = entryClientAddress(line)
  // A wildcard is a bind address, so it does not show how the other members are reached.
  if (hostKind(host) === 'wildcard') return null
  // The TLS port is not taken from the entry.
  const clientPort = address.clientPort === null ? null : (port ?? address.clientPort)
  if (clientPort === address.clientPort && (await sameHost(host, address.host, timeoutMs))) return null
  return { ...address, host, clientPort, admin: null }
}

/** Discards the response of a discovered or guessed address if it comes from a server with another id. */
export function withVerifiedId(member: ObservedMember): ObservedMember {
  const reportedId = member.answer?.id ?? null
  const { id, host, clientPort, loopbackOnly = false } = member.address
  // An anonymous response on this machine may come from the server that owns the shared loopback address.
  const isAmbiguous = loopbackOnly && clientPort !== null && member.answer !== null && hostKind(host) !== 'other'
  if (reportedId === null && !isAmbiguous) return member
  const hasExpectedId = reportedId !== null && (id === null || reportedId === id)
  if (hasExpectedId) return member

  const responder = reportedId === null ? 'an unidentified server' : `server ${reportedId}`
  const message = `${addressKey(member.address)} answers as ${responder}`
  return { ...member, answer: null, failures: [...member.failures, { source: '4lw', code: 'server.other', message }] }
}
