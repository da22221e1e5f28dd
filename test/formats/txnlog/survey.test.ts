import { expect, test } from 'vitest'
import { createKernel } from '../../../src/formats/kernel/create.ts'
import { surveyLog } from '../../../src/formats/txnlog/survey.ts'
import { creates, log, readBytes } from '../../helpers/builders/log.ts'

/** What is told of a log: records by their number, damages by their place. */
async function surveyed(bytes: Buffer) {
  const parts = surveyLog(createKernel(), readBytes(bytes), 1 << 20)
  const told: unknown[] = []
  for (;;) {
    const { done, value } = await parts.next()
    if (done) return { told, bytes: value.bytes, paddingBytes: value.paddingBytes }
    told.push(value.kind === 'damage' ? [value.offset, value.end, value.zero] : value.count)
  }
}

test('junk after the records ends where the zeros begin', async () => {
  const whole = log(creates(3))
  const bytes = Buffer.concat([whole, Buffer.alloc(20, 0x78), Buffer.alloc(50)])
  expect(await surveyed(bytes)).toEqual({
    told: [3, [whole.length, whole.length + 20, false]],
    bytes: bytes.length,
    paddingBytes: 50,
  })
})

test('reports a zeroed range between records as zeroed', async () => {
  const [first, rest] = [log(creates(3)), log(creates(2, 9n)).subarray(16)]
  const { told } = await surveyed(Buffer.concat([first, Buffer.alloc(64), rest]))
  expect(told).toEqual([3, [first.length, first.length + 64, true], 2])
})
