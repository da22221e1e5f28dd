/* Backups of real servers, and real servers started from backups. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { backup, create, ranges, restored } from '../../helpers/commands/backup.ts'
import { FIXTURES, FULL, recorded, seeded } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { loseEnsemble, readView, withRestoredEnsemble } from '../../helpers/servers/backup-disaster.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

test.each(
  FULL
    ? [
        ['3.9.7', 10],
        ['3.10.0', 3],
        ['3.4.14', 3],
      ]
    : [['3.10.0', 2]],
)(
  'after the loss of all disks, a restored %s ensemble serves what the client saw at %i points',
  async (zookeeper, count) => {
    const root = scratchDirectory()
    const repo = join(root, 'repo')
    const disaster = { zookeeper, repository: ['--repo', repo], leaderChanges: FULL ? 3 : 1, seed: 29 }
    const views = await loseEnsemble(disaster)
    expect(await backup('verify', repo)).toMatchObject({
      exitCode: 0,
      json: { timelines: [{ gaps: [], undecided: [] }] },
    })
    const random = seeded(7)
    for (let i = 0; i < count; i++) {
      const view = i === 0 ? views.at(-1)! : views[Math.floor(random() * views.length)]!
      const dataDirs: string[] = []
      await withRestoredEnsemble(
        disaster,
        i === 0 ? 'latest' : view.zxid,
        join(root, String(i)),
        async (connect, dataDir) => {
          expect(await withSession({ connect, timeoutMs: 30_000 }, readView)).toEqual(view)
          dataDirs.push(dataDir)
        },
      )
      if (i < count - 1) continue
      for (const dataDir of dataDirs) expect((await create(repo, dataDir, '--log-dir', dataDir)).json.timeline).toBe(2)
    }
  },
  1_800_000,
)

test('the AdminServer provides a snapshot, and a drill serves it', async () => {
  const repo = join(scratchDirectory(), 'repo')
  {
    await using server = await startEnsemble({
      members: 0,
      adminServer: true,
      zookeeper: '3.9.7',
      properties: { extendedTypesEnabled: 'true' },
    })
    await withSession({ connect: server.connect, timeoutMs: 30_000 }, async (session) => {
      await session.create('/kept', Buffer.from('value'))
      await session.create('/container', null, 'container')
      await session.create('/ephemeral', null, 'ephemeral')
      const admin = ['--admin', `127.0.0.1:${server.status.servers[0]!.adminPort}`]
      expect((await backup('create', repo, ...admin)).code).toBe('server.auth-failed')
      const login = ['--admin-auth-user', 'super', '--admin-password-file', server.status.passwordFile]
      // With the default ACL of /, the server accepts any user.
      await session.setAcl('/', [{ perms: 17, scheme: 'world', id: 'anyone' }])
      expect((await backup('create', repo, ...admin, ...login.with(1, 'other'))).code).toBe('server.no-auth')
      await session.setAcl('/', [{ perms: 31, scheme: 'world', id: 'anyone' }])
      await create(repo, ...admin, ...login)
      await create(repo, ...admin, '--auth-user', 'super', '--password-file', server.status.passwordFile)
    })
    expect(await restored(repo)).toEqual(['container', 'ephemeral', 'kept'])
    expect(await restored(repo, 'latest', '--sessions', 'drop')).toEqual(['container', 'kept'])
    expect(await drill(repo, '3.9.7')).toMatchObject({ ok: true, detail: expect.stringContaining('6 znodes') })
    await create(repo, '--ensemble', server.status.name)
  }
  expect(await ranges(repo)).toEqual([expect.stringMatching(/^1: 0x0-/)])
}, 300_000)

test.each(FULL ? ['3.4.14', '3.5.10', '3.8.6'] : ['3.4.14'])(
  'a drill serves the data of %s',
  async (release) => {
    const repo = join(scratchDirectory(), 'repo')
    await create(repo, join(FIXTURES, recorded(release), 'standalone'))
    expect(await drill(repo, release)).toMatchObject({ ok: true })
  },
  300_000,
)

async function drill(repo: string, release: string): Promise<unknown> {
  const { stdout, stderr } = await zkops([
    'backup',
    'verify',
    '--repo',
    repo,
    '--drill',
    '--zookeeper',
    release,
    '--json',
  ])
  const check = JSON.parse(stdout).verified?.at(-1)
  expect(check?.ok, stdout + stderr).toBe(true)
  return check
}
