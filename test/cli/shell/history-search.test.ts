import { createInterface } from 'node:readline'
import { PassThrough } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { type KeyListener, withHistorySearch } from '../../../src/cli/terminal/history-search.ts'

test.each([
  ['the latest match', '\x12get\r', 'get /b'],
  ['an older match', '\x12get\x12\r', 'get /a'],
  ['the last match of a failed search', '\x12lsx\r', 'ls /'],
  ['a match that is then edited', '\x12ls\x05c\r', 'ls /c'],
  ['the typed line after Ctrl-G', 'pw\x12get\x07d\r', 'pwd'],
])('Ctrl-R gives %s', async (_, keys, expected) => {
  vi.stubEnv('TERM', 'xterm')
  onTestFinished(() => void vi.unstubAllEnvs())
  const input = new PassThrough()
  const editor = createInterface({ input, output: new PassThrough().resume(), terminal: true })
  const edit = input.listeners('keypress')[0] as KeyListener
  input.off('keypress', edit).on('keypress', withHistorySearch(editor, ['get /a', 'ls /', 'get /b', 'get /b'], edit))
  const line = new Promise((resolve) => editor.once('line', resolve))
  input.write(keys)
  expect(await line).toBe(expected)
  editor.close()
})
