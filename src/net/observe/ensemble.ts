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
import { hasConfigZnode, type Identified, identify, newestMembership, readConfig } from './identify.ts'
import { refuseKeeper } from './keeper.ts'
import { observeMember } from './member.ts'
import { listDifferences, listGroups, type Membership } from './membership.ts'
import { addressKey, idOf, type MemberAddress, type ObservedMember, type ObserveOptions } from './model.ts'
import { withNonServingLeader } from './non-serving-leader.ts'
import { identifySeeds, querySeeds } from './seeds.ts'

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
  const queried = areSeeds ? await querySeeds(addresses, options) : await queryListed(addresses, options)
  if (!options.keeper) refuseKeeper(queried)
  const writeHazard = await options.writeHazard?.(queried)
  const timing = () => ({ at, tookMs: performance.now() - started })
  if (writeHazard !== undefined) {
    return { ...timing(), members: queried, membership: newestMembership(queried), writeHazard }
  }

  const identified = areSeeds ? await identifySeeds(queried, options) : await identify(queried, discover, options)
  const { membership, unassignedIds } = identified
  const aliases = areSeeds && membership !== null ? await findAliases(identified.known, membership, options) : []
  const { current, found } = await queryRemaining(identified, aliases, options)

  let agreed: { readonly all: readonly ObservedMember[]; readonly membership: Membership | null } = {
    all: [...current, ...found],
    membership,
  }
  const isStatic = membership !== null && !membership.version
  if (isStatic) {
    const all = options.ownLists ? await withOwnLists(agreed.all, options) : agreed.all
    agreed = await byCommonList(all, current.length, { membership, unassignedIds }, options)
  }
  const isOneSeed = areSeeds && isStatic && addresses.length === 1
  const resolved = isOneSeed ? await withoutWildcardAlias(agreed.all, addresses[0]!, membership, options) : agreed.all
  options.signal?.throwIfAborted()

  const sorted = resolved.map((member) => withStoredIdentity(member, options.knownMembers)).sort(byId)
  const members = await withNonServingLeader(sorted, agreed.membership, options)
  return { ...timing(), members, membership: agreed.membership }
}

function byId(a: ObservedMember, b: ObservedMember): number {
  return (idOf(a) ?? Number.MAX_SAFE_INTEGER) - (idOf(b) ?? Number.MAX_SAFE_INTEGER)
}

async function queryListed(
  addresses: readonly MemberAddress[],
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const { query = observeMember } = options
  const resolved = await resolveSharedLoopback(addresses, options)
  return Promise.all(
    resolved.map(async (address) => {
      const member = await query(address, options)
      return address.guessed || address.loopbackOnly ? withVerifiedId(member) : member
    }),
  )
}

/** `current` are the specified members without the aliases, and `found` are the other members of the membership. */
async function queryRemaining(
  identified: Identified,
  aliases: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<Record<'current' | 'found', readonly ObservedMember[]>> {
  const { membership, unassignedIds } = identified
  const known = identified.known.filter((member) => !aliases.includes(member))
  if (membership === null) return { current: known, found: [] }

  const missing = options.discover === false ? [] : unqueriedMembers(known, membership, unassignedIds)
  // Opening and closing a session advances the zxid, so earlier samples would appear to lag.
  const stale = options.thorough === true && membership.from === 'config-znode' && missing.length > 0
  const [current, found] = await Promise.all([
    stale ? resample(known, options) : known,
    aliases.length > 0
      ? queryAtOwnAddresses(aliases, { known, membership, unassignedIds }, options)
      : queryDiscoveredMembers(missing, known, membership, options),
  ])
  return { current, found }
}

/** Fills in a missing server list from the member's own /zookeeper/config, which mirrors that list. */
export function withOwnLists(members: readonly ObservedMember[], options: ObserveOptions): Promise<ObservedMember[]> {
  return Promise.all(
    members.map(async (member) => {
      const { answer, failures } = member
      const hasSessionFailed = failures.some(({ source }) => source === 'client')
      if (answer?.membership !== null || !hasConfigZnode(member) || hasSessionFailed) return member
      const read = await readConfig(member, options)
      return 'code' in read ? member : { ...member, answer: { ...answer, membership: read.membership } }
    }),
  )
}

/** Repeats the discovery if it used an uncommon list. The first `specifiedCount` members were specified by the user. */
async function byCommonList(
  all: readonly ObservedMember[],
  specifiedCount: number,
  { membership, unassignedIds }: { readonly membership: Membership; readonly unassignedIds: ReadonlySet<number> },
  options: ObserveOptions,
): Promise<{ readonly all: readonly ObservedMember[]; readonly membership: Membership }> {
  const common = listGroups(all)[0]?.list
  if (common === undefined || listDifferences(membership, common).length === 0) return { all, membership }
  const kept = all.filter(
    (member, i) => i < specifiedCount || member.answer !== null || common.servers.has(BigInt(idOf(member)!)),
  )
  const missing = options.discover === false ? [] : unqueriedMembers(kept, common, unassignedIds)
  return { all: [...kept, ...(await queryDiscoveredMembers(missing, kept, common, options))], membership: common }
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
  const before = knownMembers[addressKey(member.address)]
  return idOf(member) !== null || before === undefined
    ? member
    : { ...member, address: { ...member.address, ...before } }
}
