/* Runs templates/exec/discover.sh on a host, in a container or in a pod. */
import { installationLibrary } from '../../datadir/installation/script.ts'
import { containerOf } from '../../net/platform/container.ts'
import type { Executor } from '../../net/remote/command.ts'
import { packagedScript, runScript, type ScriptResult } from '../../net/remote/script.ts'
import { execTimeoutMs } from '../../net/remote/time-limit.ts'
import { ZkopsError } from '../../support/errors.ts'
import { candidatesIn } from './choose.ts'
import { confirmPeer } from './confirm-peer.ts'
import type { Reach, Search, Way } from './model.ts'
import { type FoundServer, type HostReport, parseReport } from './report.ts'

/** Longer than the time limits of systemctl and of the launchers in installation.sh. */
const INSTALLATIONS_TIMEOUT_MS = 60_000

/** The values of the switches of discover.sh, whose header describes its arguments. */
const ON = 'yes'
const OFF = ''

export function executorOf({ exec, host, pod }: Way): Executor {
  return { id: 0, host, pod: pod ?? null, exec, zone: null, dataDir: null, dataLogDir: null, config: null }
}

/** Lists the running servers, and the stopped ones too unless `isEnough`. Returns the failure of `exec`. */
async function ask(
  way: Way,
  search: Search,
  isEnough: (report: HostReport) => boolean,
  config = '',
): Promise<HostReport | ZkopsError> {
  const executor = executorOf(way)
  if (containerOf(executor) !== undefined) return askContainer(executor, way.name, search)
  const run = async (library: string, listsStopped: string, timeoutMs: number): Promise<HostReport | ZkopsError> => {
    const options = { name: way.name, signal: search.signal, timeoutMs, args: [listsStopped, ON, config] }
    return reportOf(await runScript(executor, `${library}\n${packagedScript('discover')}`, options))
  }
  const runningReport = await run(packagedScript('processes'), OFF, execTimeoutMs(search.timeoutMs))
  if (runningReport instanceof ZkopsError || (isEnough(runningReport) && !search.isThorough)) return runningReport
  return run(installationLibrary(), ON, INSTALLATIONS_TIMEOUT_MS)
}

const reportOf = ({ failure, sections }: ScriptResult): HostReport | ZkopsError => failure ?? parseReport(sections)

/** A container that does not run is read through a temporary one with its volumes. */
async function askContainer(executor: Executor, name: string, search: Search): Promise<HostReport | ZkopsError> {
  const { signal } = search
  const script = ['processes', 'container', 'discover'].map(packagedScript).join('\n')
  const options = { name, signal, args: [ON, OFF, ''] }
  const execReport = reportOf(
    await runScript(executor, script, { ...options, timeoutMs: execTimeoutMs(search.timeoutMs) }),
  )
  if (!(execReport instanceof ZkopsError) && execReport.servers.some(({ process }) => process)) return execReport

  const { inspect, needsTemporary, runArguments } = await import('../../net/platform/stopped.ts')
  const inspection = await inspect(executor, signal)
  if (inspection === undefined || !needsTemporary(inspection.inspected, Date.now())) return execReport

  const { preludeOf } = await import('../survey/container.ts')
  const prelude = await preludeOf(inspection, null)
  if (prelude instanceof ZkopsError) return prelude
  return reportOf(
    await runScript(executor, `${prelude}\n${script}`, { ...options, temporary: runArguments(inspection) }),
  )
}

/** Asks the host that an address names. Throws `server.refused` if it cannot be reached. */
export async function askNamed(way: Way, search: Search, config?: string): Promise<HostReport> {
  const report = await ask(way, search, (runningReport) => candidatesIn(runningReport, config).length > 0, config)
  if (!(report instanceof ZkopsError)) return report
  const hint = report.hint ?? way.hint
  throw new ZkopsError('server.refused', report.message, { hint, cause: report })
}

/** `confirmPeer` returns the server, or else its objection. */
const isConfirmed = (result: FoundServer | string): result is FoundServer => typeof result !== 'string'

/** Looks for member `id` of the ensemble of `namedServer`. */
export async function askPeer(id: number, way: Way, namedServer: FoundServer, search: Search): Promise<Reach> {
  const report = await ask(way, search, (runningReport) => isConfirmed(confirmPeer(id, runningReport, namedServer)))
  if (report instanceof ZkopsError) return { kind: 'silent', way, why: report.message }
  const server = confirmPeer(id, report, namedServer)
  if (isConfirmed(server)) return { kind: 'confirmed', way, server, report }
  const showsAnother = candidatesIn(report).some(({ myid, process }) => myid !== undefined || process !== undefined)
  const why = `server ${id} is not confirmed: ${way.name} ${server}`
  return showsAnother ? { kind: 'refuted', why } : { kind: 'silent', way, why }
}
