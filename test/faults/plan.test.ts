import { expect, test } from 'vitest'
import { ROUTES } from '../helpers/hosts/route.ts'
import { agreementPlanOf } from './agreement-plan.ts'
import { DAMAGE } from './damage.ts'
import { isSingle } from './layout.ts'
import { outagePlanOf } from './operator-plan.ts'
import { planOf } from './plan.ts'

test('the seeds of the gate keep the steps with which they found false claims', () => {
  expect(planOf(4).episodes[0]).toMatchObject({
    fault: { kind: 'block', from: 2, to: [1], ports: [3888] },
    change: { kind: 'roll restart', members: [1] },
  })
  expect(planOf(6).episodes[1]).toMatchObject({
    fault: { kind: 'block', from: 'joiner', to: [2], ports: [2888, 3888] },
    change: { kind: 'reconfig add' },
    failover: true,
  })
})

test('forty seeds cover both sizes, several releases, and every kind of fault and change', () => {
  const plans = Array.from({ length: 40 }, (_, seed) => planOf(seed))
  const episodes = plans.flatMap((plan) => plan.episodes)
  const kinds = (parts: readonly ({ readonly kind: string } | null)[]): number =>
    new Set(parts.map((part) => part?.kind ?? 'none')).size
  expect(new Set(plans.map(({ members }) => members))).toEqual(new Set([3, 5]))
  expect(new Set(plans.map(({ zookeeper }) => zookeeper)).size).toBe(5)
  expect(kinds(episodes.map(({ fault }) => fault))).toBe(6)
  expect(kinds(episodes.map(({ interruption }) => interruption))).toBe(4)
  expect(kinds(episodes.map(({ change }) => change))).toBe(5)
})

test('the agreement test expects no intact data from a member that has run standalone', () => {
  const successors = Array.from({ length: 200 }, (_, seed) => agreementPlanOf(seed).states)
    .filter((states) => states.includes('zoo.cfg without servers'))
    .flatMap((states) => states.slice(states.indexOf('zoo.cfg without servers') + 1))
  expect(new Set(successors)).toEqual(new Set(['other data']))
})

test('the seeds of the agreement test keep the damage with which they found false claims', () => {
  const names = (seed: number): readonly string[] => agreementPlanOf(seed).damage.map(({ name }) => name)
  expect(agreementPlanOf(15)).toMatchObject({ topology: 'standalone', clientPorts: 'both', dataLogDir: false })
  expect(names(15)).toEqual(expect.arrayContaining(['all data files deleted', 'an edited dataDir']))
  expect(agreementPlanOf(9)).toMatchObject({ topology: 'one voter', zookeeper: '3.9', clientPorts: 'TLS' })
  expect(names(9)).toContain('a TLS port that drops packets')
  expect(agreementPlanOf(2)).toMatchObject({ topology: 'three voters', zookeeper: '3.9', clientPorts: 'both' })
  expect(agreementPlanOf(2).damage).toContainEqual({ name: 'the newest log deleted', on: 'all members' })
})

test('the agreement test applies all damage to a single server, and to a follower, the leader and all of an ensemble', () => {
  const plans = Array.from({ length: 500 }, (_, seed) => agreementPlanOf(seed))
  const steps = plans.flatMap((plan) => plan.damage.map(({ name, on }) => `${name} ${isSingle(plan) || on}`))
  expect(new Set(steps).size).toBe(4 * Object.keys(DAMAGE).length)
})

test.each(ROUTES)(
  'ten of thirty outages go by %s, with a minority or a majority, and with or without neighbours',
  (via) => {
    const plans = Array.from({ length: 30 }, (_, i) => outagePlanOf(27_030_000 + i)).filter(
      ({ route }) => route.via === via,
    )
    expect(plans).toHaveLength(10)
    expect(new Set(plans.map(({ faults }) => faults[0]!.name.includes('majority'))).size).toBe(2)
    expect(new Set(plans.map(({ route }) => route.hasNeighbours)).size).toBe(2)
  },
)
