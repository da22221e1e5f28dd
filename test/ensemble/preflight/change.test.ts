/* The answers about the whole ensemble. The probes and the comparison of the data are mocks. */
import { X509Certificate } from 'node:crypto'
import { afterAll, expect, test, vi } from 'vitest'
import { observeQuorumTls } from '../../../src/ensemble/network/quorum-tls.ts'
import { examinedIfPassed, firstRefusal, warningsOf } from '../../../src/ensemble/preflight/answer.ts'
import { judgeQuorumTls } from '../../../src/ensemble/preflight/quorum-tls.ts'
import { preflight } from '../../../src/operations/preflight/preflight.ts'
import { checkMemberData } from '../../../src/znodes/members/gate.ts'
import { list, listing, surveyedMember } from '../../helpers/builders/preflight-member.ts'
import { createOpensslCa, tlsOnDisk } from '../../helpers/certificates/quorum-tls.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'

replaceExports(await import('../../../src/ensemble/network/quorum-tls.ts'), { observeQuorumTls: async () => [] })
replaceExports(await import('../../../src/znodes/members/gate.ts'), {
  checkMemberData: async () => ({ answer: 'yes' }),
})

const authority = createOpensslCa()
afterAll(() => authority[Symbol.dispose]())
const issue = (flaw?) => [new X509Certificate(authority.issue('zk', { flaw }))]
const [GOOD, EXPIRED, CA] = [issue(), issue('expired'), [new X509Certificate(authority.trustStore)]]

function verdictOf(answers) {
  const refused = firstRefusal(answers, [])
  if (refused !== null) return refused.code
  return warningsOf(answers).length > 0 ? 'warning' : examinedIfPassed(answers) === undefined ? 'not checked' : 'passed'
}

function run(members, request = {}) {
  const all = members.map((one) => ({ observed: { address: { host: 'seen' } }, executor: null, ...one }))
  return preflight({
    target: { servers: [] },
    members: all,
    judged: [],
    restarts: [],
    leaving: [],
    joiningOrPromoted: [],
    ...request,
  })
}

test.each([
  [{ answer: 'yes' }, 'passed'],
  [{ answer: 'unknown' }, 'not checked'],
  [{ answer: 'no', resolvesDivergence: false }, 'refused.data-differs'],
  [{ answer: 'no', resolvesDivergence: true }, 'warning'],
])('the data verdict %j', async (verdict, expected) => {
  vi.mocked(checkMemberData).mockResolvedValueOnce({ detail: 'detail', ...verdict })
  expect(verdictOf((await run([surveyedMember()])).answers)).toBe(expected)
})

test.each([
  ['3.4.14', 0n, 'not checked'],
  ['3.4.14', 1n, 'passed'],
  ['3.5.10', 0n, 'passed'],
])('%s after %i transactions', async (version, count, expected) => {
  const members = [1, 2, 3].map((id) => surveyedMember(id))
  Object.assign(members[0].answer, { version, zxid: (1n << 32n) + count })
  Object.assign(members[1].answer, { version: null, zxid: null })
  members[2].answer = null
  expect(verdictOf((await run(members)).answers)).toBe(expected)
})

test('every member that stays is probed at its own address, and a joiner at that of its new entry', async () => {
  const members = [1, 2, 3, 4, 5].map((id) => surveyedMember(id))
  members[0].answer.membership.servers.get(1n).addresses[0].host = '0.0.0.0'
  members[1].answer = null
  members[3].entry = list([4]).servers.get(4n)
  const probed = async (request) => {
    const { answers } = await run(members, request)
    const places = vi.mocked(observeQuorumTls).mock.lastCall[0].map(({ id, election }) => `${id} ${election?.host}`)
    return [places.join(), [...new Set(answers.map(({ server }) => server))]]
  }
  expect(await probed({ judged: [4], leaving: [3, 4] })).toEqual(['1 seen,2 undefined,4 zk4,5 undefined', [4, null]])
  members[2] = { ...surveyedMember(3, listing(1, 2, 3).replace('zk3', 'new')), expected: null }
  members[2].answer.membership = null
  expect((await probed({ restarts: [{ id: 3 }], leaving: [3] }))[0]).toContain('3 new')
})

const UNSEEN_PORTS = { '-': null, '?': { protocol: 'unseen', served: null } }

/** Each letter is a member: `G` is valid, `U` has port unification, `M` has an expired certificate in memory, `D` on disk. */
function evidenceOf(states) {
  return [...states].map((state, i) => ({
    id: i + 1,
    votes: true,
    port:
      state in UNSEEN_PORTS
        ? UNSEEN_PORTS[state]
        : { protocol: state === 'U' ? 'both' : 'tls', served: { state: 'tls', chain: state === 'M' ? EXPIRED : GOOD } },
    disk: tlsOnDisk(state === 'D' ? EXPIRED : GOOD, CA),
  }))
}

const follower = (id) => ({ id, leads: false, serving: true })
const leader = (id) => ({ id, leads: true, serving: true })
const ROLL = [follower(1), follower(2), leader(3)]
const REFUSED = 'refused.quorum-tls'

test.each([
  ['GGG', [], 'passed'],
  ['GGG', ROLL, 'passed'],
  ['GGM', [], REFUSED, 'restart server 3 first'],
  ['GGD', [], 'passed'],
  ['GGD', ROLL, REFUSED, 'Correct the stores or settings of server 3'],
  ['GGD', [follower(1)], 'passed'],
  ['MGG', ROLL, 'passed'],
  ['GMG', ROLL, REFUSED, 'restart server 2 first'],
  ['MMM', ROLL, REFUSED, 'restarting all members repairs this', true],
  ['DMM', ROLL, REFUSED, 'Correct the stores or settings of server 1'],
  ['DGG', [{ ...follower(1), serving: false }], 'warning'],
  ['GG-', [], 'not checked'],
  ['GGU', [], 'not checked'],
  ['-GG', [{ ...follower(1), serving: false }], 'passed'],
  ['GG?', ROLL, 'not checked'],
])('quorum TLS of %s with the restarts %j: %s', (states, restarts, expected, remedy = '', outage = false) => {
  const { answers, repairNeedsOutage } = judgeQuorumTls(evidenceOf(states), restarts)
  expect([verdictOf(answers), repairNeedsOutage]).toEqual([expected, outage])
  expect(firstRefusal(answers, [])?.why ?? '').toContain(remedy)
})

test('a fault between two other members matters only to the restart of the leader', () => {
  const evidence = evidenceOf('GMG').with(0, { ...evidenceOf('G')[0], votes: false, id: 9 })
  evidence[1].votes = false
  const verdict = (step) => verdictOf(judgeQuorumTls(evidence, [step]).answers)
  expect([verdict(follower(9)), verdict(leader(9))]).toEqual(['passed', REFUSED])
})

test('the quorum TLS check has no result if quorum TLS is off', () => {
  expect(judgeQuorumTls([], ROLL)).toEqual({ answers: [], repairNeedsOutage: false })
})

test('the data of all members is compared for this change', async () => {
  await run([surveyedMember()], { leaving: [1], joiningOrPromoted: [4] })
  const request = { members: [{ address: { host: 'seen' } }], leaving: [1], joiningOrPromoted: [4] }
  expect(vi.mocked(checkMemberData).mock.lastCall[0]).toMatchObject(request)
})

test('handshakes are judged with the zoo.cfg of the next start, if that is known', async () => {
  await run([surveyedMember(1), { ...surveyedMember(2), survey: undefined }])
  expect(vi.mocked(observeQuorumTls).mock.lastCall[0]).toMatchObject([
    { config: { file: '/conf/zoo.cfg' } },
    { config: null },
  ])
})

test('restarting one member does not repair TLS while two others fail their handshakes', () => {
  const evidence = evidenceOf('GMM').map((one) => ({ ...one, votes: one.id === 1 }))
  expect(judgeQuorumTls(evidence, []).repairNeedsOutage).toBe(true)
})
