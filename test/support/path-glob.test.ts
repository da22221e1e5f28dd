import { describe, expect, test } from 'vitest'
import { pathGlob } from '../../src/support/path-glob.ts'
import { seeded } from '../helpers/fixtures/fixtures.ts'

describe('matches', () => {
  test.each([
    ['/app', '/app'],
    ['/app/*', '/app/a'],
    ['/app/**', '/app/a/b/c'],
    ['/**/lock-*', '/app/locks/lock-0000000001'],
    ['/app/?', '/app/x'],
    ['**', '/'],
    ['/app**', '/app'],
    ['/größe/*', '/größe/日本'],
    ['/a.b(c)[d]+{e}', '/a.b(c)[d]+{e}'],
    ['/with\\*star', '/with*star'],
    ['/*', '/line\nbreak'],
    ['/?', '/🚀'],
  ])('%s: %s', (pattern, path) => expect(pathGlob(pattern)(path)).toBe(true))
})

describe('does not match', () => {
  test.each([
    ['/app', '/app/a'],
    ['/app/*', '/app/a/b'],
    ['/app/*', '/app'],
    ['/app/**', '/app'],
    ['/app/?', '/app/'],
    ['/a.b', '/axb'],
    ['/with\\*star', '/withstar'],
    ['', '/'],
  ])('%s: %s', (pattern, path) => expect(pathGlob(pattern)(path)).toBe(false))
})

test('a glob matches every path that is made by filling in its wildcards', () => {
  const random = seeded(125)
  const pick = (values) => values[Math.floor(random() * values.length)]
  const PARTS = [
    ...['a', '/', 'ö', '😀', '\ufffd', '['].map((text) => [text, [text]]),
    ['\\*', ['*']],
    ['\\\\', ['\\']],
    ['?', ['x', 'ö', '😀']],
    ['*-', ['-', 'xy-']],
    ['**.', ['.', 'x/y.']],
  ]
  for (let round = 0; round < 2000; round++) {
    const parts = Array.from({ length: 1 + (round % 6) }, () => pick(PARTS))
    const pattern = parts.map(([glob]) => glob).join('')
    const path = parts.map(([, texts]) => pick(texts)).join('')
    expect(pathGlob(pattern)(path), `${pattern} on ${path}`).toBe(true)
  }
})
