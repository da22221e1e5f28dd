/* One plan of the operator test on pods. */
import { expect, test } from 'vitest'
import { BY_INVENTORY } from '../helpers/hosts/route.ts'
import { describeInFull } from '../helpers/hosts/suite.ts'
import { PLAIN_LAYOUT } from './layout.ts'
import { runOperator } from './operator.ts'
import type { OperatorPlan } from './operator-plan.ts'

const DAMAGED: OperatorPlan = {
  ...PLAIN_LAYOUT,
  platform: 'pods',
  restarts: true,
  route: BY_INVENTORY,
  snapCount: 200,
  seed: 0,
  faults: [{ name: 'a wrong record length', on: 'a follower' }],
}

describeInFull('an operator who has only kubectl', () => {
  test('recovers', { timeout: 1_200_000 }, async () => {
    const result = await runOperator(DAMAGED)
    expect([result.outcome, result.detail], result.transcript).toEqual(['recovered', ''])
  })
})
