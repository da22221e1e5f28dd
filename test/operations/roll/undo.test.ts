import { expect, test } from 'vitest'
import { hasUndoCommand } from '../../../src/operations/roll/undo.ts'

const DESCRIPTION = 'zkops cannot return to 3.4'

test.each([
  [{}, false],
  [{ undo: 'zkops roll tls --off' }, true],
  [{ undo: DESCRIPTION, isUndoManual: true }, false],
])('a new roll with %j has an undo command: %s', (kind, expected) => {
  expect(hasUndoCommand({ kind, resumed: null } as never)).toBe(expected)
})

test.each([
  [{ plan: { undo: DESCRIPTION }, hasUndoCommand: false }, false],
  [{ plan: { undo: 'zkops roll tls --off' } }, true],
  [{ plan: { undo: 'nothing to undo: a restart changes no settings' } }, false],
])('a roll that resumes %j has an undo command: %s', (resumed, expected) => {
  expect(hasUndoCommand({ kind: {}, resumed } as never)).toBe(expected)
})
