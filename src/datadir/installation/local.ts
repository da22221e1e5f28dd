/* The installations of ZooKeeper on this machine, from the shell functions that also describe a member's host. */
import { existsSync } from 'node:fs'
import { scriptTemplate } from '../../support/script-template.ts'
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

/** Lists the running and the stopped installations. It queries systemd, and evaluates the launchers of stopped services. */
export function localInstallations(): HostInstallations {
  return recordOf(installationLibrary(), 'find_services thorough; list_installations')
}

/** Lists only the running servers, which is faster. */
export function localServers(): readonly ServerListing[] {
  return recordOf(scriptTemplate('processes.sh'), 'list_servers | sed "s,^/proc/,host server ,"').servers
}
