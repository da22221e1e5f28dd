import { expect, test } from 'vitest'
import { firstToReport, withUserFlags } from '../../../src/operations/member/consent.ts'
import { courseOf, leadsToStart, stoppedChecks } from '../../../src/operations/member/course.ts'
import { courseRefusal, releaseRefusal, replanRefusal } from '../../../src/operations/member/course-refusals.ts'
import { rollView } from '../../helpers/builders/roll-view.ts'

const planOf = (steps, remedy = 'log.mend') => ({ steps, base: { remedy }, loses: {} })
const UNCHANGED = { plan: planOf([]) }
const FAULT = { startsAfter: false, after: { checks: [{ ok: false, detail: 'a gap' }] } }
const pod = (isHeld) => ({ service: undefined, pod: { isHeld } })

function situation(states, more = {}) {
  const view = rollView({ states })
  const edits = { directories: [], markers: [], survey: {} }
  const rehearsed = {
    plan: planOf([{}]),
    edits,
    refused: null,
    consent: null,
    startsAfter: true,
    after: { checks: [] },
  }
  const service = { stop: 'stop', start: 'start' }
  return {
    ...rehearsed,
    kind: 'data repair',
    view,
    member: view.members[0],
    supervisor: {},
    service,
    starts: true,
    ...more,
  }
}

test.each([
  ['-LF', {}, 'stop start verify'],
  ['-LF', { starts: false }, 'stop'],
  ['-LF', FAULT, 'stop'],
  ['-LF', UNCHANGED, 'start verify'],
  ['?LF', UNCHANGED, 'verify'],
  ['FLF', UNCHANGED, ''],
  ['-LF', { ...UNCHANGED, kind: 'data undo' }, ''],
  ['-LF', { ...UNCHANGED, kind: 'data seed', isResumed: true }, 'start verify'],
  ['-LF', pod(true), ''],
  ['-LF', { service: undefined, starts: false }, ''],
  ['FLF', FAULT, 'refused.no-help'],
  ['-LF', { ...UNCHANGED, ...FAULT }, 'refused.no-help'],
  ['-', { ...UNCHANGED, isEmpty: true }, 'refused.no-help'],
  ['---', { isEmpty: true, typed: '0x0..0x9' }, 'refused.no-help'],
  ['-', { ...UNCHANGED, isEmpty: true, hasVoted: true }, 'refused.no-help'],
  ['---', { isEmpty: true, hasVoted: true }, 'stop start verify'],
  ['-?-', { needsQuorum: true }, 'refused.no-leader'],
  ['-LF', { member: { id: 4, answer: null } }, 'refused.not-listed'],
  ['-LF', { service: undefined }, 'refused.no-executor'],
  ['FLF', { service: undefined, starts: false }, 'refused.no-executor'],
  ['FLF', { pod: { isHeld: false } }, 'stop start verify'],
  ['-LF', { ...UNCHANGED, pod: { isHeld: true } }, 'start verify'],
  ['-LF', { ...UNCHANGED, ...pod(true) }, 'refused.other-command'],
])('the course for server 1 of %s, case %#', (states, more, expected) => {
  const one = situation(states, more)
  const { stop, start, verifies } = courseOf(one)
  expect(
    (courseRefusal(one) ?? releaseRefusal(one))?.code ?? [stop, start, verifies && 'verify'].filter(Boolean).join(' '),
  ).toBe(expected)
})

test('a held pod is not verified, and is released only without a fault', () => {
  const last = (more) => stoppedChecks(situation('-LF', { ...pod(true), ...more })).at(-1)
  expect(last({})).toMatchObject({
    ok: null,
    detail: expect.stringMatching(/run: zkops data repair --member 1 --hold$/),
  })
  expect(last({ starts: false }).ok).toBeNull()
  expect(last(FAULT).detail).not.toContain('release')
})

test.each([
  [{ typed: '0x5..0x6' }, undefined],
  [{}, undefined],
  [{ typed: '0x5..0x7' }, 'refused.loss'],
  [{ plan: planOf([{}], 'data.resync') }, 'refused.changed'],
  [FAULT, 'refused.changed'],
  [{ consent: { code: 'refused.loss' } }, 'refused.loss'],
])('the plan after the stop, case %#', (more, code) => {
  expect(replanRefusal(situation('FLF', { typed: '0x5..0x6' }), situation('FLF', more))?.code).toBe(code)
})

test.each([
  ['-LF', 'other-command', true],
  ['FLF', 'other-command', false],
  ['-LF', 'no-help', false],
])('whether the advice for server 1 of %s in refused.%s leads to a start', (states, code, expected) => {
  expect(leadsToStart(situation(states, { refused: { code: `refused.${code}` } }))).toBe(expected)
})

test.each([
  [['loss', 'standalone', 'degraded', 'start-order'], 'degraded'],
  [['loss', 'no-spare'], 'no-spare'],
  [['loss'], 'loss'],
  [[], undefined],
])('of the refusals %j, the user sees %s', (codes, expected) => {
  const refusals = codes.map((code) => ({ code: `refused.${code}` }))
  expect(firstToReport([null, ...refusals])?.code).toBe(expected && `refused.${expected}`)
})

test('the command that accepts a loss keeps the earlier consents of the user', () => {
  const consent = { code: 'refused.loss', why: 'run: zkops data repair --accept-loss' }
  expect(withUserFlags(consent, { starts: false, hold: true, accept: ['older-data'] }).why).toBe(
    `${consent.why} --no-start --hold --accept older-data`,
  )
})
