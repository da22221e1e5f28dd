/* Rollbacks, frozen members, missing log directories and trees that need settings, on real servers. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { backupStatus } from '../../../src/backup/status.ts'
import { type Session, withSession } from '../../../src/net/client/session.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { backup, create, hex, restored, startArchiver } from '../../helpers/commands/backup.ts'
import { restoreByHand } from '../../helpers/commands/manual-restore.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'
import { startServer } from '../../helpers/servers/server.ts'
import { copyVolumes, writeZnodes } from '../../helpers/servers/volume-rollback.ts'

const WAIT = { timeout: 120_000, interval: 200 }

async function backupHealth(connect: string, repo: string, limit: string) {
  const args = [
    '--connect',
    connect,
    '--repo',
    repo,
    '--only',
    'backup-age',
    '--warn',
    `backup-age=${limit}`,
    '--timeout',
    '2s',
  ]
  return JSON.parse((await zkops(['health', 'check', ...args, '--json'])).stdout)
}

/** Starts a standalone server on a directory, with no settings other than its java.env. */
async function serve<T>(version: string, directory: string, work: (connect: string) => Promise<T>): Promise<T> {
  const [clientPort = 0] = await reservePorts(1)
  const config = join(directory, 'zoo.cfg')
  writeFileSync(config, `tickTime=2000\ndataDir=${directory}\nclientPort=${clientPort}\nadmin.enableServer=false\n`)
  await using server = await startServer({ version, config, clientPort })
  await server.reach(120_000, 'standalone')
  return await work(`127.0.0.1:${clientPort}`)
}

describe.each(FULL ? ['3.8.6', '3.5.10'] : ['3.8.6'])('ZooKeeper %s', { timeout: 600_000 }, (zookeeper) => {
  test('confirmed writes survive a rollback of three members, and a frozen member does not keep the backup fresh', async () => {
    const root = scratchDirectory()
    const repo = join(root, 'repo')
    await using ensemble = await startEnsemble({ zookeeper, properties: { snapCount: 20, preAllocSize: 16 } })
    const { connect, status } = ensemble
    await writeZnodes(connect, '/base', 1)
    const rollBack = copyVolumes(ensemble, join(root, 'copies'))
    let old = await writeZnodes(connect, '/old', 60)
    for (const { id, config, clientPort } of status.servers) {
      old = await writeZnodes(`127.0.0.1:${clientPort}`, `/old/${id}`, 2)
      await create(repo, config)
    }
    cpSync(repo, join(root, 'copy'), { recursive: true })
    const below = async (session: Session, path: string): Promise<number> => {
      const { names } = await session.children(path)
      const counts = await Promise.all(names.map((name) => below(session, `${path}/${name}`)))
      return counts.reduce((sum, one) => sum + one, names.length)
    }
    const count = (served: string) => withSession({ connect: served, timeoutMs: 30_000 }, (one) => below(one, '/old'))
    expect(await serve(zookeeper, await restoreByHand(join(root, 'copy')), count)).toBe(69)

    await rollBack()
    const follower = (await ensemble.observe()).servers.find(({ state }) => state === 'following')!
    await writeZnodes(`127.0.0.1:${follower.clientPort}`, '/new', 1)
    expect((await create(repo, follower.config)).codes).toContain('backup.rolled-back')
    expect(await restored(repo, old.zxid)).toEqual(['base', 'old'])
    expect(await restored(repo, new Date(old.timeMs).toISOString())).toEqual(['base', 'old'])
    expect(await restored(repo)).toEqual(['base', 'new'])
    expect((await backup('verify', repo)).exitCode).toBe(0)

    expect((await backupHealth(connect, repo, '26h')).findings).toMatchObject([{ evidence: { timeline: 1 } }])
    await backup('expire', repo, '--retire-timeline', '1', '--execute')

    await ensemble.pause(follower.id)
    const frozenMs = Date.now()
    const others = status.servers
      .filter(({ id }) => id !== follower.id)
      .map(({ clientPort }) => `127.0.0.1:${clientPort}`)
    await writeZnodes(others.join(), '/missed', 1)
    await create(repo, follower.config)
    const sinceMs = Date.now() - frozenMs
    const { at, findings, metrics } = await backupHealth(others.join(), repo, `${sinceMs}ms`)
    expect(findings).toMatchObject([{ code: 'health.backup-age', severity: 'warning' }])
    const age = metrics.find(({ name }: { name: string }) => name === 'backup_age').value
    expect(age).toBeGreaterThanOrEqual(Date.parse(at) - frozenMs)
    await ensemble.resume(follower.id)
  })

  test('the writes that a rollback took from the only backed-up member are reported, and do not expire', async () => {
    const root = scratchDirectory()
    const repo = join(root, 'repo')
    await using ensemble = await startEnsemble({ zookeeper, properties: { snapCount: 20, preAllocSize: 16 } })
    const { connect, status } = ensemble
    const { config, clientPort } = status.servers.find(({ id }) => id === 3)!
    await writeZnodes(connect, '/base', 1)
    const rollBack = copyVolumes(ensemble, join(root, 'copies'), 1, 2)
    // Too few for a snapshot, which would confirm them.
    const lost = await writeZnodes(`127.0.0.1:${clientPort}`, '/lost', 1)
    await create(repo, config)

    await rollBack()
    await ensemble.start(3)
    await writeZnodes(`127.0.0.1:${clientPort}`, '/new', 60)
    await create(repo, config)
    expect((await backupHealth(connect, repo, '26h')).findings).toMatchObject([{ evidence: { undecided: true } }])
    await backup('expire', repo, '--keep-for', '1ms', '--execute')
    const restore = ['--at', hex(lost.zxid), '--accept-loss', '--output', join(root, 'out'), '--dry-run']
    expect(await backup('restore', repo, ...restore)).toMatchObject({ exitCode: 0 })

    await backup('expire', repo, '--retire-timeline', '1', '--execute')
    expect((await backupHealth(connect, repo, '26h')).findings).toEqual([])
  })

  test.runIf(FULL)('an archiver detects reused zxids, and a restore has the settings that the tree needs', async () => {
    const root = scratchDirectory()
    const repo = join(root, 'repo')
    const jvmFlags = ['-Dzookeeper.extendedTypesEnabled=true', '-Djute.maxbuffer=4000000']
    await using server = await startEnsemble({ zookeeper, members: 0, jvmFlags, properties: { preAllocSize: 16 } })
    const { connect, status } = server
    const { config, dataDir } = status.servers[0]!
    const hidden = join(root, 'sidecar/data')
    cpSync(join(dataDir, 'version-2'), join(hidden, 'version-2'), {
      recursive: true,
      filter: (file) => !/log\.\w+$/.test(file),
    })
    await create(repo, config)
    await writeZnodes(connect, '/base', 1)
    expect((await backup('create', join(root, 'blind'), hidden)).exitCode).toBe(1)
    expect((await backupHealth(connect, repo, '26h')).status).toBe('warning')

    const rollBack = copyVolumes(server, join(root, 'copies'))
    const old = await writeZnodes(connect, '/old', 30)
    await create(repo, config)
    await rollBack()
    const startedMs = Date.now()
    const archiver = startArchiver([config, '--repo', repo, '--interval', '200ms'])
    await expect.poll(async () => (await backupStatus({ repo }))?.confirmedMs, WAIT).toBeGreaterThan(startedMs)
    await writeZnodes(connect, '/new', 10)
    await writeZnodes(connect, '/more', 40)
    await withSession({ connect, timeoutMs: 30_000 }, async (session) => {
      await session.create('/lease', null, 'persistent', { ttlMs: 30 * 86_400_000 })
      await session.create('/large', Buffer.alloc(2_500_000))
    })
    expect(await archiver.stop(), archiver.output()).toBe(0)
    expect(archiver.output()).toContain('backup.rolled-back')
    expect(await restored(repo, hex(old.zxid), '--timeline', '1')).toEqual(['base', 'old'])

    const output = join(root, 'out')
    const { json } = await backup('restore', repo, '--output', output, '--execute')
    const flags = ['-Dzookeeper.extendedTypesEnabled=true', '-Djute.maxbuffer=3145728']
    expect(json.plan.base.jvmFlags).toEqual(flags)
    expect(json.verified.at(-1).detail).toContain(flags.join(' '))
    const { names } = await serve(zookeeper, output, (served) =>
      withSession({ connect: served, timeoutMs: 30_000 }, (one) => one.children('/')),
    )
    expect(names.toSorted()).toEqual(['base', 'large', 'lease', 'more', 'new', 'zookeeper'])
    const drill = await zkops(['backup', 'verify', '--repo', repo, '--drill', '--zookeeper', zookeeper, '--json'])
    expect(JSON.parse(drill.stdout)).toMatchObject({
      verdict: 'valid',
      verified: [{}, {}, { detail: expect.stringContaining(flags[1]!) }],
    })
  })
})

test.runIf(FULL)('an AdminServer snapshot after a restore starts a timeline', { timeout: 600_000 }, async () => {
  const root = scratchDirectory()
  const [repo, output] = [join(root, 'repo'), join(root, 'out')]
  const jvmFlags = ['-Dzookeeper.admin.rateLimiterIntervalInMS=0']
  await using server = await startEnsemble({ zookeeper: '3.9.7', members: 0, adminServer: true, jvmFlags })
  const { adminPort, dataDir, logDir } = server.status.servers[0]!
  const login = ['--admin-auth-user', 'super', '--admin-password-file', server.status.passwordFile]
  const snapshot = () => create(repo, '--admin', `127.0.0.1:${adminPort}`, ...login)
  await writeZnodes(server.connect, '/base', 5)
  const point = (await snapshot()).json.ranges[0].toZxid
  await writeZnodes(server.connect, '/old', 50)
  await snapshot()
  await backup('restore', repo, '--at', point, '--output', output, '--execute')
  await server.kill()
  for (const folder of [dataDir, logDir]) rmSync(join(folder, 'version-2'), { recursive: true, force: true })
  cpSync(output, dataDir, { recursive: true })
  await server.start()
  await writeZnodes(server.connect, '/new', 5)
  expect((await snapshot()).json.timeline).toBe(2)
  expect(await restored(repo)).toEqual(['base', 'new'])
})

test.runIf(FULL)(
  'a rollback within one snapCount is reported, and a clone does not become the live timeline',
  { timeout: 600_000 },
  async () => {
    const root = scratchDirectory()
    const repo = join(root, 'repo')
    await using ensemble = await startEnsemble({ zookeeper: '3.9' })
    const { connect, status } = ensemble
    const backUpAll = async (): Promise<string[]> => {
      const codes: string[] = []
      for (const { config } of status.servers) codes.push(...(await create(repo, config)).codes)
      return codes
    }
    await writeZnodes(connect, '/base', 1)
    const rollBack = copyVolumes(ensemble, join(root, 'copies'))
    const old = await writeZnodes(connect, '/old', 300)
    await backUpAll()
    await rollBack()
    await writeZnodes(connect, '/new', 1)
    expect(await backUpAll()).toContain('backup.rolled-back')
    expect(await restored(repo, new Date(old.timeMs).toISOString())).toEqual(['base', 'old'])
    expect(await restored(repo)).toEqual(['base', 'new'])

    // The same servers play the clone and then the original, and the clone's files are backed up from another directory.
    const resume = copyVolumes(ensemble, join(root, 'fork'))
    await writeZnodes(connect, '/original', 5)
    const [original, clone] = [join(root, 'original'), join(root, 'clone')]
    const copyMember = (to: string): void => {
      for (const from of [status.servers[0]!.dataDir, status.servers[0]!.logDir]) cpSync(from, to, { recursive: true })
    }
    copyMember(original)
    await resume()
    await writeZnodes(connect, '/clone', 5)
    copyMember(clone)
    await create(repo, clone)
    expect((await create(repo, original)).codes).toContain('backup.several-timelines')
    expect(await restored(repo)).toBe('refused.timeline')
    expect((await backupHealth(connect, repo, '26h')).findings[0].remedy).toContain(
      `--retire-timeline ID --repo ${repo}`,
    )
    const drill = await zkops(['backup', 'verify', '--repo', repo, '--drill', '--zookeeper', '3.9', '--json'])
    const passed = { check: 'drill', ok: true }
    expect(JSON.parse(drill.stdout)).toMatchObject({ verdict: 'valid', verified: [{}, {}, passed, passed] })
    await backup('expire', repo, '--keep-for', '1ms', '--execute')
    expect(await restored(repo, 'latest', '--timeline', '3')).toEqual(['base', 'new', 'original'])
  },
)

test.runIf(FULL)('a digest mismatch fails every backup until the next snapshot', { timeout: 600_000 }, async () => {
  const repo = join(scratchDirectory(), 'repo')
  const jvmFlags = ['-Dzookeeper.admin.rateLimiterIntervalInMS=0']
  await using server = await startEnsemble({ zookeeper: '3.9', members: 0, adminServer: true, jvmFlags })
  const { connect, status } = server
  const { adminPort, config } = status.servers[0]!
  const headers = { Authorization: `digest super:${readFileSync(status.passwordFile, 'utf8').trim()}` }
  const command = async (name: string, body?: Buffer): Promise<Buffer> => {
    const type = body && { 'Content-Type': 'application/octet-stream' }
    const request = { method: body ? 'POST' : 'GET', headers: { ...headers, ...type }, body }
    const response = await fetch(`http://127.0.0.1:${adminPort}/commands/${name}`, request)
    expect(response.status).toBe(200)
    return Buffer.from(await response.arrayBuffer())
  }
  await writeZnodes(connect, '/base', 5)
  const snapshot = await command('snapshot?streaming=true')
  await writeZnodes(connect, '/undone', 5)
  await command('restore', snapshot)
  await writeZnodes(connect, '/after', 30)
  for (const _ of [1, 2])
    expect(await backup('create', repo, config)).toMatchObject({ exitCode: 1, codes: ['backup.digest'] })
  expect((await backupHealth(connect, repo, '26h')).status).toBe('critical')
  const other = `${repo}-archive`
  const archiver = startArchiver([config, '--repo', other, '--interval', '200ms'])
  await expect.poll(archiver.output, WAIT).toContain('backup.digest')
  await archiver.stop()
  expect(await backupStatus({ repo: other })).toHaveProperty('failedZxid')
  await command('snapshot?streaming=false')
  await create(repo, config)
  expect((await backupHealth(connect, repo, '26h')).status).toBe('ok')
  expect(await backup('verify', repo)).toMatchObject({ exitCode: 0, codes: expect.arrayContaining(['backup.digest']) })
})
