/*
 * Parses the membership that a server reports: the lines of /zookeeper/config, which `conf` prints after `membership:`,
 * or the AdminServer's voting view (voters only, no version).
 *
 *   server.1=zk1:2888:3888:participant;0.0.0.0:2181
 *   group.1=1:2:3   weight.1=1
 *   version=100000000
 */
import { isIPv6 } from 'node:net'
import { canonicalServer, type Ensemble, readEnsemble, type ServerLine } from '../../config/ensemble.ts'
import type { Setting } from '../../config/member.ts'
import { groupBy } from '../../support/group.ts'
import { pairsIn } from './fields.ts'
import type { ObservedMember } from './model.ts'

export interface Membership extends Ensemble {
  /** The zxid that created the configuration. Null if the source does not report it. */
  readonly version: bigint | null
  readonly from: 'conf' | 'config-znode' | 'voting-view' | 'file'
  /** A canonical form for comparison. */
  readonly text: string
}

export function membershipOf(lines: readonly string[], from: Membership['from']): Membership | null {
  const settings = lines.flatMap((line, i): Setting[] => {
    const equals = line.indexOf('=')
    if (equals < 0) return []
    return [{ key: line.slice(0, equals).trim(), value: line.slice(equals + 1).trim(), file: from, line: i + 1 }]
  })
  const ensemble = readEnsemble(settings)
  if (ensemble.servers.size === 0) return null
  const version = settings.find(({ key }) => key === 'version')?.value
  return {
    ...ensemble,
    version: version !== undefined && /^[0-9a-f]{1,16}$/i.test(version) ? BigInt(`0x${version}`) : null,
    from,
    text: membershipText(ensemble),
  }
}

/** Parses the membership block of `conf`. Null on 3.4 and on a standalone server. */
export function membershipOfConf(text: string): Membership | null {
  const lines = text.split('\n')
  const start = lines.findIndex((line) => line.trim() === 'membership:')
  return start < 0 ? null : membershipOf(lines.slice(start + 1), 'conf')
}

/** Parses the settings that precede the membership block. */
export function settingsOfConf(text: string): ReadonlyMap<string, string> {
  return new Map(pairsIn(text, '=').filter(([name]) => /^\w+$/.test(name)))
}

/** The AdminServer's voting_view: `{"1": {server_addresses, election_addresses, client_address, learner_type}}`. */
export function membershipOfVotingView(view: unknown): Membership | null {
  if (typeof view !== 'object' || view === null) return null
  const lines = Object.entries(view as Record<string, Record<string, unknown>>).flatMap(([id, server]) => {
    const quorum = stringsOf(server.server_addresses)
    const election = stringsOf(server.election_addresses)
    if (quorum.length === 0) return []
    const addresses = quorum.map((address, i) => `${address}:${election[i]?.split(':').at(-1) ?? ''}`).join('|')
    const role = String(server.learner_type ?? 'participant').toLowerCase()
    const client = typeof server.client_address === 'string' ? server.client_address : ''
    return [`server.${id}=${addresses}:${role}${client && `;${client}`}`]
  })
  return membershipOf(lines, 'voting-view')
}

function stringsOf(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.filter((element) => typeof element === 'string') : []
}

function membershipText({ servers, groups, weights }: Ensemble): string {
  const byId = ([a]: readonly [bigint, unknown], [b]: readonly [bigint, unknown]) => (a < b ? -1 : 1)
  return [
    ...[...servers].sort(byId).map(([id, server]) => `server.${id}=${canonicalServer(server)}`),
    ...[...groups].sort(byId).map(([id, members]) => `group.${id}=${members.join(':')}`),
    ...[...weights].sort(byId).map(([id, weight]) => `weight.${id}=${weight}`),
  ].join('\n')
}

/** Omits client addresses, because a member knows only its own unless the entries include them. */
export function peersText({ servers }: Membership): string {
  return [...servers.values()].map(peerEntry).sort().join('\n')
}

const peerEntry = (server: ServerLine): string =>
  `server.${server.id}=${canonicalServer({ ...server, client: null, secureClient: null })}`

export interface ClientAddress {
  readonly host: string
  readonly port: number | null
}

/** The client address in a `server.N` entry. A wildcard is replaced by the host that peers use. */
export function entryClientAddress(server: ServerLine): ClientAddress {
  const host = server.addresses[0]?.host ?? ''
  const clientHost = server.client?.host ?? ''
  const wildcard = clientHost === '' || clientHost === '0.0.0.0' || /^\[?(::|0:0:0:0:0:0:0:0)\]?$/.test(clientHost)
  return { host: shortLiteral(wildcard ? host : clientHost), port: server.client?.port ?? null }
}

/** Servers print IPv6 addresses in full, whereas local addresses are in the compressed form. */
const shortLiteral = (host: string): string =>
  host.includes(':') && isIPv6(host) && !host.includes('%') ? new URL(`http://[${host}]`).hostname.slice(1, -1) : host

/**
 * The entries that only one of two server lists has. Without reconfig, each member computes quorums from the list in
 * its own zoo.cfg, and nothing keeps the lists consistent. Client addresses are ignored, because a member may report
 * only its own. Hosts are ignored too, because members may use different names for the same host, which only a probe
 * can detect. A voting view contains only the voters.
 */
export function listDifferences(own: Membership, other: Membership): readonly string[] {
  const partial = own.from === 'voting-view' || other.from === 'voting-view'
  const ownEntries = entriesOf(own, partial)
  const otherEntries = entriesOf(other, partial)
  return [
    ...[...otherEntries].filter(([key]) => !ownEntries.has(key)).map(([, entry]) => `missing: ${entry}`),
    ...[...ownEntries].filter(([key]) => !otherEntries.has(key)).map(([, entry]) => `extra: ${entry}`),
  ]
}

/** Maps the form in which each entry is compared to the form in which it is shown. */
function entriesOf({ servers, text }: Membership, votersOnly: boolean): ReadonlyMap<string, string> {
  const entries = [...servers.values()]
  if (votersOnly) return new Map(entries.filter(({ role }) => role === 'participant').map(entryOf))
  const groupsAndWeights = text.split('\n').filter((line) => !line.startsWith('server.'))
  return new Map([...entries.map(entryOf), ...groupsAndWeights.map((line) => [line, line] as const)])
}

function entryOf(server: ServerLine): readonly [compared: string, shown: string] {
  const ports = server.addresses.map(({ quorumPort, electionPort }) => `${quorumPort}:${electionPort}`).sort()
  return [`${server.id} ${server.role} ${ports}`, peerEntry(server)]
}

export interface ListGroup {
  readonly list: Membership
  readonly members: readonly ObservedMember[]
}

/** Groups members by the server list they report. The largest group comes first; the leader's group wins a tie. */
export function listGroups(members: readonly ObservedMember[]): readonly ListGroup[] {
  const listOf = ({ answer }: ObservedMember): Membership => answer!.membership!
  const isPartial = (member: ObservedMember): number => Number(listOf(member).from === 'voting-view')
  const reporting = members.filter(({ answer }) => answer?.membership != null)
  // Most lists are equal as text, so only the distinct ones are compared entry by entry.
  const distinct = groupBy(
    reporting.toSorted((a, b) => isPartial(a) - isPartial(b)),
    (member) => `${isPartial(member)} ${listOf(member).text.replaceAll(/;.*/g, '')}`,
  )

  const merged: (readonly ObservedMember[])[][] = []
  for (const sameText of distinct.values()) {
    const agrees = ([representative]: readonly ObservedMember[]): boolean =>
      listDifferences(listOf(sameText[0]!), listOf(representative!)).length === 0
    const agreeing = merged.find((group) => group.every(agrees))
    if (agreeing === undefined) merged.push([sameText])
    else agreeing.push(sameText)
  }

  const leads = (group: readonly ObservedMember[]): number =>
    Number(group.some(({ answer }) => answer!.state === 'leading'))
  return merged
    .map((group) => group.flat())
    .sort((a, b) => b.length - a.length || leads(b) - leads(a))
    .map((group) => ({ list: listOf(group[0]!), members: members.filter((member) => group.includes(member)) }))
}
