/* Finds settings that refer to the source member's host, and would therefore be wrong on the new member. */
import type { Finding } from '../../support/finding.ts'
import { hostPort, unbracketed } from '../../support/host-port.ts'
import { isSecretName } from '../../support/secrets.ts'
import { normalizeHost, type ServerLine } from '../ensemble.ts'
import { type Member, memberId, settingOf } from '../member.ts'
import { hostKind } from '../topology.ts'
import { joinerFinding } from './findings.ts'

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

/** Derives a client address on `host` from the source member. Null if that is TLS-only, undefined if it has none. */
export function deriveClientAddress(base: Member, host: string): string | null | undefined {
  const port = settingOf(base, 'clientPort')?.value ?? sourceEntries(base)[0]?.client?.port.toString()
  if (port === undefined) return settingOf(base, 'secureClientPort') === undefined ? undefined : null
  return isPortable(clientHost(base) ?? '') ? port : hostPort({ host, port: Number(port) })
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

/** Reports each rewritten address, and each other setting or JVM flag that still names the source's host. */
export function hostFindings(base: Member, line: ServerLine): readonly Finding[] {
  const sourceHosts = [...peerHosts(base), normalizeHost(clientHost(base) ?? '')].filter((host) => !isPortable(host))
  const rewritten = [...reboundSettings(base, line)].map(([key, to]) => {
    const from = settingOf(base, key)!.value
    const message = `server ${line.id} gets ${key}=${to} instead of ${from}`
    // An address that no entry names may be on a separate network, where the new host's address is unknown.
    const severity = sourceHosts.includes(normalizeHost(from)) ? 'info' : 'warning'
    return joinerFinding('joiner.address-rewritten', severity, message, { evidence: { key, from, to } })
  })
  const otherHosts = sourceHosts.filter((host) => host !== normalizeHost(line.addresses[0]!.host))
  const copied = [...base.settings.values(), ...base.flags.values()].flatMap(({ key, value }) => {
    const name = key.replace(/^zookeeper\./, '')
    const replaced =
      BIND_KEYS.includes(name) || /^(server\.|clientPortAddress$|dynamicConfigFile$|data(Log)?Dir$)/.test(name)
    const words = value.toLowerCase().split(/[^\w.-]+/)
    const host = otherHosts.find((one) => words.some((word) => word === one || word.startsWith(`${one}.`)))
    if (replaced || isSecretName(key) || host === undefined) return []
    const message = `${key} names the host ${host} and is copied unchanged to server ${line.id}`
    return [joinerFinding('joiner.source-host', 'warning', message, { evidence: { key, host } })]
  })
  return [...rewritten, ...copied]
}
