/*
 * Scripts do not read warnings. Before you list a new one, ask: if nobody reads it, is anything lost, leaked or wrong?
 * If so, do the safe thing or refuse. A warning is accepted only if zkops has no evidence to act on, or nothing is at stake.
 */
import { expect, test } from 'vitest'
import { BACKUP_WARNINGS } from './accepted-warnings/backups.ts'
import { CONFIG_WARNINGS } from './accepted-warnings/config.ts'
import { REPAIR_WARNINGS } from './accepted-warnings/repairs.ts'
import { ROLL_WARNINGS } from './accepted-warnings/rolls.ts'
import { readSources, warningsIn } from './accepted-warnings/sites.ts'
import { ZNODE_WARNINGS } from './accepted-warnings/znodes.ts'

const TABLES = {
  backups: BACKUP_WARNINGS,
  config: CONFIG_WARNINGS,
  repairs: REPAIR_WARNINGS,
  rolls: ROLL_WARNINGS,
  znodes: ZNODE_WARNINGS,
}
const MIN_REASON_WORDS = 5

const issued = warningsIn(readSources())
const accepted = Object.values(TABLES).flatMap((table) => Object.keys(table))

test('every warning that can accompany a success is listed', () => {
  const unlisted = [...issued].filter(([name]) => !accepted.includes(name))
  expect(Object.fromEntries(unlisted)).toEqual({})
})

test('no warning is listed twice', () => {
  expect(accepted.filter((name, i) => accepted.indexOf(name) !== i)).toEqual([])
})

test.each(Object.entries(TABLES))('%s: every listed warning still exists', (_area, table) => {
  expect(Object.keys(table).filter((name) => !issued.has(name))).toEqual([])
})

test.each(Object.entries(TABLES))('%s: every listed warning has a reason', (_area, table) => {
  const unjustified = Object.entries(table).filter(([, reason]) => reason.split(' ').length < MIN_REASON_WORDS)
  expect(unjustified.map(([name]) => name)).toEqual([])
})

test('the search finds each way to issue a warning, and ignores comments, comparisons and types', () => {
  const text = `
/** Calls warn(text), with the severity 'warning'. */
type Level = 'error' | 'warning'
const caution = (code: Code) => makeFinding(code, 'warning', '')
export function plan(finding: Finding) {
  if (finding.severity === 'warning') warn('first')
  notes.forEach(warn)
  return [
    makeFinding('a.direct', isSafe(finding) ? 'info' : 'warning', ''),
    { code: 'a.literal', severity: 'warning' },
    { ...finding, severity: 'warning' },
    caution('a.passed'),
    warned('PRE1', about(), '', 'a.checked'),
    makeFinding('a.note', 'info', ''),
  ]
}`
  expect([...warningsIn([{ file: 'change/a.ts', text }]).keys()].sort()).toEqual([
    'a.checked',
    'a.direct',
    'a.literal',
    'a.passed',
    'change/a.ts#caution',
    'change/a.ts#plan',
    'change/a.ts#plan:2',
    'change/a.ts#plan:3',
  ])
})
