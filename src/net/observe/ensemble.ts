/*
 * Queries all members of an ensemble.
 *
 *   1. The specified members are queried in parallel.
 *   2. Their ids and the membership are determined: see identify.ts. The addresses of a connect string only supply the
 *      membership (seeds.ts), and are replaced by the members' own addresses (aliases.ts).
 *   3. The remaining members are queried in parallel. If an entry has no client port, that of the other members is
 *      tried, and the server that responds must not report a different id.
 *   4. Static server lists can differ. The most common one is used, whichever member was queried first.
 *   5. A leader that serves no clients is recognized by its followers: see non-serving-leader.ts.
 *
 * Each step takes at most one timeout, however many members hang, plus one more if a session hangs.
 */

import { allowLookupTime } from '../lookup.ts'
import { findAliases, queryAtOwnAddresses, withoutWildcardAlias } from './aliases.ts'
import { queryDiscoveredMembers, resolveSharedLoopback, unqueriedMembers, withVerifiedId } from './discover.ts'
import { hasConfigZnode, type Identified, identify, isReadFailure, newestMembership, readConfig } from './identify.ts'
import { refuseKeeper } from './keeper.ts'
import { observeMember } from './member.ts'
import type { Membership } from './membership.ts'
import { addressKey, idOf, type MemberAddress, type ObservedMember, type ObserveOptions } from './model.ts'
import { withNonServingLeader } from './non-serving-leader.ts'
import { identifySeeds, querySeeds } from './seeds.ts'
import { listDifferences, listGroups } from './server-lists.ts'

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

  const identified = areSeeds
    ? await identifySeeds(queriedMembers, options)
    : await identify(queriedMembers, { discover }, options)
  const roster = await completeRoster(identified, areSeeds ? addresses : undefined, options)
  options.signal?.throwIfAborted()

  const sortedMembers = roster.members.map((member) => withStoredIdentity(member, options.knownMembers)).sort(byId)
  const members = await withNonServingLeader(sortedMembers, roster.membership, options)
  return { ...timing(), members, membership: roster.membership }
}

type Roster = Pick<ObservedEnsemble, 'members' | 'membership'>

/** Performs steps 3 and 4. `seeds` is undefined unless the addresses are those of a connect string. */
async function completeRoster(
  identified: Identified,
  seeds: readonly MemberAddress[] | undefined,
  options: ObserveOptions,
): Promise<Roster> {
  const { membership, unassignedIds } = identified
  const aliases =
    seeds !== undefined && membership !== null ? await findAliases(identified.known, membership, options) : []
  const { specifiedMembers, discoveredMembers } = await queryRemaining(identified, aliases, options)
  let members = [...specifiedMembers, ...discoveredMembers]
  // A list without a version, or with version 0, comes from one server's zoo.cfg, and the others may disagree.
  const isStatic = membership !== null && !membership.version
  if (!isStatic) return { members, membership }

  if (options.ownLists) members = await withOwnLists(members, options)
  const roster = await rediscoverFromCommonList(
    members,
    specifiedMembers.length,
    { membership, unassignedIds },
    options,
  )
  if (seeds?.length !== 1) return roster
  return { ...roster, members: await withoutWildcardAlias(roster.members, seeds[0]!, membership, options) }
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

/** Queries the members that only the membership lists. The specified members are returned without the aliases. */
async function queryRemaining(
  identified: Identified,
  aliases: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<Record<'specifiedMembers' | 'discoveredMembers', readonly ObservedMember[]>> {
  const { membership, unassignedIds } = identified
  const directMembers = identified.known.filter((member) => !aliases.includes(member))
  if (membership === null) return { specifiedMembers: directMembers, discoveredMembers: [] }

  const missingAddresses = options.discover === false ? [] : unqueriedMembers(directMembers, membership, unassignedIds)
  // Opening and closing a session advances the zxid, so earlier samples would appear to lag.
  const areSamplesStale = options.thorough === true && membership.from === 'config-znode' && missingAddresses.length > 0
  const [specifiedMembers, discoveredMembers] = await Promise.all([
    areSamplesStale ? resample(directMembers, options) : directMembers,
    aliases.length > 0
      ? queryAtOwnAddresses(aliases, { known: directMembers, membership, unassignedIds }, options)
      : queryDiscoveredMembers(missingAddresses, directMembers, membership, options),
  ])
  return { specifiedMembers, discoveredMembers }
}

/** Fills in a missing server list from the member's own /zookeeper/config, which mirrors that list. */
export function withOwnLists(members: readonly ObservedMember[], options: ObserveOptions): Promise<ObservedMember[]> {
  return Promise.all(
    members.map(async (member) => {
      const { answer, failures } = member
      const hasSessionFailed = failures.some(({ source }) => source === 'client')
      if (answer?.membership !== null || !hasConfigZnode(member) || hasSessionFailed) return member
      const configRead = await readConfig(member, options)
      return isReadFailure(configRead)
        ? member
        : { ...member, answer: { ...answer, membership: configRead.membership } }
    }),
  )
}

/** Repeats the discovery if it used an uncommon list. The first `specifiedCount` members were specified by the user. */
async function rediscoverFromCommonList(
  members: readonly ObservedMember[],
  specifiedCount: number,
  { membership, unassignedIds }: { readonly membership: Membership; readonly unassignedIds: ReadonlySet<number> },
  options: ObserveOptions,
): Promise<Roster> {
  const commonList = listGroups(members)[0]?.list
  if (commonList === undefined || listDifferences(membership, commonList).length === 0) return { members, membership }
  // A discovered member is dropped if it does not respond and the common list does not have it.
  const keptMembers = members.filter(
    (member, i) => i < specifiedCount || member.answer !== null || commonList.servers.has(BigInt(idOf(member)!)),
  )
  const missingAddresses = options.discover === false ? [] : unqueriedMembers(keptMembers, commonList, unassignedIds)
  return {
    members: [...keptMembers, ...(await queryDiscoveredMembers(missingAddresses, keptMembers, commonList, options))],
    membership: commonList,
  }
}

/** Queries the responding members again. Earlier session failures are kept. */
export function resample(members: readonly ObservedMember[], options: ObserveOptions): Promise<ObservedMember[]> {
  const { query = observeMember } = options
  return Promise.all(
    members.map(async (member) => {
      const { address, answer, failures } = member
      if (answer === null || answer.via === 'client') return member
      // The state of a leader that answers no command can only be inferred from its followers.
      if (answer.via === '4lw' && answer.refusesClients) return member
      const requeried = await query(answer.via === 'admin' ? address : { ...address, admin: null }, options)
      return { address, answer: requeried.answer, failures: [...failures, ...requeried.failures] }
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
