/* The live reading of ClickHouse tables, on a synthetic layout in a real server. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { NO_SESSIONS } from '../../src/apps/application.ts'
import { findKind, skipRuleFor } from '../../src/apps/detect.ts'
import { Report } from '../../src/apps/report.ts'
import { surveyTree } from '../../src/apps/survey.ts'
import { type Session, withSession } from '../../src/net/client/session.ts'
import { noProgress } from '../../src/support/progress.ts'
import { parentPath } from '../../src/support/znode-path.ts'
import { liveTree } from '../../src/znodes/live/source.ts'
import type { SyntheticTree } from '../helpers/builders/app-trees.ts'
import { table } from '../helpers/builders/clickhouse-trees.ts'
import { zkops } from '../helpers/cli/run.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

const CLOSED = [{ perms: 31, scheme: 'digest', id: 'app:x' }]
let server: TestEnsemble

beforeAll(async () => {
  server = await startEnsemble({ members: 0 })
})
afterAll(() => server?.down())

function withClient(work: (session: Session) => Promise<void>): Promise<void> {
  return withSession({ connect: server.connect, timeoutMs: 30_000, sessionTimeoutMs: 40_000 }, work)
}

async function createAll(session: Session, tree: SyntheticTree): Promise<void> {
  const created = new Set(['/'])
  const create = async (path: string, value: SyntheticTree[string]): Promise<void> => {
    if (!created.has(parentPath(path))) await create(parentPath(path), '')
    created.add(path)
    const data = Buffer.from(typeof value === 'string' ? value : '')
    await session.create(path, data, path.endsWith('/is_active') ? 'ephemeral' : 'persistent')
  }
  for (const [path, value] of Object.entries(tree)) await create(path, value)
}

/** Takes block numbers as an insert does, and returns the znode of the last. */
async function allocate(session: Session, path: string, count: number): Promise<string> {
  const take = () => session.create(`${path}/block_numbers/all/block-`, null, 'ephemeral-sequential')
  for (let i = 1; i < count; i++) await session.delete(await take())
  return take()
}

async function inspect(...args: string[]) {
  const { exitCode, stdout } = await zkops(['inspect', 'clickhouse', ...args, '--json'])
  return { exitCode, ...JSON.parse(stdout) }
}

test('a counter has the same value live and offline, even in a table named "blocks" or "log"', () =>
  withClient(async (session) => {
    await createAll(session, { ...table('/same/blocks'), ...table('/same/log') })
    await allocate(session, '/same/blocks', 2)
    await session.delete(await allocate(session, '/same/log', 3))
    const live = await inspect('--root', '/same', '--connect', server.connect)
    expect(live.tables).toMatchObject([
      { countersBehind: [{ znode: 'block_numbers/all', next: 2, highest: 2 }] },
      { problems: 0, logMaxIndex: 2, replicas: [{ parts: 1, lag: 0 }, { active: true }] },
    ])
    const offline = await inspect('--root', '/same', server.status.servers[0].config)
    expect(offline).toMatchObject({ exitCode: 1, tables: live.tables, findings: live.findings })
  }))

test('the walk skips the bulk of a table, and a concurrent insert is not reported as a stale counter', () =>
  withClient(async (session) => {
    await createAll(session, table('/busy'))
    const source = liveTree({ session, real: (path) => path, findings: [] }, noProgress)
    const survey = await surveyTree(source, '/busy', skipRuleFor('clickhouse'))
    if (survey === 'missing') throw new Error('the table is missing')
    expect(survey.root.child('blocks')).toMatchObject({ znode: null, childCount: 0, unreadable: false })
    expect([...survey.root.child('log')!.children()].map(({ znode }) => znode)).toEqual([null, null, null])

    // The survey now has a counter that is older than the parts.
    await allocate(session, '/busy', 3)
    const report = new Report()
    const [found] = await findKind(survey, 'clickhouse', report)
    const { serverPath, stat, timeMs: nowMs } = source
    await found.read({ values: survey.values, report, sessions: NO_SESSIONS, nowMs, serverPath, stat })
    expect(report.findings()).toEqual([])
  }))

test('an unreadable znode is reported, and no conclusion is drawn from it', () =>
  withClient(async (session) => {
    const parts = ['replicas', 'replicas/ch-2', 'replicas/ch-2/log_pointer', 'replicas/ch-2/queue', 'log']
    const closed = [...parts, 'block_numbers', 'block_numbers/all'].map((part, i) => [`/closed/${i}`, part])
    await createAll(session, Object.assign({}, ...closed.map(([path]) => table(path))))
    for (const [path, part] of closed) {
      if (!part.startsWith('block_numbers')) await allocate(session, path, 3)
      await session.setAcl(`${path}/${part}`, CLOSED)
    }
    const result = await inspect('--root', '/closed', '--connect', server.connect)
    expect(result).toMatchObject({ exitCode: 3, complete: false })
    expect(new Set(result.findings.map(({ code }) => code))).toEqual(new Set(['znode.not-readable']))
    expect(result.findings.map(({ path }) => path)).toEqual(expect.arrayContaining(closed.map((one) => one.join('/'))))
    expect(result.tables.slice(0, 2)).toMatchObject([
      { totalReplicas: null },
      { activeReplicas: null, replicas: [{ active: true }, { active: null, missing: [] }] },
    ])
  }))
