import { expect, test } from 'vitest'
import { inRestartOrder } from '../../src/change/restart/order.ts'
import { syncCountMismatch } from '../../src/change/restart/sync-count.ts'
import { overviewOf } from '../../src/ensemble/overview.ts'
import { membershipOf } from '../../src/net/observe/membership.ts'
import type { MemberResponse, ObservedMember } from '../../src/net/observe/model.ts'
import { judge } from '../../src/operations/health/judge.ts'
import { chosenRules, limitsFrom } from '../../src/operations/health/limits.ts'
import { healthView } from '../../src/operations/health/view.ts'
import { rollView } from '../helpers/builders/roll-view.ts'

/** Server 1 leads, those of `down` do not answer. */
function overview(voters: number, lines: readonly string[], down: readonly number[]) {
  const ids = Array.from({ length: voters }, (_, i) => i + 1)
  const servers = ids.map((id) => `server.${id}=zk${id}:2888:3888:participant;2181`)
  const members = ids.map((id): ObservedMember => {
    const address = { id, host: `zk${id}`, clientPort: 2181, securePort: null, admin: null, role: null }
    const answer = {
      state: id === 1 ? 'leading' : 'following',
      id,
      metrics: new Map(),
      settings: new Map(),
      missingData: [],
    }
    return { address, answer: down.includes(id) ? null : (answer as unknown as MemberResponse), failures: [] }
  })
  return overviewOf({ at: new Date(), tookMs: 1, members, membership: membershipOf([...servers, ...lines], 'conf') })
}

const PAIRS = ['group.1=1:2', 'group.2=3:4', 'group.3=5:6']
const TRIPLES = ['group.1=1:2:3', 'group.2=4:5:6', 'group.3=7:8:9']

test.each<[string, number, readonly string[], readonly number[], number, number, boolean]>([
  ['a majority', 5, [], [], 3, 2, true],
  ['three groups of two: one each of two groups is too much', 6, PAIRS, [], 5, 1, true],
  ['a whole group of two is down', 6, PAIRS, [5, 6], 4, 0, true],
  ['one each of two groups of two is down', 6, PAIRS, [4, 6], 5, 0, false],
  ['three groups of three', 9, TRIPLES, [], 6, 3, true],
  ['one that weighs nothing does not help', 3, ['group.1=1:2:3', 'weight.3=0'], [], 3, 0, true],
  ['and is not missed', 3, ['group.1=1:2:3', 'weight.3=0'], [3], 2, 0, true],
])('worst-case number of tolerated failures: %s', (_what, voters, lines, down, needed, canLose, hasQuorum) => {
  const seen = overview(voters, lines, down)
  expect(seen.quorum).toMatchObject({ voters, needed, serving: voters - down.length, canLose })
  expect(seen.hasQuorum).toBe(hasQuorum)
})

test.each([
  [[3], '4 of 5 voters are serving and 2 are needed, not counting the 2 with weight 0: one more failure'],
  [[2, 3], '3 of 5 voters are serving, 2 are needed, not counting the 2 with weight 0'],
])('voters with weight 0 are not reported as needed (down: %j)', (down, message) => {
  const seen = overview(5, ['group.1=1:2:3:4:5', 'weight.4=0', 'weight.5=0'], down)
  const view = healthView(seen, { servers: null, zones: new Map(), ensemble: true, singleMember: false }, null)
  const found = judge(
    view,
    chosenRules(['no-spare', 'no-quorum'], []),
    limitsFrom({}, { warn: [], critical: [] }),
    null,
  )
  expect(found.map((finding) => finding.message)).toEqual([expect.stringContaining(message)])
})

test('a standalone server is not a voter, unless it is the only server', () => {
  expect(rollView({ states: 'AFL' }).overview.quorum).toEqual({ voters: 3, needed: 2, serving: 2, canLose: 0 })
  expect(rollView({ states: 'AA?' }).overview.hasQuorum).toBe(false)
  expect(rollView({ states: 'A', silent: true }).overview.hasQuorum).toBe(true)
})

test('an observer is counted by the leader or by its observer master', () => {
  const counted = (follower) => {
    const metrics = {
      1: follower,
      3: { synced_observers: 1 },
      4: { observer_master_id: 3 },
      5: { observer_master_id: 1 },
    }
    return syncCountMismatch(rollView({ states: 'FFLOO', observers: [4, 5], metrics }))
  }
  expect(counted({ synced_observers: 1 })).toBeUndefined()
  expect(counted({})).toBeUndefined()
  expect(counted({ synced_observers: 0 })).toBe('the leader reports 1 synced observers, but 2 are observing')
})

test('a member that every quorum needs is restarted after the leader', () => {
  const { members } = rollView({ states: 'FFL', more: ['group.1=1:2:3', 'weight.1=3'] })
  expect(inRestartOrder(members).map(({ id }) => id)).toEqual([2, 3, 1])
})

test('a zone that is a group may fail if the other groups form a quorum', () => {
  const zones = new Map([1, 2, 3, 4, 5, 6].map((id) => [id, `zone ${Math.ceil(id / 2)}`]))
  const expected = { servers: null, zones, ensemble: true, singleMember: false }
  const rules = chosenRules(['domain-majority'], [])
  const found = (down: readonly number[]) =>
    judge(healthView(overview(6, PAIRS, down), expected, null), rules, limitsFrom({}, { warn: [], critical: [] }), null)
      .filter(({ code }) => code === 'health.domain-majority')
      .map(({ message }) => message)
  expect(found([])).toEqual([])
  expect(found([6])).toHaveLength(2)
})

test('a 3.5 leader that counts a joiner as synced does not hide a voter that is down', () => {
  const { members } = overview(4, [], [3])
  const metrics = new Map([['synced_followers', 2]])
  const leader = { ...members[0]!, answer: { ...members[0]!.answer!, metrics } }
  const { membership } = overview(3, [], [])
  const seen = overviewOf({ at: new Date(), tookMs: 1, members: [leader, ...members.slice(1)], membership })
  expect(seen.quorum).toEqual({ voters: 3, needed: 2, serving: 2, canLose: 0 })
  expect(seen.members[2]!.unreachable).toBeUndefined()
})
