import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { inputsOf } from '../../src/hosts/survey/inputs.ts'
import { readerOf } from '../../src/hosts/survey/sections.ts'
import { errorIn, isExplainedByIsolation } from '../../src/hosts/trial/failure.ts'

const PROCESS = { startedAtMs: 100_000, uid: 900 }

/** The times are "CHANGED MODIFIED CREATED MODE PATH", in seconds. The process has started at 100. */
function changes(inputs, times, { links = [], account = '', files = {} } = {}) {
  const bodies = { inputs, 'input-times': times, 'link-times': links, account: [] }
  const sections = Object.entries(bodies).map(([kind, lines]) => ({ kind, detail: account, body: lines.join('\n') }))
  return inputsOf(readerOf(sections), PROCESS, files)?.changed.map(({ change, path }) => `${change} ${path}`)
}

test.each([
  ['present library input /a', '50 50 50 81a4 /a', undefined],
  ['present library input /a', '101 101 101 81a4 /a', undefined],
  ['present library input /a', '200 10 200 81a4 /a', 'replaced /a'],
  ['present library input /a', '200 200 50 81a4 /a', 'rewritten /a'],
  ['present library input /a', '200 50 50 8000 /a', 'retouched /a'],
  ['present library input /a', '200 200 50 41ed /a', 'replaced /a'],
  ['present place input /a', '200 200 50 41ed /a', undefined],
  ['present named input /a', '200 200 50 41ed /a', undefined],
  ['present named input /a', '200 150 50 41ed /a', 'replaced /a'],
  ['present library above /a', '200 150 50 41ed /a', undefined],
  ['present library above /a', '200 150 50 41c0 /a', 'replaced /a'],
  ['other program input /a', '50 50 50 81ed /a', 'replaced /a'],
  ['unrunnable launcher input /a', '50 50 50 81ed /a', 'retouched /a'],
  ['unrunnable launcher input /a', '50 50 50 81a4 /a', undefined],
  ['missing named input /a/b/c', '50 50 50 41ed /a', undefined],
  ['missing named input /a/b/c', '200 200 50 41ed /a', 'gone /a/b/c'],
  ['missing optional input /a/b', '200 200 50 41ed /a', 'maybe-gone /a/b'],
  ['missing optional input /a/b/c', '200 200 50 41ed /a', undefined],
])('"%s" with the times %s: %s', (input, times, expected) => {
  expect(changes([input], [times])).toEqual(expected === undefined ? [] : [expected])
})

test('a new link on the way is a change, and only the first Java in PATH counts', () => {
  expect(changes(['present library above /zk'], ['50 50 50 41ed /zk'], { links: ['200 200 200 a1ff /zk'] })).toEqual([
    'replaced /zk',
  ])
  const programs = ['missing program input /a/java', 'present program input /b/java', 'other program input /c/java']
  expect(changes(programs, ['50 50 50 81ed /b/java', '50 50 50 81ed /c/java'])).toEqual([])
  expect(changes(programs.slice(0, 1), [])).toEqual(['gone /a/java'])
})

test("the server's own rewrite of its configuration is no change, but a later edit is", () => {
  const after = (seconds) => {
    const files = {
      config: { path: '/cfg', modifiedMs: 1000 * seconds },
      dynamic: { path: '/dyn', modifiedMs: 200_000 },
    }
    return changes(['present config input /cfg'], [`${seconds} ${seconds} 200 81a4 /cfg`], { files })
  }
  expect(after(200)).toEqual([])
  expect(after(300)).toEqual(['replaced /cfg'])
})

test.each([
  ['900 zk', []],
  ['901 zk', ['replaced the user zk']],
  [' zk', ['gone the user zk']],
])('the account "%s" of the unit: %j', (account, expected) => {
  expect(changes(['present names input /etc/hosts'], [], { account })).toEqual(expected)
})

test('any output can be parsed', async () => {
  const lines = fc.array(
    fc.oneof(fc.string(), fc.constantFrom('missing program above /', 'present java input x', '1 2 W f x')),
  )
  await fc.assert(
    fc.property(lines, lines, (inputs, times) => {
      expect(changes(inputs, times) ?? []).toBeInstanceOf(Array)
    }),
    { seed: 133 },
  )
})

test.each([
  [['Starting ...', "Unrecognized VM option 'X'", 'Error: Could not create'], "Unrecognized VM option 'X'", false],
  [
    ['java.io.IOException: a', '\tat b', 'Caused by: java.lang.ClassNotFoundException: c'],
    'ClassNotFoundException: c',
    false,
  ],
  [['unshare: unshare failed: Operation not permitted'], 'not permitted', false],
  [['java.io.IOException: password=hunter2'], 'password=[redacted]', false],
  [['Caused by: javax.security.auth.login.LoginException: Network is unreachable'], 'LoginException', true],
  [['Caused by: javax.security.auth.login.LoginException: no JAAS configuration section'], 'JAAS', false],
  [['curl: (6) Could not resolve host: vault', 'error: no secret'], 'Could not resolve host', true],
  [['Exception in thread "main" java.lang.OutOfMemoryError: Java heap space'], 'OutOfMemoryError', true],
])('a trial that has written %j', (lines, expected, isExplained) => {
  const error = errorIn(lines)
  expect(error).toContain(expected)
  expect(isExplainedByIsolation(error, {})).toBe(isExplained)
})
