/* Selects the servers of a host by the client port in their configuration. Pure. */

import type { ServerLine } from '../../config/ensemble.ts'
import { memberDefaults } from '../../config/inventory/from-config.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { HostPort } from '../../support/host-port.ts'
import { memberIdOf, type Sighted } from './member-id.ts'
import { type HostReport, outsideContainers } from './report.ts'

const ANY_HOST = '0.0.0.0'

export function ownEntryOf(sighted: Sighted): ServerLine | undefined {
  const id = memberIdOf(sighted)
  return id === undefined ? undefined : sighted.server.settings?.ensemble.servers.get(BigInt(id))
}

/** The plaintext and TLS ports, from zoo.cfg and from the server's own entry. */
export function clientListenersOf(sighted: Sighted): readonly HostPort[] {
  const { settings } = sighted.server
  if (settings === undefined) return []
  const entry = ownEntryOf(sighted)
  const { clientHost, clientPort, secure } = memberDefaults(settings)
  const listeners = [
    entry?.client ?? { host: clientHost, port: clientPort },
    entry?.secureClient ?? { host: clientHost, port: secure },
  ]
  return listeners.flatMap(({ host, port }) => (port === null ? [] : { host: host ?? ANY_HOST, port }))
}

export const clientPortsOf = (sighted: Sighted): readonly number[] => clientListenersOf(sighted).map(({ port }) => port)

/** The servers of containers stay in the report, because a published port need not be the one in their zoo.cfg. */
export function withClientPort(report: HostReport, port: number): HostReport {
  const servers = report.servers.filter(
    (server) => server.container !== undefined || clientPortsOf({ server, report }).includes(port),
  )
  return { ...report, servers }
}

export function unknownPortError(port: number, place: string, report: HostReport): ZkopsError {
  const hasUnreadConfig = outsideContainers(report).some(({ unread }) => unread?.status === 'denied')
  const permission = hasUnreadConfig && !report.isRoot ? 'A zoo.cfg there cannot be read: pass --sudo. ' : ''
  return new ZkopsError('usage', `no server with client port ${port} was found ${place}`, {
    hint: `${permission}If the server is stopped, name another member, or replace /clientPort=${port} with the path of its zoo.cfg. If the port is forwarded, as by a tunnel or a load balancer, name the server's own host or container.`,
  })
}
