import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { withSession } from '../src/net/client/session.ts'
import { down, up } from '../src/sandbox/ensemble.ts'
import { locate } from '../src/sandbox/locate.ts'
import { findSandbox } from '../src/sandbox/state.ts'
import { noProgress } from '../src/support/progress.ts'
import { numbers, value } from './generate-log.ts'
import { generateTree } from './generate-tree.ts'
import type { BenchOptions } from './main.ts'
import { type Command, ENV, type Run, runOnce } from './measure.ts'
import { atMost, faster, type Row, slower, told } from './rows.ts'
import { SERVER_JVM_FLAGS } from './server-flags.ts'

const ZNODES_PER_MB = 1000
const TXNS_PER_MB = 3200
const ROUNDS = Number(process.env.ZKOPS_BENCH_ROUNDS ?? 3)
const LOAD_MS_PER_MB = 60
const IN_FLIGHT = 500

/** `backup create` and `backup restore` against tar, on a data directory with one snapshot and its logs. */
export async function* backup(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const folder = join(tmpdir(), `zkops-bench-backup-${process.pid}`)
  const [data, repo, archive, extracted, output] = ['data', 'repo', 'data.tgz', 'extracted', 'out'].map((name) =>
    join(folder, name),
  ) as [string, string, string, string, string]
  const zkops = (...args: string[]): Command => [process.execPath, join(root, 'bin/run.js'), ...args]
  const fresh = (path: string, command: Command): Run => {
    rmSync(path, { recursive: true, force: true })
    if (path === extracted) mkdirSync(path)
    return runOnce(command, [0])
  }
  const size = (path: string): number =>
    Number.parseInt(spawnSync('du', ['-sb', path], { encoding: 'utf8' }).stdout, 10)
  try {
    await generateTree(data, megabytes * ZNODES_PER_MB, megabytes * TXNS_PER_MB)
    const [creates, tars, restores, peers]: [Run[], Run[], Run[], Run[]] = [[], [], [], []]
    for (let round = 0; round < ROUNDS; round++) {
      creates.push(fresh(repo, zkops('backup', 'create', data, '--repo', repo)))
      tars.push(fresh(archive, ['tar', 'czf', archive, '-C', data, '.']))
      restores.push(fresh(output, zkops('backup', 'restore', '--repo', repo, '--output', output, '--execute')))
      const untar = fresh(extracted, ['tar', 'xzf', archive, '-C', extracted])
      const build = fresh(output, zkops('snapshot', 'build', extracted, '--output', output, '--execute'))
      peers.push({ wallMs: untar.wallMs + build.wallMs, cpuMs: untar.cpuMs + build.cpuMs, peakMiB: build.peakMiB })
    }
    yield faster('create, against tar czf', creates, tars, 1)
    yield atMost('create: peak', Math.max(...creates.map(({ peakMiB }) => peakMiB)), 350, 'MiB')
    yield told('size of the repository, against tar czf', size(repo) / size(archive), 'x')
    yield slower('restore, against tar xzf and snapshot build', restores, peers, 1.5)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** The archiver next to a standalone server that a client saturates with writes. */
export async function* backupArchive(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const name = `bench-backup-${process.pid}`
  const repo = join(tmpdir(), name)
  const installation = await locate({ version: '3.9.5', progress: noProgress })
  const settings = {
    members: 1,
    observers: 0,
    standalone: true,
    properties: ['forceSync=no'],
    jvmFlags: SERVER_JVM_FLAGS,
  }
  const { connect, servers } = await up({ installation, name, ...settings, timeoutMs: 120_000, progress: noProgress })
  const args = [join(root, 'bin/run.js'), 'backup', 'archive', servers[0]!.config, '--repo', repo, '--format', 'jsonl']
  const archiver = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'], env: ENV })
  const closed = once(archiver, 'close')
  try {
    const waiting: { readonly zxid: bigint; readonly ms: number }[] = []
    let lagMs = 0
    const lines = createInterface({ input: archiver.stdout })
    lines.on('line', (line) => {
      const { kind, toZxid } = JSON.parse(line)
      while (kind === 'log' && waiting.length > 0 && waiting[0]!.zxid <= BigInt(toZxid)) {
        lagMs = Math.max(lagMs, performance.now() - waiting.shift()!.ms)
      }
    })
    await once(lines, 'line')
    const random = numbers(3)
    const values = Array.from({ length: 4096 }, () => Buffer.concat([value(random), value(random), value(random)]))
    const durationMs = Math.max(20_000, megabytes * LOAD_MS_PER_MB)
    let writes = 0
    await withSession({ connect, timeoutMs: 60_000 }, async (session) => {
      const end = performance.now() + durationMs
      const write = async (_: unknown, id: number): Promise<void> => {
        const path = await session.create(`/writer-${id}`, null)
        while (performance.now() < end) {
          const { mzxid } = await session.set(path, values[writes++ % values.length]!)
          if (id === 0) waiting.push({ zxid: mzxid, ms: performance.now() })
        }
      }
      await Promise.all(Array.from({ length: IN_FLIGHT }, write))
    })
    while (waiting.length > 0 && archiver.exitCode === null) await sleep(100)
    const peakKiB = Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${archiver.pid}/status`, 'latin1'))![1])
    yield told('writes of the saturated server', (writes / durationMs) * 1000, 'per s')
    yield atMost('archive: longest time from a write to its manifest', lagMs / 1000, 10, 's')
    yield atMost('archive: peak', peakKiB / 1024, 120, 'MiB')
  } finally {
    archiver.kill()
    await closed
    await down(await findSandbox(name), { keepData: false })
    rmSync(repo, { recursive: true, force: true })
  }
}
