/* Queries the members that the membership lists but the user did not name. */

import type { ServerLine } from '../../config/ensemble.ts'
import { hostKind } from '../../config/topology.ts'
import { numberedHost } from '../../config/wildcard-hosts.ts'
import { ownNames } from '../../support/own-names.ts'
import { warn } from '../../support/warn.ts'
import { sameHost } from './match-ids.ts'
import { observeMember } from './member.ts'
import { entryClientAddress, type Membership, serverWithId } from './membership.ts'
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
  const entryAddress = await untriedEntryAddress(knownMembers, membership, timeoutMs)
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
  if (isHostShared) return queryInPlaintext(address, options)

  const tlsResult = await query({ ...address, host, clientPort: null }, options)
  if (tlsResult.answer !== null) return tlsResult

  // After a TLS attempt, plaintext is tried only if the port was wrong.
  const isPlainPort = host === address.host && address.securePort === address.clientPort
  const isClosedPort = tlsResult.failures.at(-1)?.code === 'server.refused'
  if (!isPlainPort && !isClosedPort) return tlsResult
  const plaintextResult = await queryInPlaintext(address, options)
  return plaintextResult.answer === null ? tlsResult : plaintextResult
}

/** Warns if the plaintext port responds, because the user has asked for TLS. */
async function queryInPlaintext(address: MemberAddress, options: ObserveOptions): Promise<ObservedMember> {
  const { query = observeMember } = options
  const member = await query(address, options)
  if (member.answer?.via === '4lw') {
    warn(`server ${address.id} was queried in plaintext, because its TLS port is unknown. List that port in --connect.`)
  }
  return member
}

/** A plaintext port that is bound to loopback does not imply that the TLS port is. */
function secureHostOf(line: ServerLine): string {
  const { host } = entryClientAddress(line)
  return hostKind(host) === 'loopback' ? (line.addresses[0]?.host ?? host) : host
}

/** The client address in the entry of the first serving member. Null if that member was reached there. */
async function untriedEntryAddress(
  members: readonly ObservedMember[],
  membership: Membership,
  timeoutMs: number,
): Promise<MemberAddress | null> {
  const servingMember = members.find(isInQuorum)
  if (servingMember === undefined) return null
  const line = serverWithId(membership, idOf(servingMember))
  if (line === undefined) return null

  const { address } = servingMember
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
