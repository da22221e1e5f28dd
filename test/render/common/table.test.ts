import stringWidth from 'string-width'
import { expect, test } from 'vitest'
import { createStyle } from '../../../src/render/common/style.ts'
import { columns, tableText } from '../../../src/render/common/table.ts'
import { displayWidth } from '../../../src/render/common/width.ts'
import { registerTemporaryName } from '../../../src/support/extracted-archives.ts'

const PLAIN = createStyle({ color: false, unicode: true })
const COLOR = createStyle({ color: true, unicode: true })

test('columns align CJK, emoji, combining marks and colours', () => {
  const red = COLOR.color.red('/red')
  const names = ['/日本語', '/👨‍👩‍👧', '/e\u0301', red]
  expect(columns(names.map((name) => [name, '1']))).toEqual([
    '/日本語  1',
    '/👨‍👩‍👧      1',
    '/e\u0301       1',
    `${red}     1`,
  ])
  expect(columns([['日本'], ['a']], [0])).toEqual(['日本', '   a'])
})

test('a table has a header and escapes its cells', () => {
  const rows = [
    ['/設定/😀', '1'],
    ['/a\x1b', '22'],
  ]
  expect(tableText(['znode', 'size'], rows, PLAIN)).toBe('znode     size\n/設定/😀  1\n/a\\x1b    22\n')
  expect(tableText(['znode', 'size'], [], PLAIN)).toBe('znode  size\n')
})

test('a table of 100,000 rows is complete', () => {
  const rows = Array.from({ length: 100_000 }, (_, i) => [`${i}`, `/節点/${i}`])
  const lines = columns([['n', 'znode'], ...rows])
  expect([lines.length, lines[1], lines.at(-1)]).toEqual([100_001, '0      /節点/0', '99999  /節点/99999'])
})

test('the fast path agrees with string-width', { tags: ['slow'] }, () => {
  // The ideographs and Hangul syllables from U+4E00 on are sampled.
  const codes = Array.from({ length: 0xd800 }, (_, code) => code).filter((code) => code < 0x3100 || code % 64 === 0)
  const characters = codes.map((code) => String.fromCodePoint(code))
  expect(characters.filter((char) => displayWidth(char) !== stringWidth(char))).toEqual([])
})

test('a table measures the display name of a temporary path', () => {
  registerTemporaryName('/tmp/zkops-member-table', 'zk1:')
  expect(tableText(['path', 'id'], [['/tmp/zkops-member-table/data', '1']], PLAIN)).toBe(
    'path       id\nzk1:/data  1\n',
  )
})
