import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { overviewOf } from '../../../src/ensemble/overview.ts'
import type { ObservedMember } from '../../../src/net/observe/model.ts'
import type { HealthResult } from '../../../src/operations/health/check.ts'
import { checksOf } from '../../../src/operations/health/checks.ts'
import { NO_DETAILS } from '../../../src/operations/health/details.ts'
import { judge } from '../../../src/operations/health/judge.ts'
import { chosenRules } from '../../../src/operations/health/limits.ts'
import { memberToProbe } from '../../../src/operations/health/measure.ts'
import { RULES } from '../../../src/operations/health/rules/index.ts'
import { type HealthView, healthView } from '../../../src/operations/health/view.ts'
import { notCheckedSummary } from '../../../src/render/health/not-checked.ts'
import { type MemberEdit, RULE_CASES, type RuleCase, requests, sampled } from './rule-cases.ts'
import { findings, limits } from './rule-views.ts'

const EVIDENCE = ['state', 'hosts', 'samples', 'metrics', 'settings', 'ids', 'zxids', 'versions', 'lists'] as const

/** The view as a check with less access would have it. The members' evidence is hidden on those in `ids`. */
function without(view: HealthView, hidden: readonly (typeof EVIDENCE)[number][], ids: readonly number[]): HealthView {
  const hides = (one: (typeof EVIDENCE)[number]): boolean => hidden.includes(one)
  const members = view.members.map((member): ObservedMember => {
    const { address, answer } = member
    if (answer === null || !ids.includes(address.id!)) return member
    const less = {
      ...(hides('metrics') && { metrics: new Map() }),
      ...(hides('settings') && { settings: new Map() }),
      ...(hides('ids') && { id: null }),
      ...(hides('zxids') && { zxid: null }),
      ...(hides('versions') && { version: null }),
      ...(hides('lists') && { membership: null }),
    }
    return { ...member, answer: { ...answer, ...less } }
  })
  const { local, hostFailures, nextStarts, certificates, clients, data, backup, measured, progress } = view
  const hosts = hides('hosts') ? NO_DETAILS : { local, hostFailures, nextStarts, certificates, clients, backup }
  const overview = overviewOf({ at: view.at, tookMs: 0, members, membership: view.membership })
  const formerVoters = hides('lists') ? null : view.formerVoters
  const pods =
    view.pods &&
    new Map([...view.pods].map(([key, report]) => [key, hides('hosts') ? { container: report.container } : report]))
  const looked = { ...hosts, data, formerVoters, pods, ...(!hides('samples') && { measured, progress }) }
  return healthView(overview, view.expected, hides('state') ? null : view.before, looked)
}

const FAULTS = RULE_CASES.filter(({ severity }) => severity === 'warning' || severity === 'error')

test.each(RULES.filter(({ code }) => FAULTS.some((one) => one.code === code)))(
  'hiding evidence never lets $code pass a fault',
  async (rule) => {
    const views = FAULTS.filter(({ code }) => code === rule.code).map((one) => findings(one).view)
    const property = fc.property(fc.subarray([...EVIDENCE]), fc.subarray([1, 2, 3]), (hidden, ids) =>
      views.every((full) => {
        const view = without(full, hidden, ids)
        const found = judge(view, [rule], limits, null)
        return found.length > 0 || checksOf(view, [rule], limits, found).checks[0]!.status === 'unknown'
      }),
    )
    await fc.assert(property, { numRuns: 40, seed: Number(process.env.ZKOPS_MODEL_SEED ?? 1) })
  },
)

test('every rule declares its data, and one that lacks it on a member names that member', () => {
  const { view, found } = findings({})
  const { checks } = checksOf(view, RULES, limits, found)
  expect(checks).toContainEqual({ code: 'health.outstanding', status: 'ok' })
  expect(checks.find(({ code }) => code === 'health.disk-usage')).toMatchObject({
    status: 'unknown',
    notChecked: expect.stringMatching(/^server 2 and server 3: no access to the host/),
  })
  expect(checks.filter(({ status, notChecked }) => (status === 'unknown') !== (notChecked !== undefined))).toEqual([])
})

const BLOCKED = { missingData: [{ what: 'metrics', why: 'blocked', setting: '4lw.commands.whitelist=srvr,mntr,conf' }] }
const everyMember = (edit: MemberEdit): RuleCase['members'] => ({ 1: edit, 2: edit, 3: edit })

test.each<[string, Partial<RuleCase>, RegExp]>([
  ['only srvr is allowed', { members: everyMember({ answer: BLOCKED }) }, /^add .* to 4lw.commands.whitelist/],
  [
    'the AdminServer answers',
    { members: everyMember({ answer: { ...BLOCKED, via: 'admin' } }) },
    /access to the hosts/,
  ],
  ['all commands are allowed', {}, /^enable the AdminServer/],
])('names the step that adds most if %s', (_when, one, step) => {
  const { view, found } = findings(one)
  // The summary names disk-usage, so its step comes first.
  expect(checksOf(view, RULES, limits, found).toCheckMore).toMatch(/access to the hosts/)
  // Without these rules, access to the hosts adds no more rules than the AdminServer.
  const omitted = /^health\.(disk-usage|stale-store|empty-dir|not-enabled|heap-too-large)$/
  const withoutDisks = RULES.filter(({ code }) => !omitted.test(code))
  const { checks, toCheckMore } = checksOf(view, withoutDisks, limits, found)
  expect(toCheckMore).toMatch(step)
  expect(checks.some(({ notChecked }) => notChecked?.includes('mntr'))).toBe(toCheckMore!.includes('mntr'))
})

test('a host check that was configured and failed is named before any other step', () => {
  const { view } = findings({ members: everyMember({ answer: BLOCKED }) })
  const local = new Map(['1', '2', '3'].map((id) => [id, view.local.get('1')!]))
  expect(checksOf({ ...view, local }, RULES, limits, []).toCheckMore).toMatch(/zoo.cfg cannot be read on the host/)
})

const withMax = ({ members, ...rest }: Partial<RuleCase>, max_latency: number): Partial<RuleCase> => ({
  ...rest,
  members: { 1: { metrics: { ...members?.[1]?.metrics, max_latency } } },
})

test.each<[string, Partial<RuleCase>, boolean]>([
  ['clients write quickly', withMax(sampled('updatelatency', [9, 5]), 5000), false],
  ['slow writes are confirmed', withMax(sampled('updatelatency', [1, 900], [1, 900]), 900), false],
  ['a slow write is not confirmed', withMax(sampled('updatelatency', [1, 900], [0, 0]), 900), true],
  ['the server is idle and was once very slow', withMax(sampled('updatelatency', [0, 0]), 900), true],
  ['the server is idle and was never very slow', withMax(sampled('updatelatency', [0, 0]), 300), false],
  ['nothing was written since the previous run', withMax(requests('updatelatency', 0, 0), 900), false],
  ['only srvr is allowed, and a request was slow', withMax({}, 100), true],
  ['only srvr is allowed, and no request was slow', withMax({}, 99), false],
])('decides whether to time a session if %s', (_when, one, timed) => {
  expect(memberToProbe(findings(one).view, { warn: 100, critical: 1000 }) !== undefined).toBe(timed)
})

test('--only is unanswered if any of its rules is undecided, even on one member', () => {
  const isUnanswered = (one: Partial<RuleCase>, ...only: string[]) =>
    checksOf(findings(one).view, chosenRules(only, []), limits, []).isUnanswered(only)
  expect(isUnanswered({}, 'member-down', 'outstanding')).toBe(false)
  expect(isUnanswered({}, 'member-down', 'backup-age')).toBe(true)
  expect(isUnanswered({ members: { 1: { answer: null } } }, 'outstanding')).toBe(true)
  expect(isUnanswered({}, 'disk-usage'), 'only one host is accessible').toBe(false)
})

test('the summary names subjects, and the members if it is not all', () => {
  const unknown = (name: string, notCheckedOn?: string) => ({ code: `health.${name}`, status: 'unknown', notCheckedOn })
  const checks = [
    ...['backup-age', 'heap-tree', 'heap', 'next-start'].map((name) => unknown(name)),
    ...['disk-usage', 'swapped', 'no-spare'].map((name) => unknown(name, 'server 2')),
    unknown('zxid-lag', 'server 2'),
    unknown('digest-mismatch', 'server 1 and server 2'),
  ]
  expect(notCheckedSummary({ checks, findings: [] } as unknown as HealthResult)).toEqual([
    'not checked: restart, heap, backups; disks, quorum on server 2; data on server 1 and server 2',
  ])
})

test('without access to the hosts, the summary does not call the quorum or the membership unchecked', () => {
  const checks = ['exec-failed', 'domain-majority'].map((name) => ({ code: `health.${name}`, status: 'unknown' }))
  expect(notCheckedSummary({ checks, findings: [] })).toEqual(['not checked: placement, hosts'])
})

test('a member that is down in a maintenance window is an answer to --only', () => {
  const members = { 1: { answer: null }, 2: { gone: true }, 3: { gone: true } } as const
  const { view } = findings({ members, expected: { singleMember: true } })
  const only = ['health.no-answer', 'health.member-down']
  const rules = RULES.filter(({ code }) => only.includes(code))
  const found = judge(view, rules, limits, {
    windows: [{ until: '2999-01-01', why: 'kernel update' }],
    restarts: [],
    roll: null,
  })
  expect(found).toMatchObject([{ code: 'health.no-answer', severity: 'info' }])
  expect(checksOf(view, rules, limits, found).isUnanswered(only)).toBe(false)
})
