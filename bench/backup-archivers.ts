/* The size of a repository that three archivers share. ZKOPS_BENCH_BASELINE names the package directory of the peer. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { withSession } from '../src/net/client/session.ts'
import { startEnsemble } from '../test/helpers/servers/ensemble.ts'
import { numbers, value } from './generate-log.ts'
import { ENV, runOnce } from './measure.ts'
import { atMost, type Row, slower, told } from './rows.ts'

const JOB = 'repository of three archivers, over the baseline'
const SECONDS = 120
const WRITES_PER_SECOND = 100
const ZNODES = 1000

/** Both builds archive the same three members at the same time, through snapshots and one election. */
export async function backupArchivers(root: string): Promise<Row[]> {
  const baseline = process.env.ZKOPS_BENCH_BASELINE
  if (baseline === undefined) return [slower(JOB, 'ZKOPS_BENCH_BASELINE is not set: an earlier build of zkops', [])]
  await using ensemble = await startEnsemble({ members: 3, properties: { snapCount: 5000 } })
  const { servers } = ensemble.status
  const folder = mkdtempSync(join(tmpdir(), 'zkops-bench-'))
  const repositories = [join(folder, 'ours'), join(folder, 'baseline')]
  await write(ensemble.connect, 1)
  const archivers = [root, baseline].flatMap((build, i) => {
    const backup = (command: string, config: string): string[] => {
      return [join(build, 'bin/run.js'), 'backup', command, config, '--repo', repositories[i]!]
    }
    runOnce([process.execPath, ...backup('create', servers[0]!.config)], [0])
    return servers.map(({ config }) => {
      const child = spawn(process.execPath, backup('archive', config), { stdio: 'ignore', env: ENV })
      return { child, closed: once(child, 'close') }
    })
  })
  const stop = (): Promise<unknown[][]> => {
    for (const { child } of archivers) child.kill()
    return Promise.all(archivers.map(({ closed }) => closed))
  }
  try {
    await write(ensemble.connect, SECONDS / 2)
    const leader = servers.find(({ state }) => state === 'leading')!.id
    await ensemble.stop(leader)
    await ensemble.start(leader)
    await write(ensemble.connect, SECONDS / 2)
    if ((await stop()).some(([exitCode]) => exitCode !== 0)) throw new Error('an archiver failed')
    const [ours, theirs] = repositories.map(bytesIn) as [number, number]
    return [told('repository of three archivers', ours / 1e6, 'MB'), atMost(JOB, ours / theirs, 1.1, 'x')]
  } finally {
    await stop()
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Counts the files alone, as an object store does. */
function bytesIn(directory: string): number {
  const { stdout } = spawnSync('find', [directory, '-type', 'f', '-printf', '%s\n'], { encoding: 'utf8' })
  return stdout.split('\n').reduce((sum, size) => sum + Number(size), 0)
}

function write(connect: string, seconds: number): Promise<void> {
  const random = numbers(seconds)
  return withSession({ connect, timeoutMs: 60_000, routes: null }, async (session) => {
    const put = async (path: string): Promise<unknown> =>
      (await session.exists(path)) === null ? session.create(path, value(random)) : session.set(path, value(random))
    for (let second = 0; second < seconds; second++) {
      const paths = Array.from(
        { length: WRITES_PER_SECOND },
        (_, i) => `/n${(second * WRITES_PER_SECOND + i) % ZNODES}`,
      )
      await Promise.all([sleep(1000), ...paths.map(put)])
    }
  })
}
