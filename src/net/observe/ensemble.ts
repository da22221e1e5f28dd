/*
 * Queries all members of an ensemble.
 *
 *   1. The specified members are queried in parallel.
 *   2. Their ids and the membership are determined: see identify.ts. The addresses of a connect string only supply the
 *      membership (seeds.ts), and are replaced by the members' own addresses (own-addresses.ts).
 *   3. The remaining members are queried in parallel. If an entry has no client port, that of the other members is
 *      tried, and the server that responds must not report a different id.
 *   4. Static server lists can differ. The most common one is used, whichever member was queried first.
 *   5. A leader that serves no clients is recognized by its followers: see non-serving-leader.ts.
 *
 * Each step takes at most one timeout, however many members hang, plus one more if a session hangs.
 */

import { allowLookupTime } from '../lookup.ts'
import { newestMembership } from './choose-membership.ts'
import { withVerifiedId } from './discover.ts'
import { refuseKeeper } from './keeper.ts'
import { observeMember } from './member.ts'
import type { Membership } from './membership.ts'
import { addressKey, idOf, type MemberAddress, type ObservedMember, type ObserveOptions } from './model.ts'
import { withNonServingLeader } from './non-serving-leader.ts'
import { rosterFromListed, rosterFromSeeds } from './roster.ts'
import { querySeeds } from './seeds.ts'
import { resolveSharedLoopback } from './shared-loopback.ts'

export interface ObservedEnsemble {
  readonly at: Date
  readonly tookMs: number
  /** Sorted by id. Members without an id come last. */
  readonly members: readonly ObservedMember[]
  /** Null if no member reports it. */
  readonly membership: Membership | null
  /** Why no session may be opened. */
  readonly writeHazard?: string | undefined
}

export async function observeEnsemble(
  addresses: readonly MemberAddress[],
  options: ObserveOptions,
): Promise<ObservedEnsemble> {
  const started = performance.now()
  const at = new Date()
  const { discover = true } = options
  allowLookupTime(options.timeoutMs)

  const areSeeds = discover && addresses.every(({ id }) => id === null)
  const queriedMembers = areSeeds ? await querySeeds(addresses, options) : await queryListed(addresses, options)
  if (!options.keeper) refuseKeeper(queriedMembers)
  const writeHazard = await options.writeHazard?.(queriedMembers)
  const timing = () => ({ at, tookMs: performance.now() - started })
  // The remaining steps may open a session, which is a write, so they are skipped if writing is unsafe.
  if (writeHazard !== undefined) {
    return { ...timing(), members: queriedMembers, membership: newestMembership(queriedMembers), writeHazard }
  }

  const roster = areSeeds
    ? await rosterFromSeeds(addresses, queriedMembers, options)
    : await rosterFromListed(queriedMembers, options)
  options.signal?.throwIfAborted()

  const sortedMembers = roster.members.map((member) => withStoredIdentity(member, options.knownMembers)).sort(byId)
  const members = await withNonServingLeader(sortedMembers, roster.membership, options)
  return { ...timing(), members, membership: roster.membership }
}

function byId(a: ObservedMember, b: ObservedMember): number {
  return (idOf(a) ?? Number.MAX_SAFE_INTEGER) - (idOf(b) ?? Number.MAX_SAFE_INTEGER)
}

async function queryListed(
  addresses: readonly MemberAddress[],
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const { query = observeMember } = options
  const resolvedAddresses = await resolveSharedLoopback(addresses, options)
  return Promise.all(
    resolvedAddresses.map(async (address) => {
      const member = await query(address, options)
      return address.guessed || address.loopbackOnly ? withVerifiedId(member) : member
    }),
  )
}

/** Without a leader, members do not report their ids, so the id last seen at the same address is used. */
function withStoredIdentity(member: ObservedMember, knownMembers: ObserveOptions['knownMembers'] = {}): ObservedMember {
  const storedIdentity = knownMembers[addressKey(member.address)]
  return idOf(member) !== null || storedIdentity === undefined
    ? member
    : { ...member, address: { ...member.address, ...storedIdentity } }
}
