/* The installations of ZooKeeper on this machine, from the shell functions that also describe a member's host. */
import { existsSync } from 'node:fs'
import { processIds } from '../../io/open-files.ts'
import { scriptTemplate } from '../../support/script-template.ts'
import { textOrEmptySync } from '../../support/text-or-empty.ts'
import { toolOutput } from '../access/tool-output.ts'
import { type HostInstallations, parseHostInstallations, type ServerListing } from './record.ts'
import { installationLibrary } from './script.ts'

/** Longer than the time limits inside the script. */
const TIMEOUT_MS = 60_000

function recordOf(library: string, commands: string): HostInstallations {
  // Only Linux shows its processes in this way.
  if (!existsSync('/proc/self')) return parseHostInstallations('')
  const script = `PATH=/usr/bin:/bin:$PATH\n${library}\n${commands}; exit 0`
  const text = toolOutput('/bin/sh', ['-c', script], TIMEOUT_MS)
  return parseHostInstallations(text ?? 'host problem the processes and services of this machine cannot be listed')
}

/** The processes that may be servers. Unlike the script, this takes no measurable time. */
function candidates(): string {
  const mentionsServer = (pid: number): boolean => textOrEmptySync(`/proc/${pid}/cmdline`).includes('zookeeper.server.')
  return processIds().filter(mentionsServer).join()
}

/** A repair asks many times, so an answer is reused until a server starts or stops. */
function reused<T>(ask: (pids: string) => T): () => T {
  let last: { readonly pids: string; readonly answer: T } | undefined
  return () => {
    const pids = candidates()
    if (last?.pids !== pids) last = { pids, answer: ask(pids) }
    return last.answer
  }
}

/** Lists the running and the stopped installations. It queries systemd, and evaluates the launchers of stopped services. */
export const localInstallations: () => HostInstallations = reused(() =>
  recordOf(installationLibrary(), 'find_services thorough; list_installations'),
)

/** Lists only the running servers, which is faster. */
export const localServers: () => readonly ServerListing[] = reused((pids) =>
  pids === '' ? [] : recordOf(scriptTemplate('processes.sh'), 'list_servers | sed "s,^/proc/,host server ,"').servers,
)
