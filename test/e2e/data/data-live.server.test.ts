/* Running servers: nothing is changed under them. */
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { zkops } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { runJava } from '../../helpers/oracles/zookeeper.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

/** Every test leaves all of its members serving. */
let shared: TestEnsemble
beforeAll(async () => {
  shared = await startEnsemble({ zookeeper: '3.9' })
})
afterAll(() => shared?.down())

test('running members have consistent epochs and logs, and cannot be repaired', async () => {
  const ensemble = shared
  const { servers } = ensemble.status
  const directories = servers.map(({ dataDir }) => dataDir)
  const logs = servers.flatMap(({ logDir }) => ['--log-dir', logDir])
  const check = await zkops(['epoch', 'check', ...directories, ...logs])
  expect(check, check.stderr).toMatchObject({ exitCode: 0 })

  const file = join(directories[0]!, 'version-2/currentEpoch')
  const epoch = readFileSync(file, 'utf8')
  writeFileSync(file, '')
  const own = [directories[0]!, '--log-dir', servers[0]!.logDir]
  const repair = await zkops(['epoch', 'repair', ...own, '--execute', '--json'])
  expect(repair.exitCode, repair.stdout).toBe(5)
  expect(JSON.parse(repair.stdout).refused.code).toBe('refused.running-server')
  const doctored = [directories[0]!, '--log-dir', servers[0]!.logDir, '--role', 'quorum']
  const again = await zkops(['data', 'repair', ...doctored, '--execute', '--json'])
  expect([again.exitCode, JSON.parse(again.stdout).refused?.code]).toEqual([5, 'refused.running-server'])
  expect(readFileSync(file, 'utf8')).toBe('')
  writeFileSync(file, epoch)
  expect((await ensemble.observe()).servers.map(({ state }) => state).sort()).toEqual([
    'following',
    'following',
    'leading',
  ])
})

/** Kills a follower and flips a byte in its newest log; the words that name its directories. */
async function damagedFollower(ensemble: TestEnsemble) {
  const follower = (await ensemble.observe()).servers.find(({ state }) => state === 'following')!
  await ensemble.kill(follower.id)
  const logs = join(follower.logDir, 'version-2')
  const newest = readdirSync(logs)
    .filter((name) => name.startsWith('log.'))
    .sort()
    .at(-1)!
  const bytes = readFileSync(join(logs, newest))
  // one alone could be put right
  bytes[200]! ^= 1
  bytes[201]! ^= 1
  writeFileSync(join(logs, newest), bytes)
  return { follower, logs }
}

test.each([['3.9', '3.9.7'] as const, ...(FULL ? [['3.4', '3.4.14'] as const] : [])])(
  'a damaged member of %s is wiped without consent only while the others have its writes',
  async (line, release) => {
    // the client of 3.4 does not connect under Java 14 and later
    const client = line === '3.4' ? '3.5.10' : release
    await using ensemble = await startEnsemble({ zookeeper: line })
    await using older = line === '3.9' ? null : await startEnsemble({ zookeeper: line })
    const another = older ?? shared
    for (const { connect } of [ensemble, another, another])
      await runJava(client, 'Workload', [connect, release, 'some', '40'])
    const { follower, logs } = await damagedFollower(ensemble)
    const others = ensemble.status.servers.filter(({ id }) => id !== follower.id)
    const connect = others.map(({ clientPort }) => `127.0.0.1:${clientPort}`)
    const config = join(dirname(follower.dataDir), 'zoo.cfg')
    const place = [follower.dataDir, '--log-dir', follower.logDir, '--zookeeper', line]
    // 3.4 keeps no configuration in its data
    const named = line === '3.4' ? [...place, '--config', config] : place
    const files = () => [readdirSync(logs), readdirSync(join(follower.dataDir, 'version-2'))]
    const before = files()
    const repair = async (where: string[], asked: readonly string[]) => {
      const args = ['data', 'repair', ...where, '--remedy', 'data.resync', '--execute', '--json']
      const { exitCode, stdout, stderr } = await zkops([...args, '--connect', asked.join()])
      return { exitCode, result: JSON.parse(stdout), text: stdout + stderr }
    }
    const refused = async (where: string[], asked: readonly string[], why: string) => {
      const { exitCode, result, text } = await repair(where, asked)
      expect([exitCode, result.refused?.code], text).toEqual([5, 'refused.loss'])
      expect(result.findings.map(({ message }: { message: string }) => message).join()).toContain(why)
      expect(result.refused.why).toMatch(new RegExp(`--connect '?${asked.join()}'? --accept-loss`))
      expect(files()).toEqual(before)
    }
    const foreign = another.status.servers.map(({ clientPort }) => `127.0.0.1:${clientPort}`)
    await refused(named, foreign, 'a different ensemble')
    await refused(named, [connect[0]!, foreign[others[1]!.id - 1]!], 'a different ensemble')
    if (line === '3.4') {
      // zkops finds a zoo.cfg that is next to the data directory.
      renameSync(config, `${config}.away`)
      await refused(place, connect, '--config')
      renameSync(`${config}.away`, config)
    }
    await ensemble.stop(others.find(({ state }) => state !== 'leading')!.id)
    await refused(named, connect, 'no quorum')
    await ensemble.start(others.find(({ state }) => state !== 'leading')!.id)

    const { exitCode, result, text } = await repair(named, connect)
    expect(exitCode, text).toBe(0)
    expect(result.plan.loses.txns).toBe(0)
    expect(files()).toEqual([[], []])
    const { servers } = await ensemble.start(follower.id)
    expect(servers.find(({ id }) => id === follower.id)!.state).toBe('following')
    const [own, leaders] = await Promise.all(
      [follower, others[0]!].map(({ clientPort }) =>
        runJava(client, 'Workload', [`127.0.0.1:${clientPort}`, release, 'tree']),
      ),
    )
    expect(own).toBe(leaders)
    expect(own!.split('\n').filter((path) => path.startsWith('/more')).length).toBeGreaterThan(10)
  },
  300_000,
)

// Outside the full tier, the test above and member.server.test.ts resync a member.
test.runIf(FULL)(
  'a damaged member resyncs fully after the command that the doctor prints',
  async () => {
    const ensemble = shared
    await runJava('3.9.7', 'Workload', [ensemble.connect, '3.9.7', 'some', '40'])
    const { follower, logs } = await damagedFollower(ensemble)
    const place = [follower.dataDir, '--log-dir', follower.logDir, '--zookeeper', '3.9']
    const doctor = JSON.parse((await zkops(['data', 'doctor', ...place, '--json'])).stdout)
    expect([doctor.prediction.outcome, doctor.remedies[0].code]).toEqual(['refuses', 'data.resync'])
    const repair = ['data', 'repair', ...place, '--remedy', 'data.resync', '--execute', '--json']
    const asked = await zkops(repair)
    expect(asked.exitCode, asked.stdout).toBe(5)
    const range = /--confirm (\S+)$/.exec(JSON.parse(asked.stdout).refused.why)![1]!
    const done = await zkops([...repair, '--accept-loss', '--confirm', range])
    expect(done.exitCode, done.stdout + done.stderr).toBe(0)
    expect([readdirSync(logs), readdirSync(join(follower.dataDir, 'version-2'))]).toEqual([[], []])
    const { servers } = await ensemble.start(follower.id)
    expect(servers.find(({ id }) => id === follower.id)!.state).toBe('following')
    const tree = await runJava('3.9.7', 'Workload', [`127.0.0.1:${follower.clientPort}`, '3.9.7', 'tree'])
    expect(tree.split('\n').filter((line) => line.startsWith('/more')).length).toBeGreaterThan(10)
    // the member has gone on: what was there must not come back
    const undo = await zkops(['data', 'undo', follower.dataDir, '--execute', '--json'])
    expect([undo.exitCode, JSON.parse(undo.stdout).refused.code]).toEqual([5, 'refused.running-server'])
  },
  180_000,
)

test.runIf(FULL)(
  'a member with a new, empty log disk is offered its resync, which loses nothing',
  async () => {
    const ensemble = shared
    await runJava('3.9.7', 'Workload', [ensemble.connect, '3.9.7', 'some', '5'])
    const follower = (await ensemble.observe()).servers.find(({ state }) => state === 'following')!
    await ensemble.kill(follower.id)
    rmSync(join(follower.logDir, 'version-2'), { recursive: true })
    const place = [follower.dataDir, '--log-dir', follower.logDir]
    const doctor = await zkops(['data', 'doctor', ...place, '--json'])
    expect([doctor.exitCode, JSON.parse(doctor.stdout).remedies[0]?.code]).toEqual([1, 'data.resync'])
    const done = await zkops(['data', 'repair', ...place, '--connect', ensemble.connect, '--execute'])
    expect([done.exitCode, done.stdout], done.stderr).toEqual([0, expect.stringContaining('loses: nothing')])
    await ensemble.start(follower.id)
    const treeOf = (connect) => runJava('3.9.7', 'Workload', [connect, '3.9.7', 'tree'])
    const other = ensemble.status.servers.find(({ id }) => id !== follower.id)!
    expect(await treeOf(`127.0.0.1:${follower.clientPort}`)).toBe(await treeOf(`127.0.0.1:${other.clientPort}`))
  },
  180_000,
)

test.runIf(FULL)('a member with a new snapshot disk loses nothing by the deletions that it has missed', async () => {
  const znode = async (...args) => {
    const { exitCode, stderr } = await zkops(['znode', ...args, '--connect', shared.connect, '--execute'])
    expect(exitCode, stderr).toBe(0)
  }
  const { id, dataDir, logDir } = (await shared.observe()).servers.find(({ state }) => state === 'following')!
  await znode('create', '/jobs', '')
  await shared.kill(id)
  // The member's remaining logs then lack the creation of the parent.
  const earlier = readdirSync(join(logDir, 'version-2'))
  await shared.start(id)
  for (const path of ['/jobs/done', '/jobs/open']) await znode('create', path, '')
  await shared.kill(id)
  for (const name of earlier) rmSync(join(logDir, 'version-2', name))
  for (const name of readdirSync(join(dataDir, 'version-2'))) rmSync(join(dataDir, 'version-2', name))
  await znode('rm', '/jobs/done')
  const resync = ['--role', 'quorum', '--remedy', 'data.resync', '--connect', shared.connect, '--execute']
  const done = await zkops(['data', 'repair', dataDir, '--log-dir', logDir, ...resync])
  expect([done.exitCode, done.stdout], done.stderr).toEqual([0, expect.stringContaining('loses: nothing')])
  await shared.start(id)
})
