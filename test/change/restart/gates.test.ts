import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { configText, sameConfig } from '../../../src/change/restart/config-text.ts'
import { blockedBy } from '../../../src/change/restart/gates.ts'
import { inRestartOrder, nextToRestart } from '../../../src/change/restart/order.ts'
import { refusalOf } from '../../../src/change/restart/refusals.ts'
import { rejoinBlocker } from '../../../src/change/restart/rejoin-gate.ts'
import { hasRestarted, type Trace } from '../../../src/change/restart/trace.ts'
import { viewOf } from '../../../src/change/restart/view.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import { parseMembership } from '../../../src/quorum/membership.ts'
import { membersOf, quorumSystem, universeOf } from '../../../src/quorum/quorum.ts'
import { rollView, type Spec } from '../../helpers/builders/roll-view.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'

const all = (spec: Spec) => [...spec.states].map((_, i) => i + 1)
const refused = (spec: Spec, ids = all(spec)) => refusalOf(rollView(spec), ids)?.code.replace('refused.', '')

test.each([
  ['the leader last', { states: 'LFF' }, [2, 3, 1]],
  ['observers before followers', { states: 'FLFO', observers: [4] }, [4, 1, 3, 2]],
  ['whoever does not serve first', { states: 'FL-FO', observers: [5] }, [3, 5, 1, 4, 2]],
  ['one that is still in synchronization first', { states: 'FLS' }, [3, 1, 2]],
] as const)('%s', (_, spec, order) => {
  const view = rollView(spec)
  expect(inRestartOrder(view.members).map(({ id }) => id)).toEqual(order)
  expect(nextToRestart(view, new Set([order[1], order[2]]))?.id).toBe(order[1])
})

test.each<[string, Spec, string | undefined]>([
  ['three that serve', { states: 'LFF' }, undefined],
  ['one of three that is down, and in the roll', { states: 'LF-' }, 'degraded'],
  ['one of five that is down, and in the roll', { states: 'LFFF-' }, undefined],
  ['two of five that are down', { states: 'LFF--' }, 'degraded'],
  ['two voters', { states: 'LF' }, 'no-spare'],
  ['one that runs alone', { states: 'A' }, 'standalone'],
  ['nobody who leads', { states: '??-' }, 'no-leader'],
  ['two who lead', { states: 'LLF' }, 'two-leaders'],
  ['configurations that differ', { states: 'LFF', versions: { 3: '200000000\nserver.9=zk9:1:2' } }, 'members-differ'],
  [
    'versions that differ: each leader has its own where reconfig is off',
    { states: 'LFF', versions: { 3: '0' } },
    undefined,
  ],
  ['a leader that does not count a follower', { states: 'LFF', synced: 1 }, 'not-synced'],
  ['an observer that is down', { states: 'LFF-', observers: [4] }, undefined],
  ['3.4 by a connect string', { states: 'LFF', silent: true }, 'members-unknown'],
  ['one that waits to join', { states: 'LFFJ' }, undefined],
  ['one that was removed, runs on and is not named', { states: 'LFF', metrics: { 1: { learners: 3 } } }, undefined],
  [
    'learners of 3.4 that nobody named',
    { states: 'LFF', silent: true, metrics: { 1: { learners: 3 } } },
    'members-unknown',
  ],
  ['groups that need all of one', { states: 'LFFFF', more: ['group.1=1:2:3', 'group.2=4:5'] }, 'no-spare'],
  ['a voter without weight in groups', { states: 'LFFFFFFF', more: EIGHT() }, undefined],
])('%s: %j → %s', (_, spec, code) => expect(refused(spec)).toBe(code))

test.each(['A', 'L', 'LF'])('%s restarts only with accepted downtime, and the refusal says so', (states) => {
  const view = rollView({ states })
  expect(refusalOf(view, [1])?.why).toContain('--accept downtime')
  expect(refusalOf(view, [1], true)).toBeNull()
})

test.each([
  ['ALF', 'standalone'],
  ['A?-', 'standalone'],
  ['LF-', 'degraded'],
])('accepted downtime does not excuse %s', (states, code) => {
  expect(refusalOf(rollView({ states }), [1], true)?.code).toBe(`refused.${code}`)
})

test('a count of voters cannot be mistaken for a server id', () => {
  expect(refusalOf(rollView({ states: 'LF' }), [1])?.why).toContain('without server 1, 1 serving voter would remain')
})

/** Three groups of three, the last with an observer. */
function EIGHT(): string[] {
  return ['group.1=1:2:3', 'group.2=4:5:6', 'group.3=7:8', 'weight.8=0']
}

test('a voter that is down keeps others from being restarted', () => {
  expect(refused({ states: 'LFFF-' }, [2])).toBe('degraded')
  expect(refused({ states: 'LFFF-' }, [5])).toBeUndefined()
  // of three: what is down may be started, nothing else
  expect(refused({ states: 'LF-' }, [3])).toBeUndefined()
})

test('the gates before a restart', () => {
  const planned = configText(rollView({ states: 'LFF' }).membership)
  expect(blockedBy(rollView({ states: 'LFF' }), 2, planned)).toBeUndefined()
  expect(blockedBy(rollView({ states: 'LFFF' }), 2, planned)).toMatch(/the membership has changed/)
  expect(blockedBy(rollView({ states: 'LF?' }), 2, null)).toMatch(/server 3 \(looking\) is not serving/)
  expect(blockedBy(rollView({ states: 'LFF' }), 4, null)).toMatch(/no longer a member/)
})

test.each<[string, Spec, RegExp | undefined]>([
  ['all is as before', { states: 'LFF' }, undefined],
  ['it does not answer', { states: 'LF-' }, /does not answer/],
  ['it looks for a leader', { states: 'LF?' }, /looking, election/],
  ['it is still in synchronization', { states: 'LFS' }, /synchronization/],
  ['nobody leads', { states: 'FFF' }, /no leader/],
  ['another one went', { states: 'L-F' }, /server 2 \(down\) stopped serving/],
  ['it has another configuration', { states: 'LFF', versions: { 3: '0' } }, /configuration of server 3 differs/],
  ['the leader does not count it', { states: 'LFF', synced: 1 }, /reports 1 synced followers/],
  ['requests wait', { states: 'LFF', metrics: { 3: { outstanding_requests: 90 } } }, /90 outstanding requests/],
])('not back: %s', (_, spec, why) => {
  const told = rejoinBlocker(rollView(spec), 3, rollView({ states: 'LFF' }))
  if (why === undefined) expect(told).toBeUndefined()
  else expect(told).toMatch(why)
})

test("a member that was down, as before a repair, needs the leader's configuration version too", () => {
  const view = rollView({ states: 'LFF', versions: { 3: '0' } })
  expect(rejoinBlocker(view, 3, rollView({ states: 'LF-' }))).toMatch(/may lack reconfigEnabled=true/)
})

test('the first member upgraded from 3.4 is back although only it reports a configuration', () => {
  const before = rollView({ states: 'LFF', silent: true })
  const told = { config: 'server.3=zk3:2888:3888:participant', configVersion: 0n }
  const members = before.members.map((member) => (member.id === 3 ? { ...member, ...told } : member))
  expect(rejoinBlocker({ ...before, members }, 3, before)).toBeUndefined()
})

const SPEC: fc.Arbitrary<Spec> = fc
  .record({
    states: fc.string({ unit: fc.constantFrom('F', 'F', 'F', 'S', '?', '-'), minLength: 0, maxLength: 7 }),
    observers: fc.subarray([2, 3, 4, 5, 6, 7, 8], { maxLength: 3 }),
    groups: fc.integer({ min: 0, max: 3 }),
    weights: fc.array(fc.nat(3), { minLength: 8, maxLength: 8 }),
  })
  .map(({ states, observers, groups, weights }) => {
    const whole = `L${states}`
    const ids = [...whole].map((_, i) => i + 1)
    const own = observers.filter((id) => id <= whole.length)
    const inGroup = (group: number) => ids.filter((id) => groups > 0 && id % groups === group)
    const lines = Array.from({ length: groups }, (_, group) => inGroup(group)).filter((list) => list.length > 0)
    const more = [
      ...lines.map((list, i) => `group.${i + 1}=${list.join(':')}`),
      ...(groups === 0 ? [] : ids.map((id) => `weight.${id}=${weights[id - 1]}`)),
    ]
    const letters = [...whole].map((letter, i) => (own.includes(i + 1) && letter === 'F' ? 'O' : letter)).join('')
    return { states: letters, observers: own, more }
  })

test('a member that passes the gates is never needed for a quorum', { tags: ['slow'] }, async () => {
  let passed = 0
  await fc.assert(
    fc.property(SPEC, (spec) => {
      const view = rollView(spec)
      const ids = all(spec)
      const lines = ids.map((id) => (spec.observers!.includes(id) ? `${id}:observer` : `${id}`))
      const membership = parseMembership([...lines, ...spec.more!])
      const universe = universeOf([membership])
      const { isQuorum } = quorumSystem(membership, universe)
      for (const id of ids) {
        if (refusalOf(view, [id]) !== null || blockedBy(view, id, null) !== undefined) continue
        passed++
        const left = view.members.filter((member) => member.ready && member.id !== id).map((member) => member.id)
        expect(isQuorum(membersOf(universe, left)), `${id} of ${JSON.stringify(spec)}`).toBe(true)
      }
    }),
    { numRuns: FULL ? 20_000 : 1500, seed: 11 },
  )
  expect(passed).toBeGreaterThan(200)
})

const BEFORE: Trace = { at: '2026-11-26T00:00:00.000Z', up: true, process: null, counters: { looking_count: 3 } }
const NOW: Trace = { ...BEFORE, at: '2026-11-26T00:01:00.000Z', counters: { looking_count: 4 } }
const uptime = (ms: number) => rollView({ states: 'LFF', metrics: { 2: { uptime: ms } } }).members[1]!

test.each<[string, Partial<Trace>, Partial<Trace>, number, boolean, boolean | undefined]>([
  ['another process', { process: '7 1' }, { process: '8 2' }, 0, false, true],
  ['the same process, although it seemed away', { process: '7 1' }, { process: '7 1' }, 0, true, false],
  ['nobody listened', {}, {}, 0, true, true],
  ['it did not run before', { up: false }, {}, 0, false, true],
  ['counters began anew', {}, { counters: { looking_count: 1 } }, 0, false, true],
  ['in its role for longer', {}, {}, 90_000, false, false],
  ['in its role since a moment: a new leader is enough for that', {}, {}, 5000, false, undefined],
])('detects a new process: %s', (_, before, now, inRoleMs, away, anew) => {
  expect(hasRestarted({ ...BEFORE, ...before }, { ...NOW, ...now }, uptime(inRoleMs), away)).toBe(anew)
})

test('reports the differing lines of differing configurations', () => {
  const view = rollView({ states: 'LFF', versions: { 3: '200000000\nserver.9=zk9:1:2' } })
  expect(refusalOf(view, [1])?.why).toMatch(/^server 3 has a different server list .*\(extra: server\.9=zk9:1:2\S*\)/)
})

test.each(['LFFJ', 'LFF-'])('a listed server outside the voting view is not a voter: %s', (states) => {
  const lines = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`)
  const { overview } = rollView({ states })
  const first = viewOf({ ...overview, membership: membershipOf(lines, 'voting-view') })
  expect(first.members.map(({ id }) => id)).toEqual([1, 2, 3])
  expect(blockedBy(first, 2, null)).toBeUndefined()
  expect(blockedBy(viewOf({ ...overview, membership: null }, first), 2, null)).toBeUndefined()
})

test('hosts do not make two lists differ, but ports and groups do', () => {
  const [any, a, b] = ['server.1=0.0.0.0:1:2', 'server.1=a:1:2', 'server.1=b:1:2'] as const
  expect([sameConfig(any, a), sameConfig(any, a, b), sameConfig(any, 'server.1=a:1:3')]).toEqual([true, true, false])
  expect(sameConfig('group.1=1:3', 'group.1=2:3')).toBe(false)
})

test('differing lists block no step once they are accepted', () => {
  const view = rollView({ states: 'LFF', versions: { 1: '0', 2: '0', 3: '0\nserver.9=zk9:1:2' } })
  const gates = (one) => [refusalOf(one, [3])?.why, blockedBy(one, 2, null), rejoinBlocker(one, 3, one)]
  expect(gates(view)).toEqual([expect.stringContaining('--accept membership'), expect.any(String), expect.any(String)])
  expect(gates({ ...view, allowDifferentLists: true })).toEqual([undefined, undefined, undefined])
})

test('does not advise starting a voter that is only unreachable', () => {
  const outOfReach = (states: string) => {
    const view = rollView({ states })
    return { ...view, members: view.members.map((member) => ({ ...member, unreached: member.answer === null })) }
  }
  expect(refusalOf(outOfReach('LF-'), [1, 2, 3])?.why).toMatch(
    /^the state of server 3 .* is unknown: check it from another host$/,
  )
  expect(refusalOf(outOfReach('FF-'), [1])?.why).toContain('no leader was found, but it may be server 3')
  expect(refusalOf(outOfReach('LFFF-'), [1, 2, 3, 4, 5])).toBeNull()
})

test('a member whose TLS handshake fails is not reported as silent', () => {
  const view = rollView({ states: 'LF-' })
  const members = view.members.map((member) => (member.id === 3 ? { ...member, tlsFailure: 'untrusted' } : member))
  expect(rejoinBlocker({ ...view, members }, 3, rollView({ states: 'LFF' }))).toBe(
    'server 3 is running, but the TLS handshake fails: untrusted',
  )
})
