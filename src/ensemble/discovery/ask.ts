/* Runs templates/exec/discover.sh on a host, in a container or in a pod. */
import { installationLibrary } from '../../datadir/installation/script.ts'
import { containerOf } from '../../net/platform/container.ts'
import type { Executor } from '../../net/remote/command.ts'
import { packagedScript, runScript, type ScriptResult } from '../../net/remote/script.ts'
import { execTimeoutMs } from '../../net/remote/time-limit.ts'
import { ZkopsError } from '../../support/errors.ts'
import { candidatesIn, confirmPeer } from './choose.ts'
import type { Reach, Search, Way } from './model.ts'
import { type FoundServer, type HostReport, parseReport } from './report.ts'

/** Longer than the time limits of systemctl and of the launchers in installation.sh. */
const INSTALLATIONS_TIMEOUT_MS = 60_000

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
  const run = async (library: string, stopped: string, timeoutMs: number): Promise<HostReport | ZkopsError> => {
    const options = { name: way.name, signal: search.signal, timeoutMs, args: [stopped, 'yes', config] }
    return reportOf(await runScript(executor, `${library}\n${packagedScript('discover')}`, options))
  }
  const running = await run(packagedScript('processes'), '', execTimeoutMs(search.timeoutMs))
  if (running instanceof ZkopsError || (isEnough(running) && !search.isThorough)) return running
  return run(installationLibrary(), 'yes', INSTALLATIONS_TIMEOUT_MS)
}

const reportOf = ({ failure, sections }: ScriptResult): HostReport | ZkopsError => failure ?? parseReport(sections)

/** A container that does not run is read through a temporary one with its volumes. */
async function askContainer(executor: Executor, name: string, search: Search): Promise<HostReport | ZkopsError> {
  const { signal } = search
  const script = ['processes', 'container', 'discover'].map(packagedScript).join('\n')
  const options = { name, signal, args: ['yes', '', ''] }
  const entered = reportOf(
    await runScript(executor, script, { ...options, timeoutMs: execTimeoutMs(search.timeoutMs) }),
  )
  if (!(entered instanceof ZkopsError) && entered.servers.some(({ process }) => process)) return entered
  const { inspect, needsTemporary, runArguments } = await import('../../net/platform/stopped.ts')
  const found = await inspect(executor, signal)
  if (found === undefined || !needsTemporary(found.inspected, Date.now())) return entered
  const prelude = await (await import('../survey/container.ts')).preludeOf(found, null)
  if (prelude instanceof ZkopsError) return prelude
  return reportOf(await runScript(executor, `${prelude}\n${script}`, { ...options, temporary: runArguments(found) }))
}

/** Asks the host that an address names. Throws `server.refused` if it cannot be reached. */
export async function askNamed(way: Way, search: Search, config?: string): Promise<HostReport> {
  const report = await ask(way, search, (running) => candidatesIn(running, config).length > 0, config)
  if (!(report instanceof ZkopsError)) return report
  const hint = report.hint ?? way.hint
  throw new ZkopsError('server.refused', report.message, { hint, cause: report })
}

/** Looks for member `id` of the ensemble of `named`. */
export async function askPeer(id: number, way: Way, named: FoundServer, search: Search): Promise<Reach> {
  const report = await ask(way, search, (running) => typeof confirmPeer(id, running, named) !== 'string')
  if (report instanceof ZkopsError) return { kind: 'silent', way, why: report.message }
  const server = confirmPeer(id, report, named)
  if (typeof server !== 'string') return { kind: 'confirmed', way, server, report }
  const showsAnother = candidatesIn(report).some(({ myid, process }) => myid !== undefined || process !== undefined)
  const why = `server ${id} is not confirmed: ${way.name} ${server}`
  return showsAnother ? { kind: 'refuted', why } : { kind: 'silent', way, why }
}
