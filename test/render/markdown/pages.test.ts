import { expect, test } from 'vitest'
import { manPage } from '../../../scripts/docs/man.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { pageText } from '../../../src/render/markdown/terminal.ts'

const style = createStyle({ color: false, unicode: true })
const PAGE = `# Title

<!-- exit 1 -->

Set **\`a<b\`** to \\*, see [logs](logs.md) and <host>.

3. one
4. two

| name | what |
| --- | --- |
| 日本 | \`a\\|b\` |
| x | y |
`

test('renders a page for the terminal', () => {
  expect(pageText(PAGE, { width: 40, style }).split('\n')).toEqual([
    ...['TITLE', '', 'Set a<b to *, see logs (zkops help logs)', 'and <host>.', ''],
    ...['3. one', '4. two', '', 'name  what', '日本  a|b', 'x     y', ''],
  ])
})

test('a link to a file outside the manual shows its path, and no help command', () => {
  expect(pageText('[the method](../test/README.md)', { width: 80, style })).toBe('the method (../test/README.md)\n')
})

test('text wraps by display width', () => {
  const word = '語'.repeat(12)
  expect(pageText(`${word} ${word}`, { width: 40, style })).toBe(`${word}\n${word}\n`)
})

test('a manual page keeps the numbers of a list and drops comments', () => {
  const roff = manPage(PAGE, { name: 'zkops-title', section: 7, version: '1.0.0' })
  expect(roff).toContain('.IP 3. 4\none\n.IP 4. 4\ntwo\n')
  expect(roff).toContain('to *, see \\fBlogs\\fP and <host>.')
  expect(roff).not.toContain('exit 1')
})

test('the rows of a table are separated by blank lines only if the first column wraps', () => {
  const page =
    '| have | run |\n| --- | --- |\n| a stopped server with all its logs | data seed |\n| a backup | restore |'
  expect(pageText(page, { width: 80, style })).not.toContain('\n\n')
  expect(pageText(page, { width: 40, style }).split('\n\n')).toHaveLength(3)
})
