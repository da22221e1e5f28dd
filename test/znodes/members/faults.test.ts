/* Znodes that a member cannot serve or denies. The sessions are mocks; divergence-live.server.test.ts has real ones. */
import { expect, test } from 'vitest'
import type { Target } from '../../../src/ensemble/inventory/target.ts'
import type { ObservedMember } from '../../../src/net/observe/model.ts'
import { type ErrorCode, ZkopsError } from '../../../src/support/errors.ts'
import { judgeData } from '../../../src/tree/verdict/verdict.ts'
import { dataFindings } from '../../../src/znodes/members/findings.ts'
import { compareTrees } from '../../../src/znodes/members/trees.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'

/** What a member does with a path: fail with an error, fail once, or serve another value. */
type Quirks = Readonly<Record<string, ErrorCode | 'once' | 'altered'>>

const quirks: Quirks[] = []
const CHILDREN: Readonly<Record<string, string[]>> = { '/': ['a', 'private', 'z'], '/a': ['child'] }
const LOST = 'server.marshalling-error'

function sessionOf(id: number) {
  const own = { ...quirks[id - 1] }
  const statOf = (path: string) => {
    const quirk = own[path]
    if (quirk === 'once') delete own[path]
    if (quirk !== undefined && quirk !== 'altered') throw new ZkopsError(quirk === 'once' ? LOST : quirk, path)
    const zxids = { czxid: 1n, mzxid: 1n, pzxid: 1n, ctime: 1n, mtime: 1n, ephemeralOwner: 0n }
    return { ...zxids, version: 0, cversion: 0, aversion: 0, dataLength: 1, numChildren: CHILDREN[path]?.length ?? 0 }
  }
  const aclOf = (path: string) => [
    { perms: 31, ...(path === '/private' ? { scheme: 'ip', id: '192.0.2.1' } : { scheme: 'world', id: 'anyone' }) },
  ]
  return {
    id: BigInt(id) << 56n,
    lastZxid: () => 9n,
    sync: async () => {},
    acl: async (path: string) => ({ stat: statOf(path), acl: aclOf(path) }),
    children: async (path: string) => ({ stat: statOf(path), names: CHILDREN[path] }),
    multiRead: async (requests: { path: string }[]) =>
      requests.map(({ path }) => ({ type: 'getData', stat: statOf(path), data: Buffer.from(own[path] ? 'y' : 'x') })),
  }
}

replaceExports(await import('../../../src/change/znodes/connection.ts'), {
  withConnection: ({ target }, { signal }, work) => {
    const session = sessionOf(target.connect[0].port)
    return work({ target, signal, real: (path) => path, session: () => session, read: (request) => request(session) })
  },
})

async function compare(...given: Quirks[]) {
  quirks.splice(0, quirks.length, ...given)
  const answer = { state: 'following', version: '3.8.6', metrics: new Map() }
  const members = [1, 2, 3].map(
    (id) => ({ address: { id, host: 'zk', clientPort: id }, answer }) as unknown as ObservedMember,
  )
  const target = { tls: null, timeoutMs: 1000 } as Target
  const trees = await compareTrees(members, { path: '/' }, { target, auth: null, signal: new AbortController().signal })
  const evidence = ['1', '2', '3'].map((name) => ({ name, zxid: 9n }))
  const verdict = judgeData(evidence, trees.evidence)
  const findings = dataFindings({ members, evidence, sampled: judgeData(evidence), trees, verdict }, target)
  const codes = findings.map(({ code, member = '' }) => `${code.replace('divergence.', '')} ${member}`.trim())
  return { ...verdict, paths: trees.differing.first.map(({ path }) => path), findings, codes }
}

test('a znode that one member cannot serve is a difference, but does not justify a wipe', async () => {
  const result = await compare({ '/a': LOST })
  expect(result).toMatchObject({
    verdict: 'different',
    divergent: ['1'],
    replaceable: [],
    paths: ['/a'],
    codes: ['unservable 1'],
  })
  expect(result.findings[0]).toMatchObject({
    message: expect.stringContaining('server 1 cannot serve /a'),
    remedy: expect.stringContaining('zkops data doctor'),
  })
})

test('the walk continues past an unservable znode, and below it on the other members', async () => {
  const { paths } = await compare({ '/a': LOST, '/z': 'altered' }, { '/a/child': 'altered' })
  expect(paths).toEqual(['/a', '/a/child', '/z'])
})

const DENIED = { '/private': 'server.no-auth' } as const

test.each<[string, Quirks[], string, string[]]>([
  ['fails once', [{ '/a': 'once' }], 'unknown', []],
  ['fails on every member', Array(3).fill({ '/a': LOST }), 'unknown', []],
  ['fails on one member, and is denied on the others', [{ '/private': LOST }, DENIED, DENIED], 'different', ['1']],
  ['is public, but denied on one member', [{}, { '/z': 'server.no-auth' }], 'different', ['2']],
  ['is denied on one member, which may see another client address', [{}, DENIED], 'unknown', []],
  ['ends the session', [{ '/a': 'server.auth-failed' }], 'unknown', []],
])('a znode that %s', async (_, given, verdict, outliers) => {
  expect(await compare(...given)).toMatchObject({ verdict, outliers, replaceable: [] })
})

test('reports that a release without digests cannot be compared', () => {
  const members = [1, 2].map((id) => ({ address: { id, host: 'zk' }, answer: {} }) as unknown as ObservedMember)
  const evidence = ['1', '2'].map((name) => ({ name, zxid: 9n, line: '3.5', digests: new Map() }))
  const verdict = judgeData(evidence)
  const [finding] = dataFindings({ members, evidence, sampled: verdict, trees: null, verdict }, {} as Target)
  expect(finding!.message).toBe('cannot compare server 1: ZooKeeper 3.5 records no digests')
})
