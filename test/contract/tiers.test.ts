/* `npm test` skips the tests that have the slow tag, and the slow tier loads a file only if it sees a tag in its text. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { needsBuild } from '../helpers/runner/needs-build.ts'
import { TAG, testSources, unitFiles } from '../helpers/runner/tiers.ts'

const sources = testSources()

test('only test files set tags, so that the slow tier finds every tagged test', () => {
  const helpers = sources.filter(({ path }) => !/\.(test|config)\.ts$|\/runner\/tiers\.ts$/.test(path))
  const tagging = helpers.filter(({ source }) => TAG.test(source) && /['"`]slow['"`]/.test(source))
  expect(tagging.map(({ path }) => path)).toEqual([])
})

test('a file that is slow as a whole has the suffix instead of a module tag', () => {
  const unit = new Set(unitFiles().map(({ path }) => path))
  const tagged = sources.filter(({ path, source }) => unit.has(path) && /(\/\/|\*)\s*@module-tag\s/.test(source))
  expect(tagged.map(({ path }) => path)).toEqual([])
})

test.each([
  ['formats/wire.test.ts', false],
  ['config/rules.test.ts', false],
  ['e2e/log/stat.test.ts', true],
  ['contract/voice.test.ts', true],
])('%s needs a build: %s', (file, expected) => {
  expect(needsBuild([join(import.meta.dirname, '..', file)])).toBe(expected)
})
