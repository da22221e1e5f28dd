/* Runs templates/exec/discover.sh on a host, in a container or in a pod. */

import type { TargetServer } from '../../config/inventory/target.ts'
import { NEARBY_PLACES } from '../../datadir/installation/nearby.ts'
import { installationLibrary } from '../../datadir/installation/script.ts'
import { containerOf } from '../../net/platform/container.ts'
import type { Executor } from '../../net/remote/command.ts'
import { packagedScript, runScript, type ScriptResult } from '../../net/remote/script.ts'
import { execTimeoutMs } from '../../net/remote/time-limit.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { ServerSelector } from '../../support/host-address.ts'
import { candidatesIn, isSettledByProcesses } from './choose.ts'
import { confirmPeer, hasList } from './confirm-peer.ts'
import type { Reach, Search, Way } from './model.ts'
import { type FoundServer, type HostReport, parseReport } from './report.ts'

/** Longer than the time limits of systemctl and of the launchers in installation.sh. */
const INSTALLATIONS_TIMEOUT_MS = 60_000

/**
 * discover.sh takes two switches and a path: whether to list stopped servers, whether to resolve the members' names,
 * and a further configuration file. These are the values of the switches.
 */
const ON = 'yes'
const OFF = ''

const discoverScript = (): string => `${packagedScript('unmounted')}\n${packagedScript('discover')}`

const hostScript = (): string => `${discoverScript()}\nplaces='${NEARBY_PLACES.join(' ')}'\n${packagedScript('nearby')}`

/** Creates an executor for a host whose server is not known yet, so the id and the paths are placeholders. */
export function executorOf({ exec, host, pod, values }: Way): Executor {
  return { id: 0, zone: null, dataDir: null, dataLogDir: null, config: null, ...values, host, pod: pod ?? null, exec }
}

/** The way to a server of an inventory that has an `exec`. */
export function wayOfServer(server: TargetServer): Way {
  const { host, exec, pod } = server
  return { name: pod ? `pod ${pod}` : host, exec: exec!, host, pod: pod ?? undefined, values: server }
}

/**
 * Lists the running servers and the nearby files first. A slower run adds all installations if a unit is down, if `isEnough` rejects
 * that report, or if the search is thorough. A failure of `exec` is returned, and not thrown.
 */
export async function listServers(
  way: Way,
  search: Search,
  isEnough: (report: HostReport) => boolean,
  config = '',
): Promise<HostReport | ZkopsError> {
  const executor = executorOf(way)
  if (containerOf(executor) !== undefined) return askContainer(executor, way.name, search)
  const runDiscovery = async (
    library: string,
    listsStopped: string,
    timeoutMs: number,
  ): Promise<HostReport | ZkopsError> => {
    const options = { name: way.name, signal: search.signal, timeoutMs, args: [listsStopped, ON, config] }
    return parseScriptResult(await runScript(executor, `${library}\n${hostScript()}`, options))
  }
  const runningReport = await runDiscovery(packagedScript('processes'), OFF, execTimeoutMs(search.timeoutMs))
  if (runningReport instanceof ZkopsError || search.onlyRunning) return runningReport
  const needsStopped = search.isThorough || runningReport.downUnits.length > 0 || !isEnough(runningReport)
  return needsStopped ? runDiscovery(installationLibrary(), ON, INSTALLATIONS_TIMEOUT_MS) : runningReport
}

const parseScriptResult = ({ failure, sections }: ScriptResult): HostReport | ZkopsError =>
  failure ?? parseReport(sections)

/** A container that does not run is read through a temporary one with its volumes. */
async function askContainer(executor: Executor, name: string, search: Search): Promise<HostReport | ZkopsError> {
  const { signal } = search
  const script = [packagedScript('processes'), packagedScript('container'), discoverScript()].join('\n')
  const options = { name, signal, args: [ON, OFF, ''] }
  const execReport = parseScriptResult(
    await runScript(executor, script, { ...options, timeoutMs: execTimeoutMs(search.timeoutMs) }),
  )
  if (search.onlyRunning) return execReport
  if (!(execReport instanceof ZkopsError) && execReport.servers.some(({ process }) => process)) return execReport

  const { inspect, needsTemporary, runArguments } = await import('../../net/platform/stopped.ts')
  const inspection = await inspect(executor, signal)
  if (inspection === undefined || !needsTemporary(inspection.inspected, Date.now())) return execReport

  const { preludeOf } = await import('../../hosts/survey/container-prelude.ts')
  const prelude = await preludeOf(inspection, null)
  if (prelude instanceof ZkopsError) return prelude
  return parseScriptResult(
    await runScript(executor, `${prelude}\n${script}`, { ...options, temporary: await runArguments(inspection) }),
  )
}

/** Asks the host that an address names. Throws `server.refused` if it cannot be reached. */
export async function askNamed(way: Way, search: Search, selector: ServerSelector = {}): Promise<HostReport> {
  const isEnough = (runningReport: HostReport): boolean => isSettledByProcesses(runningReport, selector)
  const report = await listServers(way, search, isEnough, selector.config)
  if (!(report instanceof ZkopsError)) return report
  const hint = report.hint ?? way.hint?.(report.message)
  throw new ZkopsError('server.refused', report.message, { hint, cause: report })
}

/** `confirmPeer` returns the server, or else its objection. */
const isConfirmed = (result: FoundServer | string): result is FoundServer => typeof result !== 'string'

/** Looks for member `id` of the ensemble of `namedServer`, also at the path that the zoo.cfg of that server has. */
export async function askPeer(id: number, way: Way, namedServer: FoundServer, search: Search): Promise<Reach> {
  const earlierFailure = search.silentHosts?.get(way.host)
  if (earlierFailure !== undefined) return { kind: 'silent', way, why: earlierFailure }
  const showsRunningPeer = (runningReport: HostReport): boolean => {
    const peer = confirmPeer(id, runningReport, namedServer)
    // A server without a list may be a standalone neighbour of the stopped member.
    return isConfirmed(peer) && peer.process !== undefined && hasList(peer)
  }
  const report = await listServers(way, search, showsRunningPeer, namedServer.config)
  if (report instanceof ZkopsError) return { kind: 'silent', way, why: report.message }
  const serverOrObjection = confirmPeer(id, report, namedServer)
  if (isConfirmed(serverOrObjection)) return { kind: 'confirmed', way, server: serverOrObjection, report }

  // Only a server with a myid or a process proves that the name leads to another server. Otherwise the host is silent.
  const showsAnotherServer = candidatesIn(report).some(
    ({ myid, process }) => myid !== undefined || process !== undefined,
  )
  const why = `server ${id} is not confirmed: ${way.name} ${serverOrObjection}`
  return showsAnotherServer ? { kind: 'refuted', why } : { kind: 'silent', way, why }
}
