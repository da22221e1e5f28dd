import { expect, test } from 'vitest'
import { newestList } from '../../src/ensemble/stored-membership.ts'
import { type Membership, membershipOf } from '../../src/net/observe/membership.ts'

const list = (ids: readonly number[], version: string = ''): Membership =>
  membershipOf([...ids.map((id) => `server.${id}=zk${id}:2888:3888`), `version=${version}`], 'file')!

test('the list with the highest version decides', () => {
  const newest = list([1, 2, 3], '100000005')
  expect(newestList([list([1, 2, 3, 4], '100000000'), newest, list([1, 2])])).toBe(newest)
})

test('static lists decide only if they have the same voters', () => {
  expect(newestList([list([1, 2, 3]), list([3, 2, 1])])?.servers.size).toBe(3)
  expect(newestList([list([1, 2, 3]), list([1, 2, 4])])).toBeNull()
  expect(newestList([])).toBeNull()
})
