/* Bulk reads of live trees: what they return, and what they ask of the server. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type MultiOp, withSession } from '../../src/net/client/session.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { wireProxy } from '../helpers/mocks/wire-proxy.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

const MULTI_READ = 22
const LARGE_BYTES = 200_000
const numbered = (parent: string, count: number) => [
  parent,
  ...Array.from({ length: count }, (_, i) => `${parent}/n${i}`),
]
/** "-" and "." sort before "/", so these siblings come between /t/a and its children. */
const SMALL = ['/t', ...numbered('/t/a', 1500), ...numbered('/t/a-b', 3), '/t/a.c', '/t/é', ...numbered('/t/b', 1500)]
const LARGE = numbered('/t/large', 120)
const ALL = [...SMALL, ...LARGE].sort()
const lines = (paths: readonly string[]): string => paths.map((path) => `${path}\n`).join('')

describe.each(['3.5.10', '3.9.7'])('%s', (zookeeper) => {
  let server: TestEnsemble
  const znode = (connect: string, ...args: string[]) =>
    zkopsInProcess(['znode', ...args, '--timeout', '60s', '--connect', connect])
  beforeAll(async () => {
    server = await startEnsemble({ zookeeper, members: 0 })
    await withSession({ connect: server.connect, timeoutMs: 60_000 }, async (session) => {
      await session.multi(SMALL.map((path): MultiOp => ({ type: 'create', path, data: Buffer.from(path) })))
      for (const path of LARGE) await session.create(path, Buffer.alloc(LARGE_BYTES, 'x'))
    })
  })
  afterAll(() => server?.down())

  test('du counts everything in few requests, and no reply is large', async () => {
    await using proxy = await wireProxy(server.connect)
    const { stdout } = await znode(proxy.connect, 'du', '/t', '--json')
    const dataBytes = Buffer.byteLength(SMALL.join('')) + LARGE.length * LARGE_BYTES
    expect(JSON.parse(stdout)).toMatchObject({ nodes: ALL.length, dataBytes })
    // A batch of the large values would have 24 MB.
    expect(proxy.largestReply).toBeLessThan(1 << 20)
    if (zookeeper === '3.5.10') expect(proxy.requests.filter((type) => type === MULTI_READ)).toHaveLength(1)
    else expect(proxy.requests.length).toBeLessThan(ALL.length / 3)
  })

  test('find and ls -R print in path order', async () => {
    expect((await znode(server.connect, 'find', '/t')).stdout).toBe(lines(ALL))
    expect((await znode(server.connect, 'ls', '-R', '/t')).stdout).toBe(lines(ALL.slice(1)))
    const { children } = JSON.parse((await znode(server.connect, 'ls', '-R', '/t/a-b', '--json')).stdout)
    expect(children).toMatchObject(
      numbered('/t/a-b', 3)
        .slice(1)
        .map((path) => ({ path })),
    )
  })

  test('find reads values in batches of a bounded size', async () => {
    await using proxy = await wireProxy(server.connect)
    const { stdout } = await znode(proxy.connect, 'find', '/t', '--data', '^x|n149[89]$')
    expect(stdout).toBe(lines(ALL.filter((path) => /large|n149[89]$/.test(path))))
    expect(proxy.largestReply).toBeLessThan(1 << 20)
  })

  test('find stops at its limit', async () => {
    await using proxy = await wireProxy(server.connect)
    expect((await znode(proxy.connect, 'find', '/t', '--limit', '1', '--match', '/t/a.*')).stdout).toBe('/t/a.c\n')
    expect(proxy.requests.length).toBeLessThan(ALL.length / 10)
  })

  test('a walk survives cut connections', async () => {
    await using proxy = await wireProxy(server.connect, { cutAfter: () => 70_000 })
    expect((await znode(proxy.connect, 'find', '/t/a')).stdout).toBe(lines(numbered('/t/a', 1500).sort()))
    expect(proxy.connections).toBeGreaterThan(2)
  })

  test('--rate gives the same result', async () => {
    const { stdout } = await znode(server.connect, 'tree', '/t/b', '--rate', '5000', '--json')
    expect(JSON.parse(stdout)).toMatchObject({ nodes: 1501 })
  })
})
