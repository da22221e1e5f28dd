/* The claims of config/upgrade/downgrade.ts, on real servers. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { idOfState, roll } from '../../helpers/commands/roll.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

vi.setConfig({ testTimeout: 600_000 })

const RELEASES = ['3.10.0', '3.9.7', '3.8.6', '3.7.2', '3.6.4', '3.5.10']
const PAIRS = RELEASES.flatMap((from, i) => RELEASES.slice(i + 1).map((to) => [from, to] as const))
const EXECUTE = ['--settle', '100ms', '--execute']
const DATA = Buffer.from('value')

/** Writes every type of transaction that clients cause, under a new znode. */
function writeAllTypes({ connect }: TestEnsemble, root: string): Promise<void> {
  return withSession({ connect, timeoutMs: 60_000 }, async (session) => {
    await session.create(root, DATA)
    await session.create(`${root}/ttl`, DATA, 'persistent', { ttlMs: 3_600_000 })
    await session.create(`${root}/container`, DATA, 'container')
    await session.create(`${root}/container/child-`, DATA, 'sequential')
    await session.create(`${root}/ephemeral`, DATA, 'ephemeral')
    await session.create(`${root}/deleted`, DATA)
    await session.multi([
      { type: 'create', path: `${root}/multi`, data: DATA },
      { type: 'setData', path: root, data: Buffer.from('changed') },
      { type: 'delete', path: `${root}/deleted` },
    ])
    await session.setAcl(`${root}/multi`, [{ perms: 1, scheme: 'world', id: 'anyone' }])
  })
}

/** Returns the values, ACLs and stats below `root`, as one server has them. */
function treeOf({ status }: TestEnsemble, id: number, root: string): Promise<Record<string, unknown>> {
  const connect = `127.0.0.1:${status.servers[id - 1]!.clientPort}`
  return withSession({ connect, timeoutMs: 60_000 }, async (session) => {
    await session.sync('/')
    const tree: Record<string, unknown> = {}
    for (const paths = [root]; paths.length > 0;) {
      const path = paths.pop()!
      const { data, stat } = await session.read(path)
      tree[path] = { data, stat, acl: (await session.acl(path)).acl }
      paths.push(...(await session.children(path)).names.map((name) => `${path}/${name}`))
    }
    return tree
  })
}

const snapshotsOf = ({ status }: TestEnsemble, id: number): readonly string[] =>
  readdirSync(join(status.servers[id - 1]!.dataDir, 'version-2')).filter((name) => name.startsWith('snapshot.'))

/** Writes until the server has begun a snapshot. */
async function forceSnapshot(ensemble: TestEnsemble, id: number): Promise<void> {
  const before = snapshotsOf(ensemble, id).length
  await withSession({ connect: ensemble.connect, timeoutMs: 60_000 }, async (session) => {
    while (snapshotsOf(ensemble, id).length === before) await session.set('/test', DATA)
  })
}

const start = (zookeeper: string, properties = {}): Promise<TestEnsemble> =>
  startEnsemble({
    zookeeper,
    static: true,
    properties: { snapCount: 200, extendedTypesEnabled: 'true', ...properties },
  })

/** Returns a follower that has every type of transaction in a snapshot, and again in its log. */
async function writtenFollower(ensemble: TestEnsemble): Promise<number> {
  const follower = await idOfState(ensemble, 'following')
  await writeAllTypes(ensemble, '/test')
  await forceSnapshot(ensemble, follower)
  await writeAllTypes(ensemble, '/test/logged')
  return follower
}

test.runIf(FULL).each([...PAIRS, ['3.9.7', '3.9.5']])(
  'the snapshots and logs of %s are read by %s, which also follows its leader',
  async (from, to) => {
    await using ensemble = await start(from)
    const follower = await writtenFollower(ensemble)
    const leader = await idOfState(ensemble, 'leading')
    const accept = from.slice(0, 4) === to.slice(0, 4) ? [] : ['--accept', 'downgrade']
    const first = await roll(ensemble, ['upgrade', '--to', to, '--member', `${follower}`, ...accept, ...EXECUTE])
    expect([first.exitCode, first.result.outcome], first.text).toEqual([0, 'done'])
    // A snapshot from the leader would hide what the member has read from its own files.
    const log = readFileSync(ensemble.status.servers[follower - 1]!.logFile, 'utf8')
    expect(log.match(/Getting a (diff|snapshot) from/g)?.at(-1)).toBe('Getting a diff from')

    await writeAllTypes(ensemble, '/test/mixed')
    const tree = await treeOf(ensemble, leader, '/test')
    expect(Object.keys(tree)).toHaveLength(15)
    expect(await treeOf(ensemble, follower, '/test')).toEqual(tree)

    const rest = await roll(ensemble, ['upgrade', '--to', to, ...accept, ...EXECUTE])
    expect([rest.exitCode, rest.result.stepsDone], rest.text).toEqual([0, 2])
    for (const id of [1, 2, 3]) expect(await treeOf(ensemble, id, '/test')).toEqual(tree)
  },
)

test.runIf(FULL).each([
  ['3.5.10', '3.4.14', {}, /transaction types/, /Unsupported Txn|Unable to load database/],
  ['3.6.4', '3.5.10', { 'snapshot.compression.method': 'gz' }, /compressed snapshots/, /No snapshot found/],
])(
  'from %s to %s with %j is refused, because that server does not start',
  async (from, to, properties, why, logged) => {
    await using ensemble = await start(from, properties)
    const follower = await writtenFollower(ensemble)
    const { result, text } = await roll(ensemble, ['upgrade', '--to', to, '--accept', 'downgrade', ...EXECUTE])
    expect(result.refused, text).toMatchObject({ code: 'refused.downgrade', why: expect.stringMatching(why) })
    await ensemble.stop(follower)
    const started = await zkops(['sandbox', 'start', ensemble.status.name, `${follower}`, '--zookeeper', to])
    expect(started.exitCode).not.toBe(0)
    expect(readFileSync(ensemble.status.servers[follower - 1]!.logFile, 'utf8')).toMatch(logged)
  },
)

test.runIf(FULL)('the printed undo of an upgrade goes back', async () => {
  await using ensemble = await startEnsemble({ zookeeper: '3.8.6', static: true })
  const { result } = await roll(ensemble, ['upgrade', '--to', '3.9.7', ...EXECUTE])
  const undone = await roll(ensemble, [...result.undo!.split(' ').slice(2), ...EXECUTE], { access: [] })
  const detail = 'server 1 3.8.6, server 2 3.8.6, server 3 3.8.6'
  expect(undone.result.verified, undone.text).toContainEqual({ check: 'release', ok: true, detail })
})
