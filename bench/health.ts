import { join } from 'node:path'
import { locate } from '../src/sandbox/locate.ts'
import { findProgram } from '../src/sandbox/programs.ts'
import { noProgress } from '../src/support/progress.ts'
import { startDeployment } from '../test/helpers/servers/deployment.ts'
import { startEnsemble } from '../test/helpers/servers/ensemble.ts'
import { type Command, median, runInTurn } from './measure.ts'
import { atMost, faster, headline, peakAtMost, type Row, slower } from './rows.ts'

const ROUNDS = 21
const NO_BASELINE = 'ZKOPS_BENCH_BASELINE is not set'

/**
 * A check of three healthy members with state and rules, against its own help, against what zkServer.sh status runs, and
 * against the check that comes with ZooKeeper (zookeeper-contrib-monitoring), which wants Python 2.
 */
export async function health(root: string): Promise<Row[]> {
  await using ensemble = await startEnsemble({ members: 3 })
  const { connect, dir } = ensemble.status
  const installation = await locate({ version: '3.9', progress: noProgress })
  const zkops = (...args: string[]): Command => [process.execPath, join(root, 'bin/run.js'), 'health', 'check', ...args]
  // the AdminServers are not at 8080: words, which is what most servers allow
  const check = zkops('--connect', connect, '--state', join(dir, 'health-state.json'))
  const [host, port] = connect.split(',')[0]!.split(':') as [string, string]
  const classPath = installation.classPath.join(':')
  const word: Command = ['java', '-cp', classPath, 'org.apache.zookeeper.client.FourLetterWordMain', host, port, 'srvr']
  const stock = stockCheck(connect)
  const commands = [check, zkops('--help'), word, ...(typeof stock === 'string' ? [] : [stock])]
  const [checks, helps, words, stocks] = runInTurn(commands, ROUNDS, { exits: [0, 1] })
  return [
    slower('health check of three members : its --help', checks!, helps!, 1.5),
    peakAtMost('the same, peak', checks!, 80),
    headline(
      faster('the same : zkServer.sh status of one member', checks!, words!, 1),
      '`health check`, three members',
      'the query of `zkServer.sh status`, one member',
    ),
    slower('the same : check_zookeeper.py, one key of three members', checks!, stocks ?? String(stock)),
    ...stateRows(root, connect, dir),
    await inventoryRow(root),
  ]
}

/** The cost of the second sample, and a comparison with the built package in ZKOPS_BENCH_BASELINE. */
function stateRows(root: string, connect: string, dir: string): Row[] {
  const baseline = process.env.ZKOPS_BENCH_BASELINE
  const check = (build: string, ...args: string[]): Command => [
    ...([process.execPath, join(build, 'bin/run.js')] as const),
    ...['health', 'check', '--connect', connect, ...args],
  ]
  // A server that was never slow needs no second sample, so a threshold of 0 forces it.
  const stateless = ['--warn', 'fsync-mean=0']
  const commands = [root, ...(baseline === undefined ? [] : [baseline])].flatMap((build, i) => [
    check(build, '--state', join(dir, `state-${i}.json`)),
    check(build, ...stateless),
  ])
  const [kept, sampled, keptBefore, sampledBefore = kept] = runInTurn(commands, ROUNDS, { exits: [0, 1] })
  const extraMs = median(sampled!.map(({ wallMs }, i) => wallMs - sampledBefore![i]!.wallMs))
  return [
    slower('with a state file : the baseline build', kept!, keptBefore ?? NO_BASELINE, 1.05),
    atMost(
      `without one, longer than ${baseline === undefined ? 'with one' : 'the baseline build'}`,
      extraMs / 1000,
      1.5,
      's',
    ),
  ]
}

/** With default settings the AdminServers answer, so each client port needs a probe. `exec` adds the surveys. */
async function inventoryRow(root: string): Promise<Row> {
  await using deployment = await startDeployment()
  const inventory = deployment.writeInventory()
  const builds = [root, process.env.ZKOPS_BENCH_BASELINE ?? []].flat()
  const commands = builds.map(
    (build, i): Command => [
      process.execPath,
      ...[join(build, 'bin/run.js'), 'health', 'check', '--inventory', inventory],
      ...['--state', join(deployment.dir, `state-${i}.json`)],
    ],
  )
  const [now, before] = runInTurn(commands, ROUNDS, { exits: [0, 1] })
  return slower('with AdminServers and exec : the baseline build', now!, before ?? NO_BASELINE, 1.1)
}

/** One key of all members; it asks them one after the other, reads 2 KiB of each and takes those that are down for well. */
function stockCheck(connect: string): Command | string {
  const script = process.env.ZKOPS_BENCH_CHECK_ZOOKEEPER
  const python = findProgram('python2.7')
  if (script === undefined) return 'ZKOPS_BENCH_CHECK_ZOOKEEPER is not set: check_zookeeper.py of ZooKeeper'
  if (python === undefined) return 'no python2.7'
  const limits = ['-w', '50', '-c', '200']
  return [python, script, '-o', 'nagios', '-s', connect, '-k', 'zk_outstanding_requests', ...limits]
}
