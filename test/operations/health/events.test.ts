import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { HealthState } from '../../../src/ensemble/state/state.ts'
import { type Events, eventsOf, HOLD_MS } from '../../../src/operations/health/events.ts'
import { RULES } from '../../../src/operations/health/rules/index.ts'
import type { Finding } from '../../../src/support/finding.ts'
import { NOW, RULE_CASES } from './rule-cases.ts'
import { findings, MINUTE, stateBefore } from './rule-views.ts'

const OPTIONS = { rules: RULES, holdMs: HOLD_MS, silence: null }
const STATE = stateBefore({})!
const finding = (name: string, severity: Finding['severity'] = 'warning'): Finding => ({
  code: `health.${name}`,
  severity,
  message: name,
})

/** Runs once a minute, and returns the held findings of each run. */
function heldIn(
  runs: readonly (readonly Finding[])[],
  options: Partial<Parameters<typeof eventsOf>[2]> = {},
): readonly Events['held'][] {
  let before: HealthState = STATE
  return runs.map((found, minute) => {
    const view = { at: new Date(NOW + minute * MINUTE), before }
    const { held, stored } = eventsOf(view, found, { ...OPTIONS, ...(minute > 0 && options) })
    before = JSON.parse(JSON.stringify({ ...STATE, events: stored }))
    return held
  })
}

test('an event is reported exactly once in each run of the hold time, and no other finding is repeated', async () => {
  const events = [finding('restarted'), finding('elections'), finding('elections', 'error')]
  const others = [finding('member-down'), finding('update-latency'), finding('unrecoverable-errors', 'info')]
  const runs = fc.array(fc.oneof(fc.constant([]), fc.subarray([...events, ...others])), { maxLength: 20, size: 'max' })
  const property = fc.property(runs, fc.nat(7), (found: readonly (readonly Finding[])[], minutes) => {
    for (const [i, held] of heldIn(found, { holdMs: minutes * MINUTE }).entries()) {
      const recent = found.slice(Math.max(0, i - minutes + 1), i).flat()
      const due = events.filter((event) => recent.includes(event) && !found[i]!.includes(event))
      const keys = (all: readonly Finding[]): string[] => all.map(({ code, severity }) => code + severity).sort()
      expect(keys(held)).toEqual(keys(due))
    }
  })
  await fc.assert(property, { seed: Number(process.env.ZKOPS_MODEL_SEED ?? 1) })
})

test('an event is not repeated if its rule is skipped, or expected in a maintenance window', () => {
  const runs = [[finding('restarted'), finding('zxid-back', 'error')], []]
  const silence = { until: '', by: 'ops', why: 'upgrade' } as Parameters<typeof eventsOf>[2]['silence']
  expect(heldIn(runs, { silence })[1]).toMatchObject([{ code: 'health.zxid-back' }])
  expect(heldIn(runs, { rules: [] })[1]).toEqual([])
})

test('every rule that finds nothing without a previous run reports an event, or a level that persists', {
  tags: ['slow'],
}, () => {
  const faults = RULE_CASES.filter(({ severity }) => severity === 'warning' || severity === 'error')
  const needsState = RULES.filter(({ code }) => {
    const own = faults.filter((one) => one.code === code)
    return (
      own.length > 0 &&
      own.every((one) => findings({ ...one, before: null }).found.every((found) => found.code !== code))
    )
  })
  expect(needsState.filter(({ event }) => !event).map(({ code }) => code)).toEqual([
    'health.read-latency',
    'health.tree-growth',
  ])
})
