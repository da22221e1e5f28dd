/* The live commands that read a repository. */
import { cpSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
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
  for (const { clientPort, adminPort, config, logFile } of JSON.parse(stdout).servers) {
    // Other users of the machine reach neither an AdminServer nor the files.
    expect([adminPort, statSync(dirname(config)).mode & 0o077]).toEqual([null, 0])
    expect(readFileSync(config, 'utf8')).toContain('admin.enableServer=false')
    expect(readFileSync(logFile, 'utf8')).not.toContain('Started AdminServer')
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

test('a restore does not take an older deletion for one that is not backed up', async () => {
  const { connect, status } = original
  const backUp = () => run('backup', 'create', status.servers[0].config, '--repo', repo)
  const deploy = (value: string) =>
    session(connect, async (client) => {
      if (await client.exists('/leaf')) await client.delete('/leaf')
      await client.create('/leaf', Buffer.from(value))
    })
  const [copy, inventory] = [join(folder, 'copy'), join(folder, 'zkops.yaml')]
  writeFileSync(inventory, `version: 1\nensembles:\n  prod:\n    connect: ${connect}\n`)
  const restoreLeaf = ['znode', 'restore', '/leaf', '--connect', connect]
  const restoreAll = ['backup', 'restore', '--repo', repo, '--output', join(folder, 'out')]
  const point = ['--at', 'before delete /leaf', '--json']
  const outcomeOf = async (...args: string[]) => {
    const { error, refused, findings } = JSON.parse((await run(...args, ...point, '--dry-run')).stdout)
    expect(error).toBeUndefined()
    return refused?.code ?? findings.filter(({ severity }) => severity !== 'info').map(({ code }) => code)
  }
  const outcomes = async () => [
    await outcomeOf(...restoreLeaf, '--repo', repo),
    await outcomeOf(...restoreLeaf, '--from', copy),
    await outcomeOf(...restoreAll, '--inventory', inventory),
    await outcomeOf(...restoreAll),
  ]

  await deploy('retired')
  await deploy('good')
  await backUp()
  for (const directory of [status.servers[0].dataDir, status.servers[0].logDir]) {
    cpSync(join(directory, 'version-2'), join(copy, 'version-2'), { recursive: true })
  }
  expect(await outcomes()).toEqual([[], [], [], ['backup.behind']])
  await deploy('bad')
  expect(await outcomes()).toEqual([
    'refused.not-proved',
    'refused.not-proved',
    'refused.not-restorable',
    ['backup.behind'],
  ])

  await backUp()
  expect((await run(...restoreLeaf, '--repo', repo, ...point, '--execute')).exitCode).toBe(0)
  expect(String(await session(connect, (client) => client.get('/leaf')))).toBe('good')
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
