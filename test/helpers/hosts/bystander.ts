/* A second ensemble with the ids of the one under test. No command is meant for it, so nothing about it may change. */
import { stringify } from 'yaml'
import { SSH_EXEC } from './controls.ts'
import type { Host } from './host.ts'
import type { Network } from './network.ts'
import { installZooKeeper } from './server.ts'
import { changes } from './traces.ts'
import { until } from './until.ts'

export interface Bystander {
  /** The text of a zkops.yaml whose only ensemble is the bystander. */
  readonly inventory: string
  /** What has changed since the start or the previous call: files, processes, zxids and logins. */
  disturbances(): Promise<readonly string[]>
}

interface Server {
  readonly id: number
  readonly host: Host
}

const UNITS = '/etc/systemd/system'
const nameOf = (id: number): string => `bystander${id}`
const portsOf = (id: number) => ({ client: 12_180 + id, quorum: 12_880 + id, election: 13_880 + id })

/** Starts all its servers on one more host, to which nobody may log in. */
export async function startBystander(network: Network, ids: readonly number[], release = '3.9'): Promise<Bystander> {
  const host = await network.start('zk20')
  await installZooKeeper(host, release)
  const servers = ids.map((id) => ({ id, host }))
  return start(servers, () => host.must('grep ^Accepted /var/log/sshd.log || :'))
}

/** Starts one server on each of these hosts, which have the members from id 1. The units of both ensembles are enabled. */
export async function startNeighbours(hosts: readonly Host[]): Promise<Bystander> {
  const enable = `printf '[Install]\\nWantedBy=multi-user.target\\n' >>${UNITS}/zookeeper.service; systemctl enable zookeeper`
  await Promise.all(hosts.map((host) => host.must(enable)))
  const servers = hosts.map((host, i) => ({ id: i + 1, host }))
  return start(servers, async () => '')
}

async function start(servers: readonly Server[], logins: () => Promise<string>): Promise<Bystander> {
  await Promise.all(servers.map((server) => install(server, zooCfg(server.id, servers))))
  for (const server of servers) {
    await until(`${nameOf(server.id)} serves`, async () => (await stateOf(server)).includes('Mode: '))
  }
  const lines = async (): Promise<readonly string[]> =>
    (await Promise.all([...servers.map(stateOf), logins()])).join('\n').split('\n').filter(Boolean)
  let known = await lines()
  return {
    inventory: inventoryOf(servers),
    async disturbances() {
      const before = known
      known = await lines()
      return changes(before, known)
    },
  }
}

/** A session is a transaction, so it changes the zxid and the logs, as a write does. */
async function stateOf({ id, host }: Server): Promise<string> {
  const name = nameOf(id)
  const SCRIPT = `find /etc/${name} /var/lib/${name} ${UNITS}/${name}.* -printf '%p %u %m %T@\\n' -type f -exec cksum {} +
    systemctl show -p MainPID -p ActiveState -p UnitFileState ${name} | sed 's/^/${name} /'
    exec 3<>/dev/tcp/127.0.0.1/${portsOf(id).client}; echo srvr >&3; sed -En 's/^(Mode|Zxid|Node count)/${name} &/p' <&3`
  return (await host.run('bash -c "$SCRIPT"', { env: { SCRIPT } })).stdout
}

/** The limits outlast a test, so that a network fault on a shared host causes no election. */
function zooCfg(id: number, servers: readonly Server[]): string {
  const entries = servers.map(({ id: peer, host }) => {
    const { quorum, election } = portsOf(peer)
    return `server.${peer}=${host.name}:${quorum}:${election}`
  })
  return [
    ...['tickTime=2000', 'initLimit=900', 'syncLimit=900', 'preAllocSize=64', 'admin.enableServer=false'],
    ...['4lw.commands.whitelist=*', `dataDir=/var/lib/${nameOf(id)}`, `clientPort=${portsOf(id).client}`],
    ...(servers.length > 1 ? entries : []),
    '',
  ].join('\n')
}

async function install({ id, host }: Server, CONFIG: string): Promise<void> {
  const name = nameOf(id)
  const UNIT = `[Service]
User=zookeeper
Environment=ZOOCFGDIR=/etc/${name} ZOO_LOG_DIR=/var/log/${name} JMXDISABLE=true
LogsDirectory=${name}
ExecStart=/opt/zookeeper/bin/zkServer.sh start-foreground
[Install]
WantedBy=multi-user.target
`
  const script = `set -e
    mkdir /etc/${name} /var/lib/${name}
    printf %s "$UNIT" >${UNITS}/${name}.service
    printf %s "$CONFIG" >/etc/${name}/zoo.cfg
    echo '<configuration/>' >/etc/${name}/logback.xml
    echo ${id} >/var/lib/${name}/myid
    chown -R zookeeper: /etc/${name} /var/lib/${name}
    systemctl enable --now ${name}`
  await host.must(script, { env: { UNIT, CONFIG } })
}

function inventoryOf(servers: readonly Server[]): string {
  const entries = servers.map(({ id, host }) => ({
    id,
    host: host.name,
    ports: { ...portsOf(id), admin: null },
    config: `/etc/${nameOf(id)}/zoo.cfg`,
  }))
  return stringify({ ensembles: { bystander: { servers: entries, exec: SSH_EXEC } } })
}
