import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

// In the gate, build.server.test.ts starts the default release on a built snapshot.
test.each(FULL ? ['3.4.14', '3.9.7'] : ['3.4.14'])(
  '%s serves an emptied queue and an unlocked subtree',
  async (zookeeper) => {
    const folder = mkdtempSync(join(tmpdir(), 'zkops-edits-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    await using ensemble = await startEnsemble({ zookeeper, members: 0 })
    const connection = { connect: ensemble.connect, timeoutMs: 20_000 }
    await withSession(connection, async (session) => {
      for (const path of ['/queue', '/locked', '/locked/key']) await session.create(path, Buffer.from(path))
      for (let i = 0; i < 25; i++) await session.create('/queue/item-', null, 'sequential')
      for (const path of ['/locked/key', '/locked']) {
        await session.setAcl(path, [{ perms: 31, scheme: 'digest', id: 'lost:AAAA' }])
      }
      await expect(session.get('/locked/key')).rejects.toMatchObject({ code: 'server.no-auth' })
    })
    await ensemble.kill()

    const [{ dataDir, logDir }] = ensemble.status.servers
    const output = join(folder, 'cured')
    const edits = ['--empty', '/queue', '--reset-acl', '/locked', '--zookeeper', zookeeper]
    const built = await zkops([
      'snapshot',
      'build',
      dataDir,
      '--log-dir',
      logDir,
      ...edits,
      '--output',
      output,
      '--execute',
    ])
    expect(built.exitCode, built.stderr).toBe(0)
    for (const directory of [dataDir, logDir]) rmSync(join(directory, 'version-2'), { recursive: true, force: true })
    cpSync(join(output, 'version-2'), join(dataDir, 'version-2'), { recursive: true })

    await ensemble.start()
    await withSession(connection, async (session) => {
      expect((await session.children('/queue')).names).toEqual([])
      expect(String(await session.get('/queue'))).toBe('/queue')
      expect(await session.create('/queue/item-', null, 'sequential')).toBe('/queue/item-0000000025')
      expect(String(await session.get('/locked/key'))).toBe('/locked/key')
    })
  },
  180_000,
)
