/* The JVM of one server of a sandbox. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { restoreMembership, serverFiles } from './files.ts'
import { spawnServer } from './process.ts'
import type { SandboxSpec, ServerSpec } from './state.ts'

/** Small and quick to start: these servers hold little. */
const JVM_FLAGS = ['-Xmx192m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Djava.awt.headless=true']

export function launch(java: string, spec: SandboxSpec, server: ServerSpec): void {
  const { folder, config, pidFile, logFile } = serverFiles(spec, server)
  // that of an earlier run says nothing about this one
  rmSync(pidFile, { force: true })
  restoreMembership(spec, server)
  spawnServer({
    cwd: folder,
    pidFile,
    logFile,
    command: [
      java,
      ...JVM_FLAGS,
      // each finds its own; which logger is there depends on release and origin
      `-Dlog4j.configuration=file:${join(folder, 'log4j.properties')}`,
      `-Dlogback.configurationFile=${join(folder, 'logback.xml')}`,
      ...spec.jvmFlags,
      '-cp',
      (server.upgraded ?? spec).classPath.join(':'),
      'org.apache.zookeeper.server.quorum.QuorumPeerMain',
      config,
    ],
  })
}
