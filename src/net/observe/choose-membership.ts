/*
 * Chooses the server list of an ensemble. A reported list comes from conf or the voting view. A stored list comes from
 * /zookeeper/config, which needs a session, so it is read only if the reported one is missing or insufficient.
 */

import { maxOf } from '../../support/bigint.ts'
import { filterAsync } from '../../support/pool.ts'
import { fourLetterCommand } from '../admin/four-letter.ts'
import { SESSION_SERVER_IDS } from '../client/session-id.ts'
import { type ConfigReader, hasConfigZnode } from './config-reader.ts'
import { type Membership, peersText } from './membership.ts'
import type { ObservedMember, ObserveOptions } from './model.ts'
import { clientEndpoint } from './source.ts'

const NO_VERSION = -1n

/**
 * The most common configuration among those with the highest version. One without a version ranks lowest, and one that
 * lists none of the responding servers loses a tie of versions.
 */
export function newestMembership(members: readonly ObservedMember[]): Membership | null {
  const lists = members.flatMap(({ answer }) => answer?.membership ?? [])
  const versionOf = ({ version }: Membership): bigint => version ?? NO_VERSION
  const highestVersion = lists.map(versionOf).reduce(maxOf, NO_VERSION)
  const newestLists = lists.filter((list) => versionOf(list) === highestVersion)

  const respondingIds = members.flatMap(({ answer }) => answer?.id ?? [])
  const candidates = [...Map.groupBy(newestLists, peersText).values()].map((equalLists) => {
    const list = equalLists[0]!
    return { list, count: equalLists.length, listsResponder: respondingIds.some((id) => list.servers.has(BigInt(id))) }
  })
  candidates.sort((a, b) => Number(b.listsResponder) - Number(a.listsResponder) || b.count - a.count)
  return candidates[0]?.list ?? null
}

/**
 * Returns the stored list if it is needed and readable, and otherwise the reported one. Without reconfigEnabled, a leader
 * serves the list of its snapshot, which may be from before a recovery. A list without its own server therefore counts
 * only if there is no other.
 */
export async function completeMembership(
  reportedList: Membership | null,
  members: readonly ObservedMember[],
  reader: ConfigReader,
  options: ObserveOptions,
): Promise<Membership | null> {
  let doubtfulList: Membership | null = null
  for (const member of await sessionCandidates(members, reportedList, options)) {
    const { id = null, membership = null } = (await reader.read(member)) ?? {}
    if (reader.hasRejectedLogin(member)) continue
    if (membership === null) break
    // A session id has only the lowest byte of the server's id.
    const listedBytes = [...membership.servers.keys()].map((listedId) => Number(listedId % BigInt(SESSION_SERVER_IDS)))
    const listsItself = id === null || listedBytes.includes(id % SESSION_SERVER_IDS)
    const isDynamic = Boolean(membership.version)
    if (listsItself || isDynamic) return membership
    doubtfulList ??= membership
  }
  return reportedList ?? doubtfulList
}

/** The members whose /zookeeper/config may add to the reported membership, in the order in which to read them. */
async function sessionCandidates(
  queriedMembers: readonly ObservedMember[],
  reportedList: Membership | null,
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const { observers, thorough = false, discover = true } = options
  const servingMembers = queriedMembers.filter(hasConfigZnode)
  if (reportedList === null) return servingMembers
  if (reportedList.from !== 'voting-view') return []

  // The AdminServer's voting view lacks the observers and the weights, so a session is opened if either is needed.
  const forObservers = servingMembers.filter(
    (member) => observers === true || (member.address.id === null && hasOpenClientPort(member)),
  )
  const needsWeights = thorough && discover
  if (forObservers.length > 0 || !needsWeights) return forObservers

  const reachableMember = await findReachableMember(servingMembers, options)
  return reachableMember === undefined
    ? []
    : [reachableMember, ...servingMembers.filter((member) => member !== reachableMember)]
}

/** The client port has rejected a command, so it is reachable and no firewall would block a session. */
const hasOpenClientPort = ({ answer }: ObservedMember): boolean => answer !== null && answer.missingData.length > 0

/** Finds a member whose client port responds from this host. */
async function findReachableMember(
  members: readonly ObservedMember[],
  { timeoutMs, tls, routes, signal }: ObserveOptions,
): Promise<ObservedMember | undefined> {
  const responds = async ({ address }: ObservedMember): Promise<boolean> => {
    const endpoint = clientEndpoint({ address, tls })
    if (endpoint === null) return false
    const options = { timeoutMs: timeoutMs / 3, tls: endpoint.tls, routes, signal }
    return (await fourLetterCommand(address.host, endpoint.port, 'srvr', options).catch(() => '')) !== ''
  }
  return members.find(hasOpenClientPort) ?? (await filterAsync(members, responds))[0]
}
