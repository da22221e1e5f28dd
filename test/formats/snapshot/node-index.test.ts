import { expect, test } from 'vitest'
import { NodeIndex } from '../../../src/formats/snapshot/node-index.ts'
import type { NodeBatch } from '../../../src/formats/snapshot/scan.ts'

/** Offsets pass 4 GiB. */
const BASE = 2 ** 32 - 2
const any = () => true

/** Node i lies at BASE + i. */
function indexOf(hashes: readonly (readonly [number, number])[]): NodeIndex {
  const index = new NodeIndex()
  const table: Uint32Array = Uint32Array.from(hashes.flatMap((hash, i) => [i, 0, 0, 0, ...hash]))
  index.add({ table, count: hashes.length, base: BASE } as NodeBatch)
  index.finish()
  return index
}

test.each([0, 12, 16, 70_000])('each of %i nodes is found, forwards and backwards, and no other', (count) => {
  const hashes = Array.from(
    { length: count },
    (_, i) => [Math.imul(i >> 1, 0x85ebca6b) >>> 0, 0xfffffffe + (i & 1)] as const,
  )
  const index = indexOf(hashes)
  const order = [...hashes.keys(), ...[...hashes.keys()].reverse()]
  expect(order.filter((i) => index.find(...hashes[i]!, any) !== i || index.offset(i) !== BASE + i)).toEqual([])
  expect([index.find(0, 0, any), index.find(0, 0xfffffffe, () => false)]).toEqual([-1, -1])
})

test('the caller resolves hash collisions, and the first match is returned', () => {
  const index = indexOf([
    [7, 7],
    [7, 7],
    [7, 8],
    [7, 7],
  ])
  expect([any, any, (offset: number) => offset > BASE + 1].map((is) => index.find(7, 7, is))).toEqual([0, 0, 3])
  expect([0, 1, 2, 3].map((entry) => index.hasDuplicate(entry, any))).toEqual([false, true, false, true])
  expect(index.hasDuplicate(3, () => false)).toBe(false)
})

test('a mark is set once and preserves the offset', () => {
  const index = indexOf([
    [1, 1],
    [2, 2],
    [3, 3],
    [4, 4],
  ])
  expect([2, 2, 0].map((entry) => index.markSeen(entry))).toEqual([true, false, true])
  expect([[...index.unseen()], index.offset(2)]).toEqual([[1, 3], BASE + 2])
})
