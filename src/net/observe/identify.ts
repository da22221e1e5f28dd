/*
 * Determines the id of each queried member, and the membership.
 *
 *   1. The newest reported configuration is used (conf, voting view). If there is none, one session reads
 *      /zookeeper/config. That also happens if only voters are reported, and observers are wanted or unspecified.
 *   2. A member that does not report its id is matched to the entry with its address. If no entry matches (several
 *      servers on one host, a mapped port), the id is taken from a session with that member.
 */

import { completeMembership, newestMembership } from './choose-membership.ts'
import { ConfigReader } from './config-reader.ts'
import { idsOfUnresponsive, matchIds } from './match-ids.ts'
import { type Membership, serverWithId } from './membership.ts'
import type { ObservedMember, ObserveOptions, SourceFailure } from './model.ts'

export interface Identified {
  readonly membership: Membership | null
  /** The queried members, with their ids and roles from the membership. */
  readonly known: readonly ObservedMember[]
  /** The ids that must belong to the unidentified members, although the exact assignment is unknown. */
  readonly unassignedIds: ReadonlySet<number>
}

export async function identify(
  queriedMembers: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<Identified> {
  const reader = new ConfigReader(options)
  const identified = await identifyWith(reader, queriedMembers, options)

  const failures = await Promise.all(queriedMembers.map((member) => reader.failureAt(member)))
  return { ...identified, known: identified.known.map((member, i) => withFailure(member, failures[i])) }
}

function withFailure(member: ObservedMember, failure: SourceFailure | undefined): ObservedMember {
  return failure === undefined ? member : { ...member, failures: [...member.failures, failure] }
}

/** `known` in the result has the same order as `members`. */
async function identifyWith(
  reader: ConfigReader,
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<Identified> {
  const reportedList = newestMembership(members)
  const membership = await completeMembership(reportedList, members, reader, options)
  const withoutMembership = { membership: null, known: members, unassignedIds: new Set<number>() }
  if (membership === null) {
    reader.throwIfAllRejected(members)
    return withoutMembership
  }

  const { ids, unassignedIds } = await assignIds(members, membership, reader, options.timeoutMs)
  const known = members.map((member, i) => withIdAndRole(member, ids[i] ?? null, membership))

  // A session's membership is used only if all responding members are found in it. Others would be queried twice.
  const isFromSessionOnly = reportedList === null
  const hasUnidentifiedResponder = known.some(({ answer, address }) => answer !== null && address.id === null)
  if (isFromSessionOnly && hasUnidentifiedResponder) return withoutMembership
  return { membership, known, unassignedIds }
}

interface Assignment extends Pick<Identified, 'unassignedIds'> {
  /** The id of each member, or null if it is unknown. */
  readonly ids: readonly (number | null)[]
}

async function assignIds(
  members: readonly ObservedMember[],
  membership: Membership,
  reader: ConfigReader,
  timeoutMs: number,
): Promise<Assignment> {
  const matchedIds = await matchIds(membership, members, timeoutMs)
  const ids = await Promise.all(
    members.map(async (member, i) => matchedIds[i] ?? (await reader.read(member))?.id ?? null),
  )
  const unidentified = members.filter((_, i) => ids[i] === null)
  const unassignedIds = await idsOfUnresponsive(membership, ids, unidentified, timeoutMs)

  // A server that is not serving cannot report its id, but only one id may be left unassigned on its host.
  const isOnlyIdLeft =
    unassignedIds.size === 1 && unidentified.length === 1 && unidentified[0]!.answer?.state === 'looking'
  if (!isOnlyIdLeft) return { ids, unassignedIds }
  const [remainingId] = unassignedIds
  return { ids: ids.map((id) => id ?? remainingId!), unassignedIds }
}

function withIdAndRole(member: ObservedMember, id: number | null, membership: Membership): ObservedMember {
  const role = serverWithId(membership, id)?.role ?? member.address.role
  return { ...member, address: { ...member.address, id, role } }
}
