import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { watchStatus } from '../../../src/operations/ensemble/status.ts'
import type { TopSample } from '../../../src/operations/ensemble/top/sample.ts'
import { type TopOptions, watchTop } from '../../../src/operations/ensemble/top/watch.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { type FakeMember, fakeMember, fakeResponses } from '../../helpers/mocks/fake-member.ts'

const connectOf = (...members: readonly FakeMember[]) => members.map(({ port }) => `127.0.0.1:${port}`).join(',')

async function options(
  connect: string,
  { timeoutMs = 1500, ...more }: Partial<TopOptions> & { timeoutMs?: number } = {},
): Promise<TopOptions> {
  const live = await findTarget({ connect, timeoutMs })
  return { live, everyMs: 200, maxConnections: 1000, wantsClients: () => true, ...more }
}

async function looks(given: TopOptions): Promise<readonly TopSample[]> {
  const all: TopSample[] = []
  for await (const { sample } of watchTop(given, new AbortController().signal)) all.push(sample)
  return all
}

const CONS = ' /10.0.0.7:40122[1](queued=0,recved=12,sent=12,sid=0x1,lop=PING)\n'

const leader = () =>
  fakeMember({ kind: 'words', words: { ...fakeResponses({ id: 1, mode: 'leader', zxid: '0x100000005' }), cons: CONS } })
const follower = () =>
  fakeMember({ kind: 'words', words: fakeResponses({ id: 2, mode: 'follower', zxid: '0x100000005' }) })

test('a hung member keeps its row while the others are updated', { tags: ['slow'] }, async () => {
  await using one = await leader()
  await using two = await follower()
  await using hung = await fakeMember({ kind: 'silent' })
  // The timeout exceeds that of the test, so no sample may wait for the member that hangs.
  const seen = await looks(await options(connectOf(one, two, hung), { count: 3, everyMs: 1000, timeoutMs: 600_000 }))
  for (const look of seen) await expectValid('ensemble-top', look)
  const states = seen.at(-1)!.members.map(({ id, state }) => `${id}:${state}`)
  expect(states).toEqual(['1:leading', '2:following', 'null:down'])
  expect(seen.at(-1)!.members.map(({ reason }) => reason)[2]).toMatch(/did not answer|no response yet/)
  expect(seen[0]!.requestsPerS).toBeNull()
  expect(seen[1]!.requestsPerS).toBe(0)
  expect(seen.at(-1)!.clients).toEqual([
    { address: '10.0.0.7', connections: 1, members: ['1'], queued: 0, requestsPerS: 0 },
  ])
  expect(seen.at(-1)!.clientsMissing.map(({ member, why }) => [member, why])).toEqual([
    [`127.0.0.1:${hung.port}`, 'not-told'],
    ['2', 'not-told'],
  ])
})

test('the first sample waits for a member that responds more slowly than the interval', async () => {
  const words = fakeResponses({ id: 1, mode: 'standalone', zxid: '0x5' })
  await using distant = await fakeMember({ kind: 'words', words, hold: () => sleep(20) })
  const [first] = await looks(await options(connectOf(distant), { count: 1, everyMs: 10 }))
  expect(first!.members.map(({ state }) => state)).toEqual(['standalone'])
})

test('a member that starts to hang keeps its last data, with its age, until the timeout', {
  tags: ['slow'],
}, async () => {
  await using one = await leader()
  let hung: FakeMember | undefined
  let two: FakeMember | undefined = await follower()
  const { port } = two
  const seen: TopSample[] = []
  const given = await options(`${connectOf(one)},127.0.0.1:${port}`, { count: 14, everyMs: 150, timeoutMs: 900 })
  for await (const { sample } of watchTop(given, new AbortController().signal)) {
    seen.push(sample)
    if (seen.length !== 2) continue
    await two?.[Symbol.asyncDispose]()
    two = undefined
    hung = await fakeMember({ kind: 'silent' }, port)
  }
  await hung![Symbol.asyncDispose]()
  const second = seen.map(({ members }) => members.find(({ clientPort }) => clientPort === port)!)
  expect(second[1]).toMatchObject({ state: 'following' })
  const old = second.filter(({ state, ageMs }) => state === 'following' && ageMs! > 140)
  expect(old.length).toBeGreaterThan(1)
  expect(second.at(-1)).toMatchObject({ state: 'down', ageMs: null })
})

test('connections are listed only on request, and not for members that have many', async () => {
  await using one = await leader()
  const [many] = await looks(await options(connectOf(one), { count: 1, maxConnections: 0 }))
  expect([many!.clients, many!.clientsMissing]).toEqual([[], [{ member: '1', why: 'too-many' }]])
  const [none] = await looks(await options(connectOf(one), { count: 1, wantsClients: () => false }))
  expect([none!.clients, none!.clientsMissing]).toEqual([null, []])
})

test('status is polled until the consumer stops', async () => {
  await using one = await leader()
  const over = new AbortController()
  let seen = 0
  const live = await findTarget({ connect: connectOf(one), timeoutMs: 5000 })
  const watching = async () => {
    for await (const status of watchStatus({ live, everyMs: 100 }, over.signal)) {
      expect(status.members[0]?.state).toBe('leading')
      if (++seen === 3) over.abort()
    }
  }
  await expect(watching()).rejects.toThrow()
  expect(seen).toBe(3)
})
