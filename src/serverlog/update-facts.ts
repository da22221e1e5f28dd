/*
 * Stores what a record says about a server's setup, such as its version, directories and ports. The values are the
 * capture groups of the record's rule. `facts` describes the member, and `run` only its current process.
 */

import { addressText } from './address.ts'
import type { Facts, Run } from './events.ts'
import { detachedCopy, type Match } from './evidence.ts'

const MAX_CLIENT_PORTS = 4

export function updateFacts(run: Run, facts: Facts, groups: NonNullable<Match['groups']>): void {
  for (const key of ['version', 'dataDir', 'dataLogDir'] as const) {
    if (groups[key] !== undefined) facts[key] = detachedCopy(groups[key])
  }
  if (groups.version !== undefined) run.version = facts.version
  if (groups.readOnly !== undefined) run.isReadOnly = true
  if (groups.phase !== undefined) run.logsPhases = true
  if (groups.hostName !== undefined) run.hostName = detachedCopy(groups.hostName)
  if (groups.leader !== undefined) run.leader = detachedCopy(addressText(groups.leader))
  if (groups.electionAddress !== undefined) facts.electionAddress = detachedCopy(addressText(groups.electionAddress))
  if (groups.clientPort !== undefined) {
    const ports = new Set([Number(groups.clientPort), ...(facts.clientPorts ?? [])])
    facts.clientPorts = [...ports].slice(0, MAX_CLIENT_PORTS)
  }
  if (groups.workingDirectory !== undefined) run.workingDirectory = detachedCopy(groups.workingDirectory)
  if (run.workingDirectory !== undefined) resolvePaths(facts, run.workingDirectory)
}

/** A ".." is kept, because the directory before it may be a symbolic link. */
function resolvePaths(facts: Facts, workingDirectory: string): void {
  for (const key of ['config', 'dataDir', 'dataLogDir'] as const) {
    const path = facts[key]
    if (path === undefined || path.startsWith('/')) continue
    const parts = `${workingDirectory}/${path}`.split('/').filter((part) => part !== '' && part !== '.')
    facts[key] = `/${parts.join('/')}`
  }
}
