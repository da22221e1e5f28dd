/* Collects inventory data from running members. */

import { parseConnect } from '../../../config/inventory/connect.ts'
import { INVENTORY_FINDINGS } from '../../../config/inventory/findings.ts'
import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import type { DiscoveredEnsemble } from '../../../config/inventory/merge.ts'
import { podOf } from '../../../config/inventory/pod.ts'
import { hostKind } from '../../../config/topology.ts'
import type { FoundTarget, Target } from '../../../ensemble/inventory/target.ts'
import { type RunningConfig, runningConfig } from '../../../ensemble/running-config.ts'
import { locateDirectories } from '../../../hosts/survey/locate-directories.ts'
import { execTimeoutMs, timeLimitSignal } from '../../../net/remote/time-limit.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { type Finding, findingFactory } from '../../../support/finding.ts'
import { hostPort } from '../../../support/host-port.ts'
import { withLiveHosts } from './live-hosts.ts'
import { withReachableAddress } from './reachable-address.ts'
import { legacyServers, serversFrom } from './reported-servers.ts'

export interface LiveInventory {
  readonly ensemble: DiscoveredEnsemble
  readonly findings: readonly Finding[]
}

/** `config` is the path of zoo.cfg on the members, if it is known. Throws `usage.*`, `server.refused`. */
export async function discoverLiveInventory(
  live: FoundTarget,
  name: string,
  config: string | null,
  signal: AbortSignal,
): Promise<LiveInventory> {
  const running = await runningConfig(live, signal)
  const { members, zookeeper } = running
  const { target } = live
  const membership = await withLiveHosts(running, target, signal)
  const reportedServers = membership === null ? legacyServers(members) : serversFrom(membership, members)
  const reachableServers = await Promise.all(
    reportedServers.map((server) => withReachableAddress(server, members, target)),
  )
  const servers = await withDirectories(reachableServers, { name, config, target }, signal)
  // If no member could be listed, as for a standalone server, the entry has only a connect string.
  const connect = servers.length > 0 ? null : parseConnect(target.given.connect!).addresses.map(hostPort).join(',')
  const standalone = members.every(({ state }) => state === 'standalone')
  const fields = members.some(({ isRelayed }) => isRelayed) ? { via: 'exec' } : {}
  return {
    ensemble: { name, zookeeper, connect, servers, standalone, isSecure: target.tls !== null, fields },
    findings: [...missingDetailFindings(running, servers)],
  }
}

interface HostAccess {
  /** The name of the ensemble. */
  readonly name: string
  readonly config: string | null
  readonly target: Target
}

/** If the user passed an executor, looks up the directories that the members have not reported on their hosts. */
async function withDirectories(
  servers: readonly InventoryServer[],
  { name, config, target }: HostAccess,
  signal: AbortSignal,
): Promise<readonly InventoryServer[]> {
  const { executor } = target
  if (executor === undefined) return servers
  const lookups = servers.map(async (server) => {
    if (server.dataDir !== null || hostKind(server.host) === 'wildcard') return server
    const serverWithExec = { ...server, ...podOf(server, servers, name), exec: executor.exec, config }
    return { ...server, ...(await directoriesOnHost(serverWithExec, target, signal)) }
  })
  return Promise.all(lookups)
}

/** The directories stay unknown if `exec` fails or reaches another member. */
async function directoriesOnHost(
  server: InventoryServer,
  { timeoutMs }: Target,
  signal: AbortSignal,
): Promise<Partial<InventoryServer>> {
  try {
    const timedSignal = AbortSignal.any([signal, timeLimitSignal(execTimeoutMs(timeoutMs))])
    const { dataDir, dataLogDir } = await locateDirectories(server, timedSignal)
    return { dataDir, dataLogDir: dataLogDir === dataDir ? null : dataLogDir }
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof ZkopsError || (error as Error).name === 'TimeoutError') return {}
    throw error
  }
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
