/* Finds the address at which a server answers from this machine, which need not be the one in its server.N entry. */

import type { ServerLine } from '../../config/ensemble.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { memberAddressesOf } from '../../ensemble/observe-target.ts'
import type { Session } from '../../net/client/session.ts'
import { serverOf } from '../../net/observe/from-client.ts'
import { observeMember } from '../../net/observe/member.ts'
import { entryClientAddress, membershipOf } from '../../net/observe/membership.ts'
import {
  addressKey,
  GUESSED_ADMIN_PORT,
  idOf,
  type MemberAddress,
  type ObservedMember,
  servesInEnsemble,
} from '../../net/observe/model.ts'
import { ignoreCodes } from '../../support/errors.ts'
import type { CommittedConfig, EnsembleObservation, JoinerObservation } from './observe.ts'
import { inconclusive, type Sessions } from './sessions.ts'
import { isMoved } from './wanted.ts'

type ObservationContext = Pick<EnsembleObservation, 'target' | 'sessions' | 'overview'>

/** Queries servers that are not members. An address other than the expected one counts only if the id matches. */
export async function observeJoiners(
  lines: ReadonlyMap<number, ServerLine>,
  context: ObservationContext,
  signal: AbortSignal,
): Promise<readonly JoinerObservation[]> {
  const { target, sessions } = context
  const inventoryAddresses = new Map(memberAddressesOf(target).map((endpoint) => [endpoint.id, endpoint]))
  const query = async (endpoint: MemberAddress): Promise<ObservedMember> => {
    const member = await observeMember(endpoint, { ...sessions.access, signal })
    const isSecurePortGuessed = !inventoryAddresses.has(endpoint.id) && endpoint.clientPort !== null
    return identifyMember(isSecurePortGuessed ? withReportedSecurePort(member) : member, sessions)
  }
  return Promise.all(
    [...lines].map(async ([id, line]) => {
      const [expected, ...alternatives] = inventoryAddresses.has(id)
        ? [inventoryAddresses.get(id)!]
        : candidateAddresses(id, line, context)
      const member = await query(expected!)
      if (member.answer?.id === id) return { id, line, member }
      const others = await Promise.all(alternatives.map(query))
      return { id, line, member: others.find(({ answer }) => answer?.id === id) ?? member }
    }),
  )
}

/**
 * The addresses to try: the entry's client address, the members' client port on the entry's host, and the addresses in
 * --connect that belong to no other member.
 */
function candidateAddresses(
  id: number,
  line: ServerLine,
  { target, overview }: ObservationContext,
): readonly MemberAddress[] {
  const entryAddress = addressFromEntry(id, line, target)
  const addressAt = (host: string, port: number): MemberAddress => ({
    ...entryAddress,
    host,
    admin: null,
    ...(target.tls === null ? { clientPort: port } : { clientPort: null, securePort: port }),
  })
  const host = line.addresses[0]?.host ?? entryAddress.host
  const others = overview.members.filter((member) => member.answer !== null && idOf(member) !== id)
  const claimedKeys = new Set(others.map(({ address: endpoint }) => addressKey(endpoint)))

  const possibleAddresses: MemberAddress[] = []
  // With TLS, the plaintext port in the entry is not the one to connect to.
  const entryLacksPort = line.client === null || target.tls !== null
  if (entryLacksPort) possibleAddresses.push(...target.connect.map(({ port }) => addressAt(host, port)))
  if (target.servers.length === 0) {
    possibleAddresses.push(...target.connect.map((address) => addressAt(address.host, address.port)))
  }
  const guesses = possibleAddresses.filter((endpoint) => !claimedKeys.has(addressKey(endpoint)))

  // The first address is the expected one. An entry without a client address is used only if there is no guess.
  const addresses = line.client === null && guesses.length > 0 ? guesses : [entryAddress, ...guesses]
  const keys = addresses.map((address) => addressKey(address))
  return addresses.filter((address, i) => keys.indexOf(addressKey(address)) === i)
}

/** An entry has only the plaintext client port, so the TLS port is assumed to be that of the other members. */
export function addressFromEntry(
  id: number,
  line: ServerLine,
  { tls, connect }: Pick<Target, 'tls' | 'connect'>,
): MemberAddress {
  const { host, port } = entryClientAddress(line)
  const securePort = tls === null ? null : (connect[0]?.port ?? null)
  return { id, host, role: line.role, admin: { host, port: GUESSED_ADMIN_PORT }, clientPort: port, securePort }
}

/** Uses the secureClientPort that the member reports, which is -1 if it has none. */
function withReportedSecurePort(member: ObservedMember): ObservedMember {
  const port = Number(member.answer?.settings.get('secureClientPort') ?? -1)
  return port > 0 ? { ...member, address: { ...member.address, securePort: port } } : member
}

/** The addresses of all members after a change. An entry has no AdminServer, so known addresses are preferred. */
export function addressesAfter(
  { membership }: CommittedConfig,
  { target, overview, access }: Pick<EnsembleObservation, 'target' | 'overview' | 'access'>,
  joined: readonly JoinerObservation[] = [],
): readonly MemberAddress[] {
  // Later sources override earlier ones: an observed address is preferred to that in the inventory.
  const knownAddresses = new Map([
    ...memberAddressesOf(target).map((endpoint) => [endpoint.id, endpoint] as const),
    ...overview.members.map((member) => [idOf(member), member.address] as const),
    ...joined.map(({ id, member }) => [id, member.address] as const),
  ])
  return [...membership.lines].map(([id, line]) => {
    const endpoint = addressFromEntry(id, line, target)
    const oldAddress = knownAddresses.get(id)
    if (oldAddress === undefined) return endpoint
    if (!isMoved(access.committed?.membership.lines.get(id), line)) return oldAddress
    // The entry's port is plaintext, so it does not apply to a member that is reached only through TLS.
    const entryHasPort = line.client !== null && (target.tls === null || oldAddress.clientPort !== null)
    const isRunning = overview.members.some((member) => idOf(member) === id && member.answer !== null)
    return movedAddress(oldAddress, endpoint, { entryHasPort, isRunning })
  })
}

/** The address of a member whose entry has changed. `endpoint` is the address that the new entry implies. */
function movedAddress(
  oldAddress: MemberAddress,
  endpoint: MemberAddress,
  { entryHasPort, isRunning }: { readonly entryHasPort: boolean; readonly isRunning: boolean },
): MemberAddress {
  const admin = oldAddress.admin === null ? null : { host: endpoint.host, port: oldAddress.admin.port }
  if (entryHasPort) {
    return oldAddress.host === endpoint.host && oldAddress.clientPort === endpoint.clientPort
      ? oldAddress
      : { ...endpoint, admin }
  }
  // The client ports come from zoo.cfg, so a running server stays where it answered.
  if (isRunning || oldAddress.host === endpoint.host) return oldAddress
  return { ...endpoint, clientPort: oldAddress.clientPort, securePort: oldAddress.securePort, admin }
}

/**
 * Determines a server's id and configuration when its four-letter commands do not report them; by default only srvr is
 * allowed. A session id contains the server id, and each server reads /zookeeper/config from its own memory.
 * Returns the member unchanged if it already reports both, or accepts no session.
 */
export async function identifyMember(member: ObservedMember, sessions: Pick<Sessions, 'at'>): Promise<ObservedMember> {
  const { answer } = member
  if (answer === null || !servesInEnsemble(answer.state)) return member
  // The voting view omits observers, groups and weights, so it cannot be compared with the configuration.
  const fullMembership = answer.membership?.from === 'voting-view' ? null : answer.membership
  if (answer.id !== null && fullMembership !== null) return member
  const identity = await sessions.at(member, readIdentity).catch(inconclusive)
  if (identity === null) return member
  const membership = fullMembership ?? identity.membership ?? answer.membership
  return { ...member, answer: { ...answer, id: answer.id ?? identity.id, membership } }
}

async function readIdentity(session: Session) {
  const id = serverOf(session)
  const config = await session.config().catch(ignoreCodes('server.no-node', 'server.no-auth', 'server.answer'))
  return { id, membership: membershipOf(config?.text.split('\n') ?? [], 'config-znode') }
}
