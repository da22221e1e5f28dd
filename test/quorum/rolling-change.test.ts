import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseMembership } from '../../src/quorum/membership.ts'
import { votersOf } from '../../src/quorum/quorum.ts'
import { judgeRollingChange, listText } from '../../src/quorum/rolling-change.ts'

const parse = (list: string) => parseMembership(list.split(','))

function judge(from: string, to: string, { leader, also = [] }: { leader?: number; also?: string[] } = {}) {
  const verdict = judgeRollingChange({ from: parse(from), to: parse(to), leader, alsoRunning: also.map(parse) })
  if (!verdict.safe) return verdict.lists?.map(listText) ?? null
  return verdict.order.map(({ action, id }) => `${action} ${id}`).join(', ') + (verdict.outage ? ' (outage)' : '')
}

test.each([
  ['1,2,3', '1,2,3', 2, 'restart 3, restart 1, restart 2'],
  ['1,2,3', '1,2,3,4', 3, 'start 4, restart 2, restart 1, restart 3'],
  ['1,2,3,4', '1,2,3', 1, 'restart 3, restart 2, restart 1, stop 4'],
  ['1,2,3,4', '1,2,3', 4, 'stop 4, restart 3, restart 2, restart 1 (outage)'],
  ['1,2,3,4,5', '1,2,3,4', 5, 'stop 5, restart 4, restart 3, restart 2, restart 1'],
  ['1:observer,2,3,4', '1,2,3,4', 3, 'restart 1, restart 4, restart 2, restart 3'],
])('%s to %s with leader %i is rolled in a safe order', (from, to, leader, order) => {
  expect(judge(from, to, { leader })).toBe(order)
})

test.each([
  ['1,2,3', '1,2,3,4,5', ['1,2,3,4', '1,2,3,4,5']],
  ['1,2,3,4,5', '1,2,3', ['1,2,3,4', '1,2,3']],
  ['1,2,3', '1,2,4', ['1,2,3,4', '1,2,4']],
  ['1', '1,2,3', ['1,2', '1,2,3']],
  ['1,2,3', '1,2,3,4:observer,5,6', ['1,2,3,4:observer,5', '1,2,3,4:observer,5,6']],
  ['1,2,3,group.1=1:2:3', '1,2,3,4,5,group.1=1:2:3:4:5', ['1,2,3,4,group.1=1:2:3:4', '1,2,3,4,5,group.1=1:2:3:4:5']],
  ['1,2,3', '1,2,3,group.1=1:2:3,weight.1=5', null],
])('%s to %s is unsafe', (from, to, lists) => {
  expect(judge(from, to)).toEqual(lists)
})

test('an unfinished rollout is completed before the next one', () => {
  expect(judge('1,2,3,4', '1,2,3,4,5', { also: ['1,2,3'] })).toEqual(['1,2,3,4', '1,2,3,4,5'])
  expect(judge('1,2,3', '1,2,3,4', { also: ['1,2,3,4'] })).toContain('start 4')
})

test('majority lists are safe exactly if no split of the members gives each a quorum, and a path always exists', {
  tags: ['slow'],
}, async () => {
  const ids = [1, 2, 3, 4, 5, 6, 7]
  const canSplit = (a: readonly number[], b: readonly number[]) =>
    Array.from({ length: 128 }, (_, side) => side).some(
      (side) =>
        2 * a.filter((id) => side & (1 << (id - 1))).length > a.length &&
        2 * b.filter((id) => !(side & (1 << (id - 1)))).length > b.length,
    )
  const list = fc.subarray(ids, { minLength: 1 })
  await fc.assert(
    fc.property(list, list, (a, b) => {
      const verdict = judgeRollingChange({ from: parse(a.join()), to: parse(b.join()) })
      expect(verdict.safe).toBe(!canSplit(a, b))
      if (verdict.safe) return
      const path = [a, ...verdict.lists!.map(votersOf)]
      expect(path.at(-1)).toEqual(b)
      expect(path.slice(1).some((next, i) => canSplit(path[i]!, next))).toBe(false)
    }),
    { seed: 1, numRuns: 200 },
  )
})
