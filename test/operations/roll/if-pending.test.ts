/* The members and their surveys are mocks. ansible-guide.hosts.test.ts has real ones. */
import { expect, test } from 'vitest'
import { pendingMembers } from '../../../src/operations/roll/if-pending.ts'
import { deploy, listing, surveyedMember } from '../../helpers/builders/preflight-member.ts'

async function judged(change) {
  const evidence = surveyedMember()
  evidence.answer.settings.clear()
  const member = { id: 1, name: 'server 1', ready: true, version: '3.9.5', answer: evidence.answer, address: {} }
  change(evidence, member)
  const env = {
    members: [member],
    found: { target: {} },
    observer: { first: { members: [member] } },
    actions: { supervisor: () => ({ probeStart: async () => ({ nextCommand: evidence.nextCommand }) }) },
  }
  const { members, refused } = await pendingMembers(new Map([[1, evidence.survey]]), env)
  return refused?.code ?? members.length > 0
}

const input = (kind, change, path) => (evidence) => evidence.survey.inputs.changed.push({ kind, change, path })

test.each([
  ['nothing has changed', () => {}, false],
  ['it does not serve', (_, member) => Object.assign(member, { ready: false }), true],
  ['zoo.cfg was edited', (evidence) => deploy(evidence, listing(1, 2, 3)), true],
  ['a flag is new', ({ nextCommand }) => nextCommand.flags.push('-Xss1m'), true],
  ['a jar was replaced', input('library', 'replaced', '/lib/a.jar'), true],
  ['a jar has another owner', input('library', 'retouched', '/lib/a.jar'), false],
  ['the system was updated', input('system', 'replaced', '/usr/bin/ps'), false],
  ['java.env was rewritten with the same flags', input('optional', 'replaced', '/conf/java.env'), false],
  ['its host is out of reach', (evidence) => Object.assign(evidence, { survey: undefined }), 'refused.unknown-fact'],
  ['its inputs are not compared', ({ survey }) => Object.assign(survey, { inputs: undefined }), 'refused.unknown-fact'],
  ['an input is hidden', ({ survey }) => survey.inputs.hidden.push('/etc/sysconfig/zk'), 'refused.unknown-fact'],
])('%s', async (_, change, expected) => {
  expect(await judged(change)).toBe(expected)
})
