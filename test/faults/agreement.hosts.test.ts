import { expect, test } from 'vitest'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { BY_INVENTORY } from '../helpers/hosts/route.ts'
import { describeOnHosts } from '../helpers/hosts/suite.ts'
import { runAgreement } from './agreement.ts'
import { type AgreementPlan, agreementPlanOf } from './agreement-plan.ts'
import { PLAIN_LAYOUT } from './layout.ts'

const PLAIN: AgreementPlan = { ...PLAIN_LAYOUT, seed: 0, route: BY_INVENTORY, damage: [], states: [] }

/** This state needs neither TLS nor a timeout. */
const SAMPLE: Readonly<Record<string, AgreementPlan>> = {
  'an invalid value': { ...PLAIN, states: ['zoo.cfg with an invalid value'] },
}

const REGRESSIONS: Readonly<Record<string, AgreementPlan>> = {
  'the files of a standalone server': {
    ...PLAIN,
    topology: 'standalone',
    dataLogDir: false,
    damage: [
      { name: 'all logs deleted', on: 'all members' },
      { name: 'an edited dataDir', on: 'all members' },
    ],
  },
  'a valid state of a standalone server': { ...PLAIN, topology: 'standalone', states: ['a new setting on disk'] },
  'an invalid value and a deleted log, through an address': {
    ...PLAIN,
    route: { via: 'address', entry: 1 },
    reconfig: true,
    damage: [{ name: 'the newest log deleted', on: 'a follower' }],
    states: ['zoo.cfg with an invalid value', 'a new setting on disk'],
  },
  'expired certificates': { ...PLAIN, quorumTls: true, states: ['expired certificates in all members'] },
  'certificates, disks and other data': {
    ...PLAIN,
    zookeeper: '3.7',
    reconfig: true,
    quorumTls: true,
    states: [
      'a foreign certificate on disk',
      'a full data disk',
      'a read-only data disk',
      'a renewed certificate on disk',
      'other data',
    ],
  },
  // The server rejects this file, so its server list is not the reason for the refusal.
  'servers without a group': {
    ...PLAIN,
    zookeeper: '3.7',
    topology: 'weights',
    states: ['zoo.cfg with servers that do not run yet'],
  },
  ...Object.fromEntries(
    [2, 9, 15].map((seed) => [
      `the damage of seed ${seed}`,
      { ...agreementPlanOf(seed), route: BY_INVENTORY, states: [] },
    ]),
  ),
}

describeOnHosts('the agreement test', () => {
  test.each(Object.entries(FULL ? REGRESSIONS : SAMPLE))('the commands agree on %s', async (_, plan) => {
    const { violations, transcript } = await runAgreement(plan)
    expect(violations, transcript).toEqual([])
  })
})
