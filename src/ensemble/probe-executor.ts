/* Identifies the member that an `exec` reaches, by its myid or else by its host name. */

import { hostname } from 'node:os'
import { configuredDirectories, isLocalHost, memberHost, readMyId } from '../hosts/member-host.ts'
import { surveyHost } from '../hosts/survey/survey.ts'
import type { CommandValues, Executor } from '../net/remote/command.ts'
import { isCode } from '../support/errors.ts'

export interface Probe {
  /** `verified` by myid, `inferred` from the host name, or why the member could not be identified. */
  readonly state: 'verified' | 'inferred' | 'unknown' | 'unreachable' | 'broken' | 'wrong'
  readonly detail: string
}

/** Finds out, without changing anything, whether an `exec` works and which member it reaches. */
export async function probeExecutor(
  exec: string,
  values: CommandValues,
  signal: AbortSignal,
  clientPort: number | null = null,
): Promise<Probe> {
  try {
    return await identify({ ...values, exec }, clientPort, signal)
  } catch (error) {
    if (isCode(error, 'stopped.command')) return { state: 'unreachable', detail: error.message }
    if (isCode(error, 'refused.executor')) return { state: 'broken', detail: `${error.message}. ${error.hint}` }
    throw error
  }
}

async function identify(executor: Executor, port: number | null, signal: AbortSignal): Promise<Probe> {
  const { id, host: address, config, dataDir, exec } = executor
  const host = memberHost(exec, executor, signal)
  const configured = await configuredDirectories(host, config)
  const directories = [...new Set([dataDir, configured.dataDir])].filter((directory) => directory !== null)
  if (directories.length === 0 && (config !== null || port !== null)) {
    // The survey resolves a relative dataDir. Without a configuration, it finds the server by its client port.
    const { survey, failure } = await surveyHost(executor, { port, signal })
    // If no configuration was read, exec has not been tried yet, and the query of the host name reports its failure.
    if (failure !== undefined && config !== null) return { state: 'unknown', detail: failure.message }
    if (survey?.dataDir !== undefined) directories.push(survey.dataDir.path)
  }

  const ids = await Promise.all(directories.map((directory) => readMyId(host, directory)))
  const wrongIndex = ids.findIndex((myid) => myid !== undefined && myid !== id)
  if (wrongIndex >= 0) {
    return { state: 'wrong', detail: `server ${ids[wrongIndex]}, according to ${directories[wrongIndex]}/myid` }
  }
  if (ids.includes(id)) return { state: 'verified', detail: 'myid matches' }

  const name = (await host.run('uname -n')).stdout.toString().trim()
  const label = (text: string) => text.split('.')[0]!.toLowerCase()
  const matches = label(name) === label(address) || (name === hostname() && isLocalHost(address))
  const detail = directories.length === 0 ? 'its dataDir is unknown' : `cannot read ${directories[0]}/myid`
  return { state: matches ? 'inferred' : 'unknown', detail }
}
