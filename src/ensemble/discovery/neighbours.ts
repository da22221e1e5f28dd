/* Tells a stopped server that no unit will start from a leftover, such as a copy, an older release or a default. Pure. */

import { memberDefaults } from '../../config/inventory/from-config.ts'
import { DEFAULT_PORTS } from '../../config/inventory/inventory.ts'
import { hostKind } from '../../config/topology.ts'
import type { HostPort } from '../../support/host-port.ts'
import { clientListenersOf, ownEntryOf } from './client-port.ts'
import { distinctServers, type FoundServer, type HostReport, outsideContainers } from './report.ts'

export interface Neighbours {
  /** They have their own ports, their own data, and no unit. */
  readonly certain: readonly FoundServer[]
  /** They have their own ports and data, and a unit that is disabled, perhaps only for a night. */
  readonly disabled: readonly FoundServer[]
  /** Their data is gone or was never created, or their ports cannot be compared. */
  readonly possible: readonly FoundServer[]
}

/** The stopped servers that could run beside all of `servers`. A leftover has the dataDir or a port of one of them. */
export function neighboursOf(servers: readonly FoundServer[], report: HostReport): Neighbours {
  const isUsedService = ({ config, data, unread }: FoundServer): boolean =>
    report.unitConfigs.includes(config) && (data !== 'none' || unread?.status === 'denied')
  const stopped = outsideContainers(report).filter(
    (server) => server.origin === 'nearby' || (server.origin === 'service' && isUsedService(server)),
  )
  const others = distinctServers([...servers, ...stopped])
    .filter((other) => !servers.includes(other))
    .filter((other) => !servers.some((server) => sharePort(server, other, report)))
    .filter((other) => hasData(other) || !hasDefaultSettings(other))

  const hasKnownPorts = (server: FoundServer): boolean => listenersOf(server, report).length > 0
  const isCertain = (other: FoundServer): boolean => other.data !== 'none' && [other, ...servers].every(hasKnownPorts)
  const separate = others.filter(isCertain)
  return {
    certain: separate.filter((other) => !hasUnit(other, report)),
    disabled: separate.filter((other) => hasUnit(other, report)),
    possible: others.filter((other) => !isCertain(other)),
  }
}

const hasData = ({ data }: FoundServer): boolean => data === 'present'

/** Packages bring a standalone server on the default port. */
function hasDefaultSettings({ settings }: FoundServer): boolean {
  return settings?.ensemble.servers.size === 0 && memberDefaults(settings).clientPort === DEFAULT_PORTS.client
}

function hasUnit(server: FoundServer, { servers, unitConfigs }: HostReport): boolean {
  const withUnit = servers.filter(({ config }) => unitConfigs.includes(config))
  return withUnit.some((other) => distinctServers([other, server]).length === 1)
}

function listenersOf(server: FoundServer, report: HostReport): readonly HostPort[] {
  const addresses = ownEntryOf({ server, report })?.addresses ?? []
  const quorumListeners = addresses.map(({ host, quorumPort }) => ({ host, port: quorumPort }))
  return [...clientListenersOf({ server, report }), ...quorumListeners]
}

function sharePort(server: FoundServer, other: FoundServer, report: HostReport): boolean {
  const collide = (a: HostPort, b: HostPort): boolean =>
    a.port === b.port && (a.host === b.host || [a, b].some(({ host }) => hostKind(host) === 'wildcard'))
  const otherListeners = listenersOf(other, report)
  return listenersOf(server, report).some((listener) => otherListeners.some((each) => collide(listener, each)))
}
