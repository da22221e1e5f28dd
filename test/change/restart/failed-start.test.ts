import { expect, test } from 'vitest'
import { StartWatch } from '../../../src/change/restart/failed-start.ts'
import { clock } from '../../../src/support/clock.ts'
import { useTestClock } from '../../helpers/runner/test-clock.ts'

useTestClock()

/** Each character is a mock survey, two seconds after the last: a pid, `-` without a process, `?` without access. */
async function secondsUntilExit(surveys, { states = {}, logged = false, oldPid = 1 } = {}) {
  let at = 0
  const watch = new StartWatch(oldPid ?? undefined, {
    state: async () => states[surveys[at]] ?? { kind: 'unknown' },
    async survey() {
      const seen = surveys[at]
      const process = seen === '-' ? undefined : { pid: Number(seen) }
      return seen === '?' ? undefined : { state: process ? 'running' : 'absent', process, files: {} }
    },
    cause: async () => (logged ? { severity: 'error' } : undefined),
  })
  for (; at < surveys.length; at++) {
    if (await watch.failure()) return 2 * at
    await clock.sleep(2000, new AbortController().signal)
  }
  return undefined
}

const retrying = { '-': { kind: 'starting' } }
const failed = { '-': { kind: 'failed', reason: 'status=216/GROUP' } }

test.each([
  ['a new process that is gone', '2--------', {}, 8],
  ['a failure that only the log shows', '---------', { logged: true }, 6],
  ['a command that returns long before the start', '11------------22', {}, undefined],
  ['a supervisor that waits before its second try', '2-----3333333', { states: retrying }, undefined],
  ['a unit that fails before Java runs', '---------', { states: failed }, 0],
  ['a host that does not answer', '2????????', { logged: true }, undefined],
  ['an exec that does not see the server', '---------', { logged: true, oldPid: null }, undefined],
])('%s', async (_, surveys, options, seconds) => {
  expect(await secondsUntilExit(surveys, options)).toBe(seconds)
})
