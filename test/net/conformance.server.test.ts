/* What a Session promises, for both clients on every release line. */

import { connect, createServer } from 'node:net'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { fourLetterCommand } from '../../src/net/admin/four-letter.ts'
import {
  type ClientName,
  type Session,
  type SessionOptions,
  type WatchEvent,
  withSession,
} from '../../src/net/client/session.ts'
import { newerRequestsSuite } from '../helpers/assertions/session-suite.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

const WAIT_MS = 15_000

const soon = <T>(promise: Promise<T>): Promise<T> =>
  Promise.race([promise, new Promise<never>((_, reject) => setTimeout(() => reject(new Error('nothing came')), 5000))])

const RELEASES = ['3.4.14', ...(FULL ? ['3.5.10', '3.6.4', '3.7.2', '3.8.6'] : []), '3.9.7', '3.10.0']

describe.each(RELEASES)('a server of %s', (zookeeper) => {
  let ensemble: TestEnsemble
  const minor = Number(zookeeper.split('.')[1])
  beforeAll(async () => {
    const jvmFlags = ['-Dzookeeper.extendedTypesEnabled=true']
    ensemble = await startEnsemble({ zookeeper, members: minor > 4 ? 1 : 0, jvmFlags })
  })
  afterAll(() => ensemble?.down())

  describe.each(['builtin', 'native'] as const)('with the %s client', (client) =>
    conformance(client, minor, () => ensemble),
  )
})

function conformance(client: ClientName, minor: number, server: () => TestEnsemble): void {
  let ensemble: TestEnsemble
  const modern = minor > 4
  const open = <T>(work: (session: Session) => Promise<T>, more: Partial<SessionOptions> = {}) =>
    withSession({ connect: ensemble.connect, timeoutMs: WAIT_MS, client, ...more }, work)
  beforeAll(() => {
    ensemble = server()
  })

  newerRequestsSuite(client, minor, open, () => ensemble.connect)

  test('creates, reads, changes and deletes', async () => {
    await open(async (session) => {
      expect(session.client).toBe(client)
      expect(session.id).toBeGreaterThan(0n)
      expect(session.timeoutMs).toBe(10_000)
      expect(await session.create('/a', Buffer.from('one'))).toBe('/a')
      const stat = await session.set('/a', Buffer.from([0, 255]), 0)
      expect(stat).toMatchObject({ version: 1, dataLength: 2, numChildren: 0, ephemeralOwner: 0n })
      expect(stat.mzxid).toBeGreaterThan(stat.czxid)
      expect(Math.abs(Number(stat.mtime) - Date.now())).toBeLessThan(60_000)
      expect((await session.get('/a'))?.equals(Buffer.from([0, 255]))).toBe(true)
      expect(await session.create('/a/s', Buffer.from(''), 'sequential')).toBe('/a/s0000000000')
      expect(await session.create('/a/e', null, 'ephemeral')).toBe('/a/e')
      const { names, stat: parent } = await session.children('/a')
      expect(names.toSorted()).toEqual(['e', 's0000000000'])
      expect(parent).toMatchObject({ numChildren: 2, cversion: 2 })
      expect((await session.exists('/a/e'))?.ephemeralOwner).toBe(session.id)
      expect(await session.exists('/none')).toBe(null)
      await session.sync('/')
    })
    // the session is closed, so its ephemeral is gone
    await open(async (session) => {
      expect(await session.exists('/a/e')).toBe(null)
      await session.delete('/a/s0000000000')
      await session.delete('/a', 1)
      expect(await session.exists('/a')).toBe(null)
    })
  })

  test('connects to an IPv6 address', async () => {
    const port = Number(ensemble.connect.split(':')[1])
    const proxy = createServer((near) => {
      const far = connect({ host: '127.0.0.1', port })
      near.on('error', () => far.destroy()).pipe(far)
      far.on('error', () => near.destroy()).pipe(near)
    })
    await new Promise<void>((resolve) => proxy.listen(0, '::1', resolve))
    const at = `[::1]:${(proxy.address() as { port: number }).port}`
    expect(await open(async (session) => session.exists('/zookeeper'), { connect: at })).not.toBeNull()
    proxy.close()
  })

  test('each failure has its own code and reveals no data', async () => {
    await open(async (session) => {
      await session.create('/f', Buffer.from('secret'))
      await session.create('/f/c', Buffer.from('secret'))
      const ephemeral = await session.create('/e', null, 'ephemeral')
      const failures = [
        [session.create('/f', Buffer.from('secret')), 'server.node-exists'],
        [session.create('/none/c', Buffer.from('secret')), 'server.no-node'],
        [session.create(`${ephemeral}/c`, null), 'server.no-children-for-ephemerals'],
        [session.set('/f', Buffer.from('secret'), 7), 'server.bad-version'],
        [session.delete('/f'), 'server.not-empty'],
        [session.get('/none'), 'server.no-node'],
        [session.children('/none'), 'server.no-node'],
        [session.acl('/none'), 'server.no-node'],
        [session.setAcl('/f', []), 'server.invalid-acl'],
        [session.create('no-slash', Buffer.from('secret')), 'server.bad-arguments'],
      ] as const
      const outcomes = await Promise.allSettled(failures.map(([promise]) => promise))
      for (const [i, [, code]] of failures.entries()) {
        const error = (outcomes[i] as PromiseRejectedResult).reason as Error
        expect(error).toMatchObject({ code })
        expect(error.message).not.toContain('secret')
      }
      await session.delete('/f/c')
      await session.delete('/f')
    })
  })

  test('ACLs are applied and enforced', async () => {
    const password = await ensemble.password()
    await open(async (session) => {
      await session.create('/own', Buffer.from('x'))
      await session.setAcl('/own', [{ perms: 1, scheme: 'digest', id: 'app:x' }])
      await expect(session.get('/own')).rejects.toMatchObject({ code: 'server.no-auth', hint: expect.anything() })
    })
    await open(
      async (session) => {
        expect(await session.acl('/own')).toMatchObject({ acl: [{ perms: 1, scheme: 'digest', id: 'app:x' }] })
        expect(String(await session.get('/own'))).toBe('x')
        await session.delete('/own')
      },
      { auth: { scheme: 'digest', credentials: `super:${password}` } },
    )
    await expect(open(async () => {}, { auth: { scheme: 'nonsense', credentials: 'x' } })).rejects.toMatchObject({
      code: 'server.auth-failed',
    })
  })

  test('watches fire once with the right event', async () => {
    await open(async (session) => {
      const told: WatchEvent[] = []
      const next = (start: (onEvent: (event: WatchEvent) => void) => Promise<unknown>) =>
        new Promise<WatchEvent>((resolve, reject) => {
          start((event) => {
            told.push(event)
            resolve(event)
          }).catch(reject)
        })
      const created = next((on) => session.exists('/w', on))
      await session.sync('/')
      await session.create('/w', Buffer.from('1'))
      expect(await soon(created)).toEqual({ type: 'created', path: '/w' })
      const changed = next((on) => session.read('/w', on))
      const child = next((on) => session.children('/w', on))
      await session.sync('/')
      await session.set('/w', Buffer.from('2'))
      await session.set('/w', Buffer.from('3'))
      await session.create('/w/c', null)
      expect(await soon(changed)).toEqual({ type: 'changed', path: '/w' })
      expect(await soon(child)).toEqual({ type: 'child', path: '/w' })
      await session.delete('/w/c')
      const deleted = next((on) => session.exists('/w', on))
      await session.sync('/')
      await session.delete('/w')
      expect(await soon(deleted)).toEqual({ type: 'deleted', path: '/w' })
      expect(told).toHaveLength(4)
    })
  })

  test('closes the session even if the callback fails', async () => {
    await expect(
      open(async (session) => {
        await session.create('/left', null, 'ephemeral')
        throw new Error('stop')
      }),
    ).rejects.toThrow('stop')
    const { clientPort } = ensemble.status.servers[0]!
    const cons = async () => fourLetterCommand('127.0.0.1', clientPort, 'cons', { timeoutMs: 5000 })
    // a busy server takes its time; much sooner than a session expires
    await expect.poll(async () => (await cons()).match(/sid=0x[1-9a-f]/g) ?? [], { timeout: 4000 }).toEqual([])
    await open(async (session) => expect(await session.exists('/left')).toBe(null))
  })

  if (modern)
    test('the configuration is read and changed', async () => {
      const credentials = `super:${await ensemble.password()}`
      await open(
        async (session) => {
          const { text, version } = await session.config()
          expect(text).toMatch(/^server\.1=127\.0\.0\.1:\d+:\d+:participant;127\.0\.0\.1:\d+$/m)
          const joining = 'server.9=127.0.0.1:9:10:observer;127.0.0.1:11'
          await expect(
            session.reconfig({ joining, leaving: null, members: null, version: version + 1n }),
          ).rejects.toMatchObject({ code: 'server.bad-version' })
          const joined = await session.reconfig({ joining, leaving: null, members: null, version })
          expect(joined.version).toBeGreaterThan(version)
          expect(joined.text).toContain('server.9=127.0.0.1:9:10:observer')
          const left = await session.reconfig({ joining: null, leaving: '9', members: null, version: joined.version })
          expect(left.text).not.toContain('server.9=')
          await expect(
            session.reconfig({ joining: 'server.9=nonsense', leaving: null, members: null, version: left.version }),
          ).rejects.toMatchObject({ code: 'server.bad-arguments' })
        },
        { auth: { scheme: 'digest', credentials } },
      )
      await open(async (session) => {
        const { version } = await session.config()
        await expect(session.reconfig({ joining: null, leaving: '7', members: null, version })).rejects.toMatchObject({
          code: 'server.no-auth',
        })
      })
    })
  else
    test('reports that there is no configuration', async () => {
      await open(async (session) => {
        await expect(session.config()).rejects.toMatchObject({ code: 'server.no-node' })
      })
    })
}
