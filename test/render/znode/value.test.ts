import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { indentJson } from '../../../src/formats/payload/json.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { screenValueText } from '../../../src/render/znode/value.ts'

const style = createStyle({ color: false, unicode: true })
const shown = (value: string | Buffer): string => screenValueText({ path: '/a', bytes: Buffer.from(value) }, style)

test('JSON is indented as JSON.stringify does it', async () => {
  const property = fc.property(fc.jsonValue(), fc.nat(3), (value, indent) => {
    expect(indentJson(JSON.stringify(value, null, indent))).toBe(JSON.stringify(value, null, 2))
  })
  await fc.assert(property, { seed: 1 })
})

test.each([
  ['{"b":1.50,"1":12345678901234567890,"b":[ ]}', '{\n  "b": 1.50,\n  "1": 12345678901234567890,\n  "b": []\n}\n'],
  ['{"cut":', '{"cut":\n'],
  ['\x1b[2J', '\\x1b[2J\n'],
])('a terminal shows %j with its own numbers and keys', (value, expected) => {
  expect(shown(value)).toBe(expected)
})

test('a compressed value is shown whole, and a damaged one as hexadecimal', () => {
  const text = 'key=value\n'.repeat(20_000)
  const stored = gzipSync(text)
  expect(shown(stored).split('(gzip: ')[0]).toBe(text)
  expect(shown(stored.subarray(0, 100))).toMatch(/^1f8b[\da-f\n]+$/)
})
