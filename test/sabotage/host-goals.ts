/* What the hosts and ZooKeeper's Java client say about the result of a job. Each function returns what is wrong. */
import { modeOf, STARTS } from '../helpers/hosts/server.ts'
import { unless } from './judge.ts'
import { JVM_FLAG, type World } from './world.ts'

export type HostGoal = (world: World) => Promise<readonly string[]>

/** The goals are checked in order, up to the first that is not met, because later ones need serving members. */
export function all(...goals: readonly HostGoal[]): HostGoal {
  return async (world) => {
    for (const goal of goals) {
      const undone = await goal(world)
      if (undone.length > 0) return undone
    }
    return []
  }
}

const onEach = (ids: readonly number[], goalOf: (id: number) => HostGoal): HostGoal => all(...ids.map(goalOf))

/** The Bash condition holds on these hosts. `ask WORD` sends a four-letter command. */
export function holds(ids: readonly number[], condition: string): HostGoal {
  const SCRIPT = `ask() { exec 3<>/dev/tcp/127.0.0.1/2181; echo "$1" >&3; cat <&3; }\n${condition}`
  return onEach(ids, (id) => async ({ host }) => {
    const { exitCode } = await host(id).run('bash -c "$SCRIPT"', { env: { SCRIPT } })
    return unless(exitCode === 0, `false on zk${id}: ${condition}`)
  })
}

async function znodeValue({ client }: World, id: number, path: string): Promise<string> {
  return atob((await client(id, 'dump', path)).split('\x1f')[1] ?? '')
}

/** The servers on these hosts serve this value of /app, with the user and the flag that they were installed with. */
export function serves(ids: readonly number[], value = 'good'): HostGoal {
  return onEach(ids, (id) => async (world) => {
    if ((await modeOf(world.host(id))) === undefined) return [`zk${id} does not serve`]
    const [user, ...words] = (await world.host(id).must('ps -ww -o user:20=,args= -C java')).split(/\s+/)
    const found = await znodeValue(world, id, '/app')
    return [
      ...unless(found === value, `zk${id} serves "${found}" in place of "${value}"`),
      ...unless(user === 'zookeeper', `zk${id} runs as ${user}`),
      ...unless(words.includes(JVM_FLAG), `zk${id} runs without ${JVM_FLAG}`),
    ]
  })
}

export const restarted = (ids: readonly number[], starts = 2): HostGoal =>
  holds(ids, `[ "$(${STARTS})" -ge ${starts} ]`)

export const startsAtBoot = (ids: readonly number[]): HostGoal => holds(ids, 'systemctl is-enabled zookeeper')

/** The servers on these hosts list exactly these voters, and have this text in their configuration. */
export function hasVoters(ids: readonly number[], voters: readonly number[] = ids, text = ''): HostGoal {
  return onEach(ids, (id) => async (world) => {
    const config = await znodeValue(world, id, '/zookeeper/config')
    const found = [...config.matchAll(/^server\.(\d+)=.*participant/gm)].map((match) => match[1]).sort()
    return unless(String(found) === String(voters) && config.includes(text), `zk${id} has the configuration ${config}`)
  })
}
