import { expect, test } from 'vitest'
import { firstRefusal } from '../../../src/ensemble/preflight/answer.ts'
import { rollPreflight } from '../../../src/operations/roll/checks/preflight.ts'
import { preflightNotes } from '../../../src/operations/roll/checks/preflight-report.ts'
import { rollView } from '../../helpers/builders/roll-view.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'

// This mock finds a fault in the disk and in the files of every member that it is asked about, and an untested start.
replaceExports(await import('../../../src/operations/preflight/preflight.ts'), {
  preflight: async ({ judged }) => ({
    answers: [...new Set(judged)].flatMap((server) => [
      ...['disk', 'config', 'config-directory'].map((question) => ({
        question,
        server,
        answer: 'no',
        fault: question,
      })),
      { question: 'start', server, answer: 'unknown', warning: 'untested', inputs: ['/lib/a.jar'] },
    ]),
  }),
})
replaceExports(await import('../../../src/change/restart/sessions.ts'), { rollAccess: async () => ({ auth: null }) })

async function answersOf(id: number, states = 'FFLO') {
  const view = rollView({ states, observers: [4] })
  const roll = {
    kind: { kind: 'roll restart', phases: [{}] },
    members: [],
    observer: { first: view },
    found: { target: {} },
    actions: { executor: () => ({ exec: null }) },
  }
  const { answers } = await rollPreflight(view, [{ id, phase: 0 }], new Map(), roll as never)
  return answers
}

async function faultsOfOthers(id: number) {
  return (await answersOf(id))
    .filter(({ server }) => server !== id)
    .map(({ question, server }) => `${question} ${server}`)
}

test('the plan lists a question as checked only if every member passed, with the limits of the data comparison', () => {
  const yes = (question, server, examined = []) => ({ question, server, answer: 'yes', examined })
  const unseen = { question: 'disk', server: 2, answer: 'unknown', why: 'unseen' }
  expect(preflightNotes([yes('config', 1), yes('disk', 1), unseen, yes('data', null, ['without ACLs'])])).toEqual([
    'checked: the release accepts zoo.cfg; the members have the same data (without ACLs)',
    'not checked: whether the data disks are writable and have space: server 2 (unseen)',
  ])
})

test.each([
  [1, 'FFLO', undefined],
  [1, 'FDLO', 'refused.config'],
  [4, 'FDLO', undefined],
])('an untested start of server %i among %s: %s', async (id, states, code) => {
  const answers = (await answersOf(id, states)).filter(({ question }) => question === 'start')
  expect(firstRefusal(answers, [])?.code).toBe(code)
  expect(firstRefusal(answers, ['untested-start'])).toBeNull()
})

test('the disks of the other voters matter only to the restart of the leader', async () => {
  expect(await faultsOfOthers(1)).toEqual([])
  expect(await faultsOfOthers(3)).toEqual(['disk 1', 'disk 2'])
})
