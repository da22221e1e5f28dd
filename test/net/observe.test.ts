import { randomBytes } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { isMember } from '../../src/net/observe/admin-identity.ts'
import { observeEnsemble } from '../../src/net/observe/ensemble.ts'
import { observeMember } from '../../src/net/observe/member.ts'
import { type MemberAddress, stateOf } from '../../src/net/observe/model.ts'
import { checkHealth } from '../../src/operations/health/check.ts'
import { findTarget } from '../helpers/cli/target.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import {
  barrier,
  type FakeBehaviour,
  type FakeMember,
  fakeMember,
  fakeResponses,
  LOOKING_RESPONSES,
} from '../helpers/mocks/fake-member.ts'
import { useFakeClock } from '../helpers/runner/fake-clock.ts'

const place = (port: number, admin: number | null = null, id: number | null = null): MemberAddress => ({
  id,
  host: '127.0.0.1',
  clientPort: port,
  securePort: null,
  role: null,
  admin: admin === null ? null : { host: '127.0.0.1', port: admin },
})
const ask = (places: readonly MemberAddress[], timeoutMs = 2000) => observeEnsemble(places, { timeoutMs, tls: null })

const GOOD = { kind: 'words', words: fakeResponses({ id: 1, mode: 'standalone', zxid: '0x5' }) } as const

const BAD: readonly (readonly [string, FakeBehaviour, RegExp])[] = [
  ['never answers', { kind: 'silent' }, /did not answer srvr within/],
  ['speaks garbage', { kind: 'garbage', bytes: randomBytes(4000) }, /sent an invalid response to srvr/],
  ['closes at once', { kind: 'garbage', bytes: Buffer.alloc(0) }, /closed the connection without a response/],
  ['takes no more', { kind: 'full' }, /closed the connection without a response: .*maxClientCnxns/],
  ['does not stop', { kind: 'endless' }, /exceeds \d+ bytes|did not answer/],
  ['stops half-way', { kind: 'half', text: GOOD.words.srvr!.slice(0, 60) }, /did not answer srvr within/],
]

test.each(BAD)('a port that %s is down in time and delays no other', async (_what, behaviour, reason) => {
  await using bad = await fakeMember(behaviour)
  await using good = await fakeMember(GOOD)
  // For a port that stalls, the clock advances by one timeout, and only after the healthy member has responded.
  const stalls = behaviour.kind === 'silent' || behaviour.kind === 'half'
  if (stalls) useFakeClock()
  const askAndAdvance: typeof observeMember = async (at, options) => {
    const member = await observeMember(at, options)
    if (stalls && at.clientPort === good.port) vi.advanceTimersByTime(options.timeoutMs)
    return member
  }
  const options = { timeoutMs: 2000, tls: null, query: askAndAdvance }
  const { members } = await observeEnsemble([place(bad.port), place(good.port)], options)
  const down = members.find(({ address: { clientPort } }) => clientPort === bad.port)!
  expect(down.answer).toBeNull()
  expect(down.failures.at(-1)?.message).toMatch(reason)
  const up = members.find(({ address: { clientPort } }) => clientPort === good.port)!
  expect(up.answer).toMatchObject({ state: 'standalone', zxid: 5n, version: '3.9.5', via: '4lw' })
})

test('ignores the AdminServer of another server', async () => {
  const other = { command: 'configuration', error: null, server_id: 9, client_port: 1 }
  const body = `HTTP/1.1 200 OK\r\n\r\n${JSON.stringify(other)}`
  await using lying = await fakeMember({ kind: 'pages', pages: { 'GET /commands/configuration HTTP/1.1': body } })
  await using good = await fakeMember(GOOD)
  const { members } = await ask([place(good.port, lying.port, 1)])
  expect(members[0]!.answer?.via).toBe('4lw')
  expect(members[0]!.failures).toMatchObject([{ source: 'admin', code: 'server.other' }])
})

test('data that a slow AdminServer would report is not blamed on the whitelist alone', async () => {
  await using hanging = await fakeMember({ kind: 'silent' })
  await using good = await fakeMember(GOOD)
  useFakeClock()
  const member = observeMember(place(good.port, hanging.port, 1), { timeoutMs: 6000, tls: null })
  await vi.advanceTimersToNextTimerAsync()
  expect((await member).answer?.missingData).toMatchObject([
    { why: expect.stringMatching(/^the AdminServer did not answer/), remedy: expect.stringContaining('--timeout') },
  ])
})

test('an AdminServer that hangs costs a third of the time', async () => {
  await using hanging = await fakeMember({ kind: 'silent' })
  await using good = await fakeMember(GOOD)
  useFakeClock()
  const member = observeMember(place(good.port, hanging.port, 1), { timeoutMs: 6000, tls: null })
  await vi.advanceTimersToNextTimerAsync()
  expect(performance.now()).toBe(2000)
  expect((await member).answer?.via).toBe('4lw')
})

test('the reason for a down member comes from its client port, even if its AdminServer fails later', {
  tags: ['slow'],
}, async () => {
  await using hanging = await fakeMember({ kind: 'silent' })
  const [member] = (await ask([place(1, hanging.port, 1)])).members
  expect(member!.failures.map(({ source }) => source)).toEqual(['admin', '4lw'])
  expect(member!.failures.at(-1)!.message).toContain('cannot connect to 127.0.0.1:1: connection refused (ECONNREFUSED)')
})

test('a matching id is not enough on the default AdminServer port, because another ensemble may use it', () => {
  const at = (port: number, clientPort: number | null) => ({ ...place(2181, port, 3), clientPort })
  expect(isMember(at(8080, 2181), { id: 3, clientPort: 2182 })).toBe(false)
  expect(isMember(at(8080, 2181), { id: 4, clientPort: 2181 })).toBe(true)
  expect(isMember(at(8080, 2181), { id: 3, clientPort: null })).toBe(true)
  // nobody tells its client port: who answers there has to show the port of its peers
  expect(isMember(at(8080, null), { id: 3, clientPort: 2182 })).toBe(false)
  const line = { ...at(8080, null), quorumPort: 2890 }
  expect(isMember(line, { id: 3, clientPort: 2182, quorumPorts: [2888] })).toBe(false)
  expect(isMember(line, { id: 3, clientPort: 2182, quorumPorts: [2888, 2890] })).toBe(true)
  expect(isMember(line, { id: 4, clientPort: 2182, quorumPorts: [2890] })).toBe(false)
  // clients come with TLS only, and it does not tell at which port
  expect(isMember({ ...at(8080, null), securePort: 2281 }, { id: 3, clientPort: null })).toBe(true)
  // written down somewhere: the client port may be mapped
  expect(isMember(at(9000, 2181), { id: 3, clientPort: 2182 })).toBe(true)
})

test('discovers members from the configuration of one, and verifies their ids', async () => {
  const ports: number[] = []
  const membership = () => ports.map((port, i) => `server.${i + 1}=127.0.0.1:2${i}:3${i}:participant;127.0.0.1:${port}`)
  const words = (id: number) => ({
    get words() {
      const lines = [...membership(), 'version=100000000']
      return fakeResponses({ id, mode: id === 1 ? 'leader' : 'follower', zxid: '0x100000009', membership: lines })
    },
    kind: 'words' as const,
  })
  await using one = await fakeMember(words(1))
  await using two = await fakeMember(words(2))
  await using impostor = await fakeMember(words(7))
  ports.push(one.port, two.port, impostor.port)
  const { members, membership: told } = await ask([place(two.port)])
  expect(members.map(({ address: { id }, answer }) => [id, answer?.state ?? 'down'])).toEqual([
    [1, 'leading'],
    [2, 'following'],
    [3, 'down'],
  ])
  expect(members[2]!.failures.at(-1)?.message).toContain('answers as server 7')
  expect(told?.version).toBe(0x1_0000_0000n)
})

test('members are not reported as down if the configured addresses are not routed from here', async () => {
  const lines = [1, 2, 3].map((id) => `server.${id}=zoo${id}.invalid:2888:3888:participant;0.0.0.0:2181`)
  const states = async (mode: 'follower' | 'looking') => {
    const words = fakeResponses({ id: 1, mode: 'follower', zxid: '0x5', membership: [...lines, 'version=0'] })
    const srvr = mode === 'follower' ? words.srvr! : 'This ZooKeeper instance is not currently serving requests\n'
    await using mapped = await fakeMember({ kind: 'words', words: { ...words, srvr } })
    return (await ask([place(mapped.port)])).members.map(stateOf)
  }
  expect(await states('follower')).toEqual(['following', 'unknown', 'unknown'])
  // nobody has to serve then
  expect(await states('looking')).toEqual(['looking', 'down', 'down'])
})

test('uses the most common configuration among those of the same version', async () => {
  const line = (id: number) => `server.${id}=zk${id}:2888:3888:participant;0.0.0.0:2181`
  const member = (id: number, ids: readonly number[]) => {
    const membership = [...ids.map(line), 'version=0']
    return fakeMember({ kind: 'words', words: fakeResponses({ id, mode: 'follower', zxid: '0x5', membership }) })
  }
  await using odd = await member(1, [1, 2])
  await using two = await member(2, [1, 2, 3])
  await using three = await member(3, [1, 2, 3])
  const { membership } = await ask([odd, two, three].map(({ port }) => place(port)))
  expect(membership?.servers.size).toBe(3)
})

test('a server with another id is ignored at a guessed port, but accepted at a configured one', async () => {
  await using other = await fakeMember({
    kind: 'words',
    words: fakeResponses({ id: 7, mode: 'follower', zxid: '0x5' }),
  })
  const written = { ...place(other.port), id: 3 }
  const { members } = await ask([{ ...written, guessed: true }, written])
  expect(members.map((member) => [stateOf(member), member.answer?.id])).toEqual([
    ['unknown', undefined],
    ['following', 7],
  ])
  const nowhere = { ...place(1), id: 2, clientPort: null }
  const { members: others } = await ask([nowhere, { ...place(1), id: 3, guessed: true }])
  expect(others.map(stateOf)).toEqual(['unknown', 'down'])
  expect(others[0]!.failures.at(-1)?.message).toContain('client port of server 2 is unknown')
})

test('reports the missing data if only srvr is allowed', async () => {
  const { srvr } = GOOD.words
  await using member = await fakeMember({ kind: 'words', words: { srvr: srvr! } })
  const { members } = await ask([place(member.port)])
  expect(members[0]!.answer?.missingData.map(({ setting }) => setting)).toEqual([
    '4lw.commands.whitelist=srvr,mntr,conf',
    '4lw.commands.whitelist=srvr,mntr,conf',
  ])
})

test('queries fifty members in parallel', { tags: ['slow'] }, async () => {
  const fakes: FakeMember[] = []
  for (const [i, hold] of barrier(50).entries()) {
    const words = fakeResponses({ id: i + 1, mode: i === 0 ? 'leader' : 'follower', zxid: '0x100000009' })
    fakes.push(await fakeMember({ kind: 'words', words, hold }))
  }
  const { members } = await ask(
    fakes.map(({ port }) => place(port)),
    30_000,
  )
  expect(members.filter(({ answer }) => answer !== null)).toHaveLength(50)
  for (const fake of fakes) await fake[Symbol.asyncDispose]()
})

test('a thousand checks leak no sockets, timers or memory', {
  tags: ['slow'],
  timeout: 300_000,
}, async () => {
  await using member = await fakeMember(GOOD)
  await using silent = await fakeMember({ kind: 'silent' })
  const folder = mkdtempSync(join(tmpdir(), 'zkops-leak-'))
  const connect = `127.0.0.1:${member.port}`
  const lists = { warn: [], critical: [], only: [], skip: [] }
  const options = { ...lists, state: join(folder, 'state.json'), server: undefined, local: false, splayMs: 0 }
  const { signal } = new AbortController()
  const check = async (times: number) => {
    for (let i = 0; i < times; i++)
      await checkHealth({ ...options, live: await findTarget({ connect, timeoutMs: 500 }), signal })
  }
  const heap = () => {
    globalThis.gc?.()
    return process.memoryUsage().heapUsed
  }
  await check(50)
  const resources = process.getActiveResourcesInfo().length
  const before = heap()
  await check(FULL ? 1000 : 150)
  const withSilent = await findTarget({ connect: `${connect},127.0.0.1:${silent.port}`, timeoutMs: 300 })
  await checkHealth({ ...options, live: withSilent, signal })
  // sockets of the fake's side end a moment later
  await new Promise((resolve) => setTimeout(resolve, 100))
  expect(process.getActiveResourcesInfo().length).toBeLessThanOrEqual(resources + 10)
  expect(heap() - before).toBeLessThan(64 << 20)
  expect(readdirSync(folder)).toEqual(['state.json'])
  rmSync(folder, { recursive: true })
})

test('uses a remembered id only for a member that reports none', async () => {
  await using looking = await fakeMember({ kind: 'words', words: LOOKING_RESPONSES })
  await using moved = await fakeMember(GOOD)
  const knownMembers = {
    [`127.0.0.1:${looking.port}`]: { id: 3, role: 'observer' as const },
    [`127.0.0.1:${moved.port}`]: { id: 9, role: null },
  }
  const options = { timeoutMs: 5000, tls: null, knownMembers }
  const { members } = await observeEnsemble([place(looking.port), place(moved.port)], options)
  expect(members.map(({ address: { id, role }, answer }) => [id ?? answer?.id, role])).toEqual([
    [1, null],
    [3, 'observer'],
  ])
})

test('a member that closes only the connection for srvr, as between two elections, is looking', async () => {
  const words = { srvr: '' }
  await using member = await fakeMember({
    kind: 'words',
    words,
    hold: async () => void (words.srvr = LOOKING_RESPONSES.srvr!),
  })
  expect((await ask([place(member.port)], 60_000)).members.map(stateOf)).toEqual(['looking'])
})
