import { expect, test } from 'vitest'
import { judge } from '../../../src/operations/health/judge.ts'
import { RULES } from '../../../src/operations/health/rules/index.ts'
import { healthView } from '../../../src/operations/health/view.ts'
import { EXPECTED, limits, overview, stateBefore } from './rule-views.ts'

test.each([
  ['was elected in the window', 20_000, 'info'],
  ['was elected after it', 5000, 'warning'],
])('an added member leads, and %s', (_, uptime, severity) => {
  const now = overview({ members: { 2: { metrics: { uptime } } } })
  const state = stateBefore({ before: { leader: 1 } })
  const view = healthView(now, EXPECTED, { ...state, members: { 1: state.members[1], 3: state.members[3] } })
  const ago = (ms) => new Date(now.at.getTime() - ms).toISOString()
  const windows = [{ from: ago(50_000), until: ago(10_000), why: 'add', by: 'ops' }]
  const findings = judge(view, RULES, limits, { windows, restarts: [] })
  expect(findings.find(({ code }) => code === 'health.leader-changed')).toMatchObject({ severity })
})
