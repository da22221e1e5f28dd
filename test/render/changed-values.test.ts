import { expect, test } from 'vitest'
import { dataText } from '../../src/render/log/txn-text.ts'

const SAME = 'x'.repeat(50)

test.each([
  ['an early difference', `a${SAME}`, `b${SAME}`, '"axxxxxxxxxx…" 51 B'],
  ['a late difference', `${SAME}:1}`, `${SAME}:2}`, '…"xxx:1}" 53 B'],
  ['a missing end', SAME, `${SAME}y`, '…"xxxx" 50 B'],
  ['a difference within a character', `${SAME}日本ä`, `${SAME}日本ö`, '…"本ä" 58 B'],
])('a shortened value shows %s', (_, value, other, text) => {
  const options = { data: true, dataWidth: 12, showSecrets: false }
  expect(dataText({ path: null, data: Buffer.from(value) }, options, Buffer.from(other))).toBe(text)
})
