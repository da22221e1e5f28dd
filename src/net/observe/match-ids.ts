/* Matches the addresses of queried members to the entries of a server list. */

import { normalizeHost } from '../../config/ensemble.ts'
import { filterAsync } from '../../support/pool.ts'
import { resolveName } from '../reach.ts'
import { type ClientAddress, entryClientAddress, type Membership } from './membership.ts'
import { idOf, type MemberAddress, type ObservedMember } from './model.ts'

/** The id and the client address of a `server.N` entry. */
type Entry = ClientAddress & { readonly id: number }

const clientEntries = ({ servers }: Membership): readonly Entry[] =>
  [...servers.values()].map((server) => ({ id: Number(server.id), ...entryClientAddress(server) }))

/** Each member's id, as reported or as derived from its address. Null if the address has no unique match. */
export async function matchIds(
  membership: Membership,
  members: readonly ObservedMember[],
  timeoutMs: number,
): Promise<readonly (number | null)[]> {
  const knownIds = new Set(members.flatMap((member) => idOf(member) ?? []))
  const entries = clientEntries(membership).filter(({ id }) => !knownIds.has(id))
  const ids = await Promise.all(
    members.map(async (member) => idOf(member) ?? (await idByAddress(member.address, entries, timeoutMs))),
  )
  // If the addresses of several members match the same entry, only the first member gets its id.
  return ids.map((id, i) => {
    const isKnownId = id !== null && knownIds.has(id)
    const isFirstMatch = ids.indexOf(id) === i
    return isKnownId || isFirstMatch ? id : null
  })
}

/**
 * Returns the ids that belong to the unidentified members as a group. An entry without a client port can be matched
 * only by host, so its id counts if the host has at least as many unidentified members as such entries. `ids` are those
 * that are already assigned.
 */
export async function idsOfUnresponsive(
  membership: Membership,
  ids: readonly (number | null)[],
  unidentifiedMembers: readonly ObservedMember[],
  timeoutMs: number,
): Promise<ReadonlySet<number>> {
  if (unidentifiedMembers.length === 0) return new Set()
  const unassignedEntries = clientEntries(membership).filter(({ id, port }) => port === null && !ids.includes(id))
  const accountedFor = await filterAsync(unassignedEntries, async ({ host }) => {
    const membersOnHost = await filterAsync(unidentifiedMembers, ({ address }) =>
      sameHost(host, address.host, timeoutMs),
    )
    return membersOnHost.length >= unassignedEntries.filter((entry) => entry.host === host).length
  })
  return new Set(accountedFor.map(({ id }) => id))
}

/**
 * Matches an address to an entry, literally or else after name resolution. Configurations seldom have the TLS port, and
 * have no client port before 3.5. In those cases the host must belong to exactly one server.
 */
async function idByAddress(
  { host, clientPort, securePort }: MemberAddress,
  entries: readonly Entry[],
  timeoutMs: number,
): Promise<number | null> {
  const byPort = entries.filter(({ port }) => port === (clientPort ?? securePort))
  const byHost = entries.filter(({ port }) => port === null || clientPort === null)
  for (const candidates of [byPort, byHost]) {
    const literalMatches = candidates.filter((entry) => entry.host === host)
    const matches =
      literalMatches.length > 0
        ? literalMatches
        : await filterAsync(candidates, (entry) => sameHost(entry.host, host, timeoutMs))
    if (matches.length > 0) return matches.length === 1 ? matches[0]!.id : null
  }
  return null
}

/** Whether both names resolve to a common address on this machine. */
export async function sameHost(a: string, b: string, timeoutMs: number): Promise<boolean> {
  if (a === b) return true
  const resolve = async (host: string): Promise<string[]> => {
    const addresses = await resolveName(host, timeoutMs / 3)
    return addresses === 'timeout' ? [] : addresses.map((address) => normalizeHost(address))
  }
  const [addressesOfA, addressesOfB] = await Promise.all([resolve(a), resolve(b)])
  return addressesOfA.some((address) => addressesOfB.includes(address))
}
