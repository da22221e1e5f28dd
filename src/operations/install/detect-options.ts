/* Adapts the defaults of `config generate` to the start script, Java and release that the hosts have. */

import type { Target } from '../../config/inventory/target.ts'
import { DEBIAN_HOME } from '../../config/jvm-env.ts'
import { DEFAULT_RELEASE_LINE, releaseOf } from '../../config/release.ts'
import type { GenerateOptions } from '../config/generate/generate.ts'
import { APACHE_LAUNCHER, DEFAULT_HOME } from '../config/generate/service.ts'
import { factsOf, type NewServer } from './hosts.ts'

/** Returns one option whose default does not match the hosts, with the value that they need. */
export function detectedOptions(
  options: GenerateOptions,
  target: Target,
  servers: readonly NewServer[],
): Partial<GenerateOptions> | undefined {
  return (
    detectedLauncher(options, servers) ??
    detectedJavaHomes(options, servers) ??
    detectedRelease(options, target, servers)
  )
}

/** If no host has the default start script, selects the one that they have in common. */
function detectedLauncher(
  options: GenerateOptions,
  servers: readonly NewServer[],
): Partial<GenerateOptions> | undefined {
  const hosts = servers.map(factsOf)
  const usesDefault = options.zookeeperHome === DEFAULT_HOME && options.kafkaLauncher === undefined
  const lacksDefault = usesDefault && servers.every((server) => server.needs.unit && factsOf(server)?.lacksLauncher)
  const launcher = lacksDefault ? commonLauncher(hosts.map((host) => host!.launchers)) : undefined
  if (launcher?.endsWith(APACHE_LAUNCHER)) return { zookeeperHome: launcher.slice(0, -APACHE_LAUNCHER.length) }
  return launcher === undefined ? undefined : { kafkaLauncher: launcher }
}

function detectedJavaHomes(
  options: GenerateOptions,
  servers: readonly NewServer[],
): Partial<GenerateOptions> | undefined {
  const javaHomes = new Map<number, string>()
  for (const server of servers) {
    const home = factsOf(server)?.javaHome
    if (home !== undefined) javaHomes.set(server.executor.id, home)
  }
  // Debian's launcher ignores JAVA_HOME.
  if (javaHomes.size > 0 && options.javaHomes === undefined && options.zookeeperHome !== DEBIAN_HOME) {
    return { javaHomes }
  }
  return undefined
}

/** If no release was specified, selects the release line that all hosts have, unless it is the default. */
function detectedRelease(
  options: GenerateOptions,
  target: Target,
  servers: readonly NewServer[],
): Partial<GenerateOptions> | undefined {
  const [line, ...others] = new Set(servers.map((server) => releaseOf(factsOf(server)?.releases[0] ?? '')?.line))
  const needsRelease = (options.zookeeper ?? target.zookeeper) === null && line !== DEFAULT_RELEASE_LINE
  return needsRelease && line !== undefined && others.length === 0 ? { zookeeper: line } : undefined
}

/** The start script that all hosts have, unless there is a choice. ZooKeeper's own takes precedence over Kafka's. Pure. */
export function commonLauncher(launchersByHost: readonly (readonly string[])[]): string | undefined {
  const common = launchersByHost[0]!.filter((path) => launchersByHost.every((paths) => paths.includes(path)))
  const apache = common.filter((path) => path.endsWith(APACHE_LAUNCHER))
  const [launcher, ...others] = apache.length > 0 ? apache : common
  return others.length === 0 ? launcher : undefined
}
