import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { adler32 } from '../../../src/formats/checksum/adler32.ts'
import { decodeSnappyBlock, snappyDecoder } from '../../../src/formats/compression/snappy.ts'
import { encodeSnappyBlock } from '../../../src/formats/compression/snappy-encode.ts'
import { FormatError } from '../../../src/formats/errors.ts'
import { snappy } from '../../helpers/builders/snapshot.ts'
import { FIXTURES, seeded } from '../../helpers/fixtures/fixtures.ts'

const files = readdirSync(FIXTURES, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.snappy'))

const unpack = (bytes: Uint8Array, piece: number): Buffer => {
  const decoder = snappyDecoder()
  const blocks: Uint8Array[] = []
  for (let at = 0; at < bytes.length; at += piece) blocks.push(...decoder.push(bytes.subarray(at, at + piece)))
  decoder.end()
  return Buffer.concat(blocks)
}

test('has fixtures from real servers', () => expect(files.length).toBeGreaterThanOrEqual(12))

test.each(files)('%s decompresses to a snapshot with a valid checksum, in chunks of any size', (name) => {
  const packed = readFileSync(join(FIXTURES, name))
  const bytes = unpack(packed, packed.length)
  expect(bytes.subarray(0, 4).toString()).toBe('ZKSN')
  // the last seal: Adler-32 of all before it, then "/"
  expect(bytes.subarray(-5).toString('hex')).toBe('000000012f')
  expect(adler32(bytes.subarray(0, -13))).toBe(Number(bytes.readBigUInt64BE(bytes.length - 13)))
  for (const piece of [1, 7, 100]) expect(unpack(packed, piece).equals(bytes)).toBe(true)
})

test('round-trips incompressible data of any size', () => {
  const random = seeded(5)
  for (const length of [0, 1, 59, 60, 61, 62, 255, 256, 257, 300, 5000]) {
    const bytes = Uint8Array.from({ length }, () => random() * 256)
    expect(Buffer.from(decodeSnappyBlock(encodeSnappyBlock(bytes))).equals(bytes)).toBe(true)
  }
})

test('round-trips several blocks, with the header of the servers and a similar size', () => {
  const theirs = files.map((name) => readFileSync(join(FIXTURES, name)))
  const bytes = Buffer.concat([...theirs.map((one) => unpack(one, one.length)), Buffer.alloc(5000, 'abc')])
  const ours = snappy(bytes)
  expect(bytes.length).toBeGreaterThan(32 << 10)
  expect(unpack(ours, 1000).equals(bytes)).toBe(true)
  expect(ours.length).toBeLessThan(1.2 * Buffer.concat(theirs).length)
  expect(snappy(new Uint8Array())).toEqual(theirs[0]!.subarray(0, 16))
  for (let at = 0; at < 8; at++) expect(() => unpack(Buffer.from(ours).fill(1, at, at + 1), 1000)).toThrow(FormatError)
})

describe('bad input', () => {
  const real = readFileSync(join(FIXTURES, files[0]!))
  test('every truncation and every flipped byte gives a result or a typed error', () => {
    for (let at = 0; at < real.length; at++) {
      const flipped = Buffer.from(real)
      flipped[at] = flipped[at]! ^ 0x41
      for (const bytes of [real.subarray(0, at), flipped]) {
        try {
          unpack(bytes, 50)
        } catch (error) {
          expect(error).toBeInstanceOf(FormatError)
        }
      }
    }
  })
  test('random blocks never exceed their declared size', { tags: ['slow'] }, async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), (bytes) => {
        try {
          expect(decodeSnappyBlock(bytes).length).toBeLessThanOrEqual(bytes.length * 64)
        } catch (error) {
          expect(error).toBeInstanceOf(FormatError)
        }
      }),
      { numRuns: 3000, seed: 9 },
    )
  })
  test('a block that claims two gigabytes allocates nothing', () => {
    const claim = Buffer.from([...real.subarray(0, 16), 0x7f, 0xff, 0xff, 0xff])
    expect(() => unpack(claim, 100)).toThrow(/invalid snappy block length/)
    expect(() => decodeSnappyBlock(Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0x07, 0))).toThrow(FormatError)
  })
})
