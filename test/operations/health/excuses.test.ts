/* What a roll excuses, on built views: server 2 led epoch 1 in the previous run, a minute ago. */
import { expect, test } from 'vitest'
import { judge } from '../../../src/operations/health/judge.ts'
import { RULES } from '../../../src/operations/health/rules/index.ts'
import { LINES } from './rule-cases.ts'
import { ago, findings, limits, MINUTE } from './rule-views.ts'

const restartOf = (server, from, until, election?) => ({
  from: ago(from),
  until: ago(until),
  why: 'roll',
  by: 'ops',
  server,
  election,
})
const rolling = (restart) => ({ windows: [], restarts: [restart], roll: restart })
const rolled = (...restarts) => ({ windows: [], restarts, roll: null })

const alerts = (ensemble, planned) =>
  judge(findings(ensemble).view, RULES, limits, planned)
    .filter(({ severity }) => severity !== 'info')
    .map(({ code, member }) => `${code.slice('health.'.length)} ${member ?? ''}`.trim())

const down = { answer: null }
const THIRD_DOWN = { members: { 3: down } }

test('only the member that is being restarted may be down, and only until its deadline', () => {
  expect(alerts(THIRD_DOWN, rolling(restartOf(3, 1, -1)))).toEqual([])
  const unplanned = ['no-spare', 'member-down 3']
  expect(alerts(THIRD_DOWN, rolling(restartOf(1, 1, -1)))).toEqual(unplanned)
  expect(alerts(THIRD_DOWN, rolling(restartOf(3, 2, 0.1)))).toEqual(unplanned)
  expect(alerts(THIRD_DOWN, rolled(restartOf(3, 2, 0.1)))).toEqual(unplanned)
})

test('a member without a known id is taken for the restarted one only if no other can be', () => {
  const members = { 3: { ...down, address: { id: null } } }
  expect(alerts({ members }, rolling(restartOf(3, 1, -1)))).toEqual([])
  expect(alerts({ members }, rolling(restartOf(1, 1, -1)))).toContain('no-spare')
})

test('a lost quorum and a second fault alert', () => {
  const planned = rolling(restartOf(3, 1, -1))
  const lost = { members: { 1: down, 2: { answer: { state: 'looking' } }, 3: down } }
  expect(alerts(lost, planned)).toEqual(expect.arrayContaining(['no-quorum', 'member-down 1']))
  const withObserver = [LINES[0].replace('participant', 'observer'), ...LINES.slice(1)]
  expect(alerts({ members: { 1: down, 3: down }, membership: withObserver }, planned)).toContain('member-down 1')
  expect(alerts({ ...THIRD_DOWN, disk: 99 }, planned)).toEqual(['disk-usage 1'])
})

test('different releases are expected only while the roll lives', () => {
  const upgraded = { members: { 1: { answer: { version: '3.9.6' } } } }
  const restart = restartOf(1, 3, 2)
  expect(alerts(upgraded, { ...rolled(restart), roll: restart })).not.toContain('versions-differ')
  expect(alerts(upgraded, rolled(restart))).toContain('versions-differ')
})

const restartedAgo = (minutes) => ({
  members: { 1: { metrics: { commit_count: 1, uptime: minutes * MINUTE } } },
  beforeMetrics: { 1: { commit_count: 50 } },
})

test('a restart is excused afterwards, unless it is that of another member or another time', () => {
  expect(alerts(restartedAgo(0.6), rolled(restartOf(1, 0.8, 0.5)))).toEqual([])
  expect(alerts(restartedAgo(0.6), rolled(restartOf(3, 0.8, 0.5)))).toEqual(['restarted 1'])
  expect(alerts(restartedAgo(0.2), rolled(restartOf(1, 0.8, 0.5)))).toEqual(['restarted 1'])
  expect(alerts(restartedAgo(0.6), rolled(restartOf(1, 3, 2)))).toEqual(['restarted 1'])
})

function ledByThird(epoch) {
  const member = (state) => ({ answer: { state, zxid: (BigInt(epoch) << 32n) + 1n } })
  return { members: { 1: member('following'), 2: member('following'), 3: member('leading') } }
}

test('an election is excused afterwards, unless there was another', () => {
  const planned = rolled(restartOf(2, 0.8, 0.5, { fromEpoch: 1, toEpoch: 2 }))
  expect(alerts(ledByThird(2), planned)).toEqual([])
  expect(alerts(ledByThird(3), planned)).toEqual(['leader-changed'])
  expect(alerts(ledByThird(3), rolled(restartOf(2, 0.8, 0.5, { fromEpoch: 2, toEpoch: 3 })))).toEqual([
    'leader-changed',
  ])
  expect(alerts(ledByThird(2), rolled(restartOf(1, 0.8, 0.5)))).toEqual(['leader-changed'])
})
