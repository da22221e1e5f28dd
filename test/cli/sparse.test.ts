import { expect, test } from 'vitest'
import { sparseWriter } from '../../src/cli/archive/sparse.ts'
import { seeded } from '../helpers/fixtures/fixtures.ts'

/** Expands an entry that arrives in chunks of the given size. */
function expand(map: string, data: Buffer, size: number, chunkBytes = 100): Buffer {
  const result = Buffer.alloc(size)
  let position = 0
  const file = {
    write: (chunk: Buffer): void => void (position += chunk.copy(result, position)),
    seek: (offset: number): void => void (position = offset),
    close: (): void => expect(position).toBe(size),
  }
  const writer = sparseWriter(file, { name: 'log.1', size })
  const entry = Buffer.concat([Buffer.from(map.padEnd(Math.ceil(map.length / 512) * 512, '\0')), data])
  for (let at = 0; at < entry.length; at += chunkBytes) writer.write(entry.subarray(at, at + chunkBytes))
  writer.close()
  return result
}

test('random regions are restored from chunks of any size', () => {
  const random = seeded(1)
  const below = (limit: number): number => Math.floor(random() * limit)
  for (let run = 0; run < 50; run++) {
    const regions = Array.from({ length: below(120) }, (_, i) => [
      Buffer.alloc(below(9)),
      Buffer.alloc(below(9), i + 1),
    ])
    let end = 0
    const lines = regions.flatMap(([hole, data]) => [(end += hole!.length + data!.length) - data!.length, data!.length])
    const expected = Buffer.concat([...regions.flat(), Buffer.alloc(below(9))])
    const stored = Buffer.concat(regions.map(([, data]) => data!))
    const map = `${[regions.length, ...lines].join('\n')}\n`
    expect(expand(map, stored, expected.length, 1 + below(700)).equals(expected)).toBe(true)
  }
})

test.each([
  ['no map', '', 0],
  ['text', 'one\n', 0],
  ['an incomplete map', '2\n0\n1\n', 1],
  ['too many regions', '99999999\n0\n', 0],
  ['a region beyond the file', '1\n8\n4\n', 4],
  ['overlapping regions', '2\n0\n4\n2\n4\n', 8],
  ['too little data', '1\n0\n4\n', 3],
  ['too much data', '1\n0\n4\n', 5],
])('an entry with %s is rejected', (_name, map, bytes) => {
  expect(() => expand(map, Buffer.alloc(bytes, 1), 10)).toThrow('the sparse map of log.1 is invalid')
})
