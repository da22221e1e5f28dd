import { describe, expect, test } from 'vitest'
import { isCutOff, noQuorumHint, unreachedVoters } from '../../src/ensemble/outage.ts'
import { differingLists, isFormerMember, overviewOf } from '../../src/ensemble/overview.ts'
import { markCutOff } from '../../src/ensemble/reachability.ts'
import { observeEnsemble } from '../../src/net/observe/ensemble.ts'
import { type Membership, membershipOf } from '../../src/net/observe/membership.ts'
import {
  idOf,
  type MemberAddress,
  type MemberResponse,
  type ObservedMember,
  stateOf,
} from '../../src/net/observe/model.ts'
import { judge, statusOf } from '../../src/operations/health/judge.ts'
import { limitsFrom } from '../../src/operations/health/limits.ts'
import { RULES } from '../../src/operations/health/rules/index.ts'
import { healthView } from '../../src/operations/health/view.ts'

const entry = (id: number): string => `server.${id}=192.0.2.${id}:2888:3888:participant`
const listOf = (ids: readonly number[], from: Membership['from'] = 'conf', ...more: string[]): Membership =>
  membershipOf([...ids.map(entry), ...more], from)!
const THREE = listOf([1, 2, 3])

const placeOf = (id: number): MemberAddress => ({
  id,
  host: `192.0.2.${id}`,
  clientPort: 2181,
  securePort: null,
  admin: null,
  role: 'participant',
})

function serving(id: number, membership: Membership | null, more: Partial<MemberResponse> = {}): ObservedMember {
  const answer: MemberResponse = {
    via: 'admin',
    state: id === 3 ? 'leading' : 'following',
    id,
    version: '3.9.5',
    zxid: 1n,
    zabState: null,
    voting: null,
    metrics: new Map(),
    settings: new Map(),
    membership,
    missingData: [],
    answerMs: 1,
    ...more,
  }
  return { address: placeOf(id), answer, failures: [] }
}

const silent = (id: number, unreached: boolean): ObservedMember => ({
  address: placeOf(id),
  answer: null,
  failures: [{ source: '4lw', code: unreached ? 'server.timeout' : 'server.refused', message: 'failed', unreached }],
})

const overview = (members: readonly ObservedMember[], membership: Membership | null = THREE) =>
  overviewOf({ at: new Date(0), tookMs: 0, members, membership })

describe('server lists', () => {
  const withOwn = (own: Membership, others = THREE) => [serving(1, own), serving(2, others), serving(3, others)]

  test.each([
    ['a wildcard for itself', listOf([2, 3], 'conf', 'server.1=0.0.0.0:2888:3888'), THREE],
    ['another name for a peer', listOf([1, 3], 'conf', 'server.2=zk2:2888:3888'), THREE],
    ['its own client port', listOf([2, 3], 'conf', `${entry(1)};2181`), THREE],
    [
      'a voting view without the observer',
      listOf([1, 2, 3], 'voting-view'),
      listOf([1, 2, 3], 'conf', 'server.4=o:1:2:observer'),
    ],
  ])('%s is not a difference', (_, own, others) => {
    expect(differingLists(withOwn(own, others))).toBeUndefined()
    expect(overview(withOwn(own, others)).quorum.canLose).toBe(1)
  })

  test.each([
    [[1, 2, 3, 4], `extra: ${entry(4)}`],
    [[1, 2, 3, 4, 5, 6, 7], `extra: ${entry(4)}`],
    [[1, 3], `missing: ${entry(2)}`],
  ])('no failure is tolerated if one member lists %j, but the quorum holds', (ids, difference) => {
    const members = withOwn(listOf(ids, 'voting-view'))
    expect(differingLists(members)).toContain(
      `server 1 has a different server list than server 2 and server 3 (${difference}`,
    )
    expect(overview(members)).toMatchObject({ hasQuorum: true, quorum: { voters: 3, serving: 3, canLose: 0 } })
  })

  test.each([
    [
      [1, 2, 3, 4],
      [1, 2, 3],
    ],
    [
      [1, 2, 3],
      [1, 2, 3, 4, 5],
    ],
  ])('discovery from a member that lists %j ends at the common list %j', async (own, common) => {
    const query = async ({ id }: MemberAddress) =>
      common.includes(id!) ? serving(id!, listOf(id === 1 ? own : common)) : silent(id!, true)
    const { members, membership } = await observeEnsemble([placeOf(1)], { timeoutMs: 100, tls: null, query })
    expect([members.map(idOf), membership!.servers.size]).toEqual([common, common.length])
  })

  test('one server under two names counts once, and swapped names count twice', () => {
    const quorum = (first: number, second: number) =>
      overview([serving(1, THREE, { id: first }), serving(2, THREE, { id: second }), serving(3, THREE)]).quorum
    expect([quorum(2, 2), quorum(2, 1)]).toMatchObject([
      { serving: 2, canLose: 0 },
      { serving: 3, canLose: 1 },
    ])
  })

  test('only a dynamic configuration shows that an unresponsive server is not a member', () => {
    const versions = ['version=0', 'version=100000005'].map((version) => listOf([1, 2, 3], 'conf', version))
    expect(versions.map((list) => isFormerMember(silent(4, false), list))).toEqual([false, true])
  })
})

describe('members that do not respond', () => {
  function health(members: readonly ObservedMember[]) {
    const expected = { servers: null, zones: new Map(), ensemble: true, singleMember: false }
    const view = healthView(overview(markCutOff(members, null), null), expected, null)
    const findings = judge(view, RULES, limitsFrom({}, { warn: [], critical: [] }), null)
    return { status: statusOf(view, findings), states: view.members.map(stateOf), text: JSON.stringify(findings) }
  }
  const silentOnes = (...unreached: boolean[]) => unreached.map((is, i) => silent(i + 1, is))

  test.each([[[true, true, true]], [[true, true, false]]])(
    'are unknown if those out of reach may be a quorum: %j',
    (unreached) => {
      const { status, states, text } = health(silentOnes(...unreached))
      expect([status, states]).toEqual(['unknown', unreached.map((is) => (is ? 'unknown' : 'down'))])
      expect(text).toContain('the state is unknown')
      expect(text).not.toMatch(/\bstart|recover/i)
    },
  )

  test('are an outage if a majority refuses connections', () => {
    const members = silentOnes(true, false, false)
    expect(isCutOff({ members, membership: THREE })).toBe(false)
    expect(health(members)).toMatchObject({ status: 'critical', text: expect.stringContaining('zkops help recover') })
  })

  test('may have a quorum if the only reachable member is partitioned from them', () => {
    const members = [serving(1, null, { state: 'looking' }), silent(2, true), silent(3, true)]
    expect(unreachedVoters({ members, membership: null }).map(idOf)).toEqual([2, 3])
    expect(noQuorumHint({ members, membership: null })).toMatch(
      /^Check server 2 and server 3 from another host first.*recover/,
    )
    expect(health(members)).toMatchObject({
      status: 'critical',
      text: expect.stringContaining('quorum is lost, unless'),
    })
  })
})
