import { expect, test } from 'vitest'
import { historyTally } from '../../src/tree/verdict/history.ts'

const [E1, E2] = [0x1_0000_0000n, 0x2_0000_0000n]

const znode = (zxid, more = {}) => ({
  created: { zxid, timeMs: 1n },
  mzxid: zxid,
  mtime: 1n,
  pzxid: zxid,
  version: 0,
  aversion: 0,
  ephemeral: false,
  ...more,
})

/** The member stopped at E1 + 10 with /app and /app/x. The other one has /app, and perhaps /app/x. */
function compare(other) {
  const { zxid, app, x = null, own = znode(E1 + 9n), deletions, diverged } = other
  const tally = historyTally({ ownZxid: E1 + 10n, otherZxid: zxid, exactPzxid: true })
  tally.add('/app', znode(E1 + 1n, { pzxid: E1 + 9n }), znode(E1 + 1n, app))
  tally.add('/app/x', own, x === 'denied' ? undefined : x)
  const { differs, lacking } = tally.result(deletions && new Map(deletions), diverged)
  return [differs, lacking.map(({ path }) => path)]
}

const LATER = { zxid: E2 + 5n, app: { pzxid: E2 + 3n } }
const CONTINUED = { zxid: E1 + 50n, app: { pzxid: E1 + 20n } }
const HAS_X = { zxid: E2 + 5n, app: { pzxid: E1 + 9n } }

test.each([
  ['is still there', { ...HAS_X, x: znode(E1 + 9n) }, false, []],
  ['was overwritten', { ...HAS_X, x: znode(E1 + 9n, { mzxid: E2 + 1n, version: 1 }) }, false, []],
  ['was deleted in the same epoch', CONTINUED, false, []],
  ['is deleted in the log of a later epoch', { ...LATER, deletions: [['/app/x', E2 + 3n]] }, false, []],
  ['is absent in a later epoch', LATER, false, ['/app/x']],
  ['was created again in a later epoch', { ...LATER, x: znode(E2 + 3n) }, false, ['/app/x']],
  ['is absent from a history that is known to differ', { ...CONTINUED, diverged: true }, false, ['/app/x']],
  ['was skipped', { zxid: E1 + 50n, app: {} }, true, ['/app/x']],
  ['has not arrived yet', { zxid: E1 + 5n, app: {} }, false, ['/app/x']],
  ['is ephemeral', { ...LATER, own: znode(E1 + 9n, { ephemeral: true }) }, false, []],
  ['may not be read in the same epoch', { ...CONTINUED, x: 'denied' }, false, []],
  ['may not be read in a later epoch', { ...LATER, x: 'denied' }, false, ['/app/x']],
  ['has an older ACL there', { ...HAS_X, own: znode(E1 + 9n, { aversion: 1 }), x: znode(E1 + 9n) }, false, ['/app/x']],
])('a znode that %s', (_, other, differs, lacking) => {
  expect(compare(other)).toEqual([differs, lacking])
})

test.each([
  ['value', { value: 1 }, { value: 2 }],
  ['ACL', { acl: 'a' }, { acl: 'b' }],
])('a different %s for the same write counts as altered, regardless of changes to the children', (_, own, other) => {
  const tally = historyTally({ ownZxid: E1 + 10n, otherZxid: E1 + 50n, exactPzxid: true })
  tally.add('/app', znode(E1 + 1n, own), znode(E1 + 1n, { ...other, pzxid: E1 + 20n }))
  expect(tally.result()).toMatchObject({ differs: true, altered: ['/app'] })
})

test('a possibly uncommitted ACL counts as missing, but not as a difference', () => {
  const [own, x] = ['a', 'b'].map((acl) => znode(E1 + 9n, { aversion: 1, acl }))
  expect(compare({ ...HAS_X, own, x })).toEqual([false, ['/app/x']])
})

test('an ephemeral znode that replaces a persistent one implies a deletion', () => {
  const own = znode(E1 + 9n, { ephemeral: true })
  expect(compare({ ...LATER, own, x: znode(E1 + 2n) })).toEqual([false, ['/app/x']])
})

test.each([
  [E1 + 11n, false],
  [E1 + 3n, true],
])('a znode that a lagging member lacks after changing its siblings at %d', (pzxid, differs) => {
  const tally = historyTally({ ownZxid: E2 + 5n, otherZxid: E1 + 11n, exactPzxid: true })
  tally.add('/app', znode(E1 + 1n, { pzxid: E1 + 9n }), znode(E1 + 1n, { pzxid }))
  tally.add('/app/x', znode(E1 + 9n), null)
  expect(tally.result()).toMatchObject({ differs, lacking: [{ path: '/app/x' }] })
})

test('equal zxids from another ensemble do not imply shared writes', () => {
  const app = { ...CONTINUED.app, created: { zxid: E1 + 1n, timeMs: 2n }, mtime: 2n }
  expect(compare({ ...CONTINUED, app })).toEqual([true, ['/app', '/app/x']])
})

test('the writes of a standalone server were committed', () => {
  const tally = historyTally({ ownZxid: 43n, otherZxid: E1 + 2n, exactPzxid: true })
  tally.add('/x', znode(5n), null)
  expect(tally.result()).toMatchObject({ differs: true, lacking: [{ path: '/x', zxid: 5n }] })
})

/** Judges any znodes, each given as its path and its copies. By default both members are in the first epoch. */
function judge(znodes, { deletions = [], ...options } = {}) {
  const tally = historyTally({ ownZxid: E1 + 10n, otherZxid: E1 + 50n, exactPzxid: true, ...options })
  for (const [path, own, other] of znodes) tally.add(path, own, other)
  const { differs, lacking, altered, isLinked } = tally.result(new Map(deletions))
  return { differs, lacking: lacking.map(({ path }) => path), altered, isLinked }
}

const at = (counter, more = {}) => znode(E1 + BigInt(counter), more)
const EPHEMERAL = { ephemeral: true }
const NOTHING = { differs: false, lacking: [], altered: [] }
const SKIPPED = { differs: true, lacking: ['/x'] }

test.each([
  ['another time of its last write', at(5), at(5, { mtime: 2n }), SKIPPED],
  ['the same with a higher version', at(5), at(5, { mtime: 2n, version: 1 }), SKIPPED],
  ['another creation zxid', at(5), at(4, { mzxid: E1 + 5n }), SKIPPED],
  ['another creation time', at(5), at(5, { created: { zxid: E1 + 5n, timeMs: 2n } }), SKIPPED],
  ['an older value', at(5, { mzxid: E1 + 7n, version: 1 }), at(5), SKIPPED],
  ['an older value with a higher version', at(5, { mzxid: E1 + 7n }), at(5, { version: 1 }), SKIPPED],
  ['a later value without a higher version', at(5), at(5, { mzxid: E1 + 7n }), SKIPPED],
  ['a later value', at(5, { value: 1 }), at(5, { mzxid: E1 + 7n, version: 1, value: 2 }), NOTHING],
  ['a later ACL', at(5, { acl: 'a', checksum: 'a' }), at(5, { aversion: 1, acl: 'b', checksum: 'b' }), NOTHING],
  ['later children', at(5, { checksum: 'a' }), at(5, { pzxid: E1 + 20n, checksum: 'b' }), NOTHING],
  ['older children', at(5, { pzxid: E1 + 7n }), at(5), SKIPPED],
  ['an unread value', at(5, { value: 1 }), at(5), NOTHING],
  ['a value that this member has not read', at(5), at(5, { value: 1 }), NOTHING],
  ['the same content', at(5, { value: 1, checksum: 'a' }), at(5, { value: 1, checksum: 'a' }), NOTHING],
  ['another checksum', at(5, { checksum: 'a' }), at(5, { checksum: 'b' }), { differs: true, altered: ['/x'] }],
  ['another set ACL', at(5, { aversion: 1, acl: 'a' }), at(5, { aversion: 1, acl: 'b' }), { altered: ['/x'] }],
  [
    'the change that this member has after damage',
    at(5, { created: null, pzxid: 0n }),
    at(3, { mzxid: E1 + 5n }),
    NOTHING,
  ],
  ['only a change after damage', at(5), at(5, { created: null }), SKIPPED],
  ['the znode whose ephemeral change this member has', at(5, { ...EPHEMERAL, created: null }), at(3), NOTHING],
  ['an earlier ephemeral znode', at(5, EPHEMERAL), at(3, EPHEMERAL), NOTHING],
  ['the same creation as a persistent znode', at(5, EPHEMERAL), at(5), NOTHING],
  ['lost an ephemeral znode', at(5, EPHEMERAL), null, { differs: true, lacking: [] }],
  ['an unreadable ephemeral znode', at(5, EPHEMERAL), undefined, NOTHING],
  ['a znode that this member lacks', null, at(5), NOTHING],
])('the other member has %s', (_, own, other, expected) => {
  expect(judge([['/x', own, other]])).toMatchObject(expected)
})

test('before 3.6, an older pzxid is a lacking write only if the other member has not passed it', () => {
  const znodes = [['/x', at(5, { pzxid: E1 + 7n }), at(5)]]
  expect(judge(znodes, { exactPzxid: false })).toMatchObject(NOTHING)
  expect(judge(znodes, { exactPzxid: false, otherZxid: E1 + 6n })).toMatchObject({ differs: false, lacking: ['/x'] })
})

test.each([
  ['before its last write', E1 + 5n, SKIPPED],
  ['at a zxid that this member has passed', E1 + 10n, { differs: true, lacking: [] }],
  ['after this member stopped', E1 + 11n, NOTHING],
])('the other log deletes a znode %s', (_, zxid, expected) => {
  expect(judge([['/x', at(5), null]], { deletions: [['/x', zxid]] })).toMatchObject(expected)
})

test.each([
  ['changed after this member stopped', at(1, { pzxid: E1 + 11n }), NOTHING],
  ['last changed when this member stopped', at(1, { pzxid: E1 + 10n }), { differs: true, lacking: ['/a/b', '/a/b/c'] }],
  ['may not be read', undefined, { differs: false, lacking: ['/a', '/a/b', '/a/b/c'] }],
])('a subtree is absent, and its parent %s', (_, parent, expected) => {
  const znodes = [
    ['/a', at(1, { pzxid: E1 + 2n }), parent],
    ['/a/b', at(2, { pzxid: E1 + 3n }), null],
    ['/a/b/c', at(3), null],
  ]
  expect(judge(znodes)).toMatchObject(expected)
})

test.each([
  ['a creation', at(5), at(5, { mzxid: E1 + 7n, version: 1 }), true],
  ['a change', at(5, { created: null }), at(3, { mzxid: E1 + 5n }), true],
  ['only a znode of zxid 0', znode(0n), znode(0n), false],
  ['nothing', at(5), at(4), false],
])('trees that share %s', (_, own, other, isLinked) => {
  expect(judge([['/x', own, other]]).isLinked).toBe(isLinked)
})

/** /x is below /, which the other member has changed in the same epoch after this one stopped. */
const below = (own, other, pzxid = E1 + 20n) => [
  ['/', at(1), at(1, { pzxid })],
  ['/x', own, other],
]

test.each([
  ['was deleted and created again', below(at(5), at(20)), NOTHING],
  ['was changed after damage, and created again', below(at(5, { created: null }), at(20)), NOTHING],
  ['was changed after damage, when it had been created again', below(at(5, { mzxid: E1 + 30n }), at(20)), NOTHING],
  ['was created there at the last zxid of this member', below(at(5, { mzxid: E1 + 30n }), at(10)), SKIPPED],
  ['was created there before its only known change', below(at(30, { created: null }), at(20)), SKIPPED],
  ['was created there after its last change', below(at(5), at(7)), NOTHING],
  ['was deleted, and then only changed after damage', below(at(5), at(20, { created: null })), NOTHING],
  ['was only changed after damage on both', below(at(5, { created: null }), at(4, { created: null })), SKIPPED],
  ['is ephemeral, and was deleted', below(at(5, EPHEMERAL), null), NOTHING],
  ['was created after the last change of its parent', below(at(30), null), SKIPPED],
  ['was the last change of its parent', below(at(20), null), SKIPPED],
])('a znode that %s', (_, znodes, expected) => {
  expect(judge(znodes)).toMatchObject(expected)
})

test.each([
  ['has just reached a write that it lacks', at(5), { otherZxid: E1 + 5n }, SKIPPED],
  ['has not reached an ephemeral znode', at(5, EPHEMERAL), { otherZxid: E1 + 4n }, NOTHING],
  ['is a standalone server that lags', znode(5n), { ownZxid: 9n, otherZxid: 4n }, { differs: false, lacking: ['/x'] }],
  ['deletes a znode in an earlier epoch', at(5), { ownZxid: E2 + 1n, deletions: [['/x', E1 + 9n]] }, NOTHING],
])('the other member %s', (_, own, options, expected) => {
  expect(judge([['/x', own, null]], options)).toMatchObject(expected)
})

test('an ACL that was never set cannot be an uncommitted one', () => {
  const znodes = [['/x', at(5, { acl: 'a' }), at(5, { acl: 'b' })]]
  expect(judge(znodes, { otherZxid: E2 + 1n })).toMatchObject({ lacking: [], altered: ['/x'] })
  expect(judge([['/x', at(5, { aversion: 1 }), at(5, { aversion: 1 })]], { otherZxid: E2 + 1n })).toMatchObject(NOTHING)
})

/** The other member lacks /app/x, which was created at counter 9, and has changed the children of /app at counter 11. */
test.each([
  ['in its last epoch, which this member has left', E1, { ownZxid: E2 + 5n, otherZxid: E1 + 11n }, [], false],
  ['in the epoch of both members', E1, { ownZxid: E1 + 20n, otherZxid: E1 + 11n }, [], true],
  ['in an epoch that it has left too', E1, { ownZxid: E1 + E2, otherZxid: E2 + 1n }, [], true],
  ['as a standalone server', 0n, { ownZxid: E1 + 5n, otherZxid: 11n }, [], true],
  ['in an epoch after which this member wrote', E1, { ownZxid: E2 + 5n, otherZxid: E1 + 11n }, [znode(E2 + 1n)], false],
  [
    'at a zxid that this member has applied',
    E1,
    { ownZxid: E2 + 5n, otherZxid: E1 + 11n },
    [at(11, { mzxid: E2 + 1n, pzxid: E2 + 2n })],
    true,
  ],
])('a deletion may be uncommitted only in a tail: %s', (_, epoch, options, later, differs) => {
  const znodes = [
    ['/app', znode(epoch + 1n, { pzxid: epoch + 9n }), znode(epoch + 1n, { pzxid: epoch + 11n })],
    ['/app/x', znode(epoch + 9n), null],
    ...later.map((own) => ['/y', own, undefined]),
  ]
  expect(judge(znodes, options).differs).toBe(differs)
})

test.each([
  [8, ['/x']],
  [9, []],
])('a write at 9 is known to be replicated if the other member has reached %i in its epoch', (counter, lacking) => {
  const znodes = [...below(at(9), null, E2 + 3n), ['/y', null, at(counter)]]
  expect(judge(znodes, { otherZxid: E2 + 5n }).lacking).toEqual(lacking)
})

test('no deletion is assumed in a history that has skipped a write', () => {
  expect(judge([...below(at(5), null), ['/y', at(6, { mzxid: E1 + 7n }), at(6)]]).lacking).toEqual(['/y', '/x'])
})

test.each([
  ['its parent remains', znode(E1 + 1n, { pzxid: E1 + 20n }), E1 + 8n, []],
  ['its parent was deleted too', null, E1 + 20n, []],
  ['no ancestor has changed since its creation', znode(E1 + 1n), E1 + 8n, ['/app/x']],
])('logs without a snapshot create a znode that is absent, and %s', (_, app, pzxid, lacking) => {
  const tally = historyTally({ ownZxid: 0n, otherZxid: E1 + 50n, exactPzxid: false })
  tally.add('/app/x', znode(E1 + 9n), null)
  tally.add('/shared', znode(E1 + 8n), znode(E1 + 8n))
  tally.add('/app', null, app)
  tally.add('/', null, znode(0n, { pzxid }))
  expect(tally.result().lacking.map(({ path }) => path)).toEqual(lacking)
})
