import { expect, test } from 'vitest'
import { historyTally } from '../../src/tree/verdict/history.ts'

const [E1, E2] = [0x1_0000_0000n, 0x2_0000_0000n]

const znode = (zxid, more = {}) => ({
  ...{ created: { zxid, timeMs: 1n }, mzxid: zxid, mtime: 1n, pzxid: zxid },
  ...{ version: 0, aversion: 0, ephemeral: false, ...more },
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
])('another %s under the same write is altered, whatever has happened to the children', (_, own, other) => {
  const tally = historyTally({ ownZxid: E1 + 10n, otherZxid: E1 + 50n, exactPzxid: true })
  tally.add('/app', znode(E1 + 1n, own), znode(E1 + 1n, { ...other, pzxid: E1 + 20n }))
  expect(tally.result()).toMatchObject({ differs: true, altered: ['/app'] })
})

test('an ACL that may be uncommitted is lacking, but is no difference', () => {
  const [own, x] = ['a', 'b'].map((acl) => znode(E1 + 9n, { aversion: 1, acl }))
  expect(compare({ ...HAS_X, own, x })).toEqual([false, ['/app/x']])
})

test('an ephemeral znode in the place of a persistent one implies a deletion', () => {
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

test('equal zxids from another ensemble prove nothing', () => {
  const app = { ...CONTINUED.app, created: { zxid: E1 + 1n, timeMs: 2n }, mtime: 2n }
  expect(compare({ ...CONTINUED, app })).toEqual([true, ['/app', '/app/x']])
})

test('the writes of a standalone server were committed', () => {
  const tally = historyTally({ ownZxid: 43n, otherZxid: E1 + 2n, exactPzxid: true })
  tally.add('/x', znode(5n), null)
  expect(tally.result()).toMatchObject({ differs: true, lacking: [{ path: '/x', zxid: 5n }] })
})
