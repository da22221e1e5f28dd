import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { integerProperty } from '../../src/config/java/values.ts'

const SEEDED = { seed: 1, numRuns: 300 }

function spellings(value: bigint): string[] {
  const [sign, size] = value < 0n ? ['-', -value] : ['', value]
  const hex = size.toString(16)
  return [`${size}`, `0x${hex}`, `0X${hex.toUpperCase()}`, `#${hex}`, `0${size.toString(8)}`].map((text) => sign + text)
}

test.each([
  ['0', 0],
  ['-0', 0],
  ['+12', 12],
  ['010', 8],
  ['0xfffff', 1_048_575],
  ['-0x80000000', -(2 ** 31)],
  ['٤٢', 42],
])('%s is %d', (text, value) => {
  expect(integerProperty(text)).toBe(value)
})

test.each([
  undefined,
  '',
  ' 1',
  '1 ',
  '1\n',
  '4M',
  '1e6',
  '1_000',
  '1.0',
  '08',
  '0x',
  '#',
  '0x-1',
  '--1',
  '0x80000000',
])('%j counts as absent', (text) => {
  expect(integerProperty(text)).toBeUndefined()
})

test('every spelling of a number is accepted exactly if it fits 32 bits', async () => {
  const property = fc.property(fc.bigInt(-(2n ** 33n), 2n ** 33n), (value) => {
    const expected = BigInt.asIntN(32, value) === value ? Number(value) : undefined
    for (const text of spellings(value)) expect(integerProperty(text)).toBe(expected)
  })
  await fc.assert(property, SEEDED)
})

test('arbitrary text gives an integer or nothing', { tags: ['slow'] }, async () => {
  const property = fc.property(fc.string({ unit: 'binary' }), (text) => Number.isInteger(integerProperty(text) ?? 0))
  await fc.assert(property, SEEDED)
})
