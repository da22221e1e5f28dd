/* The addresses that a server binds. Pure. */

import { isIP } from 'node:net'
import { type HostPort, unbracketed } from '../support/host-port.ts'
import { normalizeHost, type ServerLine } from './ensemble.ts'
import { PROMETHEUS_PROVIDER } from './prometheus.ts'
import { isSince, type Release } from './release.ts'
import { hostKind } from './topology.ts'

export type PortKind = 'client' | 'secure client' | 'quorum' | 'election' | 'metrics' | 'AdminServer'

export interface ListeningPort extends HostPort {
  readonly kind: PortKind
}

const ALL_ADDRESSES = '0.0.0.0'

/** `lookUp` returns a setting or its default. `entry` is the server's own, and undefined for a standalone server. */
export function listeningPorts(
  lookUp: (key: string) => string | null,
  entry: ServerLine | undefined,
  release: Release,
): readonly ListeningPort[] {
  const isOn = (key: string): boolean => lookUp(key)?.toLowerCase() === 'true'
  const ports: ListeningPort[] = []
  const add = (kind: PortKind, host: string | null, port: string | number | null | undefined): void => {
    if (Number(port) > 0) ports.push({ kind, host: host ?? ALL_ADDRESSES, port: Number(port) })
  }
  const addClientPort = (kind: PortKind, key: string, inEntry: HostPort | null | undefined): void => {
    if (inEntry) add(kind, inEntry.host, inEntry.port)
    else add(kind, lookUp(`${key}Address`), lookUp(key))
  }

  for (const { host, quorumPort, electionPort } of entry?.addresses ?? []) {
    const bound = isOn('quorumListenOnAllIPs') ? null : host
    add('quorum', bound, quorumPort)
    add('election', bound, electionPort)
  }
  addClientPort('client', 'clientPort', entry?.client)
  if (!isSince(release, '3.5.0')) return ports

  addClientPort('secure client', 'secureClientPort', entry?.secureClient)
  if (isSince(release, '3.6.0') && lookUp('metricsProvider.className') === PROMETHEUS_PROVIDER) {
    const host = lookUp('metricsProvider.httpHost')
    add('metrics', host, lookUp('metricsProvider.httpPort'))
    add('metrics', host, lookUp('metricsProvider.httpsPort'))
  }
  if (isOn('admin.enableServer')) add('AdminServer', lookUp('admin.serverAddress'), lookUp('admin.serverPort'))
  return ports
}

/** Whether two sockets cannot both listen. Undefined if that depends on the address of a name. */
export function portsConflict(a: HostPort, b: HostPort): boolean | undefined {
  if (a.port !== b.port) return false
  const hosts = [a.host, b.host]
  if (hosts.some((host) => hostKind(host) === 'wildcard')) return true
  if (hosts.some((host) => isIP(unbracketed(host)) === 0)) return undefined
  return normalizeHost(a.host) === normalizeHost(b.host)
}
