/* The backup commands on a repository in MinIO. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3'
import { expect, test } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { objectFiles } from '../../helpers/commands/backup.ts'
import { FIXTURES, FULL, seeded } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { HAS_MINIO, startMinio } from '../../helpers/programs/minio.ts'
import { loseEnsemble, readView, withRestoredEnsemble } from '../../helpers/servers/backup-disaster.ts'

test.runIf(HAS_MINIO)('a backup is created, verified, read and restored', { timeout: 240_000 }, async () => {
  await using minio = await startMinio()
  const env = { ...minio.env, AWS_ENDPOINT_URL: undefined, AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: undefined }
  const repository = ['--repo', `s3://${minio.bucket}/prod`, '--s3-endpoint', minio.endpoint]
  const source = join(FIXTURES, '3.9.5/standalone')
  const output = join(scratchDirectory(), 'restored')
  for (const command of [
    ['backup', 'create', source],
    ['backup', 'verify'],
    ['backup', 'expire', '--keep-for', '14d', '--execute'],
    ['inspect'],
    ['backup', 'restore', '--output', output, '--execute'],
  ]) {
    const { exitCode, stderr } = await zkops([...command, ...repository], { env })
    expect(exitCode, `${command}: ${stderr}`).toBe(0)
    expect(stderr).not.toMatch(/Warning/)
  }
  expect((await zkops(['snapshot', 'diff', output, source])).exitCode).toBe(0)
  await minio.kill()
  expect((await zkops(['backup', 'ls', ...repository], { env })).exitCode).toBe(4)
})

test.runIf(HAS_MINIO && FULL)(
  'a bucket with the objects of 0.8.0 takes new backups',
  { timeout: 240_000 },
  async () => {
    await using minio = await startMinio()
    const stored = join(FIXTURES, 'stored/backup-0.8.0/plain')
    for (const file of objectFiles(stored)) {
      const object = { Bucket: minio.bucket, Key: `prod${file.slice(stored.length)}`, Body: readFileSync(file) }
      await minio.client.send(new PutObjectCommand(object))
    }
    const source = join(FIXTURES, '3.9.5/standalone')
    const output = join(scratchDirectory(), 'restored')
    for (const command of [
      ['verify'],
      ['create', source, '--timeline', '1'],
      ['verify'],
      ['restore', '--output', output, '--execute'],
    ]) {
      const args = ['backup', ...command, '--repo', `s3://${minio.bucket}/prod`]
      const { exitCode, stderr } = await zkops(args, { env: minio.env })
      expect(exitCode, `${command}: ${stderr}`).toBe(0)
    }
    expect((await zkops(['snapshot', 'diff', output, source])).exitCode).toBe(0)
  },
)

test.runIf(HAS_MINIO && FULL)(
  'after an outage of MinIO and the loss of all disks, a restored ensemble serves what the client saw',
  { timeout: 1_800_000 },
  async () => {
    await using minio = await startMinio()
    const repository = ['--repo', `s3://${minio.bucket}/prod`]
    const disaster = { zookeeper: '3.9.7', repository, env: minio.env, leaderChanges: 3, seed: 31 }
    const outage = async () => {
      const objects = async () => (await minio.client.send(new ListObjectsV2Command({ Bucket: minio.bucket }))).KeyCount
      await expect.poll(objects, { timeout: 120_000, interval: 100 }).toBeGreaterThan(15)
      await minio.kill()
      await sleep(3000)
      await minio.start()
    }
    const [views] = await Promise.all([loseEnsemble(disaster), outage()])
    expect((await zkops(['backup', 'verify', ...repository], { env: minio.env })).exitCode).toBe(0)
    const [root, random] = [scratchDirectory(), seeded(11)]
    for (let point = 0; point < 4; point++) {
      const view = point === 0 ? views.at(-1) : views[Math.floor(random() * views.length)]
      await withRestoredEnsemble(
        disaster,
        point === 0 ? 'latest' : view.zxid,
        join(root, String(point)),
        async (connect) => {
          expect(await withSession({ connect, timeoutMs: 30_000 }, readView)).toEqual(view)
        },
      )
    }
  },
)
