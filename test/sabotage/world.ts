/* Four hosts, an operator, a bystander and ZooKeeper's Java client. Each run gets new servers on the same hosts. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { PassThrough } from 'node:stream'
import { stringify } from 'yaml'
import { installRelease } from '../../src/sandbox/install.ts'
import { noProgress } from '../../src/support/progress.ts'
import { type CliResult, ROOT } from '../helpers/cli/run.ts'
import { startBystander } from '../helpers/hosts/bystander.ts'
import { shareSshConnections } from '../helpers/hosts/containers.ts'
import type { Host } from '../helpers/hosts/host.ts'
import { type Network, PACKAGE, RELEASES_DIR, startNetwork } from '../helpers/hosts/network.ts'
import { placeInventory, type RouteName, sshAddress } from '../helpers/hosts/route.ts'
import { FORGET_LOG, installZooKeeper, KILL_SERVER, serving } from '../helpers/hosts/server.ts'
import { until } from '../helpers/hosts/until.ts'
import { compiled } from '../helpers/oracles/zookeeper.ts'

export const CONF = '/etc/zookeeper'
export const DATA = '/var/lib/zookeeper'
export const LOGS = '/var/lib/zookeeper-log'
export const UNIT_FILE = '/etc/systemd/system/zookeeper.service'
export const JVM_FLAG = '-Djute.maxbuffer=4194304'
/** The programs in this directory take precedence over all others. */
export const SHIMS = '/usr/local/sbin'
/** Every user can leave a file here, which shows that a sabotage has taken effect. */
export const EFFECTS = '/run/sabotage'

const IDS = [1, 2, 3, 4]
const CLIENT = '3.9.7'
const PASSWORD = 'test-password'
const UNIT = `[Service]
User=zookeeper
Environment=ZOOCFGDIR=${CONF}
Environment=ZOO_LOG_DIR=/var/log/zookeeper
LogsDirectory=zookeeper
ExecStart=/opt/zookeeper/bin/zkServer.sh start-foreground
[Install]
WantedBy=multi-user.target
`
const KILL = `rm -f ${SHIMS}/*
  [ ! -e ${UNIT_FILE} ] || { ${KILL_SERVER}; systemctl stop zookeeper; }`
const WIPE = `${KILL}
  rm -rf ${CONF}* ${DATA} ${DATA}*.copy /var/log/zookeeper ${EFFECTS} ${UNIT_FILE}* \\
    /etc/systemd/system/*/zookeeper.service
  systemctl daemon-reload; systemctl reset-failed; ${FORGET_LOG}
  find ${LOGS} -mindepth 1 -delete; chown root: ${LOGS}; chmod 755 ${LOGS}; install -d -m 777 ${EFFECTS}`

export interface Layout {
  /** One server runs standalone. */
  readonly servers: number
  readonly reconfig?: boolean
  readonly zookeeper?: string
  readonly settings?: readonly string[]
}

export type World = Awaited<ReturnType<typeof startWorld>>

/** A test that needs less can ask for fewer hosts, and for a bystander without servers. */
export async function startWorld({ hostIds = IDS, bystanderIds = [1, 2, 3] } = {}) {
  const network = await startNetwork()
  const operator = await network.start('operator', { mounts: { '/opt/sabotage': join(ROOT, 'test/sabotage') } })
  const hosts: Host[] = []
  for (const id of hostIds)
    hosts.push(await network.start(`zk${id}`, { zkops: PACKAGE, mounts: { '/opt/logging': LOGGING } }))
  await shareSshConnections({ operator, ids: hostIds })
  const client = await startClient(network)
  const host = (id: number): Host => hosts[id - 1]!
  const bystander = await startBystander(network, bystanderIds)
  let current: { readonly layout: Layout; readonly route: RouteName }
  const terminal = (): Host => (current.route === 'member' ? host(1) : operator)
  const zkops = (args: string, env: Record<string, string> = {}): Promise<CliResult> => {
    const line = `cd work && exec zkops ${routed(args, current.layout, current.route)}`
    return terminal().run(line, { user: 'admin', env: { XDG_STATE_HOME: STATE, ...env } })
  }

  return {
    operator,
    host,
    client,
    bystander,
    zkops,
    /** Runs a zkops command that prepares a job. */
    async prepare(args: string, expected = 0, env: Record<string, string> = {}): Promise<void> {
      const { exitCode, stdout, stderr } = await zkops(args, env)
      if (exitCode !== expected) throw new Error(`zkops ${args} exited with ${exitCode}:\n${stdout}${stderr}`)
    },
    /** Empties all hosts, and starts the servers of the layout with the znode /app, whose value is `good`. */
    async reset(layout: Layout, route: RouteName): Promise<void> {
      current = { layout, route }
      const ids = IDS.slice(0, layout.servers)
      for (const each of hosts) {
        await each.must(WIPE)
        await installZooKeeper(each, layout.zookeeper ?? '3.9')
      }
      await operator.must(`rm -rf ${EFFECTS}; install -d -m 777 ${EFFECTS}`)
      const emptyWork = `rm -rf work && mkdir work && umask 077 && echo ${PASSWORD} >work/super.password`
      await terminal().must(emptyWork, { user: 'admin' })
      if (route === 'inventory') await operator.write('work/zkops.yaml', inventoryOf(layout), 'admin')
      if (bystanderIds.length > 0) await placeInventory(operator, route, bystander, 'work')
      for (const id of ids) await install(host(id), id, zooCfg(ids, layout))
      if (ids.length === 0) return
      await serving(ids.map(host))
      await client(1, 'create', '/app', btoa('good'), 'world:anyone:31', 'PERSISTENT')
    },
    kill: async (id: number) => void (await host(id).must(KILL)),
    wipe: async (id: number) => void (await host(id).must(WIPE)),
    [Symbol.asyncDispose]: () => network[Symbol.asyncDispose](),
  }
}

const LOGGING = join(ROOT, 'templates/config')
const STATE = '/home/admin/work/state'

/** Rewrites arguments for the inventory `prod`. The other routes begin at zk1, and need flags for its other fields. */
function routed(args: string, { reconfig }: Layout, route: RouteName): string {
  if (route === 'inventory') return args
  return [
    args.replace(' --ensemble prod', '').replace('--confirm prod', '--confirm zk1'),
    route === 'address' ? sshAddress(1) : '--sudo',
    ...(args.startsWith('backup ') ? ['--repo backups'] : []),
    ...(reconfig && !args.startsWith('recover ') ? ['--auth-user super --password-file super.password'] : []),
  ].join(' ')
}

function zooCfg(ids: readonly number[], { reconfig, settings = [] }: Layout): string {
  const digest = createHash('sha1').update(`super:${PASSWORD}`).digest('base64')
  const dynamic = [
    'reconfigEnabled=true',
    'standaloneEnabled=false',
    `DigestAuthenticationProvider.superDigest=super:${digest}`,
  ]
  const members = ids.map((id) => `server.${id}=zk${id}:2888:3888${reconfig ? ':participant;2181' : ''}`)
  return [
    ...['tickTime=500', 'initLimit=40', 'syncLimit=20', 'maxSessionTimeout=40000', 'preAllocSize=64'],
    ...[`dataDir=${DATA}`, `dataLogDir=${LOGS}`, 'admin.enableServer=false', '4lw.commands.whitelist=*'],
    ...(reconfig ? dynamic : ['clientPort=2181']),
    ...(ids.length > 1 ? members : []),
    ...settings,
    '',
  ].join('\n')
}

async function install(host: Host, id: number, config: string): Promise<void> {
  const script = `set -e
    mkdir -p ${CONF} ${DATA}
    printf %s "$UNIT" >${UNIT_FILE}
    printf %s "$CONFIG" >${CONF}/zoo.cfg
    echo 'SERVER_JVMFLAGS="${JVM_FLAG}"' >${CONF}/java.env
    cp /opt/logging/log* ${CONF}
    echo ${id} >${DATA}/myid
    chown -R zookeeper: ${CONF} ${DATA} ${LOGS}
    systemctl enable --now zookeeper`
  await host.must(script, { env: { UNIT, CONFIG: config } })
}

/** Without servers, it lists three empty hosts. */
function inventoryOf({ servers, reconfig }: Layout): string {
  const installed = {
    config: `${CONF}/zoo.cfg`,
    ...Object.fromEntries(['restart', 'stop', 'start'].map((verb) => [verb, `systemctl ${verb} zookeeper`])),
  }
  const prod = {
    servers: IDS.slice(0, servers || 3).map((id) => ({ id, host: `zk${id}` })),
    exec: 'ssh {host} sudo -n sh -c {command}',
    backup: { repo: 'backups' },
    ...(servers > 0 && installed),
    ...(reconfig && { auth: { user: 'super', passwordFile: 'super.password' } }),
  }
  return stringify({ ensembles: { prod } })
}

/** Returns a function that runs one command of ZnodeClient in a new session, because a restore takes the zxid back. */
async function startClient(network: Network) {
  const jars = join(await installRelease(CLIENT, { progress: noProgress }), 'lib/*')
  const mounts = {
    '/opt/client': await compiled('ZnodeClient', CLIENT, [jars]),
    '/opt/logging': join(ROOT, 'test/helpers/java'),
  }
  const host = await network.start('witness', { mounts })
  const input = new PassThrough()
  const flags = `-Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '/opt/client:/opt/logging:${RELEASES_DIR}/${CLIENT}/lib/*'`
  const env = { CREDENTIALS: `super:${PASSWORD}` }
  const { stdout } = host.spawn(`exec java ${flags} ZnodeClient zk1:2181`, { input, env })
  const lines = createInterface({ input: stdout })[Symbol.asyncIterator]()
  const send = async (...fields: string[]): Promise<string[]> => {
    input.write(`${fields.join('\t')}\n`)
    for (;;) {
      const { done, value } = await lines.next()
      if (done) throw new Error('the Java client has exited')
      if (value.startsWith('reply\t')) return value.split('\t').slice(1)
    }
  }
  await send('close')
  return (id: number, ...command: string[]): Promise<string> =>
    until(`server ${id} answers ${command.join(' ')}`, async () => {
      await send('connect', `zk${id}:2181`)
      const [status, text] = await send(...command)
      await send('close')
      if (status === 'CONNECTIONLOSS') return undefined
      if (status !== 'ok') throw new Error(`${command.join(' ')}: ${status}`)
      return text
    })
}
