/* The costly options of the offline readers, each against the plain command on the same input. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateLock } from './generate-lock.ts'
import { dataDirectory } from './inputs.ts'
import type { BenchOptions } from './main.ts'
import { type Command, runInTurn, SLOW_ROUNDS } from './measure.ts'
import { peakAtMost, type Row, slower } from './rows.ts'

type Zkops = (...args: string[]) => Command
/** A command, and how many times as long as its yardstick it may take. */
type Job = readonly [name: string, command: Command, most: number]

const MOST_MIB = 400
const HANDOVERS = 10_000
/** A glob with a rare literal part, and one whose longest literal part is in nearly every path. */
const GLOBS = ['/brokers/*/topic-277/**', '/brokers/topics/*/partitions/?/e-77??']

export async function* readers(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const folder = mkdtempSync(join(tmpdir(), 'zkops-bench-'))
  const zkops: Zkops = (...args) => [process.execPath, join(root, 'bin/run.js'), ...args]
  try {
    const directory = await dataDirectory(folder, megabytes)
    const store = join(directory, 'version-2')
    const snapshot = join(store, readdirSync(store).find((name) => name.startsWith('snapshot.'))!)
    yield* dumpRows(zkops, directory, snapshot)
    yield* lockRows(zkops, folder)
    yield* logHistoryRows(zkops, directory)
    yield* treeHistoryRows(zkops, directory, join(folder, 'output'))
    for (const [name, input] of Object.entries({ snapshot, directory })) {
      const [runs] = runInTurn([zkops('snapshot', 'du', input, '--depth', '9', '--json')], 1, { warmUp: false })
      yield peakAtMost(`snapshot du --depth 9 --json of a ${name}: peak`, runs!, MOST_MIB)
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

function compare(yardstick: string, plain: Command, jobs: readonly Job[], after = () => {}) {
  const commands = [plain, ...jobs.map(([, command]) => command)]
  const [plainRuns, ...jobRuns] = runInTurn(commands, SLOW_ROUNDS, { warmUp: false, after })
  return jobs.map(([name, , most], i) => ({
    runs: jobRuns[i]!,
    row: slower(`${name} : ${yardstick}`, jobRuns[i]!, plainRuns!, most),
  }))
}

function* dumpRows(zkops: Zkops, directory: string, snapshot: string): Generator<Row> {
  const filters = GLOBS.map((glob): Job => [`--path ${glob}`, zkops('log', 'dump', directory, '--path', glob), 1])
  for (const [topic, input] of Object.entries({ log: directory, snapshot })) {
    const plain = zkops(topic, 'dump', input)
    const jobs: Job[] = [
      ['colours', ['env', '-u', 'NO_COLOR', 'FORCE_COLOR=1', ...plain], 3],
      ['--decode', [...plain, '--decode'], 5],
      ...(topic === 'log' ? filters : []),
    ]
    for (const { row } of compare(`${topic} dump`, plain, jobs)) yield row
  }
}

function* lockRows(zkops: Zkops, folder: string): Generator<Row> {
  const history = (waiters: number): Command => {
    const directory = join(folder, `lock-${waiters}`)
    generateLock(directory, waiters, HANDOVERS)
    return zkops('inspect', 'locks', directory, '--history')
  }
  const jobs: Job[] = [['inspect locks --history, 1,000 waiters', history(1000), 1.5]]
  for (const { row } of compare('5', history(5), jobs)) yield row
}

function* logHistoryRows(zkops: Zkops, directory: string): Generator<Row> {
  const jobs = ['--format=text', '--format=jsonl', '--format=csv', '--json'].map(
    (format): Job => [`log history -r / ${format}`, zkops('log', 'history', '-r', '/', directory, format), 8],
  )
  for (const { row, runs } of compare('log dump', zkops('log', 'dump', directory), jobs)) {
    yield row
    yield peakAtMost('the same, peak', runs, MOST_MIB)
  }
}

function* treeHistoryRows(zkops: Zkops, directory: string, output: string): Generator<Row> {
  const build = zkops('snapshot', 'build', directory, '--output', output, '--execute')
  const jobs: Job[] = [
    ['data doctor --check-history', zkops('data', 'doctor', directory, '--check-history'), 4],
    ['inspect --history', zkops('inspect', directory, '--history', '--json'), 4],
  ]
  const removeOutput = () => rmSync(output, { recursive: true, force: true })
  for (const { row } of compare('snapshot build', build, jobs, removeOutput)) yield row
}
