import { expect, test } from 'vitest'
import { judgeData } from '../../src/tree/verdict/verdict.ts'
import { treeTally } from '../../src/tree/verdict/znodes.ts'

const member = (name, digests = {}, more = {}) => ({
  name,
  zxid: 1000n,
  mismatches: 0,
  digests: new Map(Object.entries(digests).map(([zxid, digest]) => [BigInt(zxid), BigInt(digest)])),
  ...more,
})
const copy = (more = {}) => ({ czxid: 1n, mzxid: 5n, pzxid: 1n, aversion: 0, content: 'new', ...more })
function trees(znodes, complete = true, ancestorPzxid = 0n) {
  const tally = treeTally(['1', '2', '3'])
  for (const copies of znodes) tally.add(copies, Array(3).fill(ancestorPzxid))
  return tally.evidence(1000n, complete)
}
const three = (digests = {}, more = {}) => ['1', '2', '3'].map((name) => member(name, digests, more))

test('equal zxids and equal counts prove nothing', () => {
  const judged = judgeData(three({}, { counts: { znodes: 5, ephemerals: 0 } }))
  expect(judged).toMatchObject({ verdict: 'unknown', zxid: null, majority: [] })
  expect(judged.doubts.map(({ reason }) => reason)).toEqual(Array(3).fill('not-compared'))
  expect(judgeData([member('1', { 128: 1 })]).verdict).toBe('unknown')
})

test('equal digests prove the same data up to their zxid', () => {
  const members = [member('1', { 128: 1, 256: 2 }), member('2', { 128: 1, 256: 2 }), member('3', { 128: 1 })]
  expect(judgeData(members)).toMatchObject({ verdict: 'same', zxid: 128n, majority: ['1', '2', '3'] })
})

test.each([
  [8, 'mismatches'],
  [undefined, 'unchecked-tail'],
])('a mismatch counter of %s rules out "same" after the last digest', (mismatches, reason) => {
  const members = [member('1', { 128: 1 }), member('2', { 128: 1 }), member('3', { 128: 1 }, { mismatches })]
  expect(judgeData(members)).toMatchObject({ verdict: 'unknown', odd: [], doubts: [{ member: '3', reason }] })
  expect(judgeData(members, trees([])).verdict).toBe('same')
  expect(judgeData(members, trees([], false)).verdict).toBe('unknown')
})

test('a counter of 0 does not cover an epoch without a common digest', () => {
  const reused = { zxid: 0x2_0000_0090n }
  const judged = judgeData(three({ [0x1_0000_0080]: 1 }, reused))
  expect(judged.verdict).toBe('unknown')
  expect(judged.doubts.map(({ reason }) => reason)).toEqual(Array(3).fill('unchecked-tail'))
  expect(judgeData(three({ [0x2_0000_0080]: 1 }, reused)).verdict).toBe('same')
})

test('a growing mismatch counter and differing counts prove a difference, but blame nobody', () => {
  const [one, two] = three({ 128: 1 }, { counts: { znodes: 87, ephemerals: 0 } })
  for (const more of [{ mismatches: 2, mismatchesLeader: '2' }, { counts: { znodes: 36, ephemerals: 0 } }]) {
    const judged = judgeData([one, two, member('3', {}, more)])
    expect(judged).toMatchObject({ verdict: 'different', zxid: 1000n, odd: [] })
  }
  const lagging = member('3', { 128: 1 }, { zxid: 999n, counts: { znodes: 86, ephemerals: 0 } })
  expect(judgeData([one, two, lagging]).verdict).toBe('same')
})

test('a later majority clears a member that was in a tie', () => {
  const members = [member('1', { 256: 2 }), member('2', { 128: 1, 256: 2 }), member('3', { 128: 8, 256: 9 })]
  expect(judgeData(members)).toMatchObject({ verdict: 'different', majority: ['1', '2'], odd: ['3'], replaceable: [] })
})

test('a tie blames nobody, and neither observers nor an older agreement break it', () => {
  const [two, third] = [member('2', { 128: 1, 256: 2 }), member('3', { 256: 9 })]
  for (const one of [member('1'), member('1', { 128: 1 }), member('1', { 256: 2 }, { observer: true })]) {
    expect(judgeData([one, two, third])).toMatchObject({ verdict: 'different', odd: [] })
  }
  expect(judgeData([member('1', { 256: 2 }), two, third, member('4'), member('5')]).odd).toEqual([])
})

test('digests of different release lines are not compared', () => {
  const members = [member('1', { 128: 1 }, { line: '3.8' }), member('2', { 128: 2 }, { line: '3.9' })]
  expect(judgeData(members).verdict).toBe('unknown')
})

test.each([
  ['an older value', copy({ mzxid: 2n }), copy(), ['3']],
  ['a missing znode', null, copy(), ['3']],
  ['an altered value', copy({ value: 'other', content: 'other' }), copy(), []],
  ['an altered ACL', copy({ acl: 'other', content: 'other' }), copy(), []],
  ['a newer value', copy({ mzxid: 9n }), copy(), []],
  ['a newer ACL', copy({ aversion: 1 }), copy(), []],
  ['a znode that the others lack', copy(), null, []],
  ['another znode at the same path', copy({ czxid: 2n }), copy(), []],
])('a member with %s is odd, and replaceable only if nothing is lost', (_, own, others, replaceable) => {
  const judged = judgeData(three({ 128: 1 }), trees([[others, others, own]]))
  expect(judged).toMatchObject({ verdict: 'different', odd: ['3'], replaceable })
  expect(judgeData(three({ 128: 1 }), trees([[others, others, own]], false)).replaceable).toEqual([])
})

test('a member that may have deleted a persistent znode is not replaceable', () => {
  const judge = (others) => judgeData(three(), trees([[others, others, null]], true, 2n))
  expect(judge(copy())).toMatchObject({ odd: ['3'], replaceable: [] })
  expect(judge(copy({ ephemeral: true })).replaceable).toEqual(['3'])
})

test('an unreadable copy is no difference', () => {
  expect(judgeData(three(), trees([[copy(), copy(), undefined]], false)).verdict).toBe('unknown')
})
