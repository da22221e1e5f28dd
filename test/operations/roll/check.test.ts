import { expect, test } from 'vitest'
import { assumesUsableFiles } from '../../../src/operations/roll/checks/check.ts'
import { overview } from '../health/rule-views.ts'

const steady = { overview: overview({}) }
const withPendingList = { ...steady, rollout: { order: [1, 2, 3, 4] } }

test.each([
  ['refused.degraded', 'with', true],
  ['refused.degraded', 'without', false],
  ['refused.no-spare', 'without', true],
  ['refused.no-leader', 'with', false],
  ['refused.standalone', 'without', false],
])('%s %s a pending server list yields to a fault in the files: %s', (code, list, expected) => {
  expect(assumesUsableFiles({ code }, list === 'with' ? withPendingList : steady)).toBe(expected)
})
