import { expect, test } from 'vitest'
import {
  clauseList,
  clausesOf,
  PASSED_NOTE,
  reasonText,
  soleReasonOf,
  uncheckedNote,
} from '../../src/support/plan-phrases.ts'

test('the checks of a note are counted whatever its reasons say', () => {
  const why = 'ssh: failed; retry'
  expect(clausesOf(uncheckedNote(clauseList(['disks', 'ports']), why))).toEqual(['disks', 'ports'])
  expect(clausesOf(PASSED_NOTE + clauseList([`disks ${reasonText(why)}`, 'ports']))).toHaveLength(2)
})

test.each(['not probed from server 1', 'server 1 was skipped'])('a reason is found after "%s"', (text) => {
  expect(soleReasonOf(`${text} ${reasonText('no route')}`)).toBe('no route')
  expect(soleReasonOf(`${text} ${reasonText('no route')} ${reasonText('timeout')}`)).toBeUndefined()
})
