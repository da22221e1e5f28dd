import { createHash } from 'node:crypto'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { getBytes, listAll } from '../../src/backup/store/object-store.ts'
import { openStore } from '../../src/backup/store/open.ts'
import { HAS_MINIO, startMinio } from '../helpers/programs/minio.ts'

const MIB = 1 << 20

describe.runIf(HAS_MINIO)('an object store in MinIO', () => {
  let minio: Awaited<ReturnType<typeof startMinio>>
  beforeAll(async () => {
    minio = await startMinio()
  })
  beforeEach(() => {
    for (const [name, value] of Object.entries(minio.env)) vi.stubEnv(name, value)
  })
  afterAll(async () => {
    vi.unstubAllEnvs()
    await minio[Symbol.asyncDispose]()
  })

  async function open(path, bucket = minio.bucket) {
    const store = await openStore({ repo: `s3://${bucket}/${path}` })
    onTestFinished(() => store.close())
    return store
  }

  /** Yields one reused buffer, as the repository's writers may. */
  async function* megabytes(count, during = async (_index) => {}) {
    const buffer = Buffer.alloc(MIB)
    for (let index = 0; index < count; index++) {
      await during(index)
      yield buffer.fill(index)
    }
  }

  async function sha256(chunks) {
    const hash = createHash('sha256')
    for await (const chunk of chunks) hash.update(chunk)
    return hash.digest('hex')
  }

  test.each([0, 1, 20])('a stream of %i MiB is read back', async (count) => {
    const store = await open('streams')
    await store.put(`objects/${count}`, megabytes(count))
    expect(await sha256(await store.get(`objects/${count}`))).toBe(await sha256(megabytes(count)))
    await store.delete(`objects/${count}`)
    await store.delete(`objects/${count}`)
    expect(await store.get(`objects/${count}`)).toBeUndefined()
  })

  test('a create-only put keeps the first object', async () => {
    const store = await open('once')
    expect(await store.putIfAbsent('key', Buffer.from('first'))).toBe(true)
    expect(await store.putIfAbsent('key', Buffer.from('other'))).toBe(false)
    expect(await store.putIfAbsent('key', Buffer.from('first'))).toBe(false)
    expect(String(await getBytes(store, 'key', 100))).toBe('first')
  })

  test('lists more than 1,000 objects, and none of a neighboring prefix', async () => {
    const store = await open('many é/')
    await (await open('many é2')).put('log/0000', Buffer.alloc(1))
    const keys = Array.from({ length: 1050 }, (_, index) => `log/${String(index).padStart(4, '0')}`)
    for (let at = 0; at < keys.length; at += 25) {
      await Promise.all(keys.slice(at, at + 25).map((key) => store.put(key, Buffer.from(key))))
    }
    expect((await listAll(store, '')).map(({ key, size }) => [key, size])).toEqual(keys.map((key) => [key, 8]))
  }, 240_000)

  test('a source that fails leaves no object', async () => {
    const store = await open('failed')
    const failure = new Error('read failed')
    const source = megabytes(20, async (index) => (index === 18 ? Promise.reject(failure) : undefined))
    await expect(store.put('object', source)).rejects.toBe(failure)
    await store.discardIncomplete(Date.now())
    expect(await listAll(store, '')).toEqual([])
  })

  test('an outage during an upload leaves no object, and earlier ones intact', async () => {
    const store = await open('outage')
    await store.put('earlier', Buffer.from('kept'))
    const source = megabytes(40, async (index) => (index === 30 ? minio.kill() : undefined))
    await expect(store.put('object', source)).rejects.toMatchObject({ code: 'server.s3' })
    await minio.start()
    expect((await listAll(store, '')).map(({ key }) => key)).toEqual(['earlier'])
  }, 180_000)

  test('errors report a missing bucket or a wrong key without printing the key', async () => {
    await expect(listAll(await open('x', 'no-such-bucket'), '')).rejects.toMatchObject({
      code: 'input.s3',
      message: expect.stringContaining('the bucket does not exist'),
    })
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'wrong-secret')
    const error = await (await open('x')).get('key').catch((thrown) => thrown)
    expect(error).toMatchObject({ code: 'input.s3', message: expect.stringContaining('SignatureDoesNotMatch') })
    expect(error.message).not.toContain('wrong-secret')
  })
})
