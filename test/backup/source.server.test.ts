/* The live commands that read a repository. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { withSession } from '../../src/net/client/session.ts'
import { expectValid } from '../helpers/assertions/schema.ts'
import { zkops } from '../helpers/cli/run.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-source-'))
const repo = join(folder, 'repo')
const env = { XDG_STATE_HOME: join(folder, 'state') }
const run = (...args) => zkops(args, { env })
const session = (connect, work) => withSession({ connect, timeoutMs: 20_000 }, work)
let original: TestEnsemble

beforeAll(async () => {
  original = await startEnsemble({ members: 1 })
  await session(original.connect, async (client) => {
    await client.create('/app', null)
    await client.create('/app/key', Buffer.from('value'))
    await client.delete('/app/key')
    await client.delete('/app')
  })
  const created = await run('backup', 'create', original.status.servers[0].config, '--repo', repo)
  expect(created.exitCode, created.stderr).toBe(0)
})
afterAll(async () => {
  await original[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

test('sandbox up starts an ensemble at a point in time, with its own membership', { timeout: 240_000 }, async () => {
  onTestFinished(() => run('sandbox', 'down', 'clone'))
  const source = ['--repo', repo, '--at', 'before delete /app/key']
  const { exitCode, stdout, stderr } = await run(
    'sandbox',
    'up',
    '--name',
    'clone',
    '--members',
    '2',
    ...source,
    '--json',
  )
  expect(exitCode, stderr).toBe(0)
  for (const { clientPort } of JSON.parse(stdout).servers) {
    await session(`127.0.0.1:${clientPort}`, async (client) => {
      expect(String(await client.get('/app/key'))).toBe('value')
      const { text } = await client.config()
      expect(text).toContain(`:${clientPort}`)
      expect(text).not.toContain(`:${original.status.servers[0].quorumPort}:`)
    })
  }
})

test('znode restore reports a recursive delete', async () => {
  const source = ['--repo', repo, '--at', 'before delete /app']
  const { stdout } = await run(
    'znode',
    'restore',
    '/app',
    ...source,
    '--connect',
    original.connect,
    '--dry-run',
    '--json',
  )
  expect(JSON.parse(stdout).findings.map(({ code }) => code)).toContain('znode.earlier-deletes')
})

test('znode restore recreates a deleted znode', async () => {
  const source = ['--repo', repo, '--at', 'before delete /app/key']
  const { exitCode, stderr } = await run(
    'znode',
    'restore',
    '/app',
    ...source,
    '--connect',
    original.connect,
    '--execute',
  )
  expect(exitCode, stderr).toBe(0)
  expect(String(await session(original.connect, (client) => client.get('/app/key')))).toBe('value')
})

test('health check reports the age of the backups', async () => {
  const check = (...args) => run('health', 'check', '--connect', original.connect, '--only', 'backup-age', ...args)
  const result = async (...args) => JSON.parse((await check('--json', ...args)).stdout)
  const fresh = await result('--repo', repo)
  await expectValid('health-check', fresh)
  expect(fresh.checks).toContainEqual({ code: 'health.backup-age', status: 'ok' })
  expect((await result('--repo', repo, '--warn', 'backup-age=1ms')).status).toBe('warning')
  expect((await result('--repo', join(folder, 'missing'))).status).toBe('critical')
  expect((await check('--repo', repo, '--format', 'prometheus')).stdout).toMatch(
    /^zkops_backup_age_seconds\{.*\} [\d.]+$/m,
  )
  expect((await check()).exitCode).toBe(2)
})
