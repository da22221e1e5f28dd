/* The order, laziness and pace of live walks, on random trees in memory. */
import { expect, test } from 'vitest'
import type { LazyStat } from '../../src/net/client/session.ts'
import { clock } from '../../src/support/clock.ts'
import { rateLimiter } from '../../src/support/rate-limit.ts'
import { childPath, parentPath } from '../../src/support/znode-path.ts'
import type { BatchReader } from '../../src/znodes/live/batches.ts'
import { liveSizes } from '../../src/znodes/live/sizes.ts'
import { sortedWalk } from '../../src/znodes/live/sorted-walk.ts'
import type { SubtreeSizes } from '../../src/znodes/source.ts'
import { collect } from '../helpers/assertions/tree-source-suite.ts'
import { seeded } from '../helpers/fixtures/fixtures.ts'
import { useTestClock } from '../helpers/runner/test-clock.ts'

useTestClock()

type Tree = Map<string, string[]>

function treeOf(paths: Iterable<string>): Tree {
  const tree: Tree = new Map([['/', []]])
  for (const path of paths) {
    tree.get(parentPath(path))!.push(path.slice(path.lastIndexOf('/') + 1))
    tree.set(path, [])
  }
  return tree
}

/** Names share prefixes and use characters on both sides of "/". */
function randomTree(seed: number, count: number): Tree {
  const random = seeded(seed)
  const paths = ['/']
  const known = new Set<string>()
  while (paths.length < count) {
    const name = Array.from({ length: 1 + random() * 4 }, () => 'a-0é '[Math.floor(random() * 5)]).join('')
    const path = childPath(paths[Math.floor(random() ** (1 + (seed % 4)) * paths.length)]!, name)
    if (!known.has(path)) paths.push(path)
    known.add(path)
  }
  return treeOf(known)
}

function walkOf(tree: Tree, rate?: number) {
  const read: string[] = []
  const statOf = (path: string) => ({ dataLength: path.length, numChildren: tree.get(path)!.length }) as LazyStat
  const reader: BatchReader = {
    async stats(paths) {
      read.push(...paths)
      return paths.map((path) => (tree.has(path) ? statOf(path) : 'missing'))
    },
    children: async (paths) => paths.map((path) => [...tree.get(path)!]),
    values: async () => [],
  }
  return { read, walk: sortedWalk({ reader, real: (path) => path, limiter: rateLimiter(rate) }, '/') }
}

test.each([1, 2, 3, 4])(
  'every znode is read once and delivered in path order (seed %i)',
  { tags: ['slow'] },
  async (seed) => {
    const tree = randomTree(seed, seed === 4 ? 30_000 : 2000)
    const { read, walk } = walkOf(tree)
    const paths = (await collect(walk)).flat().map(({ path }) => path)
    expect(paths.join('\n') === [...tree.keys()].sort().join('\n')).toBe(true)
    expect(read).toHaveLength(tree.size)
  },
)

test('sizes number the znodes level by level, with sorted siblings', { tags: ['slow'] }, async () => {
  const tree = randomTree(5, 9000)
  const sizes = (await liveSizes(walkOf(tree).walk, '/')) as SubtreeSizes
  const expected = ['/']
  for (const [number, path] of expected.entries()) {
    if (sizes.firsts[number] !== expected.length || sizes.dataBytes(number) !== path.length) expect.fail(path)
    for (const name of tree.get(path)!.toSorted()) expected.push(childPath(path, name))
  }
  expect(expected.map((_, number) => sizes.path(number))).toEqual(expected)
  expect(sizes.totals().nodes[0]).toBe(tree.size)
})

test('a znode that is deleted after it was listed is omitted', async () => {
  const tree = treeOf(['/a', '/b', '/b/c'])
  tree.delete('/a')
  expect((await collect(walkOf(tree).walk)).flat().map(({ path }) => path)).toEqual(['/', '/b', '/b/c'])
})

test('a long child list is delivered completely, with the subtrees in between', async () => {
  const paths = [...Array.from({ length: 4500 }, (_, i) => `/n${i}`), '/n3000/a', '/n999/b']
  const visited = (await collect(walkOf(treeOf(paths)).walk)).flat()
  expect(visited.map(({ path }) => path)).toEqual(['/', ...paths].sort())
})

test('a deep branch does not make the walk buffer the rest of the tree', { tags: ['slow'] }, async () => {
  const deep = Array.from({ length: 300 }, (_, i) => '/a'.repeat(i + 1))
  const { read, walk } = walkOf(treeOf([...deep, ...Array.from({ length: 40_000 }, (_, i) => `/b${i}`)]))
  for await (const batch of walk) if (batch.some(({ path }) => path === deep.at(-1))) break
  expect(read.length).toBeLessThan(15_000)
})

test('the rate limit paces the walk', async () => {
  const startedAt = clock.now()
  await collect(walkOf(randomTree(6, 1000), 100).walk)
  expect(clock.now() - startedAt).toBeGreaterThan(9800)
  expect(clock.now() - startedAt).toBeLessThan(10_100)
})
