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

test('equal zxids and equal counts do not verify agreement', () => {
  const judged = judgeData(three({}, { counts: { znodes: 5, ephemerals: 0 } }))
  expect(judged).toMatchObject({ verdict: 'unknown', zxid: null, majority: [] })
  expect(judged.unverified.map(({ reason }) => reason)).toEqual(Array(3).fill('not-compared'))
  expect(judgeData([member('1', { 128: 1 })]).verdict).toBe('unknown')
})

test('equal digests verify agreement up to their zxid', () => {
  const members = [member('1', { 128: 1, 256: 2 }), member('2', { 128: 1, 256: 2 }), member('3', { 128: 1 })]
  expect(judgeData(members)).toMatchObject({ verdict: 'same', zxid: 128n, majority: ['1', '2', '3'] })
})

test.each([
  [8, 'mismatches'],
  [undefined, 'unchecked-tail'],
])('a mismatch counter of %s rules out "same" after the last digest', (mismatches, reason) => {
  const members = [member('1', { 128: 1 }), member('2', { 128: 1 }), member('3', { 128: 1 }, { mismatches })]
  expect(judgeData(members)).toMatchObject({ verdict: 'unknown', divergent: [], unverified: [{ member: '3', reason }] })
  expect(judgeData(members, trees([])).verdict).toBe('same')
  expect(judgeData(members, trees([], false)).verdict).toBe('unknown')
})

test('a counter of 0 does not cover an epoch without a common digest', () => {
  const reused = { zxid: 0x2_0000_0090n }
  const judged = judgeData(three({ 4294967424: 1 }, reused))
  expect(judged.verdict).toBe('unknown')
  expect(judged.unverified.map(({ reason }) => reason)).toEqual(Array(3).fill('unchecked-tail'))
  expect(judgeData(three({ 8589934720: 1 }, reused)).verdict).toBe('same')
})

test('a growing mismatch counter or differing counts show a difference, but no divergent member', () => {
  const [one, two] = three({ 128: 1 }, { counts: { znodes: 87, ephemerals: 0 } })
  for (const more of [{ mismatches: 2, mismatchesLeader: '2' }, { counts: { znodes: 36, ephemerals: 0 } }]) {
    const judged = judgeData([one, two, member('3', {}, more)])
    expect(judged).toMatchObject({ verdict: 'different', zxid: 1000n, divergent: [] })
  }
  const lagging = member('3', { 128: 1 }, { zxid: 999n, counts: { znodes: 86, ephemerals: 0 } })
  expect(judgeData([one, two, lagging]).verdict).toBe('same')
})

test('a majority at a later zxid resolves an earlier tie', () => {
  const members = [member('1', { 256: 2 }), member('2', { 128: 1, 256: 2 }), member('3', { 128: 8, 256: 9 })]
  expect(judgeData(members)).toMatchObject({
    verdict: 'different',
    majority: ['1', '2'],
    divergent: ['3'],
    replaceable: [],
  })
})

test('a tie identifies no divergent member, and neither observers nor an older agreement break it', () => {
  const [two, third] = [member('2', { 128: 1, 256: 2 }), member('3', { 256: 9 })]
  for (const one of [member('1'), member('1', { 128: 1 }), member('1', { 256: 2 }, { observer: true })]) {
    expect(judgeData([one, two, third])).toMatchObject({ verdict: 'different', divergent: [] })
  }
  expect(judgeData([member('1', { 256: 2 }), two, third, member('4'), member('5')]).divergent).toEqual([])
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
])('a member with %s is divergent, and replaceable only if nothing is lost', (_, own, others, replaceable) => {
  const judged = judgeData(three({ 128: 1 }), trees([[others, others, own]]))
  expect(judged).toMatchObject({ verdict: 'different', divergent: ['3'], replaceable })
  // The digests keep the member divergent if the trees are incomplete.
  const partly = judgeData(three({ 1000: 1 }), trees([[others, others, own]], false))
  expect(partly).toMatchObject({ divergent: ['3'], replaceable: [] })
})

test('a member that may have deleted a persistent znode is not replaceable', () => {
  const judge = (others) => judgeData(three(), trees([[others, others, null]], true, 2n))
  expect(judge(copy())).toMatchObject({ divergent: ['3'], replaceable: [] })
  expect(judge(copy({ ephemeral: true })).replaceable).toEqual(['3'])
})

test('an unreadable copy is not a difference', () => {
  expect(judgeData(three(), trees([[copy(), copy(), undefined]], false)).verdict).toBe('unknown')
})

/** Complete trees of two members at `zxid`. */
function pairOf(a, b, znodes = [], zxid = 1000n) {
  const tally = treeTally([a, b])
  for (const copies of znodes) tally.add(copies, [0n, 0n])
  return tally.evidence(zxid, true)
}
const OLDER = [[copy(), copy({ mzxid: 2n })]]

test('"same" covers ACLs only if trees link every member', () => {
  const all = ['1', '2', '3']
  const examined = (...evidence) => judgeData(three({ 128: 1 }), ...evidence).examined
  expect(examined()).toEqual({ members: all, acls: false })
  expect(examined(pairOf('1', '2'))).toEqual({ members: all, acls: false })
  expect(examined(pairOf('1', '2'), pairOf('2', '3'))).toEqual({ members: all, acls: true })
  expect(judgeData(three()).examined).toEqual({ members: [], acls: false })
})

test('equal trees of two followers do not explain their mismatch counters', () => {
  const members = [member('1', { 128: 1 }), ...['2', '3'].map((name) => member(name, { 128: 1 }, { mismatches: 4 }))]
  const { verdict, unverified } = judgeData(members, pairOf('2', '3'))
  expect([verdict, unverified.map(({ member }) => member)]).toEqual(['unknown', ['2', '3']])
})

test('a digest at the last zxid needs no counter, and a member without a zxid has an unchecked tail', () => {
  expect(judgeData(three({ 1000: 1 }, { mismatches: undefined })).verdict).toBe('same')
  expect(judgeData(three({ 128: 1 }, { zxid: null })).verdict).toBe('unknown')
})

test('the largest agreeing group is the examined one, and the others are not compared', () => {
  const members = ['1', '2', '3', '4', '5'].map((name, i) =>
    member(name, i < 2 ? { 128: 1 } : { 1000: 2 }, { mismatches: undefined }),
  )
  expect(judgeData(members)).toMatchObject({
    examined: { members: ['3', '4', '5'] },
    unverified: ['1', '2'].map((member) => ({ member, reason: 'not-compared' })),
  })
})

test('a group that contains a difference is not a majority', () => {
  const judged = judgeData(three(), pairOf('1', '2'), pairOf('2', '3'), pairOf('1', '3', OLDER))
  expect(judged).toMatchObject({ verdict: 'different', majority: [], divergent: [], outliers: [] })
})

test.each([
  ['trees at the same zxid', {}, [pairOf('1', '2')], ['3']],
  ['trees before the difference', {}, [pairOf('1', '2', [], 999n)], []],
  ['digests, which omit ACLs', { 1000: 1 }, [], []],
])('a member that differs from one of two that agree by %s', (_, digests, agreement, divergent) => {
  const members = [member('1', digests), member('2', digests), member('3')]
  expect(judgeData(members, ...agreement, pairOf('1', '3', OLDER))).toMatchObject({
    divergent,
    outliers: divergent,
    replaceable: divergent,
  })
})

test.each([
  ['ephemerals', { znodes: 5, ephemerals: 1 }, 'different'],
  ['unknown ephemerals', { znodes: 5, ephemerals: null }, 'unknown'],
])('counts with %s', (_, counts, verdict) => {
  const one = member('1', {}, { counts: { znodes: 5, ephemerals: 0 } })
  expect(judgeData([one, member('2', {}, { counts })]).verdict).toBe(verdict)
})

test.each([
  ['another creation time', { ctime: 2n, content: 'other' }, 1],
  ['a later change of its children', { pzxid: 2n }, 1],
  ['an earlier change of its children', { pzxid: 0n }, 0],
  ['an older value', { mzxid: 2n, value: 'old' }, 0],
  ['an older ACL', { aversion: -1, acl: 'old' }, 0],
])('a copy with %s', (_, own, exclusive) => {
  const evidence = pairOf('1', '2', [[copy(own), copy()]])
  expect([evidence.differing[0][1], evidence.exclusive[0][1]]).toEqual([1, exclusive])
})

test.each([
  [undefined, 1],
  [2n, 1],
  [1n, 0],
])('a missing znode whose parent last changed at %s', (pzxid, exclusive) => {
  const tally = treeTally(['1', '2', '3'])
  tally.add([null, copy(), null], [pzxid])
  const evidence = tally.evidence(1000n, true)
  expect([evidence.differing[0], evidence.exclusive[0]]).toEqual([
    [0, 1, 0],
    [0, exclusive, 0],
  ])
})

test('each pair is judged once, and a member that differs is not listed as unverified', () => {
  const { pairs, unverified } = judgeData([member('1', { 128: 1 }), member('2', { 128: 1 }), member('3', { 128: 2 })])
  expect(pairs.map(({ a, b, verdict }) => `${a} ${b} ${verdict}`)).toEqual([
    '1 2 same',
    '1 3 different',
    '2 3 different',
  ])
  expect(unverified).toEqual([])
})

test('the newest common digest decides, in whatever order the digests are listed', () => {
  const newestFirst = (name, digest) =>
    member(
      name,
      {},
      {
        digests: new Map([
          [256n, digest],
          [128n, 1n],
        ]),
      },
    )
  expect(judgeData([newestFirst('1', 2n), newestFirst('2', 3n)]).verdict).toBe('different')
})

test('counts without a zxid are not compared', () => {
  const members = [5, 6].map((znodes) => member(`${znodes}`, {}, { zxid: null, counts: { znodes, ephemerals: 0 } }))
  expect(judgeData(members).verdict).toBe('unknown')
})

test.each([0, 1, 2])('member %i of three is an outlier if its counts differ from those of the other two', (index) => {
  const members = three().map((one, i) => ({ ...one, counts: { znodes: i === index ? 6 : 5, ephemerals: 0 } }))
  expect(judgeData(members)).toMatchObject({ divergent: [], outliers: [`${index + 1}`] })
})

test('a growing counter shows a difference from a leader that is listed later', () => {
  expect(judgeData([member('1', {}, { mismatches: 2, mismatchesLeader: '2' }), member('2')]).verdict).toBe('different')
})

test('a digest that differs from one member of a majority differs from all of it', () => {
  const members = [member('1', { 128: 1, 256: 2 }), member('2', { 256: 2 }), member('3', { 128: 9 })]
  expect(judgeData(members).divergent).toEqual(['3'])
})

test('a later difference between other members does not confirm that a majority still agrees', () => {
  const members = [
    ...['1', '2', '3'].map((name) =>
      member(name, { 128: 1, 256: 2 }, name === '3' ? { digests: new Map([[128n, 1n]]) } : {}),
    ),
    member('4', { 256: 9 }),
  ]
  expect(judgeData(members, pairOf('3', '4', OLDER))).toMatchObject({ majority: ['1', '2', '3'], divergent: [] })
})

test('a member whose digest equals one of the majority is not divergent', () => {
  const counted = (znodes: number) => ({ znodes, ephemerals: 0 })
  const members = [
    { name: 'a', zxid: 9n, digests: new Map([[1n, 1n]]), counts: counted(5) },
    {
      name: 'b',
      zxid: 9n,
      digests: new Map([
        [1n, 1n],
        [2n, 2n],
      ]),
    },
    {
      name: 'c',
      zxid: 9n,
      digests: new Map([
        [1n, 1n],
        [2n, 3n],
      ]),
      counts: counted(6),
    },
  ]
  expect(judgeData(members, undefined)).toMatchObject({ verdict: 'different', majority: ['a', 'b'], divergent: [] })
  expect(judgeData([members[1], members[0]]).pairs).toMatchObject([{ verdict: 'same' }])
})

test('equal digests at the last zxid give "same" despite an older tree comparison', () => {
  const members = ['a', 'b', 'c'].map((name) => ({ name, zxid: 9n, digests: new Map([[9n, 1n]]) }))
  expect(judgeData(members, treeTally(['a', 'b']).evidence(5n, true)).verdict).toBe('same')
})
