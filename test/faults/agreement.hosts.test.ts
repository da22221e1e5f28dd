import { expect, test } from 'vitest'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { describeOnHosts } from '../helpers/hosts/suite.ts'
import { type AgreementPlan, agreementPlanOf, runAgreement } from './agreement.ts'

/** Only the first state of seed 1, expired certificates in memory, on three voters. */
const SAMPLE: AgreementPlan = {
  ...agreementPlanOf(1),
  zookeeper: '3.9',
  reconfig: false,
  topology: 'three voters',
  states: ['expired certificates in all members'],
}

/** This state needs neither TLS nor a timeout. */
const CHEAPEST: AgreementPlan = { ...SAMPLE, quorumTls: false, states: ['zoo.cfg with an invalid value'] }

/** The server rejects this file, so its server list is not the reason for the refusal. */
const UNGROUPED: AgreementPlan = { ...agreementPlanOf(261230005), states: ['zoo.cfg with servers that do not run yet'] }

describeOnHosts('the agreement test', () => {
  test.each(FULL ? [SAMPLE, agreementPlanOf(3), UNGROUPED] : [CHEAPEST])(
    'the commands agree on seed $seed',
    async (plan) => {
      const { violations, transcript } = await runAgreement(plan)
      expect(violations, transcript).toEqual([])
    },
  )
})
