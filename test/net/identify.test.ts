import { expect, test } from 'vitest'
import { newestMembership } from '../../src/net/observe/choose-membership.ts'
import { membershipOf } from '../../src/net/observe/membership.ts'

function member(id, listed, version = 0) {
  const lines = [...listed.map((other) => `server.${other}=zk${other}:2888:3888`), `version=${version}`]
  return { answer: { id, membership: membershipOf(lines, 'config-znode') } }
}

const idsIn = (...members) => [...newestMembership(members)!.servers.keys()].map(Number)

test('of two lists with the same version, one without the responding servers is ignored', () => {
  expect(idsIn(member(13, [1, 2, 3]), member(12, [11, 12, 13]))).toEqual([11, 12, 13])
  expect(idsIn(member(13, [1, 2, 3], 2), member(12, [11, 12, 13]))).toEqual([1, 2, 3])
})
