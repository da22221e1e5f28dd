import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Session, withSession } from '../../src/net/client/session.ts'
import { noProgress } from '../../src/support/progress.ts'
import { diskUsage } from '../../src/znodes/disk-usage.ts'
import { znodeAt } from '../../src/znodes/listing.ts'
import { liveTree } from '../../src/znodes/live/source.ts'
import type { TreeSource } from '../../src/znodes/source.ts'
import { collect, READ_ONLY, SAMPLE, treeSourceSuite } from '../helpers/assertions/tree-source-suite.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

let ensemble: TestEnsemble
const connected = (work: (session: Session) => Promise<void>) =>
  withSession({ connect: ensemble.connect, timeoutMs: 20_000 }, work)
const treeOf = (session: Session): TreeSource => liveTree({ session, real: (path) => path, findings: [] }, noProgress)

beforeAll(async () => {
  ensemble = await startEnsemble({ members: 0 })
  await connected(async (session) => {
    await Promise.all(SAMPLE.map(([path, data]) => session.create(path, Buffer.from(data))))
    await session.setAcl(READ_ONLY, [{ perms: 1, scheme: 'world', id: 'anyone' }])
    for (const path of ['/p', '/p/closed', '/p/closed/below', '/p/open']) await session.create(path, Buffer.from('x'))
    await session.setAcl('/p/closed', [{ perms: 31, scheme: 'digest', id: 'app:x' }])
  })
})
afterAll(() => ensemble?.down())

treeSourceSuite((work) => connected((session) => work(treeOf(session))))

test('distinguishes an unreadable znode from a missing one, and walks past it', () =>
  connected(async (session) => {
    const source = treeOf(session)
    for (const read of [source.stat, source.children, source.data]) {
      expect(await read('/p/closed')).toBe('unreadable')
    }
    await expect(znodeAt(source, '/p/closed')).rejects.toMatchObject({ code: 'input.not-readable' })
    expect(await collect(source.list('/p'))).toMatchObject([{ path: '/p/open', dataBytes: 1 }])
    expect(source.findings).toMatchObject([{ code: 'znode.not-readable', path: '/p/closed' }])
    await expect(collect(source.list('/p/closed'))).rejects.toMatchObject({ code: 'input.not-readable' })
    expect(await diskUsage(source, { path: '/p', depth: 0 })).toMatchObject({ nodes: 3, dataBytes: 2 })
    expect(source.findings).toMatchObject([
      { code: 'znode.not-readable', message: 'no permission to read 1 znode (first: /p/closed)' },
    ])
    expect(source.zxid).toBeNull()
  }))

test('omits a child that is deleted during a listing', () =>
  connected(async (session) => {
    for (const path of ['/gone', '/gone/child', '/gone/kept']) await session.create(path, null)
    const children: Session['children'] = (path) => session.children(path).finally(() => session.delete('/gone/child'))
    expect(await collect(treeOf({ ...session, children }).list('/gone'))).toMatchObject([{ path: '/gone/kept' }])
  }))

test('pipelines a listing and reads no further ahead than its window', () =>
  connected(async (session) => {
    let requests = 0
    const exists: Session['exists'] = (path) => {
      requests++
      return session.exists(path)
    }
    for await (const _ of treeOf({ ...session, exists }).list('/s/wide')) break
    expect(requests).toBe(100)
  }))
