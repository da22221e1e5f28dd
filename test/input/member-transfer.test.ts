import { expect, test } from 'vitest'
import { markerSplitter } from '../../src/input/member/transfer.ts'

test('markers are found wherever the pieces of a transfer end', () => {
  const marker = (text: string): string => `\nedge${text.padStart(40)}`
  const stream = Buffer.from(`${marker('a')}one\nedg\n\ntwo\n${marker('b')}${marker('c')}`)
  for (let size = 1; size <= stream.length; size++) {
    const seen: string[] = []
    const add = markerSplitter(
      '\nedge',
      (bytes) => seen.push(String(bytes)),
      (fields) => seen.push(`<${fields.trim()}>`),
    )
    for (let at = 0; at < stream.length; at += size) add(stream.subarray(at, at + size))
    expect(seen.join('')).toBe('<a>one\nedg\n\ntwo\n<b><c>')
  }
})
