/* Derives the addresses and ports of a new member from those of an existing one, and reports hosts that were copied. */

import type { Finding } from '../../support/finding.ts'
import { hostPort, unbracketed } from '../../support/host-port.ts'
import { isSecretName } from '../../support/secrets.ts'
import { normalizeHost, readEnsemble, type ServerLine } from '../ensemble.ts'
import { DEFAULT_PORTS } from '../inventory/inventory.ts'
import { type Member, memberId, type Setting, settingOf } from '../member.ts'
import { fullLine, type NewMember, withoutPlainPort } from '../profiles/members.ts'
import { hostKind } from '../topology.ts'
import { joinerFinding } from './findings.ts'

export type Joiner = Pick<NewMember, 'id' | 'line' | 'value'>

const BIND_KEYS = ['admin.serverAddress', 'secureClientPortAddress', 'metricsProvider.httpHost']

/** A wildcard or localhost address can be bound on every machine. */
const isPortable = (host: string): boolean =>
  hostKind(host) === 'wildcard' || ['', 'localhost', '127.0.0.1', normalizeHost('::1')].includes(normalizeHost(host))

/** Returns the server entry of the source member, or all entries if its id is unknown. */
function sourceEntries(base: Member): readonly ServerLine[] {
  const own = base.ensemble.servers.get(memberId(base) ?? -1n)
  return own === undefined ? [...base.ensemble.servers.values()] : [own]
}

const peerHosts = (base: Member): readonly string[] =>
  sourceEntries(base).flatMap(({ addresses }) => addresses.map(({ host }) => normalizeHost(host)))

const clientHost = (base: Member): string | undefined =>
  settingOf(base, 'clientPortAddress')?.value ?? sourceEntries(base)[0]?.client?.host

const plainPort = (base: Member): string | undefined =>
  settingOf(base, 'clientPort')?.value ?? sourceEntries(base)[0]?.client?.port.toString()

const hasTlsPort = (base: Member): boolean =>
  (settingOf(base, 'secureClientPort') ?? sourceEntries(base)[0]?.secureClient) != null

export const isTlsOnly = (base: Member): boolean => hasTlsPort(base) && plainPort(base) === undefined

/** An inventory has a plaintext port by default, so its entry keeps one only if `base` has one too. */
export const listedEntry = (entry: string, base: Member): string =>
  isTlsOnly(base) || (hasTlsPort(base) && !entry.includes(';')) ? withoutPlainPort(entry) : entry

export function plainPortFindings(base: Member, { id, client }: ServerLine): readonly Finding[] {
  if (client === null || !isTlsOnly(base)) return []
  const message = `server ${id} opens the plaintext port ${client.port}, but ${base.file} accepts only TLS`
  return [joinerFinding('joiner.plain-port', 'warning', message, { evidence: { port: client.port } })]
}

/** Returns the bind addresses that must change for the server with this entry, by key. */
export function reboundSettings(base: Member, { addresses, client }: ServerLine): ReadonlyMap<string, string> {
  const peer = addresses[0]!.host
  const rebound = new Map<string, string>()
  if (memberId(base) !== null && peerHosts(base).includes(normalizeHost(peer))) return rebound
  for (const key of BIND_KEYS) {
    const old = settingOf(base, key)?.value
    if (old === undefined || isPortable(old)) continue
    const onClientNetwork =
      client !== null && !isPortable(client.host) && normalizeHost(old) === normalizeHost(clientHost(base) ?? '')
    const host = unbracketed(onClientNetwork ? client.host : peer)
    if (normalizeHost(host) !== normalizeHost(old)) rebound.set(key, host)
  }
  return rebound
}

export interface CopiedText {
  readonly path: string
  readonly text: string
}

/** Reports each rewritten address, and each other setting, JVM flag or copied file that still names the source's host. */
export function hostFindings(base: Member, line: ServerLine, files: readonly CopiedText[] = []): readonly Finding[] {
  const sourceHosts = [...peerHosts(base), normalizeHost(clientHost(base) ?? '')].filter((host) => !isPortable(host))
  return [
    ...rewrittenAddressFindings(base, line, sourceHosts),
    ...copiedHostFindings(copiedValues(base, files), line, sourceHosts),
    ...plainPortFindings(base, line),
  ]
}

function rewrittenAddressFindings(base: Member, line: ServerLine, sourceHosts: readonly string[]): readonly Finding[] {
  return [...reboundSettings(base, line)].map(([key, to]) => {
    const from = settingOf(base, key)!.value
    const message = `server ${line.id} gets ${key}=${to} instead of ${from}`
    // An address that no entry names may be on a separate network, where the new host's address is unknown.
    const severity = sourceHosts.includes(normalizeHost(from)) ? 'info' : 'warning'
    return joinerFinding('joiner.address-rewritten', severity, message, { evidence: { key, from, to } })
  })
}

export type KeyValue = Pick<Setting, 'key' | 'value'>

/** The settings, JVM flags and files that the new member gets unchanged. The key of a file is its path. */
function copiedValues(base: Member, files: readonly CopiedText[]): readonly KeyValue[] {
  const settings = [...base.settings.values(), ...base.flags.values()].filter(({ key }) => {
    const name = key.replace(/^zookeeper\./, '')
    const replaced =
      BIND_KEYS.includes(name) || /^(server\.|clientPortAddress$|dynamicConfigFile$|data(Log)?Dir$)/.test(name)
    return !replaced && !isSecretName(key)
  })
  // A flag is reported under its own name, and a comment has no effect.
  const texts = files.map(({ path, text }) => {
    const rest = [...base.flags.values()].reduce(
      (left, { key, value }) => left.replaceAll(`-D${key}=${value}`, ''),
      text,
    )
    return { key: path, value: rest.replace(/^\s*#.*/gm, '') }
  })
  return [...settings, ...texts]
}

function copiedHostFindings(
  copied: readonly KeyValue[],
  line: ServerLine,
  sourceHosts: readonly string[],
): readonly Finding[] {
  const otherHosts = sourceHosts.filter((host) => host !== normalizeHost(line.addresses[0]!.host))
  return copied.flatMap(({ key, value }) => {
    const words = value.toLowerCase().split(/[^\w.-]+/)
    const host = otherHosts.find((other) => words.some((word) => word === other || word.startsWith(`${other}.`)))
    if (host === undefined) return []
    const message = `${key} names the host ${host} and is copied unchanged to server ${line.id}`
    return [joinerFinding('joiner.source-host', 'warning', message, { evidence: { key, host } })]
  })
}

/** Gives the `ID=HOST` entries without ports those that all members have. Entries that share a host need their own. */
export function withMembersPorts(entries: readonly string[], { ensemble }: Member): readonly string[] {
  const addresses = [...ensemble.servers.values()].flatMap((line) => line.addresses)
  const [ports, ...others] = new Set(addresses.map(({ quorumPort, electionPort }) => `${quorumPort}:${electionPort}`))
  const hosts = new Set(entries.map((entry) => entry.split('=')[1]))
  if (ports === undefined || others.length > 0 || hosts.size < entries.length) return entries
  return entries.map((entry) => entry.replace(/=(\[[^\]]*\]|[^:;|[]+)(?=;|$)/, `=$1:${ports}`))
}

/** Completes an entry with the client addresses of `base`. `offset` separates the ports of members on one host. */
export function completeJoiner(id: bigint, given: string, base: Member, offset?: number): Joiner | undefined {
  const [peers, plain, secure] = given.split(';')
  const host = joinerOf(id, fullLine(given))?.line.addresses[0]?.host
  const hasNoClientPort = plain === '' && !secure && !hasTlsPort(base)
  if (host === undefined || hasNoClientPort) return undefined

  const address = (port: number, bound: string = ''): string =>
    isPortable(bound) ? String(port + (offset ?? 0)) : hostPort({ host, port: port + (offset ?? 0) })
  const basePort = Number(plainPort(base) ?? DEFAULT_PORTS.client)
  const usual = offset === undefined ? address(basePort, clientHost(base)) : address(DEFAULT_PORTS.client)
  const client = plain ?? (isTlsOnly(base) ? '' : usual)
  const tls = sourceEntries(base)[0]?.secureClient
  const secureClient = secure ?? (tls && address(tls.port, tls.host))
  return joinerOf(id, fullLine([peers, client, secureClient].join(';'), offset))
}

/** Returns undefined if the entry is invalid or incomplete. */
function joinerOf(id: bigint, value: string): Joiner | undefined {
  const line = readEnsemble([{ key: `server.${id}`, value, file: '--server', line: 0 }]).servers.get(id)
  const isComplete = line?.addresses.length && line.addresses.every(({ electionPort }) => electionPort !== null)
  return isComplete ? { id, line, value } : undefined
}
