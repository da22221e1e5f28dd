/* An ensemble on test hosts, installed by hand with the standard paths and ports, and an operator who has ssh and sudo. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { ROOT } from '../cli/run.ts'
import { controlsOf, SSH_EXEC } from './controls.ts'
import type { Host } from './host.ts'
import { type HostOptions, type Network, startNetwork } from './network.ts'
import { installZooKeeper, KILL_SERVER, logOf, modeOf, STARTS, serving } from './server.ts'
import { until } from './until.ts'

type Properties = Readonly<Record<string, string | number | boolean | undefined>>

export interface EnsembleOptions {
  /** Default: 3. */
  readonly members?: number
  /** A release or release line (default: 3.9). */
  readonly zookeeper?: string
  /** Enables reconfig for the superuser, whose login is in the inventory. Without it, the settings are the defaults. */
  readonly reconfig?: boolean
  /** Additional or overriding zoo.cfg settings, for all members or by id. An undefined one is omitted. */
  readonly properties?: Properties | ((id: number) => Properties)
  /** Additional or overriding fields of the ensemble in zkops.yaml. */
  readonly inventory?: Readonly<Record<string, unknown>>
  /** Runs on each server's host before its first start. */
  readonly prepare?: (host: Host) => Promise<void>
  /** What the servers' hosts mount in addition. */
  readonly mounts?: HostOptions['mounts']
  /** Starts a server for the first time, in place of its unit. */
  readonly launch?: (host: Host) => Promise<void>
  /** How many members must serve clients before the ensemble counts as started (default: all). */
  readonly serving?: number | undefined
  /** The package directory of the zkops under test. */
  readonly zkops?: string
  /** The package directory of a zkops to install on the members too. */
  readonly memberZkops?: string
}

export type HostEnsemble = Awaited<ReturnType<typeof deployEnsemble>>

const PASSWORD = 'long-enough-to-hide-in-a-digest'
const UNIT = `[Service]
User=zookeeper
Environment=ZOOCFGDIR=/etc/zookeeper
Environment=ZOO_LOG_DIR=/var/log/zookeeper
LogsDirectory=zookeeper
ExecStart=/opt/zookeeper/bin/zkServer.sh start-foreground
`

/** Starts the members and waits until all serve. `await using` ends everything. */
export async function deployEnsemble(options: EnsembleOptions = {}) {
  const { members: size = 3, zookeeper = '3.9' } = options
  const ids = Array.from({ length: size }, (_, i) => i + 1)
  const network = await startNetwork()
  const hosts = new Map<number, Host>()
  const operator = await network
    .start('operator', { zkops: options.zkops })
    .catch((error: unknown) => abandon(network, error))
  const controls = controlsOf(network, operator, hosts, ids)
  const { host, onHosts } = controls
  const install = async (id: number, listed: readonly number[]): Promise<void> => {
    if (!hosts.has(id))
      hosts.set(id, await network.start(`zk${id}`, { zkops: options.memberZkops, mounts: options.mounts }))
    await installZooKeeper(host(id), zookeeper)
    await installMember(host(id), id, zooCfg(id, listed, options))
    await options.prepare?.(host(id))
    await (options.launch ?? startUnit)(host(id))
  }
  const writeInventory = (fields: EnsembleOptions['inventory'] = {}, listed: readonly number[] = ids): Promise<void> =>
    operator.write('zkops.yaml', inventoryOf(listed, { ...options.inventory, ...fields }, options), 'admin')

  try {
    await operator.must(`umask 077; echo ${PASSWORD} >super.password`, { user: 'admin' })
    await writeInventory()
    for (const id of ids) await install(id, ids)
    if (options.serving === undefined) await serving(ids.map(host))
    else {
      const modes = () => Promise.all(ids.map((id) => modeOf(host(id))))
      await until('enough servers serve', async () => (await modes()).filter(Boolean).length >= options.serving!)
    }
  } catch (error) {
    await abandon(network, error)
  }

  return {
    ...controls,
    /** Replaces zkops.yaml, whose only ensemble is `prod`. An undefined field is omitted. */
    writeInventory,
    /** Starts a server that lists `members` and itself, and adds it to zkops.yaml. It does not wait for the server. */
    async startJoiner(id: number, members: readonly number[] = ids): Promise<void> {
      await install(id, [...members, id])
      await writeInventory({}, [...members, id])
    },
    /** Boots the host of a future joiner. */
    async addHost(id: number): Promise<Host> {
      hosts.set(id, await network.start(`zk${id}`))
      return host(id)
    },
    start: (...selected: number[]) => onHosts(selected, 'systemctl start zookeeper'),
    stop: (...selected: number[]) => onHosts(selected, 'systemctl stop zookeeper'),
    restart: (...selected: number[]) => onHosts(selected, 'systemctl restart zookeeper'),
    isRunning: async (id: number) => (await host(id).run('systemctl is-active zookeeper')).exitCode === 0,
    signal: (signal: 'KILL' | 'STOP' | 'CONT', ...selected: number[]) =>
      onHosts(selected, signal === 'KILL' ? KILL_SERVER : `systemctl kill --signal=${signal} zookeeper`),
    /** The number of times a server was started, including the first. */
    starts: async (id: number): Promise<number> => Number(await host(id).must(STARTS)),
    log: (id: number) => logOf(host(id)),
  }
}

const startUnit = (host: Host) =>
  host.must('systemctl add-wants multi-user.target zookeeper && systemctl start zookeeper')

async function abandon(network: Network, error: unknown): Promise<never> {
  await network[Symbol.asyncDispose]()
  throw error
}

/** The ticks are short, but the limits leave a loaded machine 20 s to connect and 5 s to answer. */
function zooCfg(id: number, listed: readonly number[], { reconfig, properties }: EnsembleOptions): string {
  const digest = createHash('sha1').update(`super:${PASSWORD}`).digest('base64')
  const dynamic = {
    reconfigEnabled: true,
    standaloneEnabled: false,
    'DigestAuthenticationProvider.superDigest': `super:${digest}`,
  }
  const client = reconfig ? ':participant;2181' : ''
  const settings = {
    tickTime: 500,
    initLimit: 40,
    syncLimit: 10,
    maxSessionTimeout: 40_000,
    preAllocSize: 1024,
    dataDir: '/var/lib/zookeeper',
    dataLogDir: '/var/lib/zookeeper-log',
    ...(reconfig ? dynamic : { clientPort: 2181 }),
    ...Object.fromEntries(listed.map((member) => [`server.${member}`, `zk${member}:2888:3888${client}`])),
    ...(typeof properties === 'function' ? properties(id) : properties),
  }
  return Object.entries(settings)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key}=${value}\n`)
    .join('')
}

async function installMember(host: Host, id: number, config: string): Promise<void> {
  const logging = (name: string): string => readFileSync(join(ROOT, 'templates/config', name), 'utf8')
  const env = { CONFIG: config, UNIT, LOGBACK: logging('logback.xml'), LOG4J: logging('log4j.properties') }
  const script = `set -e
    mkdir -p /etc/zookeeper /var/lib/zookeeper /etc/systemd/system
    printf %s "$UNIT" >/etc/systemd/system/zookeeper.service
    cd /etc/zookeeper
    printf %s "$CONFIG" >zoo.cfg
    printf %s "$LOGBACK" >logback.xml
    printf %s "$LOG4J" >log4j.properties
    echo ${id} >/var/lib/zookeeper/myid
    chown -R zookeeper: . /var/lib/zookeeper /var/lib/zookeeper-log`
  await host.must(script, { env })
}

function inventoryOf(ids: readonly number[], fields: EnsembleOptions['inventory'], options: EnsembleOptions): string {
  const prod = {
    servers: ids.map((id) => ({ id, host: `zk${id}` })),
    config: '/etc/zookeeper/zoo.cfg',
    exec: SSH_EXEC,
    ...Object.fromEntries(['restart', 'stop', 'start'].map((verb) => [verb, `systemctl ${verb} zookeeper`])),
    auth: options.reconfig ? { user: 'super', passwordFile: 'super.password' } : undefined,
    ...fields,
  }
  return stringify({ ensembles: { prod } }, { lineWidth: 0 })
}
