import { expect, test } from 'vitest'
import { dataDiff, dataSide } from '../../../src/render/data/diff.ts'

const WIDTH = 40
const binary = (length: number, changedAt = -1): Buffer =>
  Buffer.from(Array.from({ length }, (_, i) => (i === changedAt ? 0xee : 0xff)))

test('a truncated binary value ends with an ellipsis', () => {
  for (let length = 1; length < 60; length++) {
    const [line] = dataSide('+', binary(length), null, WIDTH)
    const complete = line!.text.startsWith(`0x${'ff'.repeat(length)} `)
    expect(line!.text.includes('…'), line!.text).toBe(!complete)
  }
})

test('two binary values show their first difference, wherever it is', () => {
  for (let at = 0; at < 100; at++) {
    const [before, after] = dataDiff(binary(100), binary(100, at), WIDTH)
    expect(before!.text).not.toContain('ee')
    expect(after!.text).toMatch(/^0x…?(ff)*ee.* 100 B$/)
  }
  expect(dataDiff(binary(100), binary(100), WIDTH)).toEqual([])
})
