import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { operatorPosition, splitAtOperator, wildcardIndex } from '../../../src/cli/shell/operators.ts'
import { POSIX_SYNTAX, ZKCLI_SYNTAX } from '../../../src/support/shell-words.ts'

function destinationOf(line: string) {
  const at = operatorPosition(line, ZKCLI_SYNTAX)
  return at === undefined ? undefined : splitAtOperator(line, at, ZKCLI_SYNTAX, '/home/me').destination
}

test.each([
  ['ls / | sort | head >out', { kind: 'program', command: 'sort | head >out' }],
  ['get /a >"my file"', { kind: 'file', file: 'my file', appends: false }],
  ['get /a >> ~/log', { kind: 'file', file: '/home/me/log', appends: true }],
  ['get /a|b', undefined],
  ['get "/a | b"', undefined],
  ['grep >tag /a', undefined],
  ['ls / |', undefined],
])('the destination of %s', (line, destination) => {
  expect(destinationOf(line)).toEqual(destination)
})

test.each(['ls > a b', 'ls > "a', 'ls >>> a', 'ls >&2', 'ls > a | cat'])('%s is refused', (line) => {
  expect(() => destinationOf(line)).toThrow('invalid redirection')
})

test.each([
  ['get -s /a/*', 2],
  ['get "/a/*"', undefined],
  ['rm /a/*', undefined],
  ['set /a/* x', undefined],
])('the wildcard of %s', (line, index) => {
  expect(wildcardIndex(line, ZKCLI_SYNTAX)).toBe(index)
})

test('each word of a line has its typed form', async () => {
  const property = fc.property(
    fc.stringMatching(/^[a |>*"'\\]*$/),
    fc.constantFrom(POSIX_SYNTAX, ZKCLI_SYNTAX),
    (line, syntax) => {
      const typedWords = syntax.typedWords(line)
      expect(typedWords.length).toBe(syntax.split(line).words.length)
      expect(typedWords.filter(({ text, at }) => !line.startsWith(text, at))).toEqual([])
    },
  )
  await fc.assert(property, { seed: 1 })
})
