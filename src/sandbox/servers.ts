/* Launches the servers of a sandbox, and finds their processes. */

import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { restoreMembership, serverFiles } from './files.ts'
import { ownJvmFlags, sharedJvmFlags } from './jvm-flags.ts'
import { identityOf } from './observe.ts'
import { type ProcessIdentity, spawnServer } from './process.ts'
import type { SandboxSpec, ServerSpec } from './state.ts'

export function launch(java: string, spec: SandboxSpec, server: ServerSpec): void {
  const { directory, config, pidFile, logFile, jvmFlags } = serverFiles(spec, server)
  // Remove the stale pid file of an earlier run.
  rmSync(pidFile, { force: true })
  restoreMembership(spec, server)
  spawnServer({
    cwd: directory,
    pidFile,
    logFile,
    command: [
      java,
      // Configure both loggers, because the one in use depends on the release and the distribution.
      `-Dlog4j.configuration=file:${join(directory, 'log4j.properties')}`,
      `-Dlogback.configurationFile=${join(directory, 'logback.xml')}`,
      ...sharedJvmFlags(spec),
      ...ownJvmFlags(existsSync(jvmFlags) ? readFileSync(jvmFlags, 'utf8') : ''),
      '-cp',
      (server.upgraded ?? spec).classPath.join(':'),
      'org.apache.zookeeper.server.quorum.QuorumPeerMain',
      config,
    ],
  })
}

export const processesOf = (spec: SandboxSpec, ids: readonly number[]): readonly ProcessIdentity[] =>
  serversWithIds(spec, ids).flatMap((server) => identityOf(spec, server) ?? [])

export function serversWithIds(spec: SandboxSpec, ids: readonly number[]): readonly ServerSpec[] {
  return spec.servers.filter(({ id }) => ids.includes(id))
}
