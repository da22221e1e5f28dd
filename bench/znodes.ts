import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withSession } from '../src/net/client/session.ts'
import { locate } from '../src/sandbox/locate.ts'
import { findJava } from '../src/sandbox/programs.ts'
import { noProgress } from '../src/support/progress.ts'
import { startEnsemble } from '../test/helpers/servers/ensemble.ts'
import { quietJars } from './log-peers.ts'
import type { BenchOptions } from './main.ts'
import { type Command, type Run, runOnce, SLOW_ROUNDS } from './measure.ts'
import { faster, headline, peakAtMost, type Row, slower } from './rows.ts'
import { SERVER_JVM_FLAGS } from './server-flags.ts'

const VALUE = 'v'.repeat(100)
const PARENTS = 100

/**
 * Bulk changes on a standalone server, beside zkCli. The default size is 200,000 znodes and 1,000,000 children, and
 * --size scales both. ZKOPS_BENCH_ZNODES selects some of the parts delete, import, copy, list and wide.
 */
export async function* znodes(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const parts = (process.env.ZKOPS_BENCH_ZNODES ?? 'delete,import,copy,list,wide').split(',')
  const folder = mkdtempSync(join(tmpdir(), 'zkops-bench-'))
  const { classPath } = await locate({ version: '3.9.7', progress: noProgress })
  await using ensemble = await startEnsemble({ zookeeper: '3.9.7', members: 0, jvmFlags: SERVER_JVM_FLAGS })
  const { connect } = ensemble
  const zkCli: Command = [
    findJava(),
    '-cp',
    classPath.flatMap(quietJars).join(':'),
    'org.apache.zookeeper.ZooKeeperMain',
    '-server',
    connect,
  ]
  const zkops = (...args: string[]): Run =>
    runOnce(
      [
        'env',
        `XDG_STATE_HOME=${folder}`,
        process.execPath,
        join(root, 'bin/run.js'),
        'znode',
        ...args,
        '--connect',
        connect,
        '--timeout',
        '60s',
      ],
      [0],
    )
  const remove = (path: string) => zkops('rm', path, '--recursive', '--execute', '--confirm', path)
  const count = megabytes * 200
  const parents = Array.from({ length: PARENTS }, (_, index) => `/bench/p${index}`)
  const leaves = Array.from({ length: count - PARENTS - 1 }, (_, index) => `${parents[index % PARENTS]}/n${index}`)
  const paths = ['/bench', ...parents, ...leaves]
  const subject = `${count.toLocaleString('en')} znodes`
  try {
    if (parts.includes('delete')) {
      await fill(connect, paths)
      const ours = remove('/bench')
      await fill(connect, paths)
      const theirs = runOnce([...zkCli, 'deleteall', '/bench'], [0])
      const row = faster(`rm of ${subject}, with undo file : zkCli deleteall`, [ours], [theirs], 1)
      yield headline(row, `\`znode rm\` with an undo file, ${subject}`, '`zkCli deleteall`')
    }
    if (parts.includes('import')) {
      const [script, file] = [join(folder, 'creates'), join(folder, 'export.jsonl')]
      writeFileSync(script, `${paths.map((path) => `create ${path} ${VALUE}\n`).join('')}quit\n`)
      const theirs = runOnce(['sh', '-c', `exec "$@" < ${script} > /dev/null 2>&1`, 'sh', ...zkCli], [0])
      zkops('export', '/bench', '--output', file)
      const exported = Number(spawnSync('grep', ['-c', '^{"path"', file], { encoding: 'utf8' }).stdout)
      if (exported !== count) throw new Error(`zkCli created ${exported} of ${count} znodes`)
      remove('/bench')
      const ours = zkops('import', file, '--execute')
      const row = faster(`import of ${subject} : creates through zkCli`, [ours], [theirs], 10)
      yield headline(row, `\`znode import\`, ${subject}`, 'the same creates, piped into zkCli')
      remove('/bench')
    }
    if (parts.includes('copy')) {
      await fill(connect, paths)
      const file = join(folder, 'copy.jsonl')
      const rounds = Array.from({ length: SLOW_ROUNDS }, (_, round) => {
        const exported = zkops('export', '/bench', '--output', `${file}${round}`)
        const imported = zkops('import', `${file}${round}`, '--to', '/other', '--execute')
        const both = { ...imported, wallMs: exported.wallMs + imported.wallMs, cpuMs: exported.cpuMs + imported.cpuMs }
        remove('/other')
        const copy = zkops('cp', '/bench', '/other', '--execute')
        remove('/other')
        return { both, copy }
      })
      const copies = rounds.map(({ copy }) => copy)
      yield slower(
        `cp of ${subject} : export and import`,
        copies,
        rounds.map(({ both }) => both),
        1,
      )
      yield peakAtMost('the same, peak', copies, 200)
      remove('/bench')
    }
    const width = megabytes * 1000
    const peak = (job: string, run: Run) => peakAtMost(`${job}, peak`, [run], 400)
    const children = `${width.toLocaleString('en')} children`
    if (parts.includes('list') || parts.includes('wide')) {
      const names = Array.from({ length: width }, (_, index) => `/wide/item-${String(index).padStart(10, '0')}`)
      await fill(connect, ['/wide', ...names])
    }
    if (parts.includes('list')) {
      const rounds = Array.from({ length: SLOW_ROUNDS }, () => ({
        usage: zkops('du', '--json', '/wide'),
        listing: zkops('ls', '--long', '/wide'),
      }))
      const [usages, listings] = [rounds.map(({ usage }) => usage), rounds.map(({ listing }) => listing)]
      const jobOf = (command: string): string => `\`znode ${command}\`, one parent with ${children}`
      yield headline(peakAtMost(`du --json of ${children}, peak`, usages, 400), jobOf('du --json'), '')
      const row = slower(`ls --long of ${children} : du --json`, listings, usages, 1.3)
      yield headline(row, jobOf('ls --long'), '`znode du --json`')
      yield peakAtMost('the same, peak', listings, 219)
    }
    if (parts.includes('wide')) {
      const file = join(folder, 'wide.jsonl')
      yield peak(`export of ${children}`, zkops('export', '/wide', '--output', file))
      yield peak('their rm', remove('/wide'))
      yield peak('its undo', zkops('undo', '--execute'))
      yield peak('their import', zkops('import', file, '--to', '/copy', '--execute'))
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

export function fill(connect: string, paths: readonly string[]): Promise<void> {
  const data = Buffer.from(VALUE)
  return withSession({ connect, timeoutMs: 60_000, routes: null }, async (session) => {
    for (let at = 0; at < paths.length; at += 2000) {
      await session.multi(paths.slice(at, at + 2000).map((path) => ({ type: 'create', path, data })))
    }
  })
}
