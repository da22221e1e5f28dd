import { expect, test } from 'vitest'
import { createKernel } from '../../../src/formats/kernel/create.ts'
import { scanLog } from '../../../src/formats/txnlog/scan.ts'
import { tailOf } from '../../../src/formats/txnlog/tail.ts'
import { create, creates, log, readBytes } from '../../helpers/builders/log.ts'

async function tail(bytes: Uint8Array) {
  const batches = scanLog(createKernel(), readBytes(bytes), { limit: 1 << 20 })
  for (;;) {
    const next = await batches.next()
    if (next.done) return tailOf(next.value)
  }
}

test.each([
  ['older, with lower zxids', 1n, 0n, 'torn'],
  ['older, with higher zxids', 50n, 0n, 'torn'],
  ['newer, like those that a cut moves into the record', 50n, 2000n, 'damaged'],
])('a torn record contains records that are %s', async (_, first, timeMs, expected) => {
  const value = log([0n, 1n, 2n].map((i) => create(first + i, '/inner', 'x', { timeMs })))
  const torn = log([...creates(4), create(5n, '/log', value, { timeMs: 1000n })]).subarray(0, -60)
  expect([await tail(torn), await tail(Buffer.concat([torn, Buffer.alloc(4096)]))]).toEqual([expected, expected])
})
