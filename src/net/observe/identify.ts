/*
 * Determines the id of each queried member, and the membership.
 *
 *   1. The newest reported configuration is used (conf, voting view). If there is none, one session reads
 *      /zookeeper/config. That also happens if only voters are reported, and observers are wanted or unspecified.
 *   2. A member that does not report its id is matched to the entry with its address. If no entry matches (several
 *      servers on one host, a mapped port), the id is taken from a session with that member.
 */

import { maxOf } from '../../support/bigint.ts'
import { isCode } from '../../support/errors.ts'
import { getOrInsert, groupBy } from '../../support/group.ts'
import { filterAsync } from '../../support/pool.ts'
import { fourLetterCommand } from '../admin/four-letter.ts'
import { isLoginFailure } from '../client/sasl/errors.ts'
import { SESSION_SERVER_IDS } from '../client/session-id.ts'
import type { ConfigZnode } from './from-client.ts'
import { idsOfUnresponsive, matchIds } from './match-ids.ts'
import { type Membership, peersText, serverWithId } from './membership.ts'
import { isInQuorum, type ObservedMember, type ObserveOptions, type SourceFailure } from './model.ts'
import { clientEndpoint, failureOf } from './source.ts'

const NO_VERSION = -1n

export interface Identified {
  readonly membership: Membership | null
  /** The queried members, with their ids and roles from the membership. */
  readonly known: readonly ObservedMember[]
  /** The ids that must belong to the unidentified members, although the exact assignment is unknown. */
  readonly unassignedIds: ReadonlySet<number>
}

export async function identify(
  queriedMembers: readonly ObservedMember[],
  { discover }: { readonly discover: boolean },
  options: ObserveOptions,
): Promise<Identified> {
  // At most one session is opened with each member. Its failure is added to that member's failures at the end.
  const sessions = new Map<ObservedMember, Promise<ConfigZnode | SourceFailure>>()
  const fetchConfig = async (member: ObservedMember) => {
    if (!discover || !hasConfigZnode(member)) return null
    const configRead = await getOrInsert(sessions, member, () => readConfig(member, options))
    return isReadFailure(configRead) ? null : configRead
  }
  const identified = await identifyWith(fetchConfig, queriedMembers, options)
  const configReads = await Promise.all(queriedMembers.map((member) => sessions.get(member)))
  const known = identified.known.map((member, i) => {
    const configRead = configReads[i]
    return configRead !== undefined && isReadFailure(configRead)
      ? { ...member, failures: [...member.failures, configRead] }
      : member
  })
  return { ...identified, known }
}

/** A session's membership is used only if all responding members are found in it. Others would be queried twice. */
async function identifyWith(
  fetchConfig: (member: ObservedMember) => Promise<ConfigZnode | null>,
  queriedMembers: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<Identified> {
  const { timeoutMs } = options
  const reportedList = newestMembership(queriedMembers)
  const candidates = await sessionCandidates(queriedMembers, reportedList, options)
  const membership = (await storedMembership(candidates, fetchConfig, reportedList)) ?? reportedList
  const withoutMembership = { membership: null, known: queriedMembers, unassignedIds: new Set<number>() }
  if (membership === null) return withoutMembership

  const matchedIds = await matchIds(membership, queriedMembers, timeoutMs)
  const foundIds = await Promise.all(
    queriedMembers.map(async (member, i) => matchedIds[i] ?? (await fetchConfig(member))?.id ?? null),
  )
  const unidentifiedMembers = queriedMembers.filter((_, i) => foundIds[i] === null)
  const unassignedIds = await idsOfUnresponsive(membership, foundIds, unidentifiedMembers, timeoutMs)
  // A server that is not serving cannot report its id, but only one id may be left unassigned on its host.
  const isOnlyIdLeft =
    unassignedIds.size === 1 && unidentifiedMembers.length === 1 && unidentifiedMembers[0]!.answer?.state === 'looking'
  const ids = isOnlyIdLeft ? foundIds.map((id) => id ?? [...unassignedIds][0]!) : foundIds
  const isFromSessionOnly = reportedList === null
  const hasUnidentifiedResponder = queriedMembers.some(({ answer }, i) => answer !== null && ids[i] === null)
  if (isFromSessionOnly && hasUnidentifiedResponder) return withoutMembership

  const known = queriedMembers.map((member, i) => {
    const id = ids[i] ?? null
    const line = serverWithId(membership, id)
    return { ...member, address: { ...member.address, id, role: line?.role ?? member.address.role } }
  })
  return { membership, known, unassignedIds }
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

/**
 * Reads /zookeeper/config from the first candidate. Without reconfigEnabled, a leader serves the list of its snapshot,
 * which may be from before a recovery. A list without its own server therefore counts only if there is no other.
 */
async function storedMembership(
  candidates: readonly ObservedMember[],
  fetchConfig: (member: ObservedMember) => Promise<ConfigZnode | null>,
  reportedList: Membership | null,
): Promise<Membership | null> {
  let doubtfulList: Membership | null = null
  for (const member of candidates) {
    const { id = null, membership = null } = (await fetchConfig(member)) ?? {}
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
  const candidates = [...groupBy(newestLists, peersText).values()].map((equalLists) => {
    const list = equalLists[0]!
    return { list, count: equalLists.length, listsResponder: respondingIds.some((id) => list.servers.has(BigInt(id))) }
  })
  candidates.sort((a, b) => Number(b.listsResponder) - Number(a.listsResponder) || b.count - a.count)
  return candidates[0]?.list ?? null
}

/** True for a serving member of 3.5 or later. The configuration of a standalone server lists no other members. */
export function hasConfigZnode({ answer }: ObservedMember): boolean {
  const { version = null, refusesClients = false } = answer ?? {}
  return isInQuorum({ answer }) && !refusesClients && version !== null && !version.startsWith('3.4.')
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

export const isReadFailure = (result: ConfigZnode | SourceFailure): result is SourceFailure => 'code' in result

/** Reads /zookeeper/config through a session, and logs in only if the server denies anonymous access. */
export async function readConfig(
  { address, answer }: ObservedMember,
  { timeoutMs, tls, sasl, routes, login, signal = new AbortController().signal }: ObserveOptions,
): Promise<ConfigZnode | SourceFailure> {
  const { configZnode } = await import('./from-client.ts')
  const context = { address, answer, tls, sasl, routes, deadline: performance.now() + timeoutMs, signal }
  return configZnode(context)
    .catch(async (error) => {
      const auth = isCode(error, 'server.no-auth', 'server.session-closed-require-sasl') ? await login?.() : null
      if (auth == null) throw error
      return configZnode(context, auth)
    })
    .catch((error) => {
      if (sasl != null && isLoginFailure(error)) throw error
      return failureOf('client', error)
    })
}
