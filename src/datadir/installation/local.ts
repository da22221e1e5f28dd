/* The installations of ZooKeeper on this machine, from the shell functions that also describe a member's host. */

import { existsSync } from 'node:fs'
import { toolOutput } from '../access/tool-output.ts'
import { localServers } from './processes.ts'
import { type HostInstallations, parseHostInstallations } from './record.ts'
import { installationLibrary } from './script.ts'

/** Longer than the time limits inside the script. */
const TIMEOUT_MS = 60_000

function readRecord(): HostInstallations {
  // Only Linux shows its processes in this way.
  if (!existsSync('/proc/self')) return parseHostInstallations('')
  const script = `PATH=/usr/bin:/bin:$PATH\n${installationLibrary()}\nfind_services thorough; list_installations; exit 0`
  const text = toolOutput('/bin/sh', ['-c', script], TIMEOUT_MS)
  return parseHostInstallations(text ?? 'host problem the processes and services of this machine cannot be listed')
}

/** The names of ZooKeeper's own jars in the installation that runs this zoo.cfg. Empty if there is none. */
export function installedJars(config: string): readonly string[] {
  const script = `PATH=/usr/bin:/bin:$PATH\n${installationLibrary()}\nfind_services thorough; jars_of_config "$1"`
  return toolOutput('/bin/sh', ['-c', script, 'sh', config], TIMEOUT_MS)?.match(/.+/g) ?? []
}

let cache: { readonly pids: string; readonly record: HostInstallations } | undefined

/**
 * Lists the running and the stopped installations. It queries systemd, and evaluates the launchers of stopped services.
 * A repair asks many times, so the answer is reused until a server starts or stops.
 */
export function localInstallations(): HostInstallations {
  const pids = localServers()
    .map(({ pid }) => pid)
    .join()
  if (cache?.pids !== pids) cache = { pids, record: readRecord() }
  return cache.record
}
