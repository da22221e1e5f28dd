import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type MultiOp, withSession } from '../src/net/client/session.ts'
import { locate } from '../src/sandbox/locate.ts'
import { findJava } from '../src/sandbox/programs.ts'
import { noProgress } from '../src/support/progress.ts'
import { startEnsemble } from '../test/helpers/servers/ensemble.ts'
import { quietJars } from './log-peers.ts'
import type { BenchOptions } from './main.ts'
import { type Command, ENV, type Run, runOnce } from './measure.ts'
import { faster, headline, peakAtMost, type Row } from './rows.ts'
import { SERVER_JVM_FLAGS } from './server-flags.ts'

const CHILDREN = 1000
const VALUE = Buffer.alloc(100, 'x')

/** Walks of a live tree, against zkCli and ZooKeeper's asynchronous client. Below `--size 1000`, only the small tree. */
export async function* walk(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  await using server = await startEnsemble({ members: 0, jvmFlags: SERVER_JVM_FLAGS })
  const { connect } = server
  const folder = mkdtempSync(join(tmpdir(), 'zkops-bench-'))
  try {
    const jars = (await locate({ version: '3.9', progress: noProgress })).classPath.flatMap(quietJars).join(':')
    execFileSync('javac', ['-cp', jars, '-d', folder, join(root, 'bench/java/AsyncWalk.java')])
    const java = (...args: string[]): Command => [findJava(), '-cp', `${folder}:${jars}`, ...args]
    for (const count of megabytes < 1000 ? [100_000] : [100_000, 1_000_000]) {
      const path = `/walk${count}`
      await fill(connect, path, count)
      const zkops = (...args: string[]): Command => [
        process.execPath,
        join(root, 'bin/run.js'),
        'znode',
        ...args,
        path,
        '--connect',
        connect,
      ]
      const commands = [
        zkops('du'),
        zkops('find'),
        java('org.apache.zookeeper.ZooKeeperMain', '-server', connect, 'ls', '-R', path),
        java('AsyncWalk', connect, path),
      ]
      const { nodes, dataBytes } = JSON.parse(output(zkops('du', '--json'))) as { nodes: number; dataBytes: number }
      assert.equal(nodes, count + 1)
      assert.equal(output(zkops('find')).split('\n').length - 1, nodes)
      assert.equal(output(commands[3]!), `${nodes} ${dataBytes}\n`)
      // The checks above were the warm-up. zkCli takes so long on the large tree that it runs only once.
      const rounds = Array.from({ length: count > 100_000 ? 1 : 3 }, () => commands.map((one) => runOnce(one, [0])))
      const [du, find, cli, client] = commands.map((_, i) => rounds.map((round) => round[i]!))
      for (const [name, runs] of [
        ['du', du!],
        ['find', find!],
      ] as const) {
        yield* rows(`znode ${name}`, count, runs, cli!, client!)
      }
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

function* rows(
  command: string,
  count: number,
  ours: readonly Run[],
  cli: readonly Run[],
  client: readonly Run[],
): Generator<Row> {
  yield faster(`${command}, ${count.toLocaleString('en')} znodes : zkCli ls -R`, ours, cli, 10)
  const row = faster('the same : asynchronous Java client', ours, client, 3)
  yield count === 1_000_000 ? headline(row, `\`${command}\`, 1 M znodes`, "ZooKeeper's asynchronous Java client") : row
  yield peakAtMost('the same, peak', ours, 200)
}

function output([program, ...args]: Command): string {
  return execFileSync(program, args, {
    encoding: 'utf8',
    env: ENV,
    maxBuffer: 1 << 30,
    stdio: ['ignore', 'pipe', 'ignore'],
  })
}

/** Creates `count` znodes below `path`, in folders of CHILDREN including the folder itself. */
export function fill(connect: string, path: string, count: number): Promise<void> {
  return withSession({ connect, timeoutMs: 60_000, routes: null, sessionTimeoutMs: 40_000 }, async (session) => {
    await session.create(path, VALUE)
    for (let i = 0; i < count / CHILDREN; i++) {
      const folder = `${path}/folder-${i}`
      const paths = Array.from({ length: CHILDREN }, (_, j) => (j === 0 ? folder : `${folder}/znode-${j}`))
      await session.multi(paths.map((one): MultiOp => ({ type: 'create', path: one, data: VALUE })))
    }
  })
}
