import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { HealthState } from '../../../src/ensemble/state/state.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import { HEALTH_FINDINGS } from '../../../src/operations/health/findings.ts'
import { judge, statusOf } from '../../../src/operations/health/judge.ts'
import { chosenRules, limitsFrom } from '../../../src/operations/health/limits.ts'
import { nextState } from '../../../src/operations/health/next-state.ts'
import { unitText } from '../../../src/operations/health/rule.ts'
import { RULES } from '../../../src/operations/health/rules/index.ts'
import { healthView } from '../../../src/operations/health/view.ts'
import type { Severity } from '../../../src/support/finding.ts'
import { ROOT } from '../../helpers/cli/run.ts'
import { LINES, NOW, RULE_CASES, type RuleCase, requests } from './rule-cases.ts'
import { ago, EXPECTED, findings, limits, MINUTE, overview, stateBefore } from './rule-views.ts'

test('nothing is found in a healthy ensemble', () => {
  const { view, found } = findings({})
  expect(found).toEqual([])
  expect(statusOf(view, found)).toBe('ok')
})

test.each(RULE_CASES.map((one, i) => [i, one.code, one.severity, one] as const))(
  'case %i: %s is %s',
  (_i, code, severity, one) => {
    const all = findings(one).found.filter((finding) => finding.code === code)
    const order: readonly (Severity | null)[] = [null, 'info', 'warning', 'error']
    const worst = all.map((finding) => order.indexOf(finding.severity)).reduce((a, b) => Math.max(a, b), 0)
    expect(order[worst]).toBe(severity)
    for (const finding of all) {
      expect(finding.message).not.toMatch(/undefined|null|NaN|Infinity|\[object/)
      expect(finding.remedy).toMatch(/\S/)
    }
  },
)

test('every rule has a positive case, a negative case and an explanation', () => {
  for (const { code } of RULES) {
    const cases = RULE_CASES.filter((one) => one.code === code)
    expect([code, cases.some(({ severity }) => severity !== null)]).toEqual([code, true])
    expect([code, cases.some(({ severity }) => severity === null)]).toEqual([code, true])
    expect(Object.values(HEALTH_FINDINGS[code]!).every((text) => text.length > 3)).toBe(true)
  }
  expect(new Set(RULES.map(({ code }) => code)).size).toBe(RULES.length)
})

test('rules about changes report nothing without a previous run', () => {
  const { found } = findings({
    before: null,
    members: {
      1: {
        metrics: {
          looking_count: 40,
          connection_rejected: 9,
          auth_failed_count: 8,
          sum_fsynctime: 1e6,
          cnt_fsynctime: 1,
          fsync_threshold_exceed_count: 9,
        },
      },
    },
  })
  expect(found).toEqual([])
})

test('small increases over several runs add up', () => {
  let before: HealthState | null = null
  const statuses = [1, 2, 3, 4].map((looking_count) => {
    const now = {
      ...overview({ members: { 1: { metrics: { looking_count } } } }),
      at: new Date(NOW + looking_count * MINUTE),
    }
    const view = healthView(now, EXPECTED, before)
    const found = judge(view, RULES, limits, null)
    before = { form: 1, ...nextState(view, 'prod', found) }
    return statusOf(view, found)
  })
  expect(statuses).toEqual(['ok', 'warning', 'warning', 'critical'])
})

test('leader changes are counted', () => {
  const before = { ...stateBefore({})!, leader: 1, leaderChanges: [ago(10)] }
  const found = judge(healthView(overview({}), EXPECTED, before), chosenRules(['leader-changed'], []), limits, null)
  expect(found.map(({ message }) => message)).toEqual([
    'the leader changed from server 1 to server 2 since the previous run; 2 changes within an hour',
  ])
})

test('notes that there may be observers if only voters are reported', () => {
  const membership = membershipOf(LINES, 'voting-view')
  const messages = (learners: number | null) => {
    const leader = learners === null ? {} : { 2: { metrics: { learners } } }
    const seen = { ...overview({ members: leader, membership: null }), membership }
    const found = judge(healthView(seen, EXPECTED, null), chosenRules(['members-unknown'], []), limits, null)
    return found.map(({ severity, message }) => `${severity} ${message}`)
  }
  expect(messages(2)).toEqual([])
  expect(messages(3)).toEqual(['info no server lists the observers: the leader has 1 more than the 3 voters'])
  expect(messages(null)).toEqual(['info no server lists the observers: there may be more members than the 3 voters'])
})

test('remembers an observer although the configuration of 3.4 does not identify it', () => {
  const observer = { answer: { state: 'observing' }, address: { role: null } } as const
  const view = healthView(overview({ members: { 3: observer }, membership: null }), EXPECTED, null)
  expect(nextState(view, 'prod', []).places['zk3:2181']).toEqual({ id: 3, role: 'observer' })
})

test('flags override the thresholds of the inventory, and off and null disable them', () => {
  const { view } = findings(requests('updatelatency', 100, 60))
  const rules = chosenRules(['avg-latency'], [])
  const severities = (inventory: Parameters<typeof limitsFrom>[0], warn: string[], critical: string[] = []) =>
    judge(view, rules, limitsFrom(inventory, { warn, critical }), null).map(({ severity }) => severity)
  expect(severities({}, [])).toEqual(['warning'])
  expect(severities({ 'avg-latency': { warn: '100ms' } }, [])).toEqual([])
  expect(severities({ 'avg-latency': { warn: null, critical: 55 } }, [])).toEqual(['error'])
  expect(severities({ 'avg-latency': { warn: 100 } }, ['avg-latency=40'])).toEqual(['warning'])
  expect(severities({}, ['avg-latency=off'], ['avg-latency=off'])).toEqual([])
  expect(() => limitsFrom({}, { warn: ['avg-latenci=5'], critical: [] })).toThrow(/unknown threshold/)
  expect(() => limitsFrom({}, { warn: ['avg-latency=fast'], critical: [] })).toThrow(/invalid threshold/)
  expect(() => limitsFrom({}, { warn: ['avg-latency'], critical: [] })).toThrow(/invalid threshold/)
  expect(() => chosenRules(['nothing'], [])).toThrow(/unknown health rule "nothing"/)
})

test('an ensemble without a response or a quorum is critical, whichever rules are selected', () => {
  const statusWith = (members: NonNullable<RuleCase['members']>, rules: ReturnType<typeof chosenRules>) => {
    const view = healthView(overview({ members }), EXPECTED, null)
    return statusOf(view, judge(view, rules, limits, null))
  }
  const down = { answer: null }
  const looking = { answer: { state: 'looking' } } as const
  for (const rules of [chosenRules(['open-files'], []), chosenRules([], ['no-answer', 'no-quorum', 'no-leader'])]) {
    expect(statusWith({ 1: down, 2: down, 3: down }, rules)).toBe('critical')
    expect(statusWith({ 1: looking, 2: looking, 3: looking }, rules)).toBe('critical')
  }
})

test('a maintenance window lowers only the expected findings', () => {
  const silence = { from: ago(1), until: ago(-10), why: 'work', by: 'me' }
  const judged = (one: Partial<RuleCase>) =>
    judge(healthView(overview(one), { ...EXPECTED, ...one.expected }, stateBefore(one)), RULES, limits, {
      windows: [silence],
      restarts: [],
      roll: null,
    }).map(({ code, severity }) => `${code} ${severity}`)
  expect(judged({ members: { 3: { answer: null } } })).toEqual(['health.no-spare info', 'health.member-down info'])
  expect(
    judged({ members: { 1: { answer: null }, 3: { answer: null }, 2: { answer: { state: 'looking' } } } }),
  ).toContain('health.no-quorum error')
  expect(judged({ highest: { 3: '0x100000900' } })).toContain('health.zxid-back error')
  const errors = { unrecoverable_error_count: 1, znode_count: 400 }
  expect(
    judged({ members: { 1: { metrics: errors } }, beforeMetrics: { 1: { unrecoverable_error_count: 0 } } }),
  ).toEqual(['health.unrecoverable-errors error', 'health.znodes-differ info'])
  const lasts = { 'health.znodes-differ ': { minutes: 6, runs: 6 } }
  expect(judged({ members: { 1: { metrics: { znode_count: 400 } } }, breaches: lasts })).toEqual([
    'health.znodes-differ error',
  ])
  const all = { 1: { answer: null }, 2: { answer: null }, 3: { answer: null } }
  expect(judged({ members: all })).toContain('health.no-answer error')
  expect(judged({ members: all, expected: { singleMember: true } })).toContain('health.no-answer info')
})

test('the threshold table in docs/health.md matches the rules', () => {
  const page = readFileSync(join(ROOT, 'docs/health.md'), 'utf8')
  const table = /<!-- limits -->\n\n([\s\S]*)\n\n<!-- end -->/.exec(page)?.[1]
  const rows = RULES.flatMap(({ code, limits: own }) => {
    if (own === undefined) return []
    const text = (value: number | null) => (value === null ? 'never' : `${value}${unitText(own.unit)}`)
    return [`| \`${code.slice('health.'.length)}\` | ${text(own.warn)} | ${text(own.critical)} |`]
  })
  expect(table?.split('\n').slice(2)).toEqual(rows.sort())
})

test('the remedy for slow writes follows the fsync times of all voters', () => {
  const remedyWith = (...totalsMs: readonly number[]): string | undefined => {
    const metrics = totalsMs.map((ms, i) => [i + 1, { metrics: { sum_fsynctime: ms, cnt_fsynctime: 10 } }])
    const before = { sum_fsynctime: 0, cnt_fsynctime: 0 }
    const { found } = findings({
      members: Object.fromEntries(metrics),
      beforeMetrics: { 1: before, 2: before, 3: before },
      measured: { samples: new Map(), write: { member: '1', ms: 1700 } },
    })
    return found.find(({ code }) => code === 'health.update-latency')!.remedy
  }
  expect(remedyWith(3, 3, 3)).toMatch(/^The disks are fast. Check the links between the members/)
  expect(remedyWith(3, 9000, 3)).toMatch(/^Check the transaction log device of server 2,/)
  expect(remedyWith(3, 3)).toMatch(/^Check the fsync times, the links/)
})
