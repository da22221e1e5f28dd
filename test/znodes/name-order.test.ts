import { expect, test } from 'vitest'
import { sortedByBytes } from '../../src/znodes/live/znode.ts'
import { seeded } from '../helpers/fixtures/fixtures.ts'

test.each([
  ['without surrogates', ['-', '0', 'A', 'a', 'é', '中', '\uff21', '\ufffd']],
  ['with surrogates', ['a', '\uff21', '\ufffd', '😀', '𝒜']],
])('names %s are sorted by their UTF-8 bytes', (_, alphabet) => {
  const random = seeded(26)
  const letter = () => alphabet[Math.floor(random() * alphabet.length)]
  const names = Array.from({ length: 500 }, (_, i) => Array.from({ length: 1 + (i % 4) }, letter).join(''))
  const expected = names.map((name) => Buffer.from(name)).sort(Buffer.compare)
  expect(sortedByBytes(names)).toEqual(expected.map(String))
})
