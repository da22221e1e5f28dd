import { expect, test } from 'vitest'
import { walk } from '../../../src/change/znodes/walk.ts'

const nameOf = (index) => `n${`${index}`.padStart(4, '0')}`

/** A mock connection to a tree in which each znode of depth i has `widths[i]` children. It counts the names it has listed. */
function mockTree(widths) {
  const widthOf = (path) => widths[path.split('/').length - 2] ?? 0
  const statOf = (path) => ({ numChildren: widthOf(path), cversion: 0 })
  const session = {
    acl: async (path) => ({ acl: [], stat: statOf(path) }),
    async children(path) {
      connection.listed += widthOf(path)
      return { stat: statOf(path), names: Array.from({ length: widthOf(path) }, (_, i) => nameOf(i)).reverse() }
    },
  }
  const connection = { listed: 0, real: (path) => path, read: (request) => request(session) }
  return connection
}

test('a walk reads a bounded number of child names ahead', async () => {
  const connection = mockTree([600, 1000])
  for await (const { path } of walk(connection, '/t')) if (path === '/t/n0000/n0001') break
  expect(connection.listed).toBeLessThan(50_000)
})

test('a walk visits each znode once and in order when it defers parents', { tags: ['slow'] }, async () => {
  const paths = []
  for await (const { path } of walk(mockTree([510, 90]), '/t')) paths.push(path)
  expect(paths).toHaveLength(1 + 510 + 510 * 90)
  expect(paths.findIndex((path, i) => i > 0 && path <= paths[i - 1])).toBe(-1)
})
