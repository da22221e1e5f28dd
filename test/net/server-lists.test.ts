import { expect, test } from 'vitest'
import { membershipOf } from '../../src/net/observe/membership.ts'
import { withoutDoubtfulList } from '../../src/net/observe/server-lists.ts'

const listOf = (size: number, from = 'config-znode', version = 0) =>
  membershipOf(
    [...Array.from({ length: size }, (_, i) => `server.${i + 1}=zk${i + 1}:2888:3888`), `version=${version}`],
    from,
  )

test.each([
  ["a leader's static znode that differs", 'leading', listOf(5), false],
  ["a leader's static znode that agrees", 'leading', listOf(3), true],
  ["a leader's response to conf", 'leading', listOf(5, 'conf'), true],
  ["a leader's znode after a reconfig", 'leading', listOf(5, 'config-znode', 100000002), true],
  ["a follower's znode", 'following', listOf(5), true],
])('%s is evidence of its server list, or not', (_, state, membership, isEvidence) => {
  const { answer } = withoutDoubtfulList({ answer: { state, membership } }, listOf(3))
  expect(answer.membership).toBe(isEvidence ? membership : null)
})
