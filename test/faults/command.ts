/* A planned change as a zkops command line, with the checks that it is complete or has changed nothing. */

import type { Host } from '../helpers/hosts/host.ts'
import { STARTS } from '../helpers/hosts/server.ts'
import { within } from '../helpers/hosts/until.ts'
import type { Change } from './plan.ts'
import { ELECTION_LIMIT_MS, type World } from './world.ts'

export interface Command {
  readonly topic: 'roll' | 'reconfig'
  readonly args: string
  /** The member that leaves. */
  readonly removed: number | undefined
  readonly restarted: readonly number[]
  /** It replaces the zoo.cfg of the members that it restarts. */
  readonly rewrites: boolean
  /** Returns what the change has left undone, if anything. */
  missing(): Promise<string | undefined>
}

/** The number of starts and the configuration files of every server. */
export async function fingerprint({ ensemble, servers }: World): Promise<string> {
  const script = `${STARTS}; grep -hv ^dynamicConfigFile /etc/zookeeper/zoo.cfg | sort | cksum`
  return (await Promise.all(servers.map((id) => ensemble.host(id).must(script)))).join('')
}

/** The voters with which a server would start. */
async function storedVoters(host: Host): Promise<string> {
  const { stdout } = await host.run('cat "$(sed -n s/^dynamicConfigFile=//p /etc/zookeeper/zoo.cfg)"')
  const ids = [...stdout.matchAll(/^server\.(\d+)=.*participant/gm)].map(([, id]) => Number(id))
  return String(ids.sort((a, b) => a - b))
}

export async function commandOf(world: World, change: Change): Promise<Command> {
  return 'members' in change ? await rollOf(world, change) : reconfigOf(world, change)
}

async function rollOf(world: World, change: Extract<Change, { members: unknown }>): Promise<Command> {
  const { ensemble } = world
  const ids = change.members === 'all' ? world.members : [...new Set(change.members.map((one) => world.idOf(one)))]
  const starts = await Promise.all(ids.map(ensemble.starts))
  // The value differs from that of every earlier roll of these members.
  const setting = `snapCount=${50_000 + world.witness.count()}`
  const flags = [
    ...(change.kind === 'roll config' ? [`--set ${setting}`] : []),
    // A member that cannot return would otherwise be awaited for minutes.
    `--wait ${world.hidden === undefined ? 80 : 60}s`,
    ...(change.members === 'all' ? [] : [`--member ${ids.join(',')}`]),
  ]
  return {
    topic: 'roll',
    args: [change.kind, ...flags, '--settle 100ms --execute'].join(' '),
    removed: undefined,
    restarted: ids,
    rewrites: change.kind === 'roll config',
    async missing() {
      for (const [i, id] of ids.entries()) {
        if ((await ensemble.starts(id)) === starts[i]) return `server ${id} was not restarted`
        const config = await ensemble.host(id).read('/etc/zookeeper/zoo.cfg')
        if (change.kind === 'roll config' && !config.split('\n').includes(setting))
          return `server ${id} lacks ${setting}`
      }
      return undefined
    },
  }
}

function reconfigOf(world: World, change: Exclude<Change, { members: unknown }>): Command {
  const { members, joiner } = world
  const removed = change.kind === 'reconfig add' ? undefined : world.idOf(change.member)
  const stop = change.kind !== 'reconfig add' && change.stop
  const wanted = world.servers.filter((id) => id !== removed)
  const operands = {
    'reconfig add': `server.${joiner}`,
    'reconfig remove': `${removed}`,
    'reconfig replace': `${removed} --with server.${joiner}`,
  }[change.kind]
  // A fault can make any member the leader, and an aborted addition can leave three voters for a removal.
  const accept =
    removed === undefined ? '' : ` --accept leader${wanted.length < 3 && members.length === 3 ? ' two-voters' : ''}`
  return {
    topic: 'reconfig',
    args: `${change.kind} ${operands}${stop ? ' --stop' : ''}${accept} --execute`,
    removed,
    restarted: [],
    rewrites: false,
    async missing() {
      const voters = await world.voters()
      if (String(voters) !== String(wanted)) return `the voters are ${voters}, not ${wanted}`
      for (const id of wanted) {
        // Members that are down or cut off store the membership when they return.
        if (!world.isRunning(id) || world.hasNetworkFault) continue
        const isStored = async (): Promise<boolean> => (await storedVoters(world.ensemble.host(id))) === String(wanted)
        if (!(await within(ELECTION_LIMIT_MS, isStored))) return `server ${id} has not stored the new membership`
      }
      const running = stop && (await world.ensemble.host(removed!).run('systemctl is-active zookeeper')).exitCode === 0
      return running ? `server ${removed} still runs` : undefined
    },
  }
}
