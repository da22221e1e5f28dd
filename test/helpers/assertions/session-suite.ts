/* The part of the conformance suite about requests that some releases, or the zookeeper package, lack. */

import { expect, test } from 'vitest'
import { MultiError } from '../../../src/net/client/errors.ts'
import type { ClientName, Session, SessionOptions } from '../../../src/net/client/session.ts'

type Open = <T>(work: (session: Session) => Promise<T>, more?: Partial<SessionOptions>) => Promise<T>

const WAIT = { timeout: 15_000, interval: 10 }
const bytes = (text: string): Buffer => Buffer.from(text)
const READ_ONLY = [{ perms: 1, scheme: 'world', id: 'anyone' }]
const CLOSED = [{ perms: 31, scheme: 'digest', id: 'app:x' }]

export function newerRequestsSuite(client: ClientName, minor: number, open: Open, connect: () => string): void {
  let count = 0
  /** Each test has a parent of its own. */
  const check = (name: string, work: (session: Session, root: string) => Promise<void>): void => {
    const root = `/${client}-${count++}`
    test(name, () => open(async (session) => work(session, await session.create(root, bytes('root')))))
  }

  check('creates with an ACL, and keeps null apart from empty', async (session, root) => {
    await session.create(`${root}/acl`, bytes('x'), 'persistent', { acl: READ_ONLY })
    expect((await session.acl(`${root}/acl`)).acl).toEqual(READ_ONLY)
    await session.create(`${root}/null`, null)
    await session.create(`${root}/empty`, bytes(''))
    await session.set(root, null)
    const values = await session.multiRead(
      ['/null', '/empty', ''].map((name) => ({ type: 'getData', path: root + name })),
    )
    expect(values).toMatchObject([{ data: null }, { data: bytes('') }, { data: null }])
    expect(await session.get(`${root}/null`)).toBeNull()
    expect(await session.get(`${root}/empty`)).toEqual(bytes(''))
  })

  check('creates TTL znodes, or fails without losing the session', async (session, root) => {
    const created = session.create(`${root}/ttl`, bytes('x'), 'sequential', { ttlMs: 600_000 })
    if (minor > 4) expect(await created).toBe(`${root}/ttl0000000000`)
    else await expect(created).rejects.toMatchObject({ code: 'server.unimplemented' })
    expect((await session.children(root)).names).toHaveLength(minor > 4 ? 1 : 0)
  })

  check('applies a multi completely or not at all', async (session, root) => {
    const results = await session.multi([
      { type: 'create', path: `${root}/a`, data: bytes('1') },
      { type: 'create', path: `${root}/s`, data: null, mode: 'sequential', acl: READ_ONLY },
      { type: 'check', path: `${root}/a`, version: 0 },
      { type: 'setData', path: `${root}/a`, data: bytes('22'), version: 0 },
      { type: 'create', path: `${root}/b`, data: null, mode: minor > 4 ? 'container' : 'persistent' },
      { type: 'delete', path: `${root}/b` },
    ])
    expect(results).toMatchObject([
      { type: 'create', path: `${root}/a` },
      { type: 'create', path: `${root}/s0000000001` },
      { type: 'check' },
      { type: 'setData', stat: { version: 1, dataLength: 2 } },
      { type: 'create', path: `${root}/b` },
      { type: 'delete' },
    ])
    const failure = await session
      .multi([
        { type: 'delete', path: `${root}/s0000000001` },
        { type: 'setData', path: `${root}/a`, data: bytes('secret'), version: 0 },
        { type: 'create', path: `${root}/c`, data: null },
      ])
      .catch((error) => error)
    expect(failure).toBeInstanceOf(MultiError)
    expect(failure).toMatchObject({
      code: 'server.bad-version',
      index: 1,
      message: expect.stringContaining(`set ${root}/a`),
    })
    expect((await session.children(root)).names.toSorted()).toEqual(['a', 's0000000001'])
  })

  check('reads many znodes at once, between other requests', async (session, root) => {
    await session.create(`${root}/é`, bytes('value'))
    await session.create(`${root}/closed`, bytes('x'), 'persistent', { acl: CLOSED })
    const [before, results, after] = await Promise.all([
      session.set(root, bytes('changed')),
      session.multiRead([
        { type: 'getData', path: root },
        { type: 'getChildren', path: `${root}/é` },
        { type: 'getData', path: `${root}/none` },
        { type: 'getChildren', path: `${root}/closed` },
      ]),
      session.create(`${root}/later`, bytes('')),
    ])
    expect(results).toMatchObject([
      { data: bytes('changed'), stat: { mzxid: before.mzxid } },
      { names: [] },
      { type: 'error', code: 'server.no-node' },
      { type: 'error', code: 'server.no-auth' },
    ])
    expect(after).toBe(`${root}/later`)
    const stats = await session.multiStat([`${root}/none`, `${root}/é`, `${root}/closed`])
    expect(stats.map((one) => (typeof one === 'string' ? one : one.full()))).toEqual([
      'server.no-node',
      await session.exists(`${root}/é`),
      'server.no-auth',
    ])
  })

  check('reports the identities of the session from 3.7 on', async (_, root) => {
    const auth = { scheme: 'digest', credentials: 'app:password' }
    await open(
      async (session) => {
        if (minor >= 7) expect(await session.whoAmI()).toContainEqual({ scheme: 'digest', user: 'app' })
        else await expect(session.whoAmI()).rejects.toMatchObject({ code: 'server.unimplemented' })
        expect((await session.acl(root)).acl).toHaveLength(1)
      },
      { auth },
    )
  })

  check('works with a chroot', async (outer, root) => {
    await open(
      async (session) => {
        const seen: string[] = []
        expect(await session.exists('/a', ({ path }) => seen.push(path))).toBeNull()
        expect(await session.create('/a', bytes('x'))).toBe('/a')
        expect(await session.multi([{ type: 'create', path: '/b', data: null }])).toMatchObject([{ path: '/b' }])
        expect(String(await session.get('/'))).toBe('root')
        await expect.poll(() => seen, WAIT).toEqual(['/a'])
      },
      { connect: `${connect()}${root}` },
    )
    expect((await outer.children(root)).names.toSorted()).toEqual(['a', 'b'])
  })

  check('answers pipelined requests in order', async (session, root) => {
    const writes = Array.from({ length: 1500 }, (_, i) => session.set(root, bytes(String(i)), i))
    expect((await Promise.all(writes)).map(({ version }) => version)).toEqual(writes.map((_, i) => i + 1))
  })
}
