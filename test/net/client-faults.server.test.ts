/* The built-in client against real servers, through a proxy that misbehaves. */

import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Session, type SessionOptions, withSession } from '../../src/net/client/session.ts'
import { zkops } from '../helpers/cli/run.ts'
import { FULL, seeded } from '../helpers/fixtures/fixtures.ts'
import { type WireProxy, wireProxy } from '../helpers/mocks/wire-proxy.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

const WAIT = { timeout: 30_000, interval: 20 }
const [CREATE, SET_DATA, PING] = [1, 5, 11]
const LARGE = Buffer.from(Array.from({ length: 3 << 20 }, (_, i) => i % 251))
const bytes = (text: string): Buffer => Buffer.from(text)

let server: TestEnsemble
const open = <T>(
  { connect }: { connect: string },
  work: (session: Session) => Promise<T>,
  more: Partial<SessionOptions> = {},
) => withSession({ connect, timeoutMs: 30_000, client: 'builtin', ...more }, work)
const direct = <T>(work: (session: Session) => Promise<T>) => open(server, work)
const countOf = (proxy: WireProxy, type: number): number => proxy.requests.filter((one) => one === type).length

/** Keeps the client away from the server while `work` runs. */
async function disconnected(proxy: WireProxy, session: Session, work: () => Promise<unknown>): Promise<void> {
  proxy.faults.closed = true
  proxy.cut()
  await expect.poll(() => session.isConnected(), WAIT).toBe(false)
  await work()
  proxy.faults.closed = false
}

beforeAll(async () => {
  // A slow fsync would outlast the short timeouts below.
  const properties = { tickTime: 500, minSessionTimeout: 1000, maxSessionTimeout: 40_000, forceSync: 'no' }
  server = await startEnsemble({ members: 0, properties, jvmFlags: ['-Djute.maxbuffer=8388608'] })
  await direct(async (session) => {
    await session.create('/large', LARGE)
    await session.create('/many', null)
    await session.multi(
      Array.from({ length: 300 }, (_, i) => ({ type: 'create', path: `/many/${i}`, data: bytes(`value ${i}`) })),
    )
  })
})
afterAll(() => server?.down())

async function expectAllValues(session: Session): Promise<void> {
  const values = await Promise.all(Array.from({ length: 300 }, (_, i) => session.get(`/many/${i}`)))
  expect(values.map(String)).toEqual(values.map((_, i) => `value ${i}`))
}

test('reassembles replies that arrive in pieces of a few bytes', async () => {
  const random = seeded(1)
  await using proxy = await wireProxy(server.connect, { piece: () => 1 + Math.floor(random() * 9) })
  await open(proxy, expectAllValues)
  expect(proxy.connections).toBe(1)
})

test.each(['builtin', 'native'] as const)(
  'znode get reads 3 MiB in delayed pieces with the %s client',
  async (client) => {
    await using proxy = await wireProxy(server.connect, { piece: () => 16 << 10, delayMs: 2 })
    const args = ['znode', 'get', '/large', '--json', '--timeout', '60s', '--connect', proxy.connect]
    const { exitCode, stdout, stderr } = await zkops(args, { env: { ZKOPS_CLIENT: client } })
    expect(exitCode, stderr).toBe(0)
    expect(stdout.includes(LARGE.toString('base64'))).toBe(true)
  },
)

test('reads are repeated in the same session when connections are cut in the middle of replies', async () => {
  const random = seeded(2)
  await using proxy = await wireProxy(server.connect, { cutAfter: () => 2000 + Math.floor(random() * 3000) })
  await open(proxy, async (session) => {
    const { id } = session
    await session.create('/kept', null, 'ephemeral')
    await expectAllValues(session)
    expect(await session.exists('/kept')).toMatchObject({ ephemeralOwner: id })
  })
  expect(proxy.connections).toBeGreaterThan(5)
})

test('a read whose reply never fits in a connection fails, and the session continues', async () => {
  await using proxy = await wireProxy(server.connect, { cutAfter: () => 100_000 })
  await open(proxy, async (session) => {
    await expect(session.get('/large')).rejects.toMatchObject({ code: 'server.connection-loss' })
    expect(String(await session.get('/many/1'))).toBe('value 1')
  })
})

test('a write whose reply is lost is reported as unknown and is not sent again', async () => {
  await using proxy = await wireProxy(server.connect)
  await open(proxy, async (session) => {
    await session.create('/queue', null)
    proxy.faults.loseReplyTo = CREATE
    await expect(session.create('/queue/item', null, 'sequential')).rejects.toMatchObject({
      code: 'server.outcome-unknown',
      message: expect.stringContaining('may or may not have been applied'),
    })
    expect((await session.children('/queue')).names).toEqual(['item0000000000'])
  })
  expect(countOf(proxy, CREATE)).toBe(2)
})

test('writes that wait behind an unknown one are not sent', async () => {
  await using proxy = await wireProxy(server.connect)
  await open(proxy, async (session) => {
    await session.create('/counter', null)
    proxy.faults.loseReplyTo = SET_DATA
    const writes = Array.from({ length: 1200 }, () => session.set('/counter', null).catch(({ code }) => code as string))
    const codes = await Promise.all(writes)
    expect([...new Set(codes)]).toEqual(['server.outcome-unknown', 'server.connection-loss'])
    await session.sync('/')
    // No more than the window was ever in flight.
    expect(countOf(proxy, SET_DATA)).toBeLessThanOrEqual(codes.indexOf('server.connection-loss'))
    expect(codes.indexOf('server.connection-loss')).toBeLessThanOrEqual(1000)
  })
})

test('a silent server fails a read with a timeout and a write with an unknown outcome', async () => {
  await using proxy = await wireProxy(server.connect)
  const options = { timeoutMs: 3000, sessionTimeoutMs: 40_000 }
  await open(
    proxy,
    async (session) => {
      proxy.faults.silent = true
      const results = await Promise.allSettled([session.get('/many'), session.delete('/none')])
      expect(results).toMatchObject([
        { reason: { code: 'server.timeout' } },
        { reason: { code: 'server.outcome-unknown', cause: { code: 'server.timeout' } } },
      ])
    },
    options,
  )
})

test('a reconnection logs in again and restores every kind of watch', async () => {
  await using proxy = await wireProxy(server.connect)
  const auth = { scheme: 'digest', credentials: 'app:password' }
  await open(
    proxy,
    async (session) => {
      await session.create('/own', bytes('mine'), 'persistent', { acl: [{ perms: 31, scheme: 'auth', id: '' }] })
      for (const path of ['/w', '/w/data', '/w/gone', '/w/later']) await session.create(path, null)
      const seen: string[] = []
      const note = ({ type, path }: { type: string; path: string }) => seen.push(`${type} ${path}`)
      for (const path of ['/w/data', '/w/gone', '/w/later']) await session.read(path, note)
      await session.exists('/w/new', note)
      await session.children('/w', note)
      await disconnected(proxy, session, () =>
        direct((other) =>
          other.multi([
            { type: 'setData', path: '/w/data', data: null },
            { type: 'delete', path: '/w/gone' },
            { type: 'create', path: '/w/new', data: null },
          ]),
        ),
      )
      expect(String(await session.get('/own'))).toBe('mine')
      expect(seen.splice(0).sort()).toEqual(['changed /w/data', 'child /w', 'created /w/new', 'deleted /w/gone'])
      await session.set('/w/later', null)
      expect(seen).toEqual(['changed /w/later'])
    },
    { auth },
  )
})

test.runIf(FULL)('pings keep an idle session, and an unanswered ping ends the connection', async () => {
  await using proxy = await wireProxy(server.connect)
  await open(
    proxy,
    async (session) => {
      await session.create('/idle', null, 'ephemeral')
      // Five pings take longer than the session timeout.
      await expect.poll(() => countOf(proxy, PING), WAIT).toBeGreaterThan(4)
      expect(await session.exists('/idle')).not.toBeNull()
      proxy.faults.silent = true
      await expect.poll(() => session.isConnected(), WAIT).toBe(false)
    },
    { sessionTimeoutMs: 8000 },
  )
})

test.each([false, true])('an expired session ends, unless it only reads (readOnly: %s)', async (readOnly) => {
  await using proxy = await wireProxy(server.connect)
  const path = `/expiring-${readOnly}`
  await open(
    proxy,
    async (session) => {
      const { id } = session
      await session.create(path, null, 'ephemeral')
      await disconnected(proxy, session, () =>
        direct((other) => expect.poll(() => other.exists(path), WAIT).toBeNull()),
      )
      if (readOnly) {
        expect(await session.exists(path)).toBeNull()
        expect(session.id).not.toBe(id)
      } else {
        expect(await session.lost).toMatchObject({ code: 'server.session-expired' })
        await expect(session.get('/')).rejects.toMatchObject({ code: 'server.session-expired' })
      }
    },
    { sessionTimeoutMs: 3000, readOnly },
  )
})

test('a silent address does not prevent a session with another server', async () => {
  await using silent = await wireProxy(server.connect, { silent: true })
  const connect = `${silent.connect},${silent.connect},${server.connect}`
  expect(String(await open({ connect }, (session) => session.get('/many/2')))).toBe('value 2')
})

test('a server that closes connections is tried until it serves', async () => {
  await using proxy = await wireProxy(server.connect, { cutAfter: () => (proxy.connections < 3 ? 5 : 1e9) })
  expect(String(await open(proxy, (session) => session.get('/many/3')))).toBe('value 3')
})

test('a reply above the limit fails its request only, and the limit can be raised', async () => {
  await open(
    server,
    async (session) => {
      const results = await Promise.allSettled([session.get('/large'), session.get('/many/4')])
      expect(results).toMatchObject([{ reason: { code: 'server.reply-too-large' } }, { value: bytes('value 4') }])
    },
    { replyLimit: 1 << 20 },
  )
  const get = (limit: string) =>
    zkops(['znode', 'get', '/large', '--connect', server.connect], { env: { ZKOPS_REPLY_LIMIT: limit } })
  const refused = await get('1MiB')
  expect(refused).toMatchObject({ exitCode: 4, stdout: '', stderr: expect.stringContaining('ZKOPS_REPLY_LIMIT=4MiB') })
  expect((await get('4MiB')).exitCode).toBe(0)
})

test('a read-only server serves reads with a warning, and only if they are accepted', {
  timeout: 180_000,
}, async () => {
  await using ensemble = await startEnsemble({
    members: 2,
    properties: { localSessionsEnabled: 'true' },
    jvmFlags: ['-Dreadonlymode.enabled=true'],
  })
  await open(ensemble, (session) => session.create('/stale', bytes('old')))
  await ensemble.kill(2)
  const isReadOnly = () => open(ensemble, async (session) => session.readOnly, { readOnly: true }).catch(() => false)
  await expect.poll(isReadOnly, { timeout: 60_000, interval: 200 }).toBe(true)
  await expect(open(ensemble, (session) => session.delete('/stale'), { readOnly: true })).rejects.toMatchObject({
    code: 'server.not-read-only',
  })
  await expect(open(ensemble, async () => {}, { timeoutMs: 1000 })).rejects.toMatchObject({ code: 'server.timeout' })
  expect(await zkops(['znode', 'get', '/stale', '--timeout', '30s', '--connect', ensemble.connect])).toMatchObject({
    exitCode: 0,
    stdout: 'old',
    stderr: expect.stringContaining('znode.read-only'),
  })
})
