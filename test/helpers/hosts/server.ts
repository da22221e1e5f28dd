/* The ZooKeeper service of a test host, observed and controlled without zkops. */
import { existsSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { PassThrough } from 'node:stream'
import { installRelease } from '../../../src/sandbox/install.ts'
import { resolveRelease } from '../../../src/sandbox/releases.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { ROOT } from '../cli/run.ts'
import type { Host } from './host.ts'
import { Pod } from './kubernetes/pod.ts'
import { CLASS_ARCHIVES, RELEASES_DIR, startNetwork } from './network.ts'
import { until } from './until.ts'

/** Makes /opt/zookeeper this release or release line. A running server keeps its own until it restarts. */
export async function installZooKeeper(host: Host, release: string): Promise<void> {
  await prepareRelease(release)
  await host.must(linkTo(resolveRelease(release)))
}

/** Makes a release or release line available to all hosts, with its class archive. */
export function prepareRelease(release: string): Promise<void> {
  return prepared.getOrInsertComputed(resolveRelease(release), prepare)
}

/** Replaces Apache's layout with Debian's package. Its libraries are those that libzookeeper-java installed on the machine. */
export async function installDebianPackage(host: Host): Promise<void> {
  await host.must(`set -e; rm -r /opt/zookeeper; cd "$(mktemp -d)"
    dpkg -x /opt/packages/zookeeper.deb / && dpkg -e /opt/packages/zookeeper.deb . && ./postinst configure`)
}

const prepared = new Map<string, Promise<void>>()
const linkTo = (version: string): string => `ln -sfn ${RELEASES_DIR}/${version}/lib /opt/zookeeper/lib`
const ONE_MEMBER = ['dataDir=/tmp/data', 'clientPort=2181', 'standaloneEnabled=false', 'initLimit=10', 'syncLimit=5']
const ADMIN_REQUEST = `exec 3<>/dev/tcp/127.0.0.1/8080; printf 'GET /commands/mntr HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3`

/**
 * Downloads a release, and archives the classes that its server loads, which saves 40 % of the CPU time of a start. An archive
 * is only valid for the paths at which it was recorded, so it is recorded on a host.
 */
async function prepare(version: string): Promise<void> {
  await installRelease(version, { progress: noProgress })
  const archive = join(CLASS_ARCHIVES, `${version}.jsa`)
  if (existsSync(archive)) return
  await using network = await startNetwork()
  const host = await network.start('zk1', { mounts: { '/opt/logging': join(ROOT, 'templates/config') } })
  await host.write('/tmp/conf/zoo.cfg', [...ONE_MEMBER, 'server.1=zk1:2888:3888\n'].join('\n'))
  await host.must(`${linkTo(version)} && cp /opt/logging/log* /tmp/conf && mkdir /tmp/data && echo 1 >/tmp/data/myid`)
  const JVMFLAGS = '-XX:+IgnoreUnrecognizedVMOptions -XX:ArchiveClassesAtExit=/tmp/classes.jsa'
  const env = { ZOOCFGDIR: '/tmp/conf', JVMFLAGS, ADMIN_REQUEST }
  const server = host.spawn('exec /opt/zookeeper/bin/zkServer.sh start-foreground', { env })
  await serving([host])
  await host.run('bash -c "$ADMIN_REQUEST"', { env })
  server.kill('SIGTERM')
  await server.result
  // A JVM that cannot write an archive leaves an empty one, which is not used.
  const { stdout } = await host.run('base64 /tmp/classes.jsa')
  writeFileSync(`${archive}.${process.pid}`, Buffer.from(stdout, 'base64'))
  renameSync(`${archive}.${process.pid}`, archive)
}

/** On a host with this file, the AdminServer reports the mode. */
export const WITHOUT_PLAIN_PORT = '/run/without-plain-port'

/** Answers each input line with the server's mode. Modes are polled often, and this costs far less than a new command. */
const PROBE = `trap '' PIPE
while read -r _; do
  reply=
  if [ -e ${WITHOUT_PLAIN_PORT} ]; then
    port=8080 request='GET /commands/mntr HTTP/1.0\\r\\n\\r\\n' mode='"server_state" : "(leader|follower|observer|standalone)"'
  else
    port=2181 request='srvr\\n' mode='Mode: ([a-z]+)'
  fi
  { printf "$request" >&3; read -r -t 5 -d '' -u 3 reply; } 3<>/dev/tcp/127.0.0.1/$port
  if [[ $reply =~ $mode ]]; then echo "\${BASH_REMATCH[1]}"; else echo; fi
done 2>/dev/null`

const probes = new WeakMap<Host, () => Promise<string | undefined>>()

/** The mode that `srvr` reports on the host itself, or undefined if the server does not serve. */
export function modeOf(host: Host): Promise<string | undefined> {
  // A probe that stays would keep the network of a deleted pod.
  if (host instanceof Pod) return host.mode()
  if (!probes.has(host)) probes.set(host, startProbe(host))
  return probes.get(host)!()
}

function startProbe(host: Host): () => Promise<string | undefined> {
  const input = new PassThrough()
  const probe = host.spawn('exec bash -c "$PROBE"', { input, env: { PROBE } })
  const lines = createInterface({ input: probe.stdout })[Symbol.asyncIterator]()
  return async () => {
    input.write('\n')
    return (await lines.next()).value || undefined
  }
}

/** Prints what the unit and systemd have written to the journal about the server. */
export const LOG = '{ journalctl --sync; journalctl -qa -o cat -u zookeeper; }'
/** Prints how often systemd has started the server. */
export const STARTS = `${LOG} | grep '^Started ' | wc -l`
/** Empties the journal. */
export const FORGET_LOG = 'journalctl -q --sync && journalctl -q --rotate --vacuum-time=1us'
/** Kills the server, and waits until systemd has noticed, because it ignores a start until then. */
export const KILL_SERVER = `pid=$(systemctl show -P MainPID zookeeper); [ "$pid" = 0 ] || {
  systemctl kill --signal=KILL zookeeper
  while systemctl show -P MainPID -P SubState zookeeper | grep -qxE "$pid|stop-.*|final-.*"; do sleep 0.02; done
}`

export async function logOf(host: Host): Promise<string> {
  return (await host.run(LOG)).stdout
}

const LATEST_RECORDS = 'journalctl -qa -n 40'

/** Waits until all these hosts serve at the same time. */
export async function serving(hosts: readonly Host[]): Promise<void> {
  const tail = async (host: Host): Promise<string> =>
    (await modeOf(host)) === undefined ? `\n${host.name} does not:\n${(await host.run(LATEST_RECORDS)).stdout}` : ''
  await until(
    async () => `all servers serve${(await Promise.all(hosts.map(tail))).join('')}`,
    async () => {
      for (const host of hosts) if ((await modeOf(host)) === undefined) return false
      return true
    },
  )
}
