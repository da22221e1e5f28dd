/* The jobs that change running servers and their hosts, each on the smallest ensemble that allows it. */
import { createOpensslCa } from '../helpers/certificates/quorum-tls.ts'
import { installZooKeeper, modeOf, serving } from '../helpers/hosts/server.ts'
import { until } from '../helpers/hosts/until.ts'
import { all, type HostGoal, hasVoters, holds, restarted, serves, startsAtBoot } from './host-goals.ts'
import { SABOTAGES, type Step } from './host-sabotages.ts'
import { CONF, DATA, type Layout, LOGS, SHIMS, type World } from './world.ts'

export interface HostJob {
  /** The command, and what distinguishes this job from others with that command. */
  readonly name: string
  /** The arguments, without --execute. WAIT stands for a duration. */
  readonly args: string
  readonly layout: Layout
  /** The host that is sabotaged (default: 1). */
  readonly victim?: number
  readonly steps: readonly Step[]
  readonly prepare?: (world: World) => Promise<unknown>
  readonly goal: HostGoal
}

const STANDALONE: Layout = { servers: 1 }
const STATIC: Layout = { servers: 3 }
const DYNAMIC: Layout = { servers: 3, reconfig: true }
const PAIR: Layout = { servers: 2, reconfig: true }
const THREE = [1, 2, 3]

const RESTORE = 'backup restore --ensemble prod --install --confirm prod --wait WAIT'
const ROLL = '--settle 100ms --wait WAIT'
const ADD = "reconfig add 'server.3=zk3:2888:3888;2181' --install --wait WAIT"
const SHORT_LOG = `${LOGS}/version-2/log.f0`
const INSTALLS: readonly Step[] = ['put', 'enable', 'start', 'reconfig']
const JOINED = all(serves(THREE), hasVoters(THREE), startsAtBoot([3]))

const prepared = (args: string, wait = '3m'): string => `${args.replace('WAIT', wait)} --execute`

async function writeAfterBackup(world: World): Promise<void> {
  await world.prepare('backup create --ensemble prod')
  await world.client(1, 'set', '/app', btoa('bad'))
}

const crashWith = (damage: string) => async (world: World) => {
  await world.kill(1)
  await world.host(1).must(damage, { user: 'zookeeper' })
}
const crashWithShortLog = crashWith(`printf short >${SHORT_LOG}`)

/** Leaves a change unfinished, for a resume. */
const interrupted = (args: string, id: number, verb: 'start' | 'restart') => async (world: World) => {
  await SABOTAGES[`the ${verb} does nothing`].arrange(world, id)
  await world.prepare(prepared(args, '5s'), 6)
  await world.host(id).must(`rm ${SHIMS}/* /run/sabotage/*`)
}

export const RESTORES: readonly HostJob[] = [
  {
    name: 'backup restore',
    args: RESTORE,
    layout: STANDALONE,
    steps: ['stop', 'remove', 'put', 'data', 'start'],
    prepare: writeAfterBackup,
    goal: serves([1]),
  },
  {
    name: 'backup restore, on an ensemble',
    args: RESTORE,
    layout: STATIC,
    steps: ['put', 'data'],
    prepare: writeAfterBackup,
    goal: all(serves(THREE), restarted(THREE)),
  },
  {
    name: 'data undo, of a restore',
    // Without an inventory, only the id of the bundle selects the undo of a restore.
    args: 'data undo "$(cat bundle)" --confirm prod --wait WAIT',
    layout: STANDALONE,
    steps: ['stop', 'remove', 'put', 'data', 'start'],
    async prepare(world) {
      await writeAfterBackup(world)
      await world.prepare(prepared(RESTORE))
      const id = await world.host(1).must(`ls ${DATA}/zkops-undo`)
      for (const host of [world.operator, world.host(1)]) await host.write('work/bundle', id, 'admin')
    },
    goal: serves([1], 'bad'),
  },
  {
    name: 'recover apply',
    args: 'recover apply --member 1 --server 11=zk1 12=zk2 13=zk3 --install --confirm prod --wait WAIT',
    layout: PAIR,
    steps: ['stop', 'put', 'data', 'start'],
    async prepare(world) {
      await world.wipe(2)
      await until('the quorum is lost', async () => (await modeOf(world.host(1))) === undefined)
    },
    goal: all(serves(THREE), hasVoters(THREE, [11, 12, 13])),
  },
]

export const REPAIRS: readonly HostJob[] = [
  {
    name: 'data repair',
    args: 'data repair --member 1 --wait WAIT',
    layout: STANDALONE,
    steps: ['remove', 'data', 'start'],
    prepare: crashWithShortLog,
    goal: all(serves([1]), holds([1], `[ ! -e ${SHORT_LOG} ]`)),
  },
  {
    name: 'data undo, of a repair',
    args: 'data undo --member 1 --no-start',
    layout: STANDALONE,
    steps: ['put'],
    async prepare(world) {
      await crashWithShortLog(world)
      await world.prepare('data repair --member 1 --no-start --execute')
    },
    goal: holds([1], `[ -e ${SHORT_LOG} ]`),
  },
  {
    name: 'data seed',
    args: 'data seed --member 1 --wait WAIT',
    layout: STANDALONE,
    steps: ['put', 'start'],
    prepare: crashWith(`rm ${DATA}/version-2/snapshot.*`),
    goal: serves([1]),
  },
  {
    name: 'data init',
    args: 'data init --member 1 --wait WAIT',
    layout: STATIC,
    steps: ['put', 'start'],
    async prepare(world) {
      await crashWith(`rm -r ${DATA}/* ${LOGS}/*`)(world)
      await serving([world.host(2), world.host(3)])
    },
    goal: serves([1]),
  },
  {
    name: 'epoch repair',
    args: 'epoch repair --member 1 --wait WAIT',
    layout: STATIC,
    steps: ['stop', 'put', 'data', 'start'],
    prepare: ({ host }) => host(1).must(`: >${DATA}/version-2/currentEpoch`),
    goal: all(serves([1]), holds([1], `[ -s ${DATA}/version-2/currentEpoch ]`)),
  },
  {
    name: 'data purge',
    args: 'data purge --member 1 --keep 3',
    layout: { servers: 1, settings: ['snapCount=10'] },
    steps: ['remove'],
    prepare: ({ host, client }) =>
      until('there are five snapshots', async () => {
        await client(1, 'sequence', '/app', '5')
        return Number(await host(1).must(`ls ${DATA}/version-2 | wc -l`)) >= 5
      }),
    goal: all(holds([1], `[ ! -e ${DATA}/version-2/snapshot.0 ]`), serves([1])),
  },
]

export const ROLLS: readonly HostJob[] = [
  {
    name: 'roll restart',
    args: `roll restart ${ROLL}`,
    layout: STATIC,
    steps: ['restart'],
    goal: all(restarted(THREE), serves(THREE)),
  },
  {
    name: 'roll resume',
    args: 'roll resume',
    layout: STATIC,
    steps: ['restart'],
    prepare: interrupted(`roll restart --member 1 --settle 100ms --wait 30s`, 1, 'restart'),
    goal: all(restarted([1]), serves([1])),
  },
  {
    name: 'roll config',
    args: `roll config --set maxClientCnxns=77 --accept downtime ${ROLL}`,
    layout: STANDALONE,
    steps: ['put', 'config', 'restart'],
    goal: all(
      serves([1]),
      holds([1], `grep -x maxClientCnxns=77 ${CONF}/zoo.cfg && ask conf | grep -x maxClientCnxns=77`),
    ),
  },
  {
    name: 'roll config --jvm-flag',
    args: `roll config --jvm-flag -Dsite=new --accept downtime ${ROLL}`,
    layout: STANDALONE,
    steps: ['put', 'restart'],
    goal: all(serves([1]), holds([1], 'ps -ww -o args= -C java | grep -e -Dsite=new')),
  },
  {
    name: 'roll upgrade',
    args: `roll upgrade --to 3.9 --accept downtime ${ROLL}`,
    layout: { servers: 1, zookeeper: '3.8' },
    steps: ['restart'],
    prepare: ({ host }) => installZooKeeper(host(1), '3.9'),
    goal: all(serves([1]), holds([1], 'ask srvr | grep -F "version: 3.9."')),
  },
  {
    name: 'roll tls',
    args: `roll tls --key-store ${CONF}/own.pem --trust-store ${CONF}/ca.pem ${ROLL}`,
    layout: STATIC,
    steps: ['put'],
    async prepare({ host }) {
      using authority = createOpensslCa()
      for (const each of THREE.map(host)) {
        await each.write(`${CONF}/ca.pem`, authority.trustStore)
        await each.write(`${CONF}/own.pem`, authority.issue(each.name, { address: each.address }))
      }
    },
    goal: all(
      serves(THREE),
      restarted(THREE, 4),
      holds(THREE, `grep -x sslQuorum=true ${CONF}/zoo.cfg && ! grep -x portUnification=true ${CONF}/zoo.cfg`),
      holds(THREE, `openssl s_client -connect $HOSTNAME:3888 -cert ${CONF}/own.pem </dev/null | grep 'BEGIN CERT'`),
    ),
  },
  {
    name: 'reconfig enable',
    args: `reconfig enable --auth-user super --password-file super.password ${ROLL}`,
    layout: STATIC,
    steps: ['put', 'config'],
    goal: all(serves(THREE), restarted(THREE), holds(THREE, `grep ^dynamicConfigFile= ${CONF}/zoo.cfg`)),
  },
]

export const MEMBERSHIP_CHANGES: readonly HostJob[] = [
  {
    name: 'config generate',
    args: 'config generate --profile small --inventory zkops.yaml --password-file super.password --jute-maxbuffer 4MiB --set preAllocSize=64 --install --wait WAIT',
    layout: { servers: 0 },
    steps: ['put', 'enable', 'start'],
    goal: all(serves(THREE, ''), hasVoters(THREE), startsAtBoot(THREE)),
  },
  { name: 'reconfig add', args: ADD, layout: PAIR, victim: 3, steps: INSTALLS, goal: JOINED },
  {
    name: 'reconfig resume',
    args: 'reconfig resume --wait WAIT',
    layout: PAIR,
    victim: 3,
    steps: ['reconfig'],
    prepare: interrupted(ADD, 3, 'start'),
    goal: JOINED,
  },
  {
    name: 'reconfig abort',
    args: 'reconfig abort',
    layout: PAIR,
    victim: 3,
    steps: ['stop', 'disable'],
    async prepare(world) {
      await interrupted(ADD, 3, 'start')(world)
      await world.host(3).must('systemctl start zookeeper')
    },
    goal: holds([3], '! systemctl is-active zookeeper && ! systemctl is-enabled zookeeper'),
  },
  {
    name: 'reconfig scale',
    args: "reconfig scale 3 --with 'server.3=zk3:2888:3888;2181' --install --wait WAIT",
    layout: PAIR,
    victim: 3,
    steps: ['reconfig'],
    goal: JOINED,
  },
  {
    name: 'reconfig replace',
    args: "reconfig replace 1 --with 'server.4=zk4:2888:3888;2181' --install --accept leader --wait WAIT",
    layout: DYNAMIC,
    victim: 4,
    steps: ['start', 'reconfig'],
    goal: all(serves([2, 3, 4]), hasVoters([2, 3, 4])),
  },
  {
    name: 'reconfig remove',
    args: 'reconfig remove 1 --stop --accept leader two-voters',
    layout: DYNAMIC,
    steps: ['reconfig', 'stop'],
    goal: all(serves([2, 3]), hasVoters([2, 3]), holds([1], '! systemctl is-active zookeeper')),
  },
  {
    name: 'reconfig role',
    args: 'reconfig role 1 observer --accept leader two-voters',
    layout: DYNAMIC,
    steps: ['reconfig'],
    goal: all(serves(THREE), hasVoters(THREE, [2, 3])),
  },
  {
    name: 'reconfig address',
    args: "reconfig address 1 --spec 'zk1:2889:3888;2181' --accept leader",
    layout: DYNAMIC,
    steps: ['reconfig'],
    goal: all(serves(THREE), hasVoters(THREE, THREE, 'zk1:2889')),
  },
  {
    name: 'reconfig apply',
    args: "reconfig apply --servers 'server.2=zk2:2888:3888;2181' 'server.3=zk3:2888:3888;2181' --accept leader two-voters",
    layout: DYNAMIC,
    steps: ['reconfig'],
    goal: all(serves([2, 3]), hasVoters([2, 3])),
  },
]
