/* Matches the addresses of queried members to the entries of a server list. */

import { normalizeHost } from '../../config/ensemble.ts'
import { filterAsync } from '../../support/pool.ts'
import { resolveName } from '../reach.ts'
import { type ClientAddress, entryClientAddress, type Membership } from './membership.ts'
import { idOf, type MemberAddress, type ObservedMember } from './model.ts'

type Line = ClientAddress & { readonly id: number }

const linesOf = ({ servers }: Membership): readonly Line[] =>
  [...servers.values()].map((server) => ({ id: Number(server.id), ...entryClientAddress(server) }))

/** Each member's id, as reported or as derived from its address. Null if the address has no unique match. */
export async function matchIds(
  membership: Membership,
  members: readonly ObservedMember[],
  timeoutMs: number,
): Promise<readonly (number | null)[]> {
  const takenIds = new Set(members.flatMap((member) => idOf(member) ?? []))
  const lines = linesOf(membership).filter(({ id }) => !takenIds.has(id))
  const ids = await Promise.all(
    members.map(async (member) => idOf(member) ?? (await idByAddress(member.address, lines, timeoutMs))),
  )
  // An address does not distinguish two members that share it.
  return ids.map((id, i) => {
    const isReportedId = id !== null && takenIds.has(id)
    const isFirstMatch = ids.indexOf(id) === i
    return isReportedId || isFirstMatch ? id : null
  })
}

/** The ids of a host's entries without client ports, if that host has at least as many unidentified members. */
export async function idsOfUnresponsive(
  membership: Membership,
  ids: readonly (number | null)[],
  unidentifiedMembers: readonly ObservedMember[],
  timeoutMs: number,
): Promise<ReadonlySet<number>> {
  if (unidentifiedMembers.length === 0) return new Set()
  const unassignedLines = linesOf(membership).filter(({ id, port }) => port === null && !ids.includes(id))
  const onSameHost = await filterAsync(unassignedLines, async ({ host }) => {
    const onHost = await filterAsync(unidentifiedMembers, ({ address }) => sameHost(host, address.host, timeoutMs))
    return onHost.length >= unassignedLines.filter((line) => line.host === host).length
  })
  return new Set(onSameHost.map(({ id }) => id))
}

/**
 * Matches an address to an entry, literally or else after name resolution. Configurations seldom have the TLS port, and
 * have no client port before 3.5. In those cases the host must belong to exactly one server.
 */
async function idByAddress(
  { host, clientPort, securePort }: MemberAddress,
  lines: readonly Line[],
  timeoutMs: number,
): Promise<number | null> {
  const byPort = lines.filter(({ port }) => port === (clientPort ?? securePort))
  const byHost = lines.filter(({ port }) => port === null || clientPort === null)
  for (const candidates of [byPort, byHost]) {
    const literalMatches = candidates.filter((line) => line.host === host)
    const matches =
      literalMatches.length > 0
        ? literalMatches
        : await filterAsync(candidates, (line) => sameHost(line.host, host, timeoutMs))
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
