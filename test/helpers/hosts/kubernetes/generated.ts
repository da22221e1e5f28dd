/* The StatefulSet that `config generate --with kubernetes` writes, deployed and changed by the steps that it prints. */
import { ok } from 'node:assert/strict'
import { until } from '../until.ts'
import type { Cluster } from './cluster.ts'

const LOGIN = { ZKOPS_PASSWORD: 'test-password' }
/** With these, the pods fit on nodes that share a small machine. */
const SMALL = '--cores 1 --set preAllocSize=1024'

/** The command that generates the files of `size` members into the directory `members`. */
export function generateCommand(size: number, flags = ''): string {
  const servers = ['a', 'b', 'c', 'd', 'e'].slice(0, size).join(',')
  const words = ['zkops config generate --profile small --with kubernetes --name zk', flags, `--server ${servers}`]
  return `${words.filter(Boolean).join(' ')} --output members`
}

/** Runs a command of `config generate`, and returns its output. */
export const generate = (cluster: Cluster, command: string): Promise<string> =>
  cluster.type(`${command} ${SMALL} --execute`, 0, LOGIN)

/** The numbered next steps in an output. */
export function stepsIn(output: string): string[] {
  const steps = [...output.slice(output.indexOf('Next steps:')).matchAll(/^ +\d+\. (.*)$/gm)].map(([, step]) => step!)
  ok(steps.length > 0, output)
  return steps
}

/** Does what one printed step says, and returns the output. Health checks are left to the test. */
export async function follow(cluster: Cluster, step: string): Promise<string> {
  const retired = /^Delete (server\.\d.*) from (\S+zkops\.yaml)/.exec(step)
  if (retired) return cluster.type(`sed -i '/id: [${retired[1]!.match(/\d/g)!.join('')}],/d' ${retired[2]}`)

  const [, instruction, command] = /^(.*?): (.*)$/.exec(step)!
  if (command!.startsWith('zkops health')) return ''
  if (command!.startsWith('zkops reconfig')) return cluster.type(`${command} --execute`, 0, LOGIN)
  if (!command!.includes('POD')) return cluster.type(command!)

  const named = instruction!.match(/zk-\d/g)!
  const leader = await leaderOf(cluster)
  const followers = instruction!.includes('the leader last') ? named.filter((pod) => pod !== leader) : []
  let output = ''
  for (const pod of [...followers, ...named.filter((one) => one === leader)]) {
    output += await cluster.type(command!.replace('POD', pod))
  }
  return output
}

/** Generates the files, and follows all printed steps. */
export async function deployGenerated(cluster: Cluster, size = 3, flags = ''): Promise<void> {
  for (const step of stepsIn(await generate(cluster, generateCommand(size, flags)))) await follow(cluster, step)
}

/** The names of the pods that report being the leader. */
export async function leadersOf(cluster: Cluster): Promise<string[]> {
  const query = `for pod in zk-0 zk-1 zk-2 zk-3 zk-4; do
    pid=$(pod-pid default $pod) && echo srvr | nsenter -t $pid -n nc -w 5 127.0.0.1 2181 | grep -q leader && echo $pod
  done; :`
  return (await cluster.nodes.must(query)).split('\n').slice(0, -1)
}

export const leaderOf = (cluster: Cluster): Promise<string> =>
  until('there is a leader', async () => (await leadersOf(cluster))[0])
