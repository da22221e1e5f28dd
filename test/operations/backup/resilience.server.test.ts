/* Repositories that are written as root, lose their root document, disappear or deny deletion, beside a real server. */
import { chownSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateIdentity, identityToRecipient } from 'age-encryption'
import { expect, test } from 'vitest'
import { backupStatus } from '../../../src/backup/status.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { backup, create, hex, restored, startArchiver } from '../../helpers/commands/backup.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { HAS_MINIO, startMinio } from '../../helpers/programs/minio.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'
import { writeZnodes } from '../../helpers/servers/volume-rollback.ts'

const WAIT = { timeout: 120_000, interval: 200 }
const SMALL_FILES = { members: 0, properties: { snapCount: 20, preAllocSize: 16 } }
const HARDWARE_KEY = 'age1tag1qt8lw0ual6avlwmwatk888yqnmdamm7xfd0wak53ut6elz5c4swx2yqdj4e'

test.runIf(process.getuid?.() === 0)(
  'an encrypted repository stays usable after writes by root and the loss of its files',
  async () => {
    const root = scratchDirectory()
    const [repo, away, key] = [join(root, 'repo'), join(root, 'away'), join(root, 'key')]
    await using server = await startEnsemble(SMALL_FILES)
    const { config } = server.status.servers[0]!
    await writeZnodes(server.connect, '/first', 30)
    expect((await backup('create', repo, config, '--recipient', HARDWARE_KEY)).exitCode).toBe(2)

    const identity = await generateIdentity()
    writeFileSync(key, identity)
    mkdirSync(repo)
    chownSync(repo, 4711, 4712)
    await create(repo, config, '--recipient', HARDWARE_KEY, '--recipient', await identityToRecipient(identity))
    const archiver = startArchiver([config, '--repo', repo, '--interval', '200ms'])
    const archived = async (path: string) => {
      const { zxid } = await writeZnodes(server.connect, path, 3)
      await expect.poll(async () => (await backupStatus({ repo }))?.zxid, WAIT).toBeGreaterThan(zxid)
    }
    await archived('/second')
    rmSync(join(repo, 'repository.json'))
    await archived('/third')
    await expect.poll(() => existsSync(join(repo, 'repository.json')), WAIT).toBe(true)

    renameSync(repo, away)
    await expect.poll(archiver.output, WAIT).toContain('has disappeared')
    await writeZnodes(server.connect, '/unsaved', 3)
    expect(await archiver.stop()).toBe(6)
    expect(existsSync(join(repo, 'timelines'))).toBe(false)
    expect(await restored(away, 'latest', '--identity', key)).toEqual(['first', 'second', 'third'])
    for (const name of readdirSync(away, { recursive: true, encoding: 'utf8' })) {
      expect(statSync(join(away, name)), name).toMatchObject({ uid: 4711, gid: 4712 })
    }
  },
)

test.runIf(FULL && HAS_MINIO)('an expiry that MinIO denies reports which points have expired', async () => {
  await using minio = await startMinio()
  await using server = await startEnsemble(SMALL_FILES)
  const env = await minio.restrictedTo([
    's3:GetObject',
    's3:PutObject',
    's3:ListBucket',
    's3:ListBucketMultipartUploads',
  ])
  const run = (...args: string[]) =>
    zkops(['backup', ...args, '--repo', `s3://${minio.bucket}/prod`, '--json'], { env })
  const early = await writeZnodes(server.connect, '/early', 3)
  await writeZnodes(server.connect, '/late', 80)
  expect((await run('create', server.status.servers[0]!.config)).exitCode).toBe(0)

  const { exitCode, stdout } = await run('expire', '--keep-for', '1ms', '--execute')
  expect({ exitCode, ...JSON.parse(stdout).error }).toMatchObject({
    exitCode: 6,
    message: expect.stringContaining('no longer restorable'),
    hint: expect.stringContaining('s3:DeleteObject'),
  })
  const output = ['--output', join(scratchDirectory(), 'restored')]
  expect((await run('restore', '--at', hex(early.zxid), ...output, '--execute')).exitCode).toBe(5)
  expect((await run('restore', ...output, '--execute')).exitCode).toBe(0)
})
