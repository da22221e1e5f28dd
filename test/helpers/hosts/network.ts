/*
 * Test hosts: Linux namespaces on a private bridge. Each has its own file system, name, processes, users, sshd, sudo and
 * firewall. No host has a route beyond the bridge, and nothing that a host writes reaches the machine.
 */
import { mkdirSync, realpathSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { cacheDirectory } from '../../../src/sandbox/directories.ts'
import { findJava } from '../../../src/sandbox/programs.ts'
import { ROOT, run } from '../cli/run.ts'
import { Host } from './host.ts'
import { type Namespaces, PATH, unshare } from './namespace.ts'
import { debianPackages } from './packages.ts'

export type HostName = `zk${number}` | 'operator' | 'witness' | 'cluster'

export interface HostOptions {
  /** Directories or files of the machine, by the path at which the host sees them read-only. */
  readonly mounts?: Readonly<Record<string, string>> | undefined
  /** The package directory of the zkops to install. By default, only `operator` has zkops, and it is `PACKAGE`. */
  readonly zkops?: string | undefined
  /** Whether process 1 is the real systemd, with journald and D-Bus. By default, it is on `zkN` only. */
  readonly systemd?: boolean | undefined
}

export interface Network extends AsyncDisposable {
  /** Boots a host. `zkN` has the address 192.0.2.N, and a dedicated disk at /var/lib/zookeeper-log. */
  start(name: HostName, options?: HostOptions): Promise<Host>
  /** Powers a host off for good. */
  destroy(host: Host): Promise<void>
  /** Removes the firewall rules of all hosts. */
  heal(): Promise<void>
}

/** The zkops under test: this checkout, or the built package in ZKOPS_TEST_PACKAGE. */
export const PACKAGE = resolve(process.env.ZKOPS_TEST_PACKAGE ?? ROOT)
/** Where hosts see the installed ZooKeeper releases, each as VERSION/lib. */
export const RELEASES_DIR = '/opt/releases'
/** The class data sharing archives of the releases, on the machine. */
export const CLASS_ARCHIVES = join(ROOT, 'node_modules/.cache/zkops/launcher-class-archives')

// The addresses are those that RFC 5737 reserves for documentation.
const ADDRESSES = new Map<string, string>([
  ...Array.from({ length: 20 }, (_, i) => [`zk${i + 1}`, `192.0.2.${i + 1}`] as const),
  ['operator', '192.0.2.100'],
  ['witness', '192.0.2.101'],
  ['cluster', '192.0.2.110'],
])

/** Needs root. `await using` ends every process on the hosts; so does the death of this process. */
export async function startNetwork(): Promise<Network> {
  const bridge = await unshare(['--net', '--mount'], 'switch.sh')
  const [publicKey, ...key] = bridge.lines
  const hostsFile = [...ADDRESSES].map(([name, address]) => `${address} ${name}`).join('\n')
  const env = { HOSTS: hostsFile, PUBLIC_KEY: publicKey!, KEY: key.join('\n') }
  const running = new Map<Host, Namespaces>()
  let cables = 0
  return {
    async start(name, options = {}) {
      const address = ADDRESSES.get(name)
      if (address === undefined) throw new Error(`${name} has no address`)
      const zkops = options.zkops ?? (name === 'operator' ? PACKAGE : undefined)
      const flags = ['--net', '--mount', '--uts', '--ipc', '--pid', '--fork', '--kill-child']
      const { systemd = name.startsWith('zk') } = options
      const args = [name, ...mountsOf(zkops, options.mounts)]
      const init = await (systemd
        ? unshare([...flags, '--cgroup'], 'init.sh', args, { ...env, SYSTEMD: 'yes' })
        : unshare(flags, 'init.sh', args, env))
      const host = new Host(name, address, init.pid, systemd)
      running.set(host, init)
      const cable = `cable${++cables}`
      const plugged = await run('nsenter', ['-t', String(bridge.pid()), '-n', 'ip', '-batch', '-'], {
        env: { PATH },
        input: `link add ${cable} type veth peer name eth0 netns ${init.pid()}\nlink set ${cable} master switch up\n`,
      })
      if (plugged.exitCode !== 0) throw new Error(`cannot connect ${name}: ${plugged.stderr}`)
      await host.must(`ip address add ${address}/24 dev eth0 && ip link set eth0 up`)
      if (zkops !== undefined) await host.must('ln -s /opt/zkops/bin/run.js /usr/local/bin/zkops')
      return host
    },
    async destroy(host) {
      await running.get(host)?.close()
      running.delete(host)
    },
    async heal() {
      await Promise.all([...running.keys()].map((host) => host.heal()))
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([...running.values(), bridge].map((namespaces) => namespaces.close()))
    },
  }
}

/** The arguments of init.sh. */
function mountsOf(zkops: string | undefined, more: HostOptions['mounts']): readonly string[] {
  const releases = join(cacheDirectory(), 'zookeeper')
  for (const directory of [releases, CLASS_ARCHIVES]) mkdirSync(directory, { recursive: true })
  const mounts = {
    '/opt/java': dirname(dirname(realpathSync(findJava()))),
    // A Node with shared libraries finds them relative to its executable.
    '/opt/node': dirname(dirname(process.execPath)),
    [RELEASES_DIR]: releases,
    '/opt/class-archives': CLASS_ARCHIVES,
    '/opt/packages': debianPackages(),
    ...(zkops === undefined ? {} : { '/opt/zkops': zkops }),
    ...more,
  }
  return Object.entries(mounts).flatMap(([target, source]) => [source, target])
}
