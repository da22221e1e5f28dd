/* Runs of zkops, for tests of the advice that operations leave to be completed. */
import { completeText } from '../../../src/cli/advice/complete.ts'
import type { Invocation } from '../../../src/cli/advice/invocation.ts'
import type { Selection } from '../../../src/target/selection.ts'

const serversWith = (execs: readonly (string | null)[]) =>
  execs.map((exec, i) => ({ id: i + 1, exec })) as unknown as Selection['servers']

const run = (selection: Selection, more: Partial<Invocation> = {}): Invocation => ({
  command: 'diagnose',
  argv: [],
  takesSudo: true,
  program: 'zkops',
  selection,
  member: undefined,
  lacksRoot: false,
  widerAddress: undefined,
  copies: [],
  ...more,
})

const ALL_HOSTS = serversWith(['ssh', 'ssh', 'ssh'])

/** One run for each way to name an ensemble of three. */
export const RUNS = {
  inventory: run({ source: 'inventory', flags: ' --ensemble prod', servers: ALL_HOSTS, inventory: '/etc/zkops.yaml' }),
  address: run({ source: 'host', flags: ' --connect ssh://zk1 --sudo', servers: ALL_HOSTS, address: 'ssh://zk1' }),
  member: run(
    { source: 'host', flags: '', servers: serversWith(['sh', null, null]), ownId: 1 },
    { lacksRoot: true, widerAddress: 'ssh://zk1' },
  ),
  port: run(
    { source: 'connect', flags: ' --connect zk1:2181', servers: [] },
    { widerAddress: 'ssh://zk1/clientPort=2181' },
  ),
}

/** The text as a run with `--ensemble prod` prints it. */
export const forProd = (text: string): string => completeText(text, RUNS.inventory)
