/* inspect pulsar and znode export on a real server that has loaded the recording of BookKeeper. */
import { cp } from 'node:fs/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { withSession } from '../../src/net/client/session.ts'
import type { Finding } from '../../src/support/finding.ts'
import { zkops } from '../helpers/cli/run.ts'
import { recordings } from '../helpers/fixtures/applications.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

const { directory } = recordings().bookkeeper!
let server: TestEnsemble

beforeAll(async () => {
  server = await startEnsemble({ members: 0, properties: { maxSessionTimeout: 3_600_000 } })
  await server.kill()
  const { dataDir, logDir } = server.status.servers[0]!
  for (const [target, other] of [
    [dataDir, 'log.'],
    [logDir, 'snapshot.'],
  ] as const) {
    await cp(directory, target, { recursive: true, filter: (file) => !file.includes(`/version-2/${other}`) })
  }
  await server.start()
})
afterAll(() => server?.down())

async function json(...args: string[]) {
  const { stdout, exitCode } = await zkops([...args, '--json'], { cwd: server.status.dir })
  return { ...JSON.parse(stdout), exitCode }
}

const live = (...args: string[]) => json(...args, '--connect', server.connect, '--timeout', '30s')
const withoutAges = (value: unknown): string => JSON.stringify(value, (key, one) => (key === 'ageMs' ? undefined : one))

test('the live result equals the offline result', async () => {
  const [online, offline] = [await live('inspect', 'pulsar'), await json('inspect', 'pulsar', directory)]
  expect([online.exitCode, online.clusters.length]).toEqual([0, 3])
  expect(withoutAges(online.clusters)).toBe(withoutAges(offline.clusters))
})

test('a default export of ledgers without passwords can be imported', async () => {
  expect(await live('znode', 'export', '/storage/long', '--output', 'ledgers.jsonl')).toMatchObject({ exitCode: 0 })
  expect(await live('znode', 'import', 'ledgers.jsonl', '--to', '/copy', '--execute')).toMatchObject({
    outcome: 'done',
  })
  const { clusters } = await live('inspect', 'pulsar', '--root', '/copy')
  expect(clusters).toMatchObject([{ ledgers: { total: 3 }, nextLedgerId: 3 }])
})

test('nothing is concluded from unreadable znodes', async () => {
  const closed = ['00', 'available', 'idgen', 'underreplication'].map((name) => `/storage/main/${name}`)
  await withSession({ connect: server.connect, timeoutMs: 30_000 }, async (session) => {
    for (const path of closed) await session.setAcl(path, [{ perms: 31, scheme: 'digest', id: 'bookie:x' }])
  })
  const { clusters, findings, complete, exitCode } = await live('inspect', 'pulsar', '--root', '/storage/main')
  expect([exitCode, complete]).toEqual([3, false])
  expect(findings.map(({ code, path }: Finding) => `${code} ${path}`)).toEqual(
    closed.map((path) => `znode.not-readable ${path}`),
  )
  const bookies = Array(3).fill({ state: 'unknown' })
  expect(clusters).toMatchObject([{ bookies, ledgers: null, autoRecovery: 'unknown', underReplicated: null }])
})
