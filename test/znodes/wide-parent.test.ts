import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { timeText } from '../../src/render/log/txn-json.ts'
import { foundLine } from '../../src/render/znode/text.ts'
import { batchReader } from '../../src/znodes/live/batches.ts'
import type { TreeReads } from '../../src/znodes/live/reads.ts'
import { packedZnodes } from '../../src/znodes/packed-znodes.ts'
import { type Znode, znodeOf } from '../../src/znodes/source.ts'

function znode(i: number): Znode {
  const n = BigInt(i)
  const ids = { czxid: n, mzxid: n << 33n, pzxid: -n, ephemeralOwner: [0n, 5n, -(2n ** 63n), -2n][i % 4]! }
  const stat = { ...ids, ctime: n + 1n, mtime: n + 2n, version: 9 - i, cversion: i + 3, aversion: i + 4 }
  return znodeOf(`/p/${['a', 'é', '😀', 'b/c', '漢'][i % 5]}${i}`, stat, i % 3 === 0 ? null : i - 1, i + 5, n % 7n)
}

test.each([0, 1, 4096, 4100])('%i packed znodes round-trip on every iteration', { tags: ['slow'] }, (count) => {
  const znodes = Array.from({ length: count }, (_, i) => znode(i))
  const packed = packedZnodes('/p')
  znodes.forEach(packed.push)
  expect([[...packed], [...packed]]).toEqual([znodes, znodes])
})

test('a long listing shows each time as its ISO form does', async () => {
  const line = foundLine({ format: 'text', long: true }, { acls: undefined! })
  const edges = [0n, 1n, 59_999n, 3_599_999n, 86_399_999n, 86_400_000n, 253_402_300_799_999n, 253_402_300_800_000n]
  const times = fc.oneof(fc.constantFrom(...edges), fc.bigInt(-1n, 2n ** 28n), fc.bigInt(0n, 2n ** 48n), fc.bigInt())
  const property = fc.property(times, (mtime) => {
    const expected = (timeText(mtime) ?? '-').replace('T', ' ').slice(0, 19)
    expect(line({ ...znode(0), stat: { ...znode(0).stat, mtime } })).toContain(` ${expected}  /p/a0`)
  })
  await fc.assert(property, { seed: 1, numRuns: 500 })
})

test.each([
  [1_000_000, 'multiStat'],
  [10, 'children'],
])('the stat of a parent with %i children is read with %s', async (numChildren, method) => {
  const stat = { numChildren, dataLength: 0 }
  const calls: string[] = []
  const answer = (name: string, result: unknown) => async () => {
    calls.push(name)
    return result
  }
  // The session is a mock.
  const session = {
    exists: async () => stat,
    multiStat: answer('multiStat', [stat]),
    children: answer('children', { names: [], stat }),
  } as unknown as TreeReads
  expect(await batchReader(session).stats(['/p'])).toMatchObject([stat])
  expect(calls).toEqual([method])
})
