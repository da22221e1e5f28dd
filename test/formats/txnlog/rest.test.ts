import { describe, expect, test } from 'vitest'
import { createKernel } from '../../../src/formats/kernel/create.ts'
import { Window } from '../../../src/formats/kernel/kernel.ts'
import { OP } from '../../../src/formats/txnlog/ops.ts'
import { examineRest } from '../../../src/formats/txnlog/rest.ts'
import { create, readBytes, record } from '../../helpers/builders/log.ts'

const START = 100
const kernel = createKernel()
const of = (zxid: bigint, dataBytes = 1) => Buffer.from(record(create(zxid, '/a', 'x'.repeat(dataBytes))))
const SIZE = of(1n).length
const changed = (bytes: Buffer, at: number) => Buffer.from(bytes).fill(0x77, at, at + 1)

describe.each([1, 13, 1 << 16])('read in pieces of %i bytes', (piece) => {
  const examine = (...parts: Uint8Array[]) => {
    const read = readBytes(Buffer.concat(parts))
    const window = new Window(kernel, (into) => read(into.subarray(0, piece)), piece + 64, { offset: START })
    return examineRest(window, { limit: 4000, after: 5n })
  }

  test('zeros, and less than the head of a record', async () => {
    const nothing = {
      endMark: null,
      proof: null,
      oversized: false,
      rejectedByOlderReleases: false,
      hidden: null,
      stale: null,
    }
    expect(await examine(Buffer.alloc(300))).toMatchObject({ ...nothing, bytes: 300, endOfNonZero: START })
    expect(await examine(of(6n).subarray(0, 11))).toEqual({
      ...nothing,
      bytes: 11,
      endOfNonZero: START + 8,
      head: null,
    })
  })

  test.each([
    [12, null],
    [43, null],
    [44, OP.create],
    [SIZE - 1, OP.create],
  ])('%i bytes of a record', async (length, type) => {
    const head = { checksum: of(6n).readBigUInt64BE(), length: SIZE - 13, type }
    expect(await examine(of(6n).subarray(0, length))).toMatchObject({
      head,
      endMark: null,
      rejectedByOlderReleases: false,
    })
  })

  test('classifies records after damage by their zxids', async () => {
    const [first, second] = [6n, 7n].map((zxid) => changed(of(zxid), 20))
    expect(await examine(first!, second!, of(8n), Buffer.alloc(3), of(9n), of(5n), Buffer.alloc(70))).toMatchObject({
      endMark: 0x42,
      endOfNonZero: START + 5 * SIZE + 3,
      hidden: { count: 2, offset: START + 2 * SIZE, firstZxid: 8n, lastZxid: 9n },
      stale: { count: 1, offset: START + 4 * SIZE + 3, firstZxid: 5n, lastZxid: 5n },
    })
  })

  test('an oversized record is intact only with a valid checksum and end marker', async () => {
    const large = of(6n, 4001 + 14 - SIZE)
    expect(await examine(large, Buffer.alloc(70))).toMatchObject({ oversized: true, head: { length: 4001 } })
    for (const other of [
      changed(large, 99),
      changed(large, large.length - 1),
      large.subarray(0, -1),
      of(6n, 4000 + 14 - SIZE),
    ]) {
      expect((await examine(other)).oversized).toBe(false)
    }
  })
})
