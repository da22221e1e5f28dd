/* The operator test on pods. The campaign runs its plans through this file, because the API server needs Vitest. */
import { writeFileSync } from 'node:fs'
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
    const { plan = DAMAGED, zkops, output } = JSON.parse(process.env.ZKOPS_TEST_OPERATOR ?? '{}')
    const record = (transcript: string): void => output && writeFileSync(`${output}.log`, transcript)
    const result = await runOperator(plan, { zkops, record })
    if (output !== undefined) writeFileSync(`${output}.json`, JSON.stringify(result))
    expect([result.outcome, result.detail], result.transcript).toEqual(['recovered', ''])
  })
})
