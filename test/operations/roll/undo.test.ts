import { expect, test } from 'vitest'
import { hasUndoCommand } from '../../../src/operations/roll/undo.ts'
import { undoOf } from '../../../src/operations/roll/upgrade/undo.ts'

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

test.each([
  ['3.9.3', '3.9.7', /because 3\.9\.3 can lose data/],
  ['3.4.14', '3.5.10', /because 3\.4\.14 does not start/],
])('an upgrade from %s to %s says why it has no undo', (version, to, reason) => {
  expect(undoOf([{ version }] as never, to, {} as never)).toEqual({
    undo: expect.stringMatching(reason),
    isCommand: false,
  })
})
