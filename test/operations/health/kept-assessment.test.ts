import { expect, test } from 'vitest'
import { assessmentOf, keptAssessment } from '../../../src/operations/health/kept-assessment.ts'
import { DAY_MS } from '../../../src/support/duration.ts'
import { surveyedMember } from '../../helpers/builders/preflight-member.ts'

const member = () => ({ ...surveyedMember(), key: '1' })
const PASSED = { answers: [{ answer: 'yes', proof: 'tried' }], pending: [] }
const stored = (fields = {}) => ({
  members: { 1: { assessment: { ...assessmentOf(member(), PASSED, false), ...fields } } },
})

test('a scheduled check reuses a proof for a day, and a check by hand never does', () => {
  expect(keptAssessment(member(), { effort: 'scheduled', before: stored() })?.proof).toBe('tried')
  expect(keptAssessment(member(), { effort: 'full', before: stored() })).toBeUndefined()
  for (const ageMs of [DAY_MS + 1, -60_000]) {
    const before = stored({ at: new Date(Date.now() - ageMs).toISOString() })
    expect(keptAssessment(member(), { effort: 'scheduled', before })).toBeUndefined()
  }
})

test.each([
  ['a changed input', ({ inputs }) => inputs.changed.push({ path: '/a.jar' })],
  ['another process', ({ process }) => Object.assign(process, { pid: 2 })],
  ['a return to the quorum', ({ files }) => Object.assign(files, { currentEpoch: { modifiedMs: 1 } })],
])('a proof ends with %s', (_, change) => {
  const changed = member()
  change(changed.survey)
  expect(keptAssessment(changed, { effort: 'monitor', before: stored() })).toBeUndefined()
})

test.each([
  { answer: 'no', fault: 'blocked-path' },
  { answer: 'unknown', inputs: ['/a.jar'] },
  { answer: 'unknown', question: 'paths' },
])('%j is not kept', (answer) => {
  expect(assessmentOf(member(), { ...PASSED, answers: [...PASSED.answers, answer] }, false)).toBeUndefined()
})
