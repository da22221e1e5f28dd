/* Builds inventory entries from the membership and the settings that running members report. Pure. */

import type { Ensemble } from '../../../config/ensemble.ts'
import { NO_DEFAULTS, serversOf } from '../../../config/inventory/from-config.ts'
import { DEFAULT_PORTS, type InventoryServer, serverOf } from '../../../config/inventory/inventory.ts'
import type { RunningMember } from '../../../ensemble/running-config.ts'
import { portFrom } from '../../../net/observe/query.ts'

/** Combines the committed server entries with the settings that each member reports. */
export function serversFrom(membership: Ensemble, members: readonly RunningMember[]): readonly InventoryServer[] {
  return serversOf(membership, NO_DEFAULTS).map((server) => {
    const member = members.find(({ id }) => id === server.id)
    if (member !== undefined) return withReportedSettings(server, member)
    const client = server.ports.client ?? likelyPort('clientPort', server, members)
    const secure = server.ports.secure ?? likelyPort('securePort', server, members)
    return { ...server, ports: { ...server.ports, client, secure } }
  })
}

/** An unreachable member on a separate host most likely uses the same port as all the others. */
function likelyPort(
  kind: 'clientPort' | 'securePort',
  server: InventoryServer,
  members: readonly RunningMember[],
): number | null {
  const portsInUse = [...new Set(members.flatMap(({ address }) => address[kind] ?? []))]
  const hasOwnHost = members.every(({ host }) => host !== server.host)
  return hasOwnHost && portsInUse.length === 1 ? portsInUse[0]! : null
}

function withReportedSettings(
  server: InventoryServer,
  { settings, adminPort, address: endpoint }: RunningMember,
): InventoryServer {
  const { ports } = server
  // The server reports the version-2 subdirectory, not the configured directory.
  const directory = (key: string): string | null => settings.get(key)?.replace(/\/version-2\/?$/, '') ?? null
  return {
    ...server,
    ports: {
      ...ports,
      client: ports.client ?? portFrom(settings.get('clientPort')) ?? endpoint.clientPort,
      secure: portFrom(settings.get('secureClientPort')) ?? endpoint.securePort ?? ports.secure,
      admin: adminPort ?? undefined,
    },
    dataDir: directory('dataDir'),
    dataLogDir: directory('dataLogDir') === directory('dataDir') ? null : directory('dataLogDir'),
  }
}

/** The conf command of 3.4 prints the ordinal of the learner type. */
const OBSERVER_PEER_TYPE = '1'

/** 3.4 does not report its membership, so only the servers that the user specified are listed. */
export function legacyServers(members: readonly RunningMember[]): readonly InventoryServer[] {
  return members.flatMap((member): InventoryServer[] => {
    const { id, host, settings } = member
    const quorum = portFrom(settings.get('quorumPort'))
    const election = portFrom(settings.get('electionPort'))
    if (id === null || quorum === null) return []
    const ports = { quorum, election: election ?? DEFAULT_PORTS.election, client: null }
    const role = settings.get('peerType') === OBSERVER_PEER_TYPE ? 'observer' : 'participant'
    return [withReportedSettings(serverOf({ id, host, ports, role }, {}), member)]
  })
}
