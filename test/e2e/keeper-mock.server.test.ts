/* ClickHouse Keeper as a mock (see helpers/mocks/keeper.ts). No test runs a real one. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { withSession } from '../../src/net/client/session.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { type KeeperState, keeperMock } from '../helpers/mocks/keeper.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'
import { scratch } from '../helpers/servers/secured-ensemble.ts'

/** Just above 2^32, where ZooKeeper's next epoch would begin. */
const ZXID = 2n ** 32n + 200n
const CONFIG = [1, 2, 3].map((id) => `server.${id}=127.0.0.1:923${id};participant;1`).join('\n')

let store: TestEnsemble
beforeAll(async () => {
  store = await startEnsemble({ members: 0 })
  await withSession({ connect: store.connect, timeoutMs: 60_000 }, async (session) => {
    for (const path of ['/keeper', '/keeper/config']) await session.create(path, Buffer.from(CONFIG))
  })
})
afterAll(() => store?.down())

async function cluster(...changes: readonly Partial<KeeperState>[]) {
  const files = scratch()
  const start = (id: number) =>
    keeperMock(store.connect, { id, mode: id === 1 ? 'leader' : 'follower', zxid: ZXID, ...changes[id - 1] })
  const members = await Promise.all([1, 2, 3].map(start))
  onTestFinished(async () => void (await Promise.all(members.map((member) => member[Symbol.asyncDispose]()))))
  const servers = members.map(({ port }, i) => ({
    id: i + 1,
    host: '127.0.0.1',
    ports: { client: port, quorum: 9231 + i, election: 9241 + i, admin: null },
  }))
  files.write('zkops.yaml', JSON.stringify({ ensembles: { keeper: { servers, timeout: '30s' } } }))
  const run = (command: string) => zkopsInProcess(command.split(' '), files.path, { XDG_STATE_HOME: files.path })
  const json = async (command: string) => {
    const { exitCode, stdout } = await run(`${command} --json`)
    return { exitCode, ...JSON.parse(stdout) }
  }
  return { members, run, json }
}

const ZOOKEEPER_TERMS = /4lw\.commands|zoo\.cfg|initLimit|myid|AdminServer|JVM|help recover|zkops reconfig/

test('mock Keeper: old and new replies are read, and rules without data are unknown', async () => {
  const { run, json } = await cluster({}, { old: true, zxid: ZXID - 300n }, { allowed: ['stat', 'mntr', 'conf'] })
  const health = await json('health check')
  const common = { product: 'ClickHouse Keeper', version: '25.8.4.13' }
  expect(health).toMatchObject({
    exitCode: 0,
    status: 'ok',
    leader: 1,
    quorum: { voters: 3, serving: 3, canLose: 1 },
    members: [
      { ...common, id: 1, state: 'leading', zxid: '0x1000000c8', lag: 0 },
      { ...common, id: 2, state: 'following', zxid: '0xffffff9c', lag: 300 },
      { ...common, id: 3, state: 'following', zxid: '0x1000000c8', lag: 0 },
    ],
    findings: [{ code: 'health.keeper', evidence: { unchecked: expect.arrayContaining(['health.fsync-slow']) } }],
  })
  expect(health.checks).toContainEqual({ code: 'health.zxid-rollover', status: 'unknown' })
  expect(health.metrics).toContainEqual(expect.objectContaining({ name: 'packets_sent', member: 2, value: 71 }))
  expect(await json('health check --only fsync-slow')).toMatchObject({ status: 'unknown', exitCode: 1 })
  expect((await run('ensemble status')).stdout).toContain(
    'ClickHouse Keeper, 3 of 3 voters synced; can lose 1; leader 1',
  )
})

test('mock Keeper: a dead follower is down although the leader counts it, and a lost quorum is critical', async () => {
  const { members, json } = await cluster({}, { allowed: [] })
  await members[2]![Symbol.asyncDispose]()
  const degraded = await json('health check')
  expect(degraded).toMatchObject({ status: 'critical', members: [{}, { state: 'serving' }, { state: 'down' }] })
  expect(JSON.stringify(degraded.findings)).toContain('four_letter_word_allow_list')
  await members[1]![Symbol.asyncDispose]()
  members[0]!.state.mode = null
  const lost = await json('health check')
  expect(lost).toMatchObject({ status: 'critical', hasQuorum: false, members: [{ state: 'looking' }, {}, {}] })
  expect(JSON.stringify([degraded.findings, lost.findings])).not.toMatch(ZOOKEEPER_TERMS)
})

test('mock Keeper: a follower that the leader does not count is not synced', async () => {
  const stale = { zxid: ZXID - 10_000_000n }
  const one = await (await cluster({ synced: 1 }, stale)).run('health check')
  expect([one.exitCode, one.stdout]).toEqual([1, expect.stringContaining('2 of 3 voters synced; can lose 0')])
  const both = await (await cluster({ synced: 0 }, stale, stale)).json('health check')
  expect(both).toMatchObject({ status: 'critical', quorum: { serving: 1, canLose: 0 } })
})

test('mock Keeper: commands that do not apply are refused', async () => {
  const { json } = await cluster()
  const commands = ['roll restart --execute', 'reconfig remove 3 --execute', 'ensemble sessions', 'health forecast']
  for (const command of commands)
    expect(await json(command), command).toMatchObject({ exitCode: 5, error: { code: 'refused.keeper' } })
})

test('mock Keeper: changes and the canary send no request that it lacks, and /keeper is left alone', async () => {
  const { members, run, json } = await cluster()
  for (const command of [
    'znode create /t/a --parents --execute',
    'znode rm -r /t --confirm /t --execute',
    'znode undo --execute',
  ])
    expect(await json(command), command).toMatchObject({ exitCode: 0, outcome: 'done' })
  expect(await json('znode create /c --container --execute')).toMatchObject({ refused: { code: 'refused.znode-type' } })
  expect(await json('znode rm /keeper/config --execute')).toMatchObject({ refused: { code: 'refused.protected-path' } })
  const { stdout } = await run('znode export / --output -')
  expect(stdout).toContain('"/t/a"')
  expect(stdout).not.toContain('"/keeper')
  expect((await json('health canary')).members).toMatchObject([{ ok: true }, { ok: true }, { ok: true }])
  expect(members.flatMap(({ rejected }) => rejected)).toEqual([])
})

test('mock Keeper: a request that only closes the connection counts as unsupported, without a warning', async () => {
  const { members } = await cluster()
  const lost: string[] = []
  const onConnection = ({ type }: { type: string }) => void lost.push(type)
  await withSession({ connect: `127.0.0.1:${members[0]!.port}`, timeoutMs: 60_000, onConnection }, async (session) => {
    await expect(session.whoAmI()).rejects.toMatchObject({ code: 'server.unimplemented' })
    expect(await session.multiStat(['/none', '/keeper'])).toMatchObject(['server.no-node', { numChildren: 1 }])
  })
  expect(lost).not.toContain('lost')
})

test('mock Keeper: an import into the root cannot write below /keeper', async () => {
  const { run, json } = await cluster()
  const file = `${scratch().path}/copy.jsonl`
  expect(await json('znode create /copy/keeper/added --parents --execute')).toMatchObject({ outcome: 'done' })
  expect(await run(`znode export /copy --output ${file}`)).toMatchObject({ exitCode: 0 })
  expect(await json(`znode import ${file} --to / --on-conflict skip --execute`)).toMatchObject({
    refused: { code: 'refused.protected-path' },
  })
})
