/* Compose projects of the real Docker, whose servers a client on another host can reach. */
import { stringify } from 'yaml'
import { askContainer, containersServe, SMALL_JVM, shareConnections, startEngineHost } from './engine.ts'
import type { Host } from './host.ts'
import type { Network } from './network.ts'

export interface Project {
  /** The host on which the operator works. */
  readonly operator: Host
  /** The flags that name one member. */
  readonly target: string
  hostOf(id: number): Host
  containerOf(id: number): string
  /** The entry of a server, for `reconfig add`. */
  entryOf(id: number): string
  /** Runs a sed script on the Compose files of the members. */
  edit(script: string): Promise<void>
  /** Starts server 4, which lists the members and itself. */
  startJoiner(): Promise<void>
  ask(id: number, word: string): Promise<string>
  serving(...ids: number[]): Promise<void>
  /** The start times and zxids of a second project with the same service names. */
  bystander(): Promise<string>
}

interface Options {
  /** The first one runs. */
  readonly releases: readonly string[]
  readonly hasBystander?: boolean
  /** The file has three services and ZooKeeper's defaults for reconfig and ACLs. */
  readonly isPlain?: boolean
}

const IDS = [1, 2, 3]
const PLAIN_EXTRA = '4lw.commands.whitelist=* admin.enableServer=false'
const EXTRA = `${PLAIN_EXTRA} reconfigEnabled=true standaloneEnabled=false skipACL=yes`
const entry = (id: number, host = `zk${id}`): string => `server.${id}=${host}:2888:3888;2181`

function service(id: number, image: string, fields: object) {
  const listed = [...new Set([...IDS, id])]
  const environment = {
    ZOO_MY_ID: id,
    ZOO_TICK_TIME: 500,
    ZOO_INIT_LIMIT: 40,
    ZOO_SYNC_LIMIT: 10,
    ZOO_SERVERS: listed.map((peer) => entry(peer)).join(' '),
    ZOO_CFG_EXTRA: EXTRA,
    JVMFLAGS: `-Xmx80m ${SMALL_JVM}`,
  }
  return { image, restart: 'unless-stopped', environment, volumes: [`data${id}:/data`, `log${id}:/datalog`], ...fields }
}

function fileOf(services: Record<string, object>): string {
  const volumes = [...IDS, 4].flatMap((id) => [`data${id}`, `log${id}`]).map((name) => [name, {}])
  // The reason for the MTU is in files/engine/install.sh.
  const networks = { default: { driver_opts: { 'com.docker.network.driver.mtu': '1200' } } }
  return stringify({ services, volumes: Object.fromEntries(volumes), networks }, { lineWidth: 0 })
}

const compose = (host: Host, project: string, args: string) =>
  host.must(`cd ${project} && docker compose ${args}`, { user: 'admin' })

export async function startBystander(host: Host, image: string): Promise<Project['bystander']> {
  const containers = IDS.map((id) => `other-zk${id}-1`)
  await host.write(
    'other/compose.yaml',
    fileOf(Object.fromEntries(IDS.map((id) => [`zk${id}`, service(id, image, {})]))),
    'admin',
  )
  await compose(host, 'other', 'up -d')
  await containersServe(host, containers)
  return async () => {
    const zxids = await Promise.all(
      containers.map(async (name) => /Zxid.*/.exec(await askContainer(host, name, 'srvr'))),
    )
    return zxids.join() + (await host.must(`docker inspect -f {{.State.StartedAt}} ${containers.join(' ')}`))
  }
}

function projectOf(parts: Omit<Project, 'ask' | 'serving' | 'entryOf'>): Project {
  const { hostOf, containerOf } = parts
  return {
    ...parts,
    entryOf: entry,
    ask: (id, word) => askContainer(hostOf(id), containerOf(id), word),
    async serving(...ids) {
      for (const id of ids) await containersServe(hostOf(id), [containerOf(id)])
    },
  }
}

/** The project shop has the services zk1 to zk3 on one engine. Each publishes its port at the address of that name. */
export async function deployOnOneEngine(
  network: Network,
  { releases, hasBystander, isPlain }: Options,
): Promise<Project> {
  const host = await startEngineHost(network, 'zk9', { releases })
  const image = `zookeeper:${releases[0]}`
  const ids = isPlain ? IDS : [...IDS, 4]
  // The names of the services must not resolve on the host, as on a real one.
  await host.must(`${ids.map((id) => `ip address add 192.0.2.${id}/24 dev eth0`).join(' && ')} &&
    grep -v ' zk[1-5]$' /etc/hosts >/run/hosts && cat /run/hosts >/etc/hosts`)
  const services = ids.map((id) => [`zk${id}`, service(id, image, { ports: [`192.0.2.${id}:2181:2181`] })])
  await host.write(
    'shop/compose.yaml',
    fileOf(Object.fromEntries(services)).replaceAll(EXTRA, isPlain ? PLAIN_EXTRA : EXTRA),
    'admin',
  )
  await compose(host, 'shop', 'up -d zk1 zk2 zk3')
  const project = projectOf({
    operator: host,
    target: '-c docker://shop-zk2-1',
    hostOf: () => host,
    containerOf: (id) => `shop-zk${id}-1`,
    edit: async (script) => void (await host.must(`sed -i '${script}' shop/compose.yaml`, { user: 'admin' })),
    startJoiner: async () => void (await compose(host, 'shop', 'up -d zk4')),
    bystander: hasBystander ? await startBystander(host, image) : async () => '',
  })
  await project.serving(...IDS)
  return project
}

/** Each host has its own project with one service on the host's network. The later containers have other names. */
export async function deployOnHosts(network: Network, { releases, hasBystander }: Options): Promise<Project> {
  const hosts = new Map<number, Host>()
  const containerOf = (id: number): string => (id < 3 ? 'shop-zookeeper-1' : `member-${id}`)
  const start = async (id: number, release = releases[0]): Promise<void> => {
    const host = await startEngineHost(network, `zk${id}`, { releases: id === 4 ? [release!] : releases })
    hosts.set(id, host)
    const fields = { network_mode: 'host', ...(id >= 3 && { container_name: containerOf(id) }) }
    await host.write('shop/compose.yaml', fileOf({ zookeeper: service(id, `zookeeper:${release}`, fields) }), 'admin')
    await compose(host, 'shop', 'up -d')
  }
  const [operator] = await Promise.all([network.start('operator'), ...IDS.map((id) => start(id))])
  await shareConnections(operator)
  const project = projectOf({
    operator,
    target: '-c ssh://zk2',
    hostOf: (id) => hosts.get(id)!,
    containerOf,
    async edit(script) {
      for (const host of hosts.values()) await host.must(`sed -i '${script}' shop/compose.yaml`, { user: 'admin' })
    },
    startJoiner: () => start(4, releases.at(-1)),
    bystander: hasBystander ? await startBystander(hosts.get(3)!, `zookeeper:${releases[0]}`) : async () => '',
  })
  await project.serving(...IDS)
  return project
}
