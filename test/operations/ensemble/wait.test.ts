import { expect, test } from 'vitest'
import { missingOf } from '../../../src/operations/ensemble/wait.ts'
import { rollView } from '../../helpers/builders/roll-view.ts'

test.each([
  ['FFL', []],
  ['FDL', ['server 2 is down']],
  ['FFLD', ['server 4 is down']],
  ['FFF', ['there is no leader']],
  ['FLL', ['there are several leaders']],
])('%s lacks %j', (states, expected) => {
  expect(missingOf(rollView({ states, observers: [4] }).overview)).toEqual(expected)
})

test('members that are not known cannot be taken to serve', () => {
  const { overview } = rollView({ states: 'FFL' })
  expect(missingOf({ ...overview, moreVoters: true })).toEqual([expect.stringContaining('not all members are known')])
})
