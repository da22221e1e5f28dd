import { expect, test, vi } from 'vitest'
import type { Target } from '../../../src/ensemble/inventory/target.ts'
import type { ObservedMember } from '../../../src/net/observe/model.ts'
import { judgeData } from '../../../src/tree/verdict/verdict.ts'
import { compareMembers, type MemberComparison } from '../../../src/znodes/members/compare.ts'
import { checkMemberData, checkResultFor } from '../../../src/znodes/members/gate.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'

replaceExports(await import('../../../src/znodes/members/compare.ts'), { compareMembers: vi.fn() })

const target = { servers: [] } as Target

/** One letter for each member, from id 1. Equal letters are equal digests, a capital is an observer, and - has none. */
function comparisonOf(letters: string): MemberComparison {
  const evidence = [...letters].map((letter, i) => ({
    name: `${i + 1}`,
    zxid: 128n,
    observer: /[A-Z]/.test(letter),
    digests: letter === '-' ? undefined : new Map([[128n, BigInt(letter.toLowerCase().charCodeAt(0))]]),
  }))
  const members = evidence.map(
    (_, i) => ({ address: { id: i + 1 }, answer: null, failures: [] }) as unknown as ObservedMember,
  )
  const verdict = judgeData(evidence)
  return { members, evidence, sampled: verdict, trees: null, verdict }
}

test.each([
  ['restarts the member that differs', 'aab', [3], [], [3], true],
  ['replaces it with a server that agrees', 'aabA', [3], [4], [3], true],
  ['restarts two that differ', 'aaabc', [4, 5], [], [4, 5], true],
  ['removes an observer that differs', 'aaaB', [4], [], [4], true],
  ['removes and restarts nobody', 'aab', [], [], [3], false],
  ['only adds a server', 'aabA', [], [4], [3], false],
  ['restarts another member', 'aab', [1], [], [3], false],
  ['also restarts another member', 'aab', [3, 1], [], [3], false],
  ['also gives a vote to a server that differs', 'aabAB', [3], [4, 5], [3, 5], false],
  ['restarts one side of a tie', 'aabb', [3, 4], [], [], false],
  ['restarts one of three that all differ', 'abc', [3], [], [], false],
  ['restarts a member that differs from one other', 'a-b', [3], [], [], false],
  ['relies on observers for a majority', 'abAA', [2], [], [], false],
])('a change that %s', (_, letters, leaving, joiningOrPromoted, differing, resolvesDivergence) => {
  const answer = checkResultFor(comparisonOf(letters), { target, leaving, joiningOrPromoted })
  expect(answer).toMatchObject({ answer: 'no', differing, resolvesDivergence })
  expect(answer.detail).toContain('"zkops ensemble divergence --trees"')
})

test.each([
  ['aaa', 'yes', 'equal up to 0x80; ACLs were not compared'],
  ['aa-', 'unknown', 'cannot compare server 3: the server does not respond'],
  ['', 'unknown', 'there is only one member'],
])('members "%s" give %s', (letters, answer, detail) => {
  const request = { target, leaving: [3], joiningOrPromoted: [] }
  expect(checkResultFor(comparisonOf(letters), request)).toEqual({
    answer,
    detail,
    differing: [],
    resolvesDivergence: false,
  })
})

test('the gate reads small trees, and the servers that gain a vote do not count toward a majority', async () => {
  const comparison = comparisonOf('aab')
  vi.mocked(compareMembers).mockResolvedValue(comparison)
  const { members } = comparison
  const { signal } = new AbortController()
  expect((await checkMemberData({ target, members, leaving: [], joiningOrPromoted: [3], signal })).answer).toBe('no')
  expect(compareMembers).toHaveBeenCalledWith(members, { target, depth: 'small-trees', joiners: [members[2]], signal })
})
