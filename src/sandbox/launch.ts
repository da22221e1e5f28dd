/* Starts the JVM of a sandbox server. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { restoreMembership, serverFiles } from './files.ts'
import { spawnServer } from './process.ts'
import type { SandboxSpec, ServerSpec } from './state.ts'

/** Tuned for low memory use and a fast start, because sandbox servers hold little data. */
const JVM_FLAGS = ['-Xmx192m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Djava.awt.headless=true']

export function launch(java: string, spec: SandboxSpec, server: ServerSpec): void {
  const { directory, config, pidFile, logFile } = serverFiles(spec, server)
  // Remove the stale pid file of an earlier run.
  rmSync(pidFile, { force: true })
  restoreMembership(spec, server)
  spawnServer({
    cwd: directory,
    pidFile,
    logFile,
    command: [
      java,
      ...JVM_FLAGS,
      // Configure both loggers, because the one in use depends on the release and the distribution.
      `-Dlog4j.configuration=file:${join(directory, 'log4j.properties')}`,
      `-Dlogback.configurationFile=${join(directory, 'logback.xml')}`,
      ...spec.jvmFlags,
      '-cp',
      (server.upgraded ?? spec).classPath.join(':'),
      'org.apache.zookeeper.server.quorum.QuorumPeerMain',
      config,
    ],
  })
}
