/* Derives the addresses and ports of a new member from those of an existing one. */

import type { Finding } from '../../support/finding.ts'
import { hostPort, unbracketed } from '../../support/host-port.ts'
import { normalizeHost, readEnsemble, type ServerLine } from '../ensemble.ts'
import { DEFAULT_PORTS } from '../inventory/inventory.ts'
import { type Member, memberId, serverEntryOf, settingOf } from '../member.ts'
import { fullLine, type NewMember, withoutPlainPort } from '../profiles/members.ts'
import { hostKind } from '../topology.ts'
import { joinerFinding } from './findings.ts'

export type Joiner = Pick<NewMember, 'id' | 'line' | 'value'>

export const BIND_KEYS = ['admin.serverAddress', 'secureClientPortAddress', 'metricsProvider.httpHost']

/** A wildcard or localhost address can be bound on every machine. */
export const isPortable = (host: string): boolean =>
  hostKind(host) === 'wildcard' || ['', 'localhost', '127.0.0.1', normalizeHost('::1')].includes(normalizeHost(host))

/** Returns the server entry of the source member, or all entries if its id is unknown. */
function sourceEntries(source: Member): readonly ServerLine[] {
  const ownEntry = serverEntryOf(source)
  return ownEntry === undefined ? [...source.ensemble.servers.values()] : [ownEntry]
}

export const peerHosts = (source: Member): readonly string[] =>
  sourceEntries(source).flatMap(({ addresses }) => addresses.map(({ host }) => normalizeHost(host)))

export const clientHost = (source: Member): string | undefined =>
  settingOf(source, 'clientPortAddress')?.value ?? sourceEntries(source)[0]?.client?.host

const plainPort = (source: Member): string | undefined =>
  settingOf(source, 'clientPort')?.value ?? sourceEntries(source)[0]?.client?.port.toString()

const hasTlsPort = (source: Member): boolean =>
  settingOf(source, 'secureClientPort') !== undefined || sourceEntries(source)[0]?.secureClient != null

export const isTlsOnly = (source: Member): boolean => hasTlsPort(source) && plainPort(source) === undefined

/** An inventory has a plaintext port by default, so its entry keeps one only if `source` has one too. */
export function listedEntry(entry: string, source: Member): string {
  const namesClientAddress = entry.includes(';')
  const omitsPlainPort = isTlsOnly(source) || (hasTlsPort(source) && !namesClientAddress)
  return omitsPlainPort ? withoutPlainPort(entry) : entry
}

export function plainPortFindings(source: Member, { id, client }: ServerLine): readonly Finding[] {
  if (client === null || !isTlsOnly(source)) return []
  const message = `server ${id} opens the plaintext port ${client.port}, but ${source.file} accepts only TLS`
  return [joinerFinding('joiner.plain-port', 'warning', message, { evidence: { port: client.port } })]
}

/** Returns the bind addresses that must change for the server with this entry, by key. */
export function reboundSettings(source: Member, { addresses, client }: ServerLine): ReadonlyMap<string, string> {
  const peer = addresses[0]!.host
  const newHosts = new Map<string, string>()
  const isOnSourceHost = memberId(source) !== null && peerHosts(source).includes(normalizeHost(peer))
  if (isOnSourceHost) return newHosts

  for (const key of BIND_KEYS) {
    const oldHost = settingOf(source, key)?.value
    if (oldHost === undefined || isPortable(oldHost)) continue
    const onClientNetwork =
      client !== null && !isPortable(client.host) && normalizeHost(oldHost) === normalizeHost(clientHost(source) ?? '')
    const host = unbracketed(onClientNetwork ? client.host : peer)
    if (normalizeHost(host) !== normalizeHost(oldHost)) newHosts.set(key, host)
  }
  return newHosts
}

const HOST_WITHOUT_PORTS = /=(\[[^\]]*\]|[^:;|[]+)(?=;|$)/

/**
 * Adds the ensemble's quorum and election ports to each `ID=HOST` entry that has none. Nothing is added if the members
 * use different ports, or if two entries share a host and therefore need different ones.
 */
export function withMembersPorts(entries: readonly string[], { ensemble }: Member): readonly string[] {
  const addresses = [...ensemble.servers.values()].flatMap((line) => line.addresses)
  const [ports, ...others] = new Set(addresses.map(({ quorumPort, electionPort }) => `${quorumPort}:${electionPort}`))
  const hosts = new Set(entries.map((entry) => entry.split('=')[1]))
  if (ports === undefined || others.length > 0 || hosts.size < entries.length) return entries
  return entries.map((entry) => entry.replace(HOST_WITHOUT_PORTS, `=$1:${ports}`))
}

/** Completes an entry with the client addresses of `source`. `offset` separates the ports of members on one host. */
export function completeJoiner(id: bigint, entry: string, source: Member, offset?: number): Joiner | undefined {
  // An entry is PEERS[;PLAIN[;TLS]]. An omitted address gets a default, and an empty one means no such port:
  // `zk4:2888:3888;;2281` accepts only TLS.
  const [peers, plainAddress, tlsAddress] = entry.split(';')
  const host = joinerOf(id, fullLine(entry))?.line.addresses[0]?.host
  const hasNoClientPort = plainAddress === '' && !tlsAddress && !hasTlsPort(source)
  if (host === undefined || hasNoClientPort) return undefined

  const clientAddress = (sourcePort: number, sourceBindHost = ''): string => {
    const port = sourcePort + (offset ?? 0)
    return isPortable(sourceBindHost) ? String(port) : hostPort({ host, port })
  }
  const defaultPlainAddress = (): string => {
    if (isTlsOnly(source)) return ''
    if (offset !== undefined) return clientAddress(DEFAULT_PORTS.client)
    return clientAddress(Number(plainPort(source) ?? DEFAULT_PORTS.client), clientHost(source))
  }
  const sourceTls = sourceEntries(source)[0]?.secureClient
  const defaultTlsAddress = sourceTls ? clientAddress(sourceTls.port, sourceTls.host) : ''

  const client = plainAddress ?? defaultPlainAddress()
  const secureClient = tlsAddress ?? defaultTlsAddress
  return joinerOf(id, fullLine([peers, client, secureClient].join(';'), offset))
}

/** Returns undefined if the entry is invalid or incomplete. */
function joinerOf(id: bigint, value: string): Joiner | undefined {
  const line = readEnsemble([{ key: `server.${id}`, value, file: '--server', line: 0 }]).servers.get(id)
  if (line === undefined || line.addresses.length === 0) return undefined
  const isComplete = line.addresses.every(({ electionPort }) => electionPort !== null)
  return isComplete ? { id, line, value } : undefined
}
