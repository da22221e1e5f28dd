import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { locate } from '../src/sandbox/locate.ts'
import { noProgress } from '../src/support/progress.ts'
import { debianPackages } from '../test/helpers/hosts/packages.ts'
import { startEnsemble } from '../test/helpers/servers/ensemble.ts'
import { client, writeLog } from './diagnose.ts'
import type { BenchOptions } from './main.ts'
import { type Command, ENV, median, runInTurn, runOnce, SLOW_ROUNDS } from './measure.ts'
import { atMost, faster, headline, peakAtMost, type Row, slower } from './rows.ts'
import { fill } from './znodes.ts'

const ROUNDS = 15
const CHILDREN = 1000

/** The daily commands on a standalone server, with a warm code cache. */
export async function* everyday(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  await using server = await startEnsemble({ members: 0 })
  const { connect, dir, name, servers } = server.status
  const program: Command = [process.execPath, join(root, 'bin/run.js')]
  const zkops = (...args: string[]): Command => [...program, ...args, '--connect', connect]
  const { classPath } = await locate({ version: '3.9', progress: noProgress })
  const zkCli: Command = [
    'env',
    `CLASSPATH=${classPath.join(':')}`,
    'bash',
    join(debianPackages(), 'bin/zkCli.sh'),
    '-server',
    connect,
  ]
  await fill(connect, ['/wide', ...Array.from({ length: CHILDREN }, (_, index) => `/wide/n${index}`)])

  for (const args of [
    ['ls', '/'],
    ['get', '/wide'],
  ]) {
    const [bare, ours, stock] = runInTurn([[process.execPath, '-e', '0'], zkops(...args), [...zkCli, ...args]], ROUNDS)
    yield slower(`${args[0]} : node -e 0`, ours!, bare!, 3.5)
    yield faster(`${args[0]} : zkCli.sh`, ours!, stock!, 7)
  }

  const processMs = median(runInTurn([zkops('ls', '/wide')], ROUNDS)[0]!.map(({ wallMs }) => wallMs))
  const timed = spawnSync('python3', [join(root, 'bench/shell-keys.py'), String(ROUNDS), ...zkops('shell')], {
    env: { ...ENV, XDG_STATE_HOME: dir },
    encoding: 'utf8',
  })
  if (timed.status !== 0) throw new Error(`cannot time the shell: ${timed.stderr}`)
  for (const [job, times] of Object.entries<number[]>(JSON.parse(timed.stdout))) {
    yield atMost(`${job} in the shell, ${CHILDREN} children : a new process`, median(times) / processMs, 0.2, 'x')
  }

  const log = `${servers[0]!.logFile}.1`
  writeLog(log, Array.from({ length: 200 }, (_, n) => client(n)).join(''), megabytes)
  const logs: Command = [...program, 'logs', '--since', '2020-01-01', '--ensemble', name]
  // The output must be at least as long as the log. This run also warms the caches.
  runOnce(['sh', '-c', `test "$("$@" | wc -c)" -ge ${megabytes * 1e6}`, 'sh', ...logs], [0])
  const [printed, diagnosed] = runInTurn([logs, [...program, 'diagnose', log]], SLOW_ROUNDS, {
    exits: [0, 1],
    warmUp: false,
  })
  const row = slower(`logs of ${megabytes} MB : diagnose`, printed!, diagnosed!, 1.5)
  yield headline(row, '`ensemble logs`, 1 GB, with redaction', '`diagnose` on the same file')
  yield peakAtMost('the same, peak', printed!, 84)
}
