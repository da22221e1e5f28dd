import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { withSession } from '../src/net/client/session.ts'
import { down, up } from '../src/sandbox/ensemble.ts'
import { locate } from '../src/sandbox/locate.ts'
import { findProgram } from '../src/sandbox/programs.ts'
import { findSandbox } from '../src/sandbox/state.ts'
import { noProgress } from '../src/support/progress.ts'
import { installProgram } from '../test/helpers/programs/conda.ts'
import { numbers, value } from './generate-log.ts'
import { generateSmallLogs } from './generate-small-logs.ts'
import { dataDirectory } from './inputs.ts'
import type { BenchOptions } from './main.ts'
import { type Command, ENV, type Run, ratio, runInTurn, runOnce, SLOW_ROUNDS } from './measure.ts'
import { atMost, headline, peakAtMost, type Row, slower, told } from './rows.ts'
import { SERVER_JVM_FLAGS } from './server-flags.ts'

const LOAD_MS_PER_MB = 60
const SMALL_LOGS = 3000
const IN_FLIGHT = 500
/** The default of `backup archive`. */
const INTERVAL_MS = 5000

/** conda-forge's newest restic at the time of the first run, or why it is not available. */
async function installRestic(): Promise<{ readonly program: string; readonly version: string } | string> {
  if (findProgram('micromamba') === undefined) return 'restic is not available: micromamba is not installed'
  try {
    const program = await installProgram('restic', 'restic')
    return { program, version: JSON.parse(execFileSync(program, ['version', '--json'], { encoding: 'utf8' })).version }
  } catch (error) {
    return `restic is not available: ${(error as Error).message}`
  }
}

/** `backup create` and `backup restore` against restic, on a data directory with one snapshot and its logs. */
export async function* backup(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const peer = await installRestic()
  const folder = mkdtempSync(join(tmpdir(), 'zkops-bench-'))
  const [repo, peerRepo, extracted, output] = ['repo', 'restic', 'extracted', 'out'].map((name) =>
    join(folder, name),
  ) as [string, string, string, string]
  const zkops = (...args: string[]): Command => [process.execPath, join(root, 'bin/run.js'), ...args]
  const restic = (program: string, ...args: string[]): Command => [
    'env',
    'RESTIC_PASSWORD=bench',
    `RESTIC_CACHE_DIR=${join(folder, 'restic-cache')}`,
    `RESTIC_REPOSITORY=${peerRepo}`,
    program,
    ...args,
  ]
  const fresh = (path: string, command: Command): Run => {
    rmSync(path, { recursive: true, force: true })
    spawnSync('sync')
    return runOnce(command, [0])
  }
  const size = (path: string): number =>
    Number.parseInt(spawnSync('du', ['-sb', path], { encoding: 'utf8' }).stdout, 10)
  const missing = typeof peer === 'string' ? peer : undefined
  try {
    if (typeof peer !== 'string') yield { job: 'restic from conda-forge', value: peer.version, target: '', ok: null }
    const data = await dataDirectory(folder, megabytes)
    runOnce(['sh', '-c', 'cat "$0"/version-2/*', data], [0])
    const [creates, backups, earlier]: [Run[], Run[], Run[]] = [[], [], []]
    const baseline = process.env.ZKOPS_BENCH_BASELINE
    for (let round = 0; round < SLOW_ROUNDS; round++) {
      if (baseline !== undefined) {
        earlier.push(
          fresh(repo, [process.execPath, join(baseline, 'bin/run.js'), 'backup', 'create', data, '--repo', repo]),
        )
      }
      creates.push(fresh(repo, zkops('backup', 'create', data, '--repo', repo)))
      if (typeof peer === 'string') continue
      fresh(peerRepo, restic(peer.program, 'init'))
      backups.push(runOnce(restic(peer.program, 'backup', data), [0]))
    }
    yield headline(
      slower('create : restic backup', creates, missing ?? backups, 0.6),
      '`backup create`, 1 M znodes and 1 GB of logs',
      '`restic backup`',
    )
    if (baseline !== undefined) yield slower('create : the baseline', creates, earlier)
    yield peakAtMost('create: peak', creates, 350)
    yield told('size of the repository', size(repo) / 1e6, 'MB')
    if (missing === undefined) yield atMost('the same : restic', size(repo) / size(peerRepo), 1, 'x')

    const restores: Run[] = []
    const peers: Run[] = []
    const earlierRestores: Run[] = []
    const restoring = ['backup', 'restore', '--repo', repo, '--output', output, '--execute']
    for (let round = 0; round < SLOW_ROUNDS; round++) {
      restores.push(fresh(output, zkops(...restoring)))
      if (baseline !== undefined) {
        earlierRestores.push(fresh(output, [process.execPath, join(baseline, 'bin/run.js'), ...restoring]))
      }
      if (typeof peer === 'string') continue
      const fetch = fresh(extracted, restic(peer.program, 'restore', 'latest', '--target', extracted))
      const build = fresh(output, zkops('snapshot', 'build', join(extracted, data), '--output', output, '--execute'))
      peers.push({ wallMs: fetch.wallMs + build.wallMs, cpuMs: fetch.cpuMs + build.cpuMs, peakMiB: build.peakMiB })
    }
    yield headline(
      slower('restore : restic restore and snapshot build', restores, missing ?? peers, 0.8),
      '`backup restore` of that backup',
      '`restic restore`, then `snapshot build`',
    )
    yield peakAtMost('restore: peak', restores, 310)
    if (baseline === undefined) return
    yield slower('restore : the baseline', restores, earlierRestores)
    yield told('peak of the baseline', Math.max(...earlierRestores.map(({ peakMiB }) => peakMiB)), 'MiB')
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** The cost of each log in a backup. The input does not depend on `--size`. */
export async function* backupSmallLogs(root: string): AsyncGenerator<Row> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'zkops-bench-'))
  const [data, repo] = [join(folder.path, 'data'), join(folder.path, 'repo')]
  await generateSmallLogs(data, SMALL_LOGS)
  const zkops: Command = [process.execPath, join(root, 'bin/run.js')]
  const commands: Command[] = [
    [...zkops, 'backup', 'create', data, '--repo', repo],
    [...zkops, 'log', 'verify', data],
  ]
  const [creates, verifies] = runInTurn(commands, 5, { after: () => rmSync(repo, { recursive: true, force: true }) })
  yield atMost('create, 3,000 small logs : log verify, CPU time', ratio(creates!, verifies!, 'cpuMs'), 3, 'x')
}

/** The archiver next to a standalone server that a client saturates with writes. */
export async function* backupArchive(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const name = `bench-backup-${process.pid}`
  const repo = join(tmpdir(), name)
  const installation = await locate({ version: '3.9.7', progress: noProgress })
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
    await withSession({ connect, timeoutMs: 60_000, routes: null }, async (session) => {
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
    yield atMost('archive: longest time from a write to its manifest', lagMs / INTERVAL_MS, 2, 'intervals')
    yield atMost('archive: peak', peakKiB / 1024, 120, 'MiB')
  } finally {
    archiver.kill()
    await closed
    await down(await findSandbox(name), { keepData: false })
    rmSync(repo, { recursive: true, force: true })
  }
}
