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
import { pairsIn } from './fields.ts'

export interface Membership extends Ensemble {
  /** The zxid that created the configuration. Null if the source does not report it. */
  readonly version: bigint | null
  readonly from: 'conf' | 'config-znode' | 'voting-view' | 'file'
  /** A canonical form for comparison. */
  readonly text: string
}

/** A list without a version, or with version 0, comes from one server's zoo.cfg, and the others may disagree. */
export const isStatic = ({ version }: Membership): boolean => !version

/** Parses `key=value` lines. Null if they list no server. */
export function membershipOf(lines: readonly string[], from: Membership['from']): Membership | null {
  const settings = lines.flatMap((line, i): Setting[] => {
    const equalsAt = line.indexOf('=')
    if (equalsAt < 0) return []
    return [{ key: line.slice(0, equalsAt).trim(), value: line.slice(equalsAt + 1).trim(), file: from, line: i + 1 }]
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

/** The `server.N` entry for an id. Undefined if the id is unknown or not listed. */
export function serverWithId({ servers }: Membership, id: number | null): ServerLine | undefined {
  return id === null ? undefined : servers.get(BigInt(id))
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
    const quorumAddresses = stringsOf(server.server_addresses)
    const electionAddresses = stringsOf(server.election_addresses)
    if (quorumAddresses.length === 0) return []
    const addresses = quorumAddresses
      .map((address, i) => `${address}:${electionAddresses[i]?.split(':').at(-1) ?? ''}`)
      .join('|')
    const role = String(server.learner_type ?? 'participant').toLowerCase()
    const client = typeof server.client_address === 'string' ? server.client_address : ''
    const clientSuffix = client === '' ? '' : `;${client}`
    return [`server.${id}=${addresses}:${role}${clientSuffix}`]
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

/**
 * The `server.N` entries in a form for comparing members. Client addresses are omitted, because a member knows only its
 * own unless the entries include them.
 */
export function peersText({ servers }: Membership): string {
  return [...servers.values()].map(peerEntry).sort().join('\n')
}

export const peerEntry = (server: ServerLine): string =>
  `server.${server.id}=${canonicalServer({ ...server, client: null, secureClient: null })}`

export interface ClientAddress {
  readonly host: string
  readonly port: number | null
}

/** The client address in a `server.N` entry. A wildcard is replaced by the host that peers use. */
export function entryClientAddress(server: ServerLine): ClientAddress {
  const host = server.addresses[0]?.host ?? ''
  const clientHost = server.client?.host ?? ''
  const isWildcard = clientHost === '' || clientHost === '0.0.0.0' || /^\[?(::|0:0:0:0:0:0:0:0)\]?$/.test(clientHost)
  return { host: compressIPv6(isWildcard ? host : clientHost), port: server.client?.port ?? null }
}

/**
 * Servers print IPv6 addresses in full, so they are compressed to match local addresses. The URL parser does that, but
 * rejects an address with a zone (`%eth0`).
 */
const compressIPv6 = (host: string): string =>
  host.includes(':') && isIPv6(host) && !host.includes('%') ? new URL(`http://[${host}]`).hostname.slice(1, -1) : host
