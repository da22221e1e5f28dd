/* What a test can do with any ensemble on hosts, however it was installed. */
import type { CliResult } from '../cli/run.ts'
import type { Host, Running } from './host.ts'
import type { Network } from './network.ts'
import { modeOf, serving } from './server.ts'
import { until } from './until.ts'

export const SSH_EXEC = 'ssh {host} sudo -n sh -c {command}'

/** `hosts` may gain hosts later. */
export function controlsOf(network: Network, operator: Host, hosts: ReadonlyMap<number, Host>, ids: readonly number[]) {
  const host = (id: number): Host => {
    const found = hosts.get(id)
    if (found === undefined) throw new Error(`server ${id} has no host`)
    return found
  }
  const orAll = (selected: readonly number[]): readonly number[] => (selected.length > 0 ? selected : ids)
  const spawn = (args: string): Running => operator.spawn(`exec zkops ${args}`, { user: 'admin' })
  return {
    network,
    operator,
    /** The ids of the initial members. */
    ids,
    host,
    /** Runs a shell command on several hosts at once. */
    async onHosts(selected: readonly number[], line: string): Promise<void> {
      await Promise.all(selected.map((id) => host(id).must(line)))
    },
    /** Runs zkops as the operator, in the directory of zkops.yaml. The arguments are shell text. */
    zkops: (args: string): Promise<CliResult> => spawn(args).result,
    spawn,
    mode: (id: number) => modeOf(host(id)),
    /** Waits until these servers serve (default: the initial members). */
    serving: (...selected: number[]) => serving(orAll(selected).map(host)),
    /** Waits until exactly one of these servers leads (default: the initial members). */
    leader: (...selected: number[]): Promise<number> =>
      until('there is one leader', async () => {
        const modes = await Promise.all(orAll(selected).map((id) => modeOf(host(id))))
        const leaders = orAll(selected).filter((_, i) => modes[i] === 'leader')
        return leaders.length === 1 && leaders[0]
      }),
    [Symbol.asyncDispose]: () => network[Symbol.asyncDispose](),
  }
}
