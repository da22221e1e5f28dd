/* Finds the address at which a server answers from this machine, which need not be the one in its server.N entry. */

import type { ServerLine } from '../../../config/ensemble.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { memberAddressesOf } from '../../../ensemble/observe-target.ts'
import { observeMember } from '../../../net/observe/member.ts'
import { entryClientAddress } from '../../../net/observe/membership.ts'
import {
  addressKey,
  GUESSED_ADMIN_PORT,
  idOf,
  type MemberAddress,
  type ObservedMember,
} from '../../../net/observe/model.ts'
import { identifyMember } from './identify.ts'
import type { EnsembleObservation, JoinerObservation } from './observe.ts'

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
