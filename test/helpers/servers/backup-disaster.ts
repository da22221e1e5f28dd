/* A client writes through leader changes while archivers are killed. Then every disk is lost, and the backups remain. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { type Session, withSession } from '../../../src/net/client/session.ts'
import { maxOf } from '../../../src/support/bigint.ts'
import { zkops } from '../cli/run.ts'
import { hex, startArchiver } from '../commands/backup.ts'
import { seeded } from '../fixtures/fixtures.ts'
import { startEnsemble } from './ensemble.ts'
import { reservePorts } from './ports.ts'
import { startServer } from './server.ts'

const ROOT = '/app'
const WAIT = { timeout: 120_000, interval: 200 }

/** What the client read after one of its writes. */
export interface View {
  readonly zxid: bigint
  readonly znodes: Readonly<Record<string, unknown>>
}

export interface Disaster {
  readonly zookeeper: string
  /** The flags that select the repository. */
  readonly repository: readonly string[]
  readonly env?: NodeJS.ProcessEnv
  readonly leaderChanges: number
  readonly seed: number
}

export async function readView(session: Session): Promise<View> {
  await session.sync(ROOT)
  const paths = [ROOT, ...(await session.children(ROOT)).names.map((name) => `${ROOT}/${name}`)]
  const read = await Promise.all(paths.map((path) => session.read(path)))
  return {
    zxid: read.flatMap(({ stat }) => [stat.mzxid, stat.pzxid]).reduce(maxOf),
    znodes: Object.fromEntries(read.map(({ data, stat }, i) => [paths[i], { data: data?.toString(), stat }])),
  }
}

/** Returns the views in the order of their zxids. The ensemble and its files are gone afterwards. */
export async function loseEnsemble({
  zookeeper,
  repository,
  env = {},
  leaderChanges,
  seed,
}: Disaster): Promise<View[]> {
  const [random, chaos] = [seeded(seed), seeded(seed + 1)]
  await using ensemble = await startEnsemble({ zookeeper, properties: { snapCount: '100', preAllocSize: '64' } })
  const { servers } = ensemble.status
  const archive = (i: number) => startArchiver([servers[i]!.config, ...repository, '--interval', '500ms'], env)
  const archivers = servers.map((_, i) => archive(i))
  const views: View[] = []
  let isWriting = true
  const write = async (session: Session): Promise<void> => {
    if ((await session.exists(ROOT)) === null) await session.create(ROOT, null)
    while (isWriting) {
      const view = await readView(session)
      // A write of the previous session may be applied while the tree is read.
      if (view.zxid === (await readView(session)).zxid && view.zxid !== views.at(-1)?.zxid) views.push(view)
      const children = Object.keys(view.znodes).slice(1)
      const [choice, data] = [random(), Buffer.from(`value ${views.length}`)]
      const path = children[Math.floor(random() * children.length)]!
      if (children.length < 3 || (choice < 0.3 && children.length < 8))
        await session.create(`${ROOT}/n-`, data, 'sequential')
      else if (choice < 0.6) await session.delete(path)
      else await session.set(path, data)
      await sleep(20)
    }
    views.push(await readView(session))
  }
  const writing = (async () => {
    for (let isDone = false; !isDone;) {
      isDone = await withSession({ connect: ensemble.connect, timeoutMs: 5000 }, write).then(
        () => true,
        () => sleep(100, !isWriting && ++failuresAtEnd > 20),
      )
    }
  })()
  let failuresAtEnd = 0
  const progress = async (): Promise<void> => {
    const wanted = views.length + 20 + Math.floor(chaos() * 40)
    await expect.poll(() => views.length, WAIT).toBeGreaterThan(wanted)
    const i = Math.floor(chaos() * archivers.length)
    expect(await archivers[i]!.stop('SIGKILL'), archivers[i]!.output()).toBeNull()
    archivers[i] = archive(i)
  }
  try {
    for (let change = 0; change < leaderChanges; change++) {
      await progress()
      const leader = (await ensemble.observe()).servers.find(({ state }) => state === 'leading')?.id ?? 1
      await ensemble.kill(leader)
      await progress()
      await ensemble.start(leader)
    }
    await progress()
  } finally {
    isWriting = false
    await writing
  }
  const isArchived = async (): Promise<boolean> => {
    const { timelines = [] } = JSON.parse((await zkops(['backup', 'ls', '--json', ...repository], { env })).stdout)
    const [range] = timelines[0]?.ranges ?? []
    return range !== undefined && BigInt(range.fromZxid) <= views[0]!.zxid && BigInt(range.toZxid) >= views.at(-1)!.zxid
  }
  await expect.poll(isArchived, { ...WAIT, interval: 1000 }).toBe(true)
  for (const archiver of archivers) expect(await archiver.stop('SIGKILL'), archiver.output()).toBeNull()
  return views
}

/** Restores a three-member ensemble into `directory`, starts it, and passes each member to `work`. */
export async function withRestoredEnsemble(
  { zookeeper, repository, env = {} }: Disaster,
  at: bigint | 'latest',
  directory: string,
  work: (connect: string, dataDir: string) => Promise<void>,
): Promise<void> {
  const ports = await reservePorts(9)
  const output = join(directory, 'members')
  mkdirSync(directory)
  writeFileSync(
    join(directory, 'zoo.cfg'),
    'tickTime=2000\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false\nclientPort=2181\n',
  )
  const members = [0, 1, 2].map((i) => `${i + 1}=127.0.0.1:${ports[i]}:${ports[i + 3]};127.0.0.1:${ports[i + 6]}`)
  const paths = ['--from', join(directory, 'zoo.cfg'), '--data-dir', output, '--conf-dir', output, '--output', output]
  const point = ['--at', at === 'latest' ? at : hex(at), '--zookeeper', zookeeper]
  const restore = await zkops(
    ['backup', 'restore', ...repository, ...point, ...paths, '--execute', '--server', ...members],
    { env },
  )
  expect(restore.exitCode, restore.stdout + restore.stderr).toBe(0)
  const start = (id: number) =>
    startServer({ version: zookeeper, config: join(output, `${id}/zoo.cfg`), clientPort: ports[id + 5]! })
  await using first = await start(1)
  await using second = await start(2)
  await using third = await start(3)
  for (const server of [first, second, third]) await server.reach(120_000, 'leader', 'follower')
  for (const id of [1, 2, 3]) await work(`127.0.0.1:${ports[id + 5]}`, join(output, String(id)))
}
