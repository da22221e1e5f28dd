import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { jsonText } from '../../../src/render/common/json.ts'
import { jsonArray, writeJson } from '../../../src/render/common/json-stream.ts'

interface Branch {
  readonly value: unknown
  readonly children: readonly Branch[]
}

const { branch } = fc.letrec<{ branch: Branch }>((tie) => ({
  branch: fc.record({
    value: fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.bigInt(0n, 99n), fc.constantFrom(undefined, 'a\n\u2028\x7f')),
    children: fc.oneof({ maxDepth: 3 }, fc.constant([]), fc.array(tie('branch'), { maxLength: 3 })),
  }),
}))

const streamed = ({ value, children }: Branch): Branch => ({ value, children: jsonArray(new Set(children), streamed) })

test('streamed arrays are written exactly as ordinary ones', async () => {
  const property = fc.property(branch, (tree) => {
    const pieces: string[] = []
    writeJson(streamed(tree), (text) => pieces.push(text))
    expect([pieces.join(''), jsonText(streamed(tree))]).toEqual([jsonText(tree), jsonText(tree)])
  })
  await fc.assert(property, { seed: 1, numRuns: 50 })
})

test('each item is written before the next is created', () => {
  let text = ''
  writeJson({ seen: jsonArray(new Set([1, 2]), () => text.includes('false')) }, (piece) => {
    text += piece
  })
  expect(JSON.parse(text)).toEqual({ seen: [false, true] })
})
