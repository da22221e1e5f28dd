import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { dataText } from '../../src/render/log/value-text.ts'
import { BASE, node, snapshot } from '../helpers/builders/snapshot.ts'
import { zkops } from '../helpers/cli/run.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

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

test('snapshot diff shows a late difference, also through its kernel', { tags: ['slow'] }, async () => {
  const files = [1, 2].map((value) => {
    const file = join(scratchDirectory(), `snapshot.${value}`)
    writeFileSync(file, snapshot([...BASE, node('/a', { data: `${SAME}:${value}}` })]))
    return file
  })
  expect((await zkops(['snapshot', 'diff', ...files])).stdout).toMatch(/…"x+:1}" 53 B -> …"x+:2}" 53 B/)
})
