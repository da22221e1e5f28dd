import { expect, test } from 'vitest'
import { createStyle } from '../../../src/render/common/style.ts'
import { isSmallChange, smallPlanText, smallResultText } from '../../../src/render/znode/small-change.ts'
import { LOSES_NOTHING } from '../../../src/support/change.ts'
import { UNDO_LIMITS } from '../../../src/support/plan-phrases.ts'

const style = createStyle({ color: false, unicode: true })
const plan = {
  kind: 'znode set',
  steps: [{ action: 'set', target: '/a', detail: '1 znode' }],
  notes: [UNDO_LIMITS.overwritten, 'A client owns /a.'],
  loses: LOSES_NOTHING,
  undo: 'zkops znode undo',
}
const planned = { plan, refused: null, findings: [] }

test.each([
  ['whole values', 2, 'Plan: znode set /a: "on" -> {"k":1}\n'],
  ['a part of a value', 50, 'Plan: znode set /a: 50 B -> 7 B\n- on\n+ {"k":1}\n'],
])('a plan shows %s, and only the notes that concern it', (_, beforeBytes, expected) => {
  const lines = [
    { sign: '-', text: 'on' },
    { sign: '+', text: '{"k":1}' },
  ]
  const diff = { beforeBytes, afterBytes: 7, hidden: null, lines }
  expect(smallPlanText(planned, { diff, target: undefined, showsUndo: false }, style)).toBe(
    `${expected}  note:  A client owns /a.\n`,
  )
})

test('a refusal, a conflict, several znodes and --verbose get the full plan', () => {
  const details = { changes: [{}], conflictCount: 0 }
  expect(isSmallChange(planned, details, style)).toBe(true)
  expect(isSmallChange({ ...planned, refused: { code: 'refused.exists' } }, details, style)).toBe(false)
  expect(isSmallChange(planned, { ...details, conflictCount: 1 }, style)).toBe(false)
  expect(isSmallChange(planned, { ...details, changes: [{}, {}] }, style)).toBe(false)
  expect(isSmallChange(planned, details, { ...style, verbose: true })).toBe(false)
})

test.each([true, false, null])('a result says "verified" only if its check has passed (%s)', (ok) => {
  const result = { stepsDone: 1, verified: [{ check: 'value', ok, detail: 'the value' }], undo: 'zkops znode undo 1' }
  expect(smallResultText(result, style).startsWith('done: 1 step, verified\n')).toBe(ok === true)
})
