/* An ensemble in one of the layouts, and an operator whose zkops.yaml has only the hosts and `exec`. */
import { posix } from 'node:path'
import { stringify } from 'yaml'
import { installRelease } from '../../../../src/sandbox/install.ts'
import { resolveRelease } from '../../../../src/sandbox/releases.ts'
import { noProgress } from '../../../../src/support/progress.ts'
import { controlsOf, SSH_EXEC } from '../controls.ts'
import type { Host } from '../host.ts'
import { type Network, RELEASES_DIR, startNetwork } from '../network.ts'
import { KAFKA_LAUNCHER, kafkaLauncher, LAYOUTS, type LayoutName } from './layouts.ts'
import type { Layout, Settings } from './model.ts'

export interface LayoutOptions {
  /** Default: 3. */
  readonly members?: number
  /** Enables reconfig, without a login. The server's user then owns the directory of the configuration. */
  readonly reconfig?: boolean
  /** Additional or overriding settings. */
  readonly properties?: Settings
  /** Runs on each member's host before its first start. */
  readonly prepare?: (host: Host) => Promise<void>
  /** The package directory of a zkops to install on the members too. */
  readonly memberZkops?: string
}

export type LayoutEnsemble = Awaited<ReturnType<typeof deployLayout>>

/** Starts the members and waits until all serve. `await using` ends everything. */
export async function deployLayout(name: LayoutName, options: LayoutOptions = {}) {
  const layout: Layout = LAYOUTS[name]
  const ids = Array.from({ length: options.members ?? 3 }, (_, i) => i + 1)
  const network = await startNetwork()
  try {
    const hosts = new Map<number, Host>()
    const controls = controlsOf(network, await network.start('operator'), hosts, ids)
    const ensemble = {
      ...controls,
      layout,
      /** Replaces zkops.yaml, whose only ensemble is `prod`. */
      writeInventory(fields: Readonly<Record<string, unknown>> = {}, listed: readonly number[] = ids): Promise<void> {
        const prod = { servers: listed.map((id) => ({ id, host: `zk${id}` })), exec: SSH_EXEC, ...fields }
        return controls.operator.write('zkops.yaml', stringify({ ensembles: { prod } }, { lineWidth: 0 }), 'admin')
      },
      /** Boots the host of a future joiner. It has Java and the layout's software, and nothing is configured or runs. */
      async addHost(id: number): Promise<Host> {
        hosts.set(id, await installSoftware(network, id, layout, options.memberZkops))
        return controls.host(id)
      },
      /** Starts servers and their dependents as the administrator does, without waiting until they serve. */
      start: (...selected: number[]) => controls.onHosts(selected, layout.start),
      stop: (...selected: number[]) => controls.onHosts(selected, layout.stop),
    }
    await ensemble.writeInventory()
    await Promise.all(ids.map(async (id) => configure(await ensemble.addHost(id), layout, id, ids, options)))
    await ensemble.start(...ids)
    await ensemble.serving()
    return ensemble
  } catch (error) {
    await network[Symbol.asyncDispose]()
    throw error
  }
}

/** Removes what other test hosts have: the wrapper that shrinks every heap, the launcher in /opt/zookeeper and two users. */
const PLAIN_HOST = `rm -r /usr/local/bin/java /opt/zookeeper /home/zookeeper /home/zkops
  ln -sf /opt/java/bin/java /usr/bin/java
  sed -i -E '/^(zookeeper|zkops):/d' /etc/passwd /etc/group /etc/shadow /etc/gshadow`

async function installSoftware(network: Network, id: number, layout: Layout, zkops?: string): Promise<Host> {
  const host = await network.start(`zk${id}`, { zkops, mounts: { [KAFKA_LAUNCHER]: kafkaLauncher() } })
  const env = layout.release === 'debian' ? {} : { LIBRARIES: await librariesOf(layout.release) }
  await host.must(`set -e\n${PLAIN_HOST}\n${layout.install}\nsystemctl daemon-reload`, { env })
  return host
}

async function librariesOf(release: string): Promise<string> {
  const version = resolveRelease(release)
  await installRelease(version, { progress: noProgress })
  return `${RELEASES_DIR}/${version}/lib`
}

async function configure(
  host: Host,
  layout: Layout,
  id: number,
  ids: readonly number[],
  { reconfig, properties, prepare }: LayoutOptions,
): Promise<void> {
  const client = reconfig ? ':participant;2181' : ''
  const settings: Settings = {
    ...layout.settings,
    ...(reconfig ? { reconfigEnabled: true, standaloneEnabled: false, skipACL: 'yes' } : {}),
    ...Object.fromEntries(ids.map((member) => [`server.${member}`, `zk${member}:2888:3888${client}`])),
    ...properties,
  }
  const lines = Object.entries(settings).map(([key, value]) => `${key}=${value}\n`)
  const files = { ...layout.files, [layout.config]: lines.join(''), [`${settings.dataDir}/myid`]: `${id}\n` }
  for (const [file, text] of Object.entries(files)) await host.write(file, text)
  await host.must(`set -e
    mkdir -p ${settings.dataLogDir ?? settings.dataDir}
    ${layout.configure}
    ${reconfig ? `chown -R ${layout.user} ${posix.dirname(layout.config)}/` : ''}`)
  await prepare?.(host)
  await host.must('systemctl daemon-reload')
}
