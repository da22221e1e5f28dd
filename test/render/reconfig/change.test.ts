import { expect, test } from 'vitest'
import { notChecked, passed, warned, warningOf } from '../../../src/operations/reconfig/checks/check-result.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { prechecksText } from '../../../src/render/reconfig/prechecks.ts'
import { SETUP_GAPS } from '../../../src/support/setup-gaps.ts'

const style = createStyle({ color: false, unicode: false })
const checks = [
  passed('PRE1', 'all members answer', '3 of 3'),
  notChecked('PRE7', 'disks', 'servers 1, 2 (ssh failed)'),
  warned('PRE6', 'quiet', 'an election', 'reconfig.not-quiet'),
  notChecked('PRE8', 'backup', 'back up first'),
  notChecked('network', 'ports', 'not probed (ssh failed)'),
  notChecked('joiner 4', 'db.autocreate=false', SETUP_GAPS.noAdmin),
]

test('counts the checks, merges those that failed for one reason and does not repeat a finding', () => {
  expect(prechecksText(checks, { refused: null, findings: checks.flatMap(warningOf) }, style).split('\n')).toEqual([
    'Pre-checks: 1 warned, 1 passed; not checked: db.autocreate; to check more, enable the AdminServer (--verbose for details)',
    '  not checked  disks; ports: ssh failed',
    '',
  ])
})

test('shows a warning that is not a finding, and with --verbose every check', () => {
  const plan = { refused: null, findings: [] }
  expect(prechecksText(checks, plan, style)).toMatch(/^ {2}warned +quiet: an election$/m)
  const verbose = prechecksText(checks, plan, { ...style, verbose: true })
  expect(verbose.match(/^ {2}\w/gm)).toHaveLength(checks.length)
  expect(verbose).toContain('  not checked  PRE8      backup: back up first\n')
})
