/*
 * Extends the members that were queried first to the roster: all members, and the server list that describes them. The
 * first members are either listed by the user or seeds, the addresses of a connect string. A seed may be an alias, such
 * as a load balancer.
 */

import { findAliases, withoutWildcardAlias } from './aliases.ts'
import { hasConfigZnode, readConfig } from './config-reader.ts'
import { queryDiscoveredMembers } from './discover.ts'
import { type Identified, identify } from './identify.ts'
import { observeMember } from './member.ts'
import { isStatic, type Membership } from './membership.ts'
import { idOf, type MemberAddress, type ObservedMember, type ObserveOptions } from './model.ts'
import { queryAtOwnAddresses } from './own-addresses.ts'
import { observeWithRelayedAdmin } from './relayed-admin.ts'
import { identifySeeds } from './seeds.ts'
import { listDifferences, listGroups } from './server-lists.ts'
import { unqueriedMembers } from './unqueried.ts'

interface Roster {
  readonly members: readonly ObservedMember[]
  readonly membership: Membership | null
}

/** The members that the user named, without aliases, and those that only the membership lists. */
interface MembersByOrigin {
  readonly specifiedMembers: readonly ObservedMember[]
  readonly discoveredMembers: readonly ObservedMember[]
}

export async function rosterFromListed(members: readonly ObservedMember[], options: ObserveOptions): Promise<Roster> {
  return completeRoster(await identify(members, options), [], options)
}

export async function rosterFromSeeds(
  seeds: readonly MemberAddress[],
  members: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<Roster> {
  const identified = await identifySeeds(members, options)
  const { membership } = identified
  if (membership === null) return completeRoster(identified, [], options)

  const aliases = await findAliases(identified.known, membership, options)
  const roster = await completeRoster(identified, aliases, options)
  if (!isStatic(membership) || seeds.length !== 1) return roster
  return { ...roster, members: await withoutWildcardAlias(roster.members, seeds[0]!, membership, options) }
}

/** Queries the remaining members, and reconciles their server lists if those are static. */
async function completeRoster(
  identified: Identified,
  aliases: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<Roster> {
  const { membership, unassignedIds } = identified
  const queried = await queryRemaining(identified, aliases, options)
  if (membership === null || !isStatic(membership)) {
    return { members: [...queried.specifiedMembers, ...queried.discoveredMembers], membership }
  }

  const withLists = options.ownLists ? await readOwnLists(queried, options) : queried
  return rediscoverFromCommonList(withLists, { membership, unassignedIds }, options)
}

/** Queries the members that only the membership lists. The specified members are returned without the aliases. */
async function queryRemaining(
  identified: Identified,
  aliases: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<MembersByOrigin> {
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

async function readOwnLists(members: MembersByOrigin, options: ObserveOptions): Promise<MembersByOrigin> {
  const [specifiedMembers, discoveredMembers] = await Promise.all([
    withOwnLists(members.specifiedMembers, options),
    withOwnLists(members.discoveredMembers, options),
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
      const config = await readConfig(member, options)
      return config === null ? member : { ...member, answer: { ...answer, membership: config.membership } }
    }),
  )
}

/** Repeats the discovery if it used an uncommon list. */
async function rediscoverFromCommonList(
  { specifiedMembers, discoveredMembers }: MembersByOrigin,
  { membership, unassignedIds }: { readonly membership: Membership; readonly unassignedIds: ReadonlySet<number> },
  options: ObserveOptions,
): Promise<Roster> {
  const members = [...specifiedMembers, ...discoveredMembers]
  const commonList = listGroups(members)[0]?.list
  if (commonList === undefined || listDifferences(membership, commonList).length === 0) return { members, membership }

  // A discovered member is dropped if it does not respond and the common list does not have it.
  const isConfirmed = (member: ObservedMember): boolean =>
    member.answer !== null || commonList.servers.has(BigInt(idOf(member)!))
  const keptMembers = [...specifiedMembers, ...discoveredMembers.filter(isConfirmed)]
  const missingAddresses = options.discover === false ? [] : unqueriedMembers(keptMembers, commonList, unassignedIds)
  return {
    members: [...keptMembers, ...(await queryDiscoveredMembers(missingAddresses, keptMembers, commonList, options))],
    membership: commonList,
  }
}

/** Queries the responding members again. Earlier session failures are kept. */
export function resample(members: readonly ObservedMember[], options: ObserveOptions): Promise<ObservedMember[]> {
  return Promise.all(
    members.map(async (member) => {
      const { address, answer, failures } = member
      const { query = answer?.isAdminRelayed ? observeWithRelayedAdmin : observeMember } = options
      if (answer === null || answer.via === 'client') return member
      // The state of a leader that answers no command can only be inferred from its followers.
      if (answer.via === '4lw' && answer.refusesClients) return member
      const requeried = await query(answer.via === 'admin' ? address : { ...address, admin: null }, options)
      return { address, answer: requeried.answer, failures: [...failures, ...requeried.failures] }
    }),
  )
}
