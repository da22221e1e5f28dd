import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { quorumMargin, votingGroups } from '../../src/config/quorum.ts'
import { parseMembership } from '../../src/quorum/membership.ts'
import {
  disjointQuorums,
  idsOf,
  membersOf,
  quorumSystem,
  subsetsOf,
  toleratedFailures,
  universeOf,
  votersOf,
} from '../../src/quorum/quorum.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { runJava } from '../helpers/oracles/zookeeper.ts'

const parse = (list: string) => parseMembership(list.split(','))

/** Random servers, some of them observers, in groups of random weights or in none. */
const MEMBERSHIP = fc
  .record({
    count: fc.integer({ min: 1, max: 8 }),
    observers: fc.integer({ min: 0, max: 255 }),
    groups: fc.integer({ min: 0, max: 4 }),
    seeds: fc.array(fc.tuple(fc.nat(99), fc.nat(4)), { minLength: 8, maxLength: 8 }),
  })
  .map(({ count, observers, groups, seeds }) => {
    const ids = Array.from({ length: count }, (_, i) => i + 1)
    const observes = (id: number) => id > 1 && (observers >> (id - 1)) % 4 === 1
    const servers = ids.map((id) => (observes(id) ? `${id}:observer` : `${id}`))
    if (groups === 0) return servers
    const inGroup = (group: number) => ids.filter((id) => seeds[id - 1]![0] % groups === group)
    const lines = Array.from({ length: groups }, (_, group) => group).filter((group) => inGroup(group).length > 0)
    return [
      ...servers,
      ...lines.map((group) => `group.${group + 1}=${inGroup(group).join(':')}`),
      // a server with no weight in a group must be a voter
      ...ids.filter((id) => observes(id) || id % 2 === 0).map((id) => `weight.${id}=${seeds[id - 1]![1]}`),
    ]
  })

test.each(FULL ? ['3.5.10', '3.6.4', '3.7.2', '3.8.6', '3.9.7', '3.10.0'] : ['3.5.10', '3.9.7'])(
  'quorums match the QuorumVerifier classes of %s',
  async (version) => {
    const cases = await fc.sample(MEMBERSHIP, { numRuns: FULL ? 3000 : 300, seed: 9 })
    const lines = cases.map((entries) =>
      entries
        .map((entry) => {
          const server = /^(\d+)(:observer)?$/.exec(entry)
          return server === null ? entry : `server.${server[1]}=127.0.0.1:1:2${server[2] ?? ''};3`
        })
        .join(' '),
    )
    const output = await runJava(version, 'QuorumOracle', [], `${lines.join('\n')}\n`)
    const expected = output.split('\n').filter((line) => /^[01]+$/.test(line))
    const found = cases.map((entries) => {
      const membership = parseMembership(entries)
      const universe = universeOf([membership])
      const { isQuorum } = quorumSystem(membership, universe)
      const voters = votersOf(membership)
      return Array.from({ length: 1 << voters.length }, (_, bits) =>
        isQuorum(
          membersOf(
            universe,
            voters.filter((_, i) => (bits >> i) & 1),
          ),
        )
          ? '1'
          : '0',
      ).join('')
    })
    expect(found).toEqual(expected)
  },
)

test('failure tolerance and missing votes match an exhaustive search', async () => {
  for (const entries of await fc.sample(MEMBERSHIP, { numRuns: FULL ? 1000 : 100, seed: 9 })) {
    const membership = parseMembership(entries)
    const universe = universeOf([membership])
    const system = quorumSystem(membership, universe)
    const { groups, weights } = membership
    const voting = votingGroups({ voters: votersOf(membership), groups: groups.values(), weights })
    for (let acting = 0; acting <= system.voters; acting++) {
      if ((acting & ~system.voters) !== 0) continue
      const spare = quorumMargin(voting, (id) => (acting & membersOf(universe, [id])) !== 0)
      const most = toleratedFailures([system], acting)
      if (most >= 0) expect([entries, acting, spare]).toEqual([entries, acting, most])
      else {
        const others = [...subsetsOf(system.voters & ~acting, -spare)]
        const enough = others.some((more) => system.isQuorum(acting | more))
        const never = !system.isQuorum(system.voters)
        const fewer = [...subsetsOf(system.voters & ~acting, -spare - 1)].some((more) => system.isQuorum(acting | more))
        expect([entries, acting, enough || never, fewer]).toEqual([entries, acting, true, false])
      }
    }
  }
})

describe('old and new quorums always intersect', () => {
  test.each([
    ['1,2,3', '1,2,3,4', true],
    ['1,2,3,4', '1,2,3,4,5', true],
    ['1,2,3,4,5', '1,2,3,4', true],
    ['1,2,3,4', '1,2,3', true],
    ['1', '1,2', true],
    ['1,2', '1,2,3', true],
    ['1,2,3', '1,2,3,4:observer', true],
    ['1,2,3', '1,2,3,4,5', false],
    ['1,2,3,4,5', '1,2,3', false],
    ['1,2,3', '1,2,4', false],
    ['1,2,3,4,5', '1,2,3,4,6', false],
    ['1', '1,2,3', false],
    ['1,2,3', '1,2,3,group.1=1:2:3,weight.1=0,weight.2=0', false],
  ])('%s and %s: %s', (from, to, always) => {
    const memberships = [parse(from), parse(to)]
    const universe = universeOf(memberships)
    const [a, b] = memberships.map((one) => quorumSystem(one, universe))
    const found = disjointQuorums(a!, b!)
    expect(found === undefined).toBe(always)
    if (found === undefined) return
    expect(found[0] & found[1]).toBe(0)
    expect([a!.isQuorum(found[0]), b!.isQuorum(found[1])]).toEqual([true, true])
  })
})

test.each([
  ['1', 0],
  ['1,2', 0],
  ['1,2,3', 1],
  ['1,2,3,4', 1],
  ['1,2,3,4,5', 2],
  ['1,2,3,4:observer,5:observer', 1],
  // two of three sites, two of three in each: the second loss in each of two sites is too much
  ['1,2,3,4,5,6,7,8,9,group.1=1:2:3,group.2=4:5:6,group.3=7:8:9', 3],
  ['1,2,3,group.1=1:2:3,weight.3=5', 0],
])('%s survives %i', (list, most) => {
  const membership = parse(list)
  const universe = universeOf([membership])
  const system = quorumSystem(membership, universe)
  expect(toleratedFailures([system], system.voters)).toBe(most)
  expect(idsOf(universe, system.voters)).toEqual(votersOf(membership))
})

test.each([
  ['', 'invalid member ""'],
  ['1:observer', 'there is no voter'],
  ['1,1', 'server 1 is listed twice'],
  ['one', 'invalid member "one"'],
  ['1=zk1:x:3888', 'invalid member "1=zk1:x:3888"'],
  ['1,2,group.1=1', 'server 2 is not in any group'],
  ['1,2,group.1=1:2,group.2=2', 'a server is in two groups'],
  ['1,2,3:observer,group.1=1:2:3', 'server 3 is in a group, but has neither a vote nor a weight'],
  ['1,2,group.1=1:2:9', 'server 9 is in a group'],
  ['1,2,weight.1=0', 'there are weights, but no groups'],
  ['99999999999999999999', 'invalid server id'],
])('%j is an invalid membership', (list, message) => {
  expect(() => parse(list)).toThrow(message)
})

test('more members than can be checked are refused', () => {
  const many = parse(Array.from({ length: 21 }, (_, i) => i + 1).join(','))
  expect(() => universeOf([many])).toThrow('cannot check 21 voters')
})
