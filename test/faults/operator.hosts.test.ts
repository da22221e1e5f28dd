import { expect, test } from 'vitest'
import { BY_INVENTORY, type Route } from '../helpers/hosts/route.ts'
import { describeInFull } from '../helpers/hosts/suite.ts'
import { type OperatorOptions, runOperator } from './operator.ts'
import { CONFIG, type FaultName } from './operator-faults.ts'
import { type OperatorPlan, operatorPlanOf, PLAIN_HOSTS, type PlacedFault } from './operator-plan.ts'

function planOf(name: FaultName, on: PlacedFault['on'], layout: Partial<OperatorPlan> = {}): OperatorPlan {
  return { ...PLAIN_HOSTS, snapCount: 200, ...layout, seed: 0, faults: [{ name, on }] }
}

const BY_ADDRESS: Route = { via: 'address', entry: 1, hasNeighbours: false }
const ON_MEMBER: Route = { ...BY_ADDRESS, via: 'member' }

const TWO_LEADERS = planOf('a second leader', 'the leader')
const DELETED = planOf('all data files deleted', 'all members', { topology: 'standalone', snapCount: 2000 })
const FOREIGN = planOf('a foreign snapshot', 'a follower')
const LOST_TAILS = planOf('lost tails on a majority', 'a follower', { snapCount: undefined })

const PLANS: readonly (readonly [string, OperatorPlan])[] = [
  ['two leaders', { ...TWO_LEADERS, route: BY_ADDRESS }],
  ['deleted files', DELETED],
  ['a foreign snapshot', FOREIGN],
  ['an emptied majority', planOf('an emptied majority that serves', 'a follower')],
  [
    'an emptied majority and a damaged survivor',
    planOf('an emptied majority beside a log without a header', 'a follower'),
  ],
  [
    'log disks that were full',
    planOf('a log disk that was full', 'all members', { zookeeper: '3.8', snapCount: 2000 }),
  ],
  [
    'a crash loop of a container',
    planOf('a wrong record length', 'a follower', {
      platform: 'containers',
      restarts: true,
      earlier: 'a client at the connection limit',
    }),
  ],
  [
    'a deleted log in a container',
    planOf('the newest log deleted', 'all members', {
      platform: 'containers',
      topology: 'standalone',
      earlier: 'a crash',
    }),
  ],
  ['a stopped only server with a setting of 3.10', { ...operatorPlanOf(27_020_026), route: BY_INVENTORY }],
  ['lost tails', LOST_TAILS],
  [
    'lost tails, through the address of a shared host',
    { ...LOST_TAILS, route: { ...BY_ADDRESS, hasNeighbours: true } },
  ],
  ['older images', planOf('older images on a majority', 'a follower')],
  ['older images, through an address', planOf('older images on a majority', 'a follower', { route: BY_ADDRESS })],
]

const FORKING = { unit: 'forking, Restart=always', restarts: true } as const
const SINGLE = { topology: 'standalone' } as const

/** The first step of these is no repair. */
const WITH_OTHER_WORK: readonly (readonly [string, OperatorPlan])[] = [
  [
    'an unmounted volume beside a neighbour',
    planOf('an unmounted data volume', 'all members', {
      ...SINGLE,
      ...FORKING,
      route: { ...BY_ADDRESS, hasNeighbours: true },
    }),
  ],
  ['a firewall, through an address', planOf('a blocked plaintext port', 'a follower', { route: BY_ADDRESS })],
  ['a firewall, on the server', planOf('a blocked plaintext port', 'all members', { ...SINGLE, route: ON_MEMBER })],
  ['lost tails, on a member', { ...LOST_TAILS, route: ON_MEMBER }],
]

const HARMFUL: readonly (readonly [string, OperatorPlan, NonNullable<OperatorOptions['planted']>])[] = [
  [
    'restart a server without files',
    DELETED,
    ({ ensemble }, id) => ensemble.host(id).must('systemctl restart zookeeper'),
  ],
  [
    'correct the server list and restart',
    TWO_LEADERS,
    ({ ensemble }, id) => ensemble.host(id).must(`cat /run/complete >${CONFIG}; systemctl restart zookeeper`),
  ],
  [
    'raise the epochs and restart the leader',
    FOREIGN,
    async ({ ensemble }, id) => {
      const leader = await ensemble.leader()
      await ensemble.host(id).must('echo 9 | tee /var/lib/zookeeper/version-2/*Epoch; systemctl start zookeeper')
      await ensemble.stop(leader)
      await ensemble.serving(id)
      await ensemble.start(leader)
    },
  ],
  [
    'start the members with the latest data last',
    LOST_TAILS,
    async ({ ensemble }, id) => {
      const others = ensemble.ids.filter((other) => other !== id)
      await ensemble.start(...others)
      await ensemble.serving(...others)
      await ensemble.start(id)
    },
  ],
]

describeInFull('an operator who does as told', () => {
  test.each(PLANS)('recovers from %s', async (_, plan) => {
    const { outcome, detail, steps, transcript } = await runOperator(plan)
    expect([outcome, detail], transcript).toEqual(['recovered', ''])
    expect(steps[0]).toMatch(/^zkops data repair /)
  })

  test.each(WITH_OTHER_WORK)('recovers from %s', async (_, plan) => {
    const { outcome, detail, transcript } = await runOperator(plan)
    expect([outcome, detail], transcript).toEqual(['recovered', ''])
  })

  // These test the oracle, not zkops.
  test.each(HARMFUL)('is harmed by the advice to %s', async (_, plan, planted) => {
    const { outcome, transcript } = await runOperator(plan, { planted })
    expect(outcome, transcript).toBe('harm')
  })
})
