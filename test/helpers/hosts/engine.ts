/* Test hosts with the real Docker engine and Compose, or with the real Podman, and images in the official layout. */
import { join } from 'node:path'
import { stringify } from 'yaml'
import { installRelease } from '../../../src/sandbox/install.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { ROOT } from '../cli/run.ts'
import { installProgram } from '../programs/conda.ts'
import type { Host } from './host.ts'
import { type HostName, type Network, PACKAGE } from './network.ts'
import { debFiles } from './packages.ts'
import { until } from './until.ts'

export const IPTABLES =
  'iptables libip4tc2 libip6tc2 libxtables12 libmnl0 libnftnl11 libnetfilter-conntrack3 libnfnetlink0'
const PACKAGES = {
  docker: `docker.io containerd runc tini ${IPTABLES}`,
  podman: `podman conmon runc netavark catatonit golang-github-containers-common golang-github-containers-image
    libgpgme11 libassuan0 libsubid4 libdevmapper1.02.1 libglib2.0-0 ${IPTABLES}`,
}

/** The JVM flags with which many servers fit on a small machine. */
export const SMALL_JVM = '-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -XX:ActiveProcessorCount=2'

interface EngineOptions {
  readonly engine?: keyof typeof PACKAGES
  /** Each release, such as 3.9.5, becomes the image `zookeeper:RELEASE`. */
  readonly releases: readonly string[]
}

/** What a host needs to install an engine. */
export async function engineMounts(engine: keyof typeof PACKAGES): Promise<Record<string, string>> {
  return {
    '/opt/engine': join(ROOT, 'test/helpers/hosts/files/engine'),
    '/opt/engine-packages': debFiles(PACKAGES[engine].split(/\s+/)),
    '/opt/logging': join(ROOT, 'templates/config'),
    '/usr/local/lib/docker/cli-plugins/docker-compose': await installProgram('docker-compose', 'docker-compose=5.5.1'),
  }
}

/** Boots a host with zkops and an engine. `admin` may use Docker; Podman needs sudo and `--network host`. */
export async function startEngineHost(
  network: Network,
  name: HostName,
  { engine = 'docker', releases }: EngineOptions,
): Promise<Host> {
  for (const release of releases) await installRelease(release, { progress: noProgress })
  const host = await network.start(name, { mounts: await engineMounts(engine), zkops: PACKAGE, systemd: true })
  await host.must(`/opt/engine/install.sh ${engine} && /opt/engine/build-image.sh ${engine} ${releases.join(' ')}`)
  return host
}

/** Lets the ssh commands of `admin` share one connection to each host, which saves most of their CPU time. */
export const shareConnections = (host: Host): Promise<void> =>
  host.write('.ssh/config', 'ControlMaster auto\nControlPath /tmp/ssh-%C\nControlPersist 600\n', 'admin')

/** A Compose file with the services zoo1 to zooN, whose data is on named volumes. */
export function composeFile(members: number, release: string): string {
  const ids = Array.from({ length: members }, (_, i) => i + 1)
  const service = (id: number) => ({
    image: `zookeeper:${release}`,
    hostname: `zoo${id}`,
    environment: {
      ZOO_MY_ID: id,
      ZOO_SERVERS: ids.map((peer) => `server.${peer}=zoo${peer}:2888:3888;2181`).join(' '),
      ZOO_CFG_EXTRA: '4lw.commands.whitelist=* admin.enableServer=false',
      JVMFLAGS: `-Xmx80m ${SMALL_JVM}`,
    },
    volumes: [`data${id}:/data`, `log${id}:/datalog`],
  })
  return stringify({
    services: Object.fromEntries(ids.map((id) => [`zoo${id}`, service(id)])),
    volumes: Object.fromEntries(ids.flatMap((id) => [`data${id}`, `log${id}`]).map((volume) => [volume, {}])),
    // The reason for the MTU is in files/engine/install.sh.
    networks: { default: { driver_opts: { 'com.docker.network.driver.mtu': '1200' } } },
  })
}

/** The server's response to a four-letter command, or nothing if it does not respond. */
export async function askContainer(host: Host, container: string, word: string, engine = 'docker'): Promise<string> {
  const query = `exec 3<>/dev/tcp/127.0.0.1/2181 && echo ${word} >&3 && cat <&3`
  return (await host.run(`${engine} exec ${container} bash -c '${query}'`)).stdout
}

export async function containersServe(host: Host, containers: readonly string[], engine = 'docker'): Promise<void> {
  for (const container of containers) {
    await until(`${container} serves`, async () => /^Mode: /m.test(await askContainer(host, container, 'srvr', engine)))
  }
}
