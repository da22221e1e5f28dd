/* Rules of Amazon S3 that MinIO does not enforce, on a local mock: Object Lock's checksum, denials and listings. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { openStore } from '../../../src/backup/store/open.ts'
import { backup, create, writeMember, writes, zxid } from '../../helpers/commands/backup.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const REPO = 's3://bucket/zk'
let endpoint: string
let uploads: number
let listEnd: string
let isArchived: boolean

beforeEach(async () => {
  const objects = new Map<string, Buffer>()
  uploads = 0
  listEnd = ''
  isArchived = false
  const server = createServer(async (request, response) => {
    const { pathname, searchParams: query } = new URL(request.url!, endpoint)
    const [key, body] = [pathname.slice('/bucket/'.length), await buffer(request)]
    const reply = (status: number, text: string | Buffer): void =>
      void response.writeHead(status, { ETag: '"1"' }).end(text)
    const fail = (status: number, code: string): void => reply(status, `<Error><Code>${code}</Code></Error>`)
    if (request.method === 'DELETE') return fail(403, 'AccessDenied')
    if (request.method === 'POST') return reply(200, '<Result><UploadId>1</UploadId></Result>')
    if (request.method === 'PUT') {
      if (request.headers['content-md5'] !== createHash('md5').update(body).digest('base64'))
        return fail(400, 'InvalidRequest')
      uploads++
      objects.set(key, body)
      return reply(200, '')
    }
    if (key !== '' && isArchived) return fail(403, 'InvalidObjectState')
    if (key !== '') return objects.has(key) ? reply(200, objects.get(key)!) : fail(404, 'NoSuchKey')
    const listed = [...objects].filter(([name]) => name.startsWith(query.get('prefix')!) && !query.has('uploads'))
    reply(
      200,
      `<List>${listed.map(([name, { length }]) => `<Contents><Key>${name}</Key><Size>${length}</Size></Contents>`).join('')}${listEnd}</List>`,
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const env = {
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_REGION: 'us-east-1',
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_PROFILE: undefined,
  }
  const credentials = { AWS_ACCESS_KEY_ID: 'zkops-test', AWS_SECRET_ACCESS_KEY: 'made-up-for-tests' }
  for (const [name, value] of Object.entries({ ...env, ...credentials })) vi.stubEnv(name, value)
  onTestFinished(() => {
    vi.unstubAllEnvs()
    server.close().closeAllConnections()
  })
})

test('every part of a large object carries its checksum', async () => {
  const store = await openStore({ repo: REPO, endpoint })
  async function* large(): AsyncIterable<Uint8Array> {
    yield Buffer.alloc(9 << 20)
  }
  await store.put('large', large()).finally(() => store.close())
  expect(uploads).toBe(2)
})

test('an expiry that may not delete says that the points have expired', async () => {
  const all = writes(1, 1, 9)
  const files = {
    logs: [all.slice(0, 4), all.slice(4)],
    snapshots: [
      [0n, []],
      [zxid(1, 5), all.slice(0, 5)],
    ],
  } as const
  await create(REPO, writeMember(join(scratchDirectory(), 'a'), files), '--s3-endpoint', endpoint)
  const { exitCode, json } = await backup('expire', REPO, '--s3-endpoint', endpoint, '--keep-for', '1s', '--execute')
  expect({ exitCode, ...json.error }).toMatchObject({
    exitCode: 6,
    message: expect.stringContaining('no longer restorable'),
    hint: expect.stringContaining('s3:DeleteObject'),
  })
})

test('a truncated listing without a token, and an archived object, are errors', async () => {
  await create(REPO, writeMember(join(scratchDirectory(), 'a'), { logs: [writes(1, 1, 9)] }), '--s3-endpoint', endpoint)
  const error = async () => (await backup('ls', REPO, '--s3-endpoint', endpoint)).json.error
  for (const token of ['<NextMarker>a</NextMarker>', '<NextContinuationToken></NextContinuationToken>']) {
    listEnd = `<IsTruncated>true</IsTruncated>${token}`
    expect(await error()).toMatchObject({ code: 'input.s3', message: expect.stringContaining('truncated') })
  }
  isArchived = true
  expect((await error()).hint).toContain('storage class')
})
