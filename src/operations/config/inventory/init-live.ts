/* Collects inventory data from running members. */

import type { Ensemble } from '../../../config/ensemble.ts'
import { parseConnect } from '../../../config/inventory/connect.ts'
import { INVENTORY_FINDINGS } from '../../../config/inventory/findings.ts'
import { NO_DEFAULTS, serversOf } from '../../../config/inventory/from-config.ts'
import { DEFAULT_PORTS, type InventoryServer, serverOf } from '../../../config/inventory/inventory.ts'
import type { DiscoveredEnsemble } from '../../../config/inventory/merge.ts'
import { podOf } from '../../../config/inventory/pod.ts'
import { hostKind } from '../../../config/topology.ts'
import { findTarget, type LiveOptions, type Target } from '../../../ensemble/inventory/target.ts'
import { routesOf } from '../../../ensemble/routes.ts'
import { type RunningConfig, type RunningMember, runningConfig } from '../../../ensemble/running-config.ts'
import { locateDirectories } from '../../../ensemble/survey/locate.ts'
import { isListening } from '../../../net/listening.ts'
import { portFrom } from '../../../net/observe/query.ts'
import { execTimeoutMs } from '../../../net/remote/time-limit.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { type Finding, findingFactory } from '../../../support/finding.ts'
import { hostPort } from '../../../support/host-port.ts'
import { withLiveHosts } from './live-hosts.ts'

export interface LiveInventory {
  readonly ensemble: DiscoveredEnsemble
  readonly findings: readonly Finding[]
}

/** `config` is the path of zoo.cfg on the members, if it is known. Throws `usage.*`, `server.refused`. */
export async function discoverLiveInventory(
  live: LiveOptions,
  name: string,
  config: string | null,
  signal: AbortSignal,
): Promise<LiveInventory> {
  const running = await runningConfig(live, signal)
  const { members, zookeeper } = running
  const { target } = await findTarget(live)
  const membership = await withLiveHosts(running, target, signal)
  const reportedServers = membership === null ? legacyServers(members) : serversFrom(membership, members)
  const reachableServers = await Promise.all(
    reportedServers.map((server) => withReachableAddress(server, members, target)),
  )
  const servers = await Promise.all(
    reachableServers.map(async (server) => {
      if (server.dataDir !== null || live.executor === undefined || hostKind(server.host) === 'wildcard') return server
      const serverWithExec = { ...server, ...podOf(server, reachableServers, name), exec: live.executor.exec, config }
      return { ...server, ...(await directoriesOnHost(serverWithExec, target, signal)) }
    }),
  )
  // If no member could be listed, as for a standalone server, the entry has only a connect string.
  const connect = servers.length > 0 ? null : parseConnect(live.connect!).addresses.map(hostPort).join(',')
  const standalone = members.every(({ state }) => state === 'standalone')
  const fields = members.some(({ isRelayed }) => isRelayed) ? { via: 'exec' } : {}
  return {
    ensemble: { name, zookeeper, connect, servers, standalone, isSecure: target.tls !== null, fields },
    findings: [...missingDetailFindings(running, servers)],
  }
}

/** For a member that does not report its directories. They stay unknown if `exec` fails or reaches another member. */
async function directoriesOnHost(
  server: InventoryServer,
  { timeoutMs }: Target,
  signal: AbortSignal,
): Promise<Partial<InventoryServer>> {
  try {
    const timedSignal = AbortSignal.any([signal, AbortSignal.timeout(execTimeoutMs(timeoutMs))])
    const { dataDir, dataLogDir } = await locateDirectories(server, timedSignal)
    return { dataDir, dataLogDir: dataLogDir === dataDir ? null : dataLogDir }
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof ZkopsError || (error as Error).name === 'TimeoutError') return {}
    throw error
  }
}

/** Combines the committed server entries with the settings that each member reports. */
function serversFrom(membership: Ensemble, members: readonly RunningMember[]): readonly InventoryServer[] {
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

/** Falls back to the address at which a member responded if its configured one is unreachable from this machine. */
async function withReachableAddress(
  server: InventoryServer,
  members: readonly RunningMember[],
  target: Target,
): Promise<InventoryServer> {
  const { clientHost, ports } = server
  const member = members.find(({ id }) => id === server.id)
  // A relay connects to the member's loopback address anyway, and is selected by the member's host.
  if ((member ?? members[0])?.isRelayed && hostKind(clientHost) === 'loopback') {
    return { ...server, clientHost: server.host }
  }

  const listens = (port: number): Promise<boolean | null> =>
    isListening(clientHost, port, target.timeoutMs, routesOf(target))
  // Without conf, a member that was queried over TLS does not report its plaintext port.
  const { client } = DEFAULT_PORTS
  const hasOtherTlsPort = ports.secure !== null && ports.secure !== client
  const isUnreported = ports.client === null && hasOtherTlsPort && !member?.settings.has('clientPort')
  if (isUnreported && (await listens(client))) return { ...server, ports: { ...ports, client } }

  const endpoint = member?.address
  if (endpoint?.clientPort == null) return server
  const respondedAsConfigured = endpoint.host === clientHost && endpoint.clientPort === ports.client
  if (respondedAsConfigured) return server
  if (ports.client !== null && (await listens(ports.client))) return server
  return { ...server, clientHost: endpoint.host, ports: { ...ports, client: endpoint.clientPort } }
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
function legacyServers(members: readonly RunningMember[]): readonly InventoryServer[] {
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

function* missingDetailFindings(
  { membership, votersOnly, silent, members }: RunningConfig,
  servers: readonly InventoryServer[],
): Generator<Finding> {
  const detailFinding = (message: string, evidence: Finding['evidence'], remedy?: string): Finding =>
    findingFactory(INVENTORY_FINDINGS)('inventory.not-seen', 'info', message, { evidence, remedy })
  if (membership === null && members.some(({ state }) => state !== 'standalone')) {
    const message = 'the servers do not report their members, so only those in --connect are listed'
    yield detailFinding(message, {}, "Pass every member to --connect, or a member's zoo.cfg to --config.")
  }
  if (votersOnly) yield detailFinding('the observers of the ensemble are unknown', {})
  if (silent.length > 0) {
    const message = `${silent.join(', ')} did not respond: directories may be missing, and ports are not verified`
    yield detailFinding(message, { silent })
  }
  const withoutSettings = members.filter(
    (member) => member.requiredSetting !== null && servers.find(({ id }) => id === member.id)?.dataDir == null,
  )
  if (withoutSettings.length === 0) return
  const names = withoutSettings.map(({ name }) => name).join(', ')
  yield detailFinding(`the data directories of ${names} are unknown: conf is not whitelisted`, {
    setting: withoutSettings[0]!.requiredSetting,
  })
}
