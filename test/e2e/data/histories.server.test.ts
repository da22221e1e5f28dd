/* Each kind of history that test/operations/data/histories.slow.test.ts generates, once on real servers. */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { BIN, run, zkops } from '../../helpers/cli/run.ts'
import { loseTransactions, session } from '../../helpers/commands/data-compare.ts'
import { DamagedDirectory } from '../../helpers/damage/damaged-directory.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

const TIMEOUT_MS = 600_000
const WAIT = { timeout: 60_000, interval: 200 }

const server = (ensemble: TestEnsemble, id: number) => ensemble.status.servers[id - 1]!
const address = (ensemble: TestEnsemble, ...ids: number[]) =>
  ids.map((id) => `127.0.0.1:${server(ensemble, id).clientPort}`).join()
const folders = ({ dataDir, logDir }: ReturnType<typeof server>) =>
  [dataDir, logDir].map((one) => join(one, 'version-2'))
const names = (root: string, count: number) =>
  [root, ...Array.from({ length: count - 1 }, (_, i) => `${root}/n${i}`)].sort()

function write(connect: string, root: string, count: number): Promise<void> {
  return session(connect, async (client) => {
    for (const path of names(root, count)) await client.create(path, Buffer.from('old'))
  })
}

function empty(member: ReturnType<typeof server>): void {
  for (const folder of folders(member)) {
    rmSync(folder, { recursive: true, force: true })
    mkdirSync(folder)
  }
}

function keep(member: ReturnType<typeof server>): (target: ReturnType<typeof server>) => void {
  const shelf = scratchDirectory()
  for (const [i, folder] of folders(member).entries()) cpSync(folder, join(shelf, `${i}`), { recursive: true })
  return (target) => {
    empty(target)
    for (const [i, folder] of folders(target).entries()) cpSync(join(shelf, `${i}`), folder, { recursive: true })
  }
}

async function compare(ensemble: TestEnsemble) {
  const { servers } = ensemble.status
  const places = [...servers.map(({ dataDir }) => dataDir), ...servers.flatMap(({ logDir }) => ['--log-dir', logDir])]
  const { exitCode, stdout } = await zkops(['data', 'compare', ...places, '--json'])
  const { data, truth, findings, directories } = JSON.parse(stdout)
  const idOf = (directory: string) => servers.find(({ dataDir }) => dataDir === directory)?.id ?? null
  const exclusive = (id: number) => findings.find(({ code, file }) => code === 'compare.exclusive' && idOf(file) === id)
  const isLevel = new Set(directories.map(({ lastZxid }) => lastZxid)).size === 1
  const codes = findings.map(({ code }) => code)
  return {
    exitCode,
    verdict: data.verdict,
    odd: data.odd.map(idOf),
    truth: idOf(truth),
    codes,
    exclusive,
    isLevel,
    stdout,
  }
}

/** Stops all members once they have logged the same transactions. */
async function stopLevel(ensemble: TestEnsemble): Promise<void> {
  await expect.poll(async () => (await compare(ensemble)).isLevel, WAIT).toBe(true)
  await ensemble.kill()
}

/** Runs printed commands in a shell, and returns the paths in the export and the salvaged logs. */
async function save(commands: string): Promise<{ file: string; paths: string[] }> {
  const cwd = scratchDirectory()
  const done = await run('sh', ['-ec', `zkops() { "${process.execPath}" "${BIN}" "$@" || [ $? = 1 ]; }; ${commands}`], {
    cwd,
  })
  expect(done.exitCode, done.stdout + done.stderr).toBe(0)
  const [file, logs] = ['.jsonl', '-logs'].map((end) => readdirSync(cwd).find((name) => name.endsWith(end)))
  const dump = logs === undefined ? '' : (await zkops(['log', 'dump', join(cwd, logs), '--format', 'jsonl'])).stdout
  const text = (file === undefined ? '' : readFileSync(join(cwd, file), 'utf8')) + dump
  return { file: join(cwd, file ?? ''), paths: [...text.matchAll(/"path":"([^"]*)"/g)].map(([, path]) => path!) }
}

async function planResync(ensemble: TestEnsemble, id: number, ...flags: string[]) {
  const { dataDir, logDir } = server(ensemble, id)
  const others = address(ensemble, ...[1, 2, 3].filter((other) => other !== id))
  const config = ['--config', join(dataDir, '../zoo.cfg'), '--log-dir', logDir]
  const { exitCode, stdout } = await zkops([
    'data',
    'repair',
    dataDir,
    ...config,
    '--remedy',
    'data.resync',
    '--connect',
    others,
    '--json',
    ...flags,
  ])
  const message = JSON.parse(stdout).findings?.find(({ code }) => code === 'data.resync')?.message
  return { exitCode, message, stdout }
}

/** The member has the only copy of `paths`, partly after a damaged record. */
async function expectRefusedResync(ensemble: TestEnsemble, id: number, paths: readonly string[]): Promise<void> {
  const member = server(ensemble, id)
  const log = new DamagedDirectory(member.logDir).log()
  const damaged = log.records().find(({ at, end }) => log.bytes.subarray(at, end).includes(paths[5]!))!
  log.flip(damaged.at + 50).flip(damaged.at + 51)
  const files = folders(member).map((folder) => readdirSync(folder))
  const { exitCode, message, stdout } = await planResync(ensemble, id, '--execute')
  expect([exitCode, message], stdout).toEqual([5, expect.stringContaining(`in ${paths.length - 1} znodes`)])
  expect(message).toContain('zkops data compare')
  expect(JSON.parse(stdout).plan.loses.znodes).toEqual(paths.toSpliced(5, 1).sort())
  expect(folders(member).map((folder) => readdirSync(folder))).toEqual(files)
  expect((await save(/To save them, run "(.*)"/.exec(message)![1]!)).paths).toEqual(
    expect.arrayContaining(paths.toSpliced(5, 1)),
  )
}

test.runIf(FULL).each(['3.9', '3.4'])(
  'a member of %s is wiped while another lags: the third keeps its writes',
  async (zookeeper) => {
    await using ensemble = await startEnsemble({ zookeeper })
    await write(ensemble.connect, '/app', 3)
    await expect.poll(async () => (await compare(ensemble)).exitCode, WAIT).toBe(0)
    await ensemble.kill(1)
    await ensemble.start(2, 3)
    await write(address(ensemble, 3), '/only', 20)
    await ensemble.kill()
    empty(server(ensemble, 2))
    const before = await compare(ensemble)
    expect([before.truth, before.exclusive(3)?.evidence.paths], before.stdout).toEqual([3, names('/only', 20)])
    expect(before.codes).not.toContain('compare.tail')

    await ensemble.start(1, 2)
    await write(address(ensemble, 1, 2), '/later', 1)
    const after = await compare(ensemble)
    expect([after.truth, after.exclusive(3)?.evidence.paths], after.stdout).toEqual([null, names('/only', 20)])
    expect(after.codes).not.toContain('compare.tail')
    const saved = await save(after.exclusive(3).remedy.split('save them: ')[1])
    await expectRefusedResync(ensemble, 3, names('/only', 20))

    const imported = await zkops(['znode', 'import', saved.file, '--connect', address(ensemble, 1), '--execute'])
    expect(imported.exitCode, imported.stdout + imported.stderr).toBe(0)
    expect((await session(address(ensemble, 1), (client) => client.children('/only'))).names).toHaveLength(19)
  },
  TIMEOUT_MS,
)

test.runIf(FULL)(
  'protects the znodes of a standalone server joined by two new members, and of a foreign tree',
  async () => {
    await using standalone = await startEnsemble({ zookeeper: '3.8', members: 0 })
    await write(standalone.connect, '/standalone', 40)
    await standalone.kill()
    await using ensemble = await startEnsemble({ zookeeper: '3.8' })
    await write(address(ensemble, 1), '/trial', 10)
    await ensemble.kill()
    const restoreTrial = keep(server(ensemble, 1))
    for (const member of ensemble.status.servers) empty(member)
    keep(server(standalone, 1))(server(ensemble, 1))
    await ensemble.start(2, 3)
    await write(address(ensemble, 2, 3), '/new', 30)
    const joined = await compare(ensemble)
    expect([joined.truth, joined.exclusive(1)?.evidence.paths], joined.stdout).toEqual([null, names('/standalone', 40)])
    expect(joined.codes).not.toContain('compare.tail')
    expect((await save(joined.exclusive(1).remedy.split('save them: ')[1])).paths).toEqual(
      expect.arrayContaining(names('/standalone', 40)),
    )
    await expectRefusedResync(ensemble, 1, names('/standalone', 40))

    restoreTrial(server(ensemble, 1))
    await ensemble.start(1)
    await write(address(ensemble, 2), '/last', 1)
    await stopLevel(ensemble)
    const foreign = await compare(ensemble)
    expect(foreign, foreign.stdout).toMatchObject({ exitCode: 1, verdict: 'different', odd: [1], truth: null })
    expect(foreign.exclusive(1).evidence.paths).toEqual(expect.arrayContaining(names('/trial', 10)))
  },
  TIMEOUT_MS,
)

async function purge(ensemble: TestEnsemble): Promise<void> {
  for (const { dataDir, logDir } of ensemble.status.servers) {
    const purged = await zkops(['data', 'purge', dataDir, '--log-dir', logDir, '--keep', '3', '--execute'])
    expect(purged.stdout + purged.stderr).toContain('snapshot.0')
  }
}

test.runIf(FULL)(
  'detects a lost transaction after a purge, and accepts healthy members that purged',
  async () => {
    await using ensemble = await startEnsemble({ zookeeper: '3.8', jvmFlags: ['-Dzookeeper.snapCount=100'] })
    await write(address(ensemble, 3), '/cfg', 1)
    await session(address(ensemble, 3), (client) => client.set('/cfg', Buffer.from('NEW')))
    await loseTransactions(ensemble, 3, 'setData /cfg')
    expect(`${await session(address(ensemble, 3), (client) => client.get('/cfg'))}`).toBe('old')
    await write(ensemble.connect, '/more', 600)
    await stopLevel(ensemble)
    await purge(ensemble)
    const lost = await compare(ensemble)
    expect(lost, lost.stdout).toMatchObject({ exitCode: 1, verdict: 'different', odd: [3] })
    expect([1, 2], lost.stdout).toContain(lost.truth)
    expect(lost.codes).toContain('compare.wrong-winner')

    // A healthy member may not be resynced while the other two differ.
    await ensemble.start(2, 3)
    const healthy = await planResync(ensemble, 1, '--execute')
    expect(healthy.exitCode, healthy.stdout).toBe(5)
    expect(healthy.stdout).toContain('zkops ensemble divergence --trees --connect 127.0.0.1:')
    expect(healthy.stdout).toContain('-Dzookeeper.db.autocreate=false')
    await ensemble.kill(3)
    await ensemble.start(1)
    const cure = await planResync(ensemble, 3, '--execute')
    expect(cure.exitCode, cure.stdout).toBe(0)
    await ensemble.start(3)
    await write(ensemble.connect, '/cured', 5)
    expect(`${await session(address(ensemble, 3), (client) => client.get('/cfg'))}`).toBe('NEW')
    await stopLevel(ensemble)
    const cured = await compare(ensemble)
    expect(cured, cured.stdout).toMatchObject({ exitCode: 0, verdict: 'same' })
  },
  TIMEOUT_MS,
)

test.runIf(FULL)(
  'distinguishes healthy lag from a stale copy and an altered transaction',
  async () => {
    await using ensemble = await startEnsemble({ zookeeper: '3.8' })
    await write(ensemble.connect, '/app', 10)
    await expect.poll(async () => (await compare(ensemble)).exitCode, WAIT).toBe(0)
    await ensemble.kill(1)
    const restoreCopy = keep(server(ensemble, 1))
    await ensemble.start(2, 3)
    await session(address(ensemble, 2, 3), async (client) => {
      for (const path of names('/app', 10).slice(3)) await client.delete(path)
      await client.set('/app', Buffer.from('value'))
    })
    const lagging = await compare(ensemble)
    expect([lagging.verdict, lagging.truth === null, lagging.exclusive(1)], lagging.stdout).toEqual([
      'same',
      false,
      undefined,
    ])

    await ensemble.start(1)
    await write(address(ensemble, 1), '/last', 1)
    await ensemble.kill(1)
    const restoreCurrent = keep(server(ensemble, 1))
    restoreCopy(server(ensemble, 1))
    await ensemble.start(2, 3)
    const stale = await planResync(ensemble, 1, '--dry-run')
    expect(stale.exitCode, stale.stdout).toBe(0)

    restoreCurrent(server(ensemble, 1))
    const log = new DamagedDirectory(server(ensemble, 1).logDir).log()
    const index = log.records().findIndex(({ at, end }) => log.bytes.subarray(at, end).includes('/last'))
    log.restamp(index, (payload) => Buffer.from(payload.toString('latin1').replace('old', 'odd'), 'latin1'))
    await ensemble.start(1)
    expect(`${await session(address(ensemble, 1), (client) => client.get('/last'))}`).toBe('odd')
    await stopLevel(ensemble)
    const altered = await compare(ensemble)
    expect(altered, altered.stdout).toMatchObject({ exitCode: 1, verdict: 'different', odd: [1] })
    expect([[2, 3].includes(altered.truth!), altered.exclusive(1)?.evidence.paths], altered.stdout).toEqual([
      true,
      ['/last'],
    ])
  },
  TIMEOUT_MS,
)
