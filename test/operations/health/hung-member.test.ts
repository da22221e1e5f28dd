import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import * as member from '../../../src/net/observe/member.ts'
import { checkHealth } from '../../../src/operations/health/check.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { fakeMember, fakeResponses } from '../../helpers/mocks/fake-member.ts'
import { useFakeClock } from '../../helpers/runner/fake-clock.ts'

/** This exceeds the timeout of the test, so a deadline that ignores the fake clock fails the test too. */
const TIMEOUT_MS = 100_000

test('a hung member costs a health check one timeout', async () => {
  const zxid = '0x100000005'
  await using leader = await fakeMember({ kind: 'words', words: fakeResponses({ id: 1, mode: 'leader', zxid }) })
  await using follower = await fakeMember({ kind: 'words', words: fakeResponses({ id: 2, mode: 'follower', zxid }) })
  await using hung = await fakeMember({ kind: 'silent' })
  const connect = [leader, follower, hung].map(({ port }) => `127.0.0.1:${port}`).join(',')
  const lists = { warn: [], critical: [], only: [], skip: [] }
  const live = await findTarget({ connect, timeoutMs: TIMEOUT_MS })
  const options = { ...lists, live, state: undefined, server: undefined, local: false, splayMs: 0 }
  using observing = vi.spyOn(member, 'observeMember')
  useFakeClock()
  const checking = checkHealth({ ...options, signal: new AbortController().signal })
  // The clock advances only once, after the healthy members have responded. A second wait would never end.
  while (observing.mock.settledResults.filter(({ type }) => type === 'fulfilled').length < 2) await sleep(10)
  await vi.advanceTimersByTimeAsync(TIMEOUT_MS)
  const { leader: leaderId, hasQuorum, members } = await checking
  expect([leaderId, hasQuorum, members.length]).toEqual([1, true, 3])
})
