/*
 * Determines the id of each queried member, and the membership.
 *
 *   1. The newest reported configuration is used (conf, voting view). If there is none, one session reads
 *      /zookeeper/config. That also happens if only voters are reported, and observers are wanted or unspecified.
 *   2. A member that does not report its id is matched to the entry with its address. If no entry matches (several
 *      servers on one host, a mapped port), the id is taken from a session with that member.
 */

import { normalizeHost } from '../../config/ensemble.ts'
import { maxOf } from '../../support/bigint.ts'
import { isCode } from '../../support/errors.ts'
import { getOrInsert, groupBy } from '../../support/group.ts'
import { filterAsync } from '../../support/pool.ts'
import { fourLetterCommand } from '../admin/four-letter.ts'
import { isLoginFailure } from '../client/sasl/errors.ts'
import { SESSION_SERVER_IDS } from '../client/session-id.ts'
import { resolveName } from '../reach.ts'
import type { ConfigZnode } from './from-client.ts'
import { type ClientAddress, entryClientAddress, type Membership, peersText } from './membership.ts'
import {
  idOf,
  isInQuorum,
  type MemberAddress,
  type ObservedMember,
  type ObserveOptions,
  type SourceFailure,
} from './model.ts'
import { clientEndpoint, failureOf } from './source.ts'

export interface Identified {
  readonly membership: Membership | null
  /** The queried members, with their ids and roles from the membership. */
  readonly known: readonly ObservedMember[]
  /** The ids that must belong to the unidentified members, although the exact assignment is unknown. */
  readonly unassignedIds: ReadonlySet<number>
}

export async function identify(
  queried: readonly ObservedMember[],
  discover: boolean,
  options: ObserveOptions,
): Promise<Identified> {
  const sessions = new Map<ObservedMember, Promise<ConfigZnode | SourceFailure>>()
  const fetchConfig = async (member: ObservedMember) => {
    if (!discover || !hasConfigZnode(member)) return null
    const read = await getOrInsert(sessions, member, () => readConfig(member, options))
    return 'code' in read ? null : read
  }
  const identified = await identifyWith(fetchConfig, queried, options)
  const failures = await Promise.all(queried.map(async (member) => (await sessions.get(member)) ?? null))
  const known = identified.known.map((member, i) => {
    const failure = failures[i]!
    return failure !== null && 'code' in failure ? { ...member, failures: [...member.failures, failure] } : member
  })
  return { ...identified, known }
}

/** A session's membership is used only if all responding members are found in it. Others would be queried twice. */
async function identifyWith(
  fetchConfig: (member: ObservedMember) => Promise<ConfigZnode | null>,
  queried: readonly ObservedMember[],
  options: ObserveOptions,
): Promise<Identified> {
  const { timeoutMs } = options
  const reported = newestMembership(queried)
  const candidates = await sessionCandidates(queried, reported, options)
  const membership = (await storedMembership(candidates, fetchConfig, reported)) ?? reported
  const unknown = { membership: null, known: queried, unassignedIds: new Set<number>() }
  if (membership === null) return unknown

  const matched = await matchIds(membership, queried, timeoutMs)
  const found = await Promise.all(
    queried.map(async (member, i) => matched[i] ?? (await fetchConfig(member))?.id ?? null),
  )
  const unidentified = queried.filter((_, i) => found[i] === null)
  const unassignedIds = await idsOfUnresponsive(membership, found, unidentified, timeoutMs)
  // A server that is not serving cannot report its id, but only one id may be left unassigned on its host.
  const isLast = unassignedIds.size === 1 && unidentified.length === 1 && unidentified[0]!.answer?.state === 'looking'
  const ids = isLast ? found.map((id) => id ?? [...unassignedIds][0]!) : found
  if (reported === null && queried.some(({ answer }, i) => answer !== null && ids[i] === null)) return unknown

  const known = queried.map((member, i) => {
    const id = ids[i] ?? null
    const line = id === null ? undefined : membership.servers.get(BigInt(id))
    return { ...member, address: { ...member.address, id, role: line?.role ?? member.address.role } }
  })
  return { membership, known, unassignedIds }
}

/** The members whose /zookeeper/config may add to the `reported` membership, in the order in which to read them. */
async function sessionCandidates(
  queried: readonly ObservedMember[],
  reported: Membership | null,
  options: ObserveOptions,
): Promise<readonly ObservedMember[]> {
  const { observers, thorough = false, discover = true } = options
  const serving = queried.filter(hasConfigZnode)
  if (reported === null) return serving
  if (reported.from !== 'voting-view') return []

  const forObservers = serving.filter(
    (member) => observers === true || (member.address.id === null && hasOpenClientPort(member)),
  )
  const needsWeights = thorough && discover
  if (forObservers.length > 0 || !needsWeights) return forObservers

  const reachable = await findReachableMember(serving, options)
  return reachable === undefined ? [] : [reachable, ...serving.filter((member) => member !== reachable)]
}

/**
 * Reads /zookeeper/config from the first candidate. Without reconfigEnabled, a leader serves the list of its snapshot,
 * which may be from before a recovery. A list without its own server therefore counts only if there is no other.
 */
async function storedMembership(
  candidates: readonly ObservedMember[],
  fetchConfig: (member: ObservedMember) => Promise<ConfigZnode | null>,
  reported: Membership | null,
): Promise<Membership | null> {
  let doubtful: Membership | null = null
  for (const member of candidates) {
    const { id = null, membership = null } = (await fetchConfig(member)) ?? {}
    if (membership === null) break
    // A session id has only the lowest byte of the server's id.
    const listedBytes = [...membership.servers.keys()].map((listed) => Number(listed % BigInt(SESSION_SERVER_IDS)))
    const listsItself = id === null || listedBytes.includes(id % SESSION_SERVER_IDS)
    if (listsItself || membership.version) return membership
    doubtful ??= membership
  }
  return reported ?? doubtful
}

/**
 * The most common configuration among those with the highest version. One without a version ranks lowest, and one that
 * lists none of the responding servers loses a tie of versions.
 */
export function newestMembership(members: readonly ObservedMember[]): Membership | null {
  const all = members.flatMap(({ answer }) => answer?.membership ?? [])
  const highest = all.reduce((max, { version }) => maxOf(max, version ?? -1n), -1n)
  const byPeers = groupBy(all, (list) => ((list.version ?? -1n) === highest ? peersText(list) : undefined))
  const ids = members.flatMap(({ answer }) => answer?.id ?? [])
  const isForeign = ([list]: readonly Membership[]): number => Number(!ids.some((id) => list!.servers.has(BigInt(id))))
  return [...byPeers.values()].sort((a, b) => isForeign(a) - isForeign(b) || b.length - a.length)[0]?.[0] ?? null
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

type Line = ClientAddress & { readonly id: number }

const linesOf = ({ servers }: Membership): readonly Line[] =>
  [...servers.values()].map((server) => ({ id: Number(server.id), ...entryClientAddress(server) }))

/** Each member's id, as reported or as derived from its address. Null if the address has no unique match. */
async function matchIds(
  membership: Membership,
  members: readonly ObservedMember[],
  timeoutMs: number,
): Promise<readonly (number | null)[]> {
  const taken = new Set(members.flatMap((member) => idOf(member) ?? []))
  const lines = linesOf(membership).filter(({ id }) => !taken.has(id))
  const ids = await Promise.all(
    members.map(async (member) => idOf(member) ?? (await idByAddress(member.address, lines, timeoutMs))),
  )
  // An address does not distinguish two members that share it.
  return ids.map((id, i) => (ids.indexOf(id) === i || taken.has(id ?? -1) ? id : null))
}

/** The ids of a host's entries without client ports, if that host has at least as many unidentified members. */
async function idsOfUnresponsive(
  membership: Membership,
  ids: readonly (number | null)[],
  unidentified: readonly ObservedMember[],
  timeoutMs: number,
): Promise<ReadonlySet<number>> {
  if (unidentified.length === 0) return new Set()
  const left = linesOf(membership).filter(({ id, port }) => port === null && !ids.includes(id))
  const onSameHost = await filterAsync(left, async ({ host }) => {
    const onHost = await filterAsync(unidentified, ({ address }) => sameHost(host, address.host, timeoutMs))
    return onHost.length >= left.filter((line) => line.host === host).length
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
    const found =
      literalMatches.length > 0
        ? literalMatches
        : await filterAsync(candidates, (line) => sameHost(line.host, host, timeoutMs))
    if (found.length > 0) return found.length === 1 ? found[0]!.id : null
  }
  return null
}

/** Whether both names resolve to a common address on this machine. */
export async function sameHost(a: string, b: string, timeoutMs: number): Promise<boolean> {
  if (a === b) return true
  const addresses = await Promise.all([a, b].map((host) => resolveName(host, timeoutMs / 3)))
  const [left, right] = addresses.map((found) =>
    found === 'timeout' ? [] : found.map((address) => normalizeHost(address)),
  )
  return left!.some((address) => right!.includes(address))
}
