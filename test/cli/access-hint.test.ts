import { expect, test } from 'vitest'
import { accessHint } from '../../src/cli/access-hint.ts'

const hinted = (code, chosen, command, argv, takesSudo = true) =>
  accessHint(code, chosen, { command, argv, takesSudo })?.replace(/.*run: /, '')

test('repeats a command with root only if it lacked root and that may help', () => {
  const user = { lacksRoot: true }
  expect(hinted('input.unreadable', user, 'log:history', ['--', '/a b'])).toBe("zkops log history --sudo -- '/a b'")
  expect(hinted('input.unreadable', user, 'log:tail', ['-f'], false)).toBe('sudo zkops log tail -f')
  expect(hinted('input.unreadable', { lacksRoot: false }, 'log:dump', [])).toBeUndefined()
  expect(hinted('refused.loss', user, 'data:repair', [])).toBeUndefined()
})

test('a roll of all members from this host needs ssh', () => {
  const member = { lacksRoot: true, widerAddress: 'ssh://zk1' }
  expect(hinted('usage', member, 'roll:restart', ['--sudo'])).toBe('zkops roll restart --connect ssh://zk1 --sudo')
  expect(hinted('usage', member, 'roll:restart', ['--member', '1'])).toBe('zkops roll restart --member 1 --sudo')
})
