import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { adler32 } from '../../../src/formats/checksum/adler32.ts'
import { findByteFix } from '../../../src/formats/txnlog/wrong-byte.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'

function recordOf(payload: Uint8Array): Uint8Array {
  const record = Buffer.alloc(12 + payload.length)
  record.writeUInt32BE(adler32(payload), 4)
  record.writeInt32BE(payload.length, 8)
  record.set(payload, 12)
  return record
}

const payloads = fc.uint8Array({ minLength: 32, maxLength: 2000 })
const numRuns = FULL ? 20_000 : 500

test('finds and corrects a wrong byte in the payload or its checksum', async () => {
  await fc.assert(
    fc.property(payloads, fc.nat(), fc.integer({ min: 1, max: 255 }), (payload, place, mask) => {
      const record = recordOf(payload)
      // four bytes of the checksum, not the length
      const at = place % (4 + payload.length)
      const offset = at < 4 ? 4 + at : 8 + at
      const value = record[offset]!
      record[offset] = value ^ mask
      expect(findByteFix(record)).toEqual({ offset, value })
    }),
    { numRuns, seed: 1 },
  )
})

test('an intact record has no wrong byte', async () => {
  const property = fc.property(payloads, (payload) => findByteFix(recordOf(payload)) === undefined)
  await fc.assert(property, { numRuns, seed: 1 })
})

const manyWrongBytes = fc.property(payloads, (payload) => {
  const record = recordOf(payload)
  expect(findByteFix(record)).toBeUndefined()
  record.fill(0xa5, 20, 40)
  expect(findByteFix(record)).toBeUndefined()
})
const examples: [Uint8Array<ArrayBuffer>][] = [[new Uint8Array(40)]]

test('an intact record, or one with many wrong bytes, has no single wrong byte', async () => {
  await fc.assert(manyWrongBytes, { numRuns: 500, seed: 1, examples })
})

test('known limit: Adler-32 is weak on short input, so many wrong bytes can look like one', {
  tags: ['slow'],
}, async () => {
  const search = async () => await fc.assert(manyWrongBytes, { numRuns: 4000, seed: 1, examples, endOnFailure: true })
  await expect(search).rejects.toThrow(/Property failed after \d{3,} tests/)
})

test('finds nothing if several positions fit in a payload over 64 KiB', () => {
  const record = recordOf(new Uint8Array(70_000).fill(7))
  record[12 + 100] = 8
  expect(findByteFix(record)).toBeUndefined()
})
