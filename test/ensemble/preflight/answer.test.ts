import { expect, test } from 'vitest'
import { RECONFIG } from '../../../src/cli/flags/reconfig.ts'
import { acceptedRisks } from '../../../src/cli/flags/roll.ts'
import * as answers from '../../../src/ensemble/preflight/answer.ts'

const { firstRefusal, checkItem, no, passIfExamined, examinedIfPassed, REFUSALS, unknown, unknownText, warningsOf } =
  answers
const FAULTS = Object.keys(REFUSALS)
const about = (server, outcome) => ({ ...outcome, question: 'disk', server })
const faulty = (fault, more = {}) => ({ ...about(1, no(fault, 'problem', 'Remedy')), ...more })
const SEEN = passIfExamined([{ subject: 'a' }, checkItem('b', true, 'unseen')])

test.each(FAULTS.filter((fault) => fault !== 'empty-data'))('%s is accepted by its own name only', (fault) => {
  const others = FAULTS.filter((other) => other !== fault)
  expect(firstRefusal([faulty(fault)], others)).toEqual({
    code: `refused.${REFUSALS[fault]}`,
    why: `problem. Remedy. To proceed anyway, pass --accept ${fault}`,
    counterexample: { server: 1 },
  })
  expect(firstRefusal([faulty(fault)], acceptedRisks([fault]))).toBeNull()
})

test('reconfig has an --accept value for every fault that it refuses', () => {
  const onlyRolls = [
    'config.jvm-flag-invalid',
    'untested-start',
    'empty-data',
    'moved-data',
    'data-rejected',
    'client-port',
    'login',
  ]
  expect(FAULTS.filter((fault) => !RECONFIG.accept.options.includes(fault))).toEqual(onlyRolls)
})

test('an empty data directory cannot be accepted', () => {
  expect(firstRefusal([faulty('empty-data')], FAULTS)).toMatchObject({ why: 'problem. Remedy' })
})

test('a tolerated fault is a warning, and hides no later one', () => {
  const all = [about(2, SEEN), about(3, unknown('why')), faulty('disk', { tolerated: true })]
  expect([firstRefusal(all, []), warningsOf(all)]).toEqual([null, [{ server: 1, message: 'problem' }]])
  expect(firstRefusal([...all, faulty('membership', { server: null })], [])).toMatchObject({
    code: 'refused.membership',
    counterexample: null,
  })
})

test('a check passes only if it examined something and skipped nothing', () => {
  expect(SEEN).toEqual({ answer: 'yes', examined: ['a', 'b'] })
  expect(passIfExamined([]).answer).toBe('unknown')
  expect(passIfExamined([{ subject: 'a' }, checkItem('b', false, 'unseen')], 'risk')).toEqual({
    answer: 'unknown',
    why: 'unseen',
    warning: 'risk',
  })
})

test.each([
  [[], undefined],
  [[about(1, SEEN), about(2, SEEN), about(2, SEEN)], 'servers 1, 2'],
  [[about(null, SEEN)], 'a, b'],
  [[about(1, SEEN), about(2, unknown('why'))], undefined],
  [[about(1, SEEN), faulty('disk', { tolerated: true })], undefined],
  [[about(1, { ...SEEN, warning: 'risk' })], undefined],
])('results pass together only if each passes without a warning: %#', (all, examined) => {
  expect(examinedIfPassed(all)).toBe(examined)
})

test('unknown answers are grouped by their reason', () => {
  const all = [about(1, unknown('a')), about(2, unknown('a')), about(3, SEEN), about(null, unknown('b'))]
  expect(unknownText(all)).toBe('servers 1, 2 (a); b')
})

test('passed and unknown results keep their warnings', () => {
  const all = [SEEN, unknown('why')].map((one) => about(1, { ...one, warning: 'risk' }))
  expect(warningsOf(all).map(({ message }) => message)).toEqual(['risk', 'risk'])
})
