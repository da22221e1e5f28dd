/* Hiding evidence never gives a yes about a fault, and never a no about a healthy member. The probes are mocks. */
import { X509Certificate } from 'node:crypto'
import * as fc from 'fast-check'
import { afterAll, expect, test, vi } from 'vitest'
import { probeElectionPort } from '../../../src/ensemble/network/election-port.ts'
import { readStores } from '../../../src/ensemble/security/stores.ts'
import { preflight } from '../../../src/operations/preflight/preflight.ts'
import * as given from '../../helpers/builders/preflight-member.ts'
import { createOpensslCa, tlsOnDisk } from '../../helpers/certificates/quorum-tls.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { replaceExports } from '../../helpers/runner/replace-exports.ts'

replaceExports(await import('../../../src/ensemble/network/election-port.ts'), { probeElectionPort: vi.fn() })
replaceExports(await import('../../../src/ensemble/security/stores.ts'), {
  readStores: vi.fn(),
  remoteHost: () => null,
})
replaceExports(await import('../../../src/ensemble/security/peer-hosts.ts'), {
  resolvePeers: async () => new Map([1, 2, 3].map((id) => [id, { host: 'zk', address: '127.0.0.1' }])),
})
replaceExports(await import('../../../src/znodes/members/gate.ts'), {
  checkMemberData: async () => ({ answer: 'yes' }),
})

const { append, DENIED, deploy, edit, list, listing, move, names, storeDynamic, UNKNOWN_ACCESS } = given
const authority = createOpensslCa()
afterAll(() => authority[Symbol.dispose]())
const issue = (flaw?) => [new X509Certificate(authority.issue('zk', { flaw }))]
const [GOOD, CLIENT_ONLY, CA] = [issue(), issue('no serverAuth'), [new X509Certificate(authority.trustStore)]]
const TLS = 'sslQuorum=true\nssl.quorum.keyStore.location=/key.pem\nssl.quorum.trustStore.location=/trust.pem\n'

/** Each fault of server 1, by the question that must not pass. */
const FAULTS = {
  config: {
    'an invalid value': (m) => append(m, 'tickTime=2s'),
    'no myid': (m) => Object.assign(m.survey.files.myid, { status: 'missing' }),
  },
  membership: {
    'no entries': (m) => deploy(m, given.BASE),
    'two more voters': (m) => deploy(m, listing(1, 2, 3, 4, 5)),
    'only itself in a dynamic file': (m) => storeDynamic(m, 1),
    'weights of its own': (m) => append(m, 'group.1=1:2:3\nweight.1=5'),
  },
  access: { 'a private zoo.cfg': (m) => Object.assign(m.survey.paths.get('/conf/zoo.cfg'), { readable: DENIED }) },
  launcher: {
    'an invalid heap size': (m) => given.setFlags(m, '-Xmx4gb'),
    'a lost flag': (m) => m.survey.flags.push('-Djute.maxbuffer=4000000'),
  },
  'data-directory': {
    'an empty dataLogDir': (m) => move(m, 'dataLogDir'),
    'an old copy as dataLogDir': (m) => move(m, 'dataLogDir', 'log.100000001'),
    'no data': (m) => {
      for (const directory of m.survey.directories) directory.dataFiles = []
    },
  },
  'data-files': {
    'no snapshot': (m) => Object.assign(m.survey.dataDir, { dataFiles: [] }),
    'logs in dataDir': (m) => m.survey.dataDir.dataFiles.push(...names('log.1')),
    'a private log': (m) => Object.assign(m.survey.dataLogDir.dataFiles[1], { readable: DENIED }),
    'an empty epoch file': (m) => Object.assign(m.survey.files.acceptedEpoch, { content: '' }),
  },
  disk: {
    'a read-only version-2': (m) => Object.assign(m.survey.dataDir.store, { writable: DENIED }),
    'a full log disk': (m) => Object.assign(m.survey.dataLogDir.disk, { freeBytes: 0 }),
  },
  'config-directory': { 'a read-only directory': (m) => Object.assign(m.survey.configDir, { writable: DENIED }) },
  'quorum-tls': { 'no serverAuth': (m) => Object.assign(m, { certificate: CLIENT_ONLY }) },
}

const eachDirectory = (fields) => (m) => {
  for (const directory of m.survey.directories) Object.assign(directory, fields)
}
const unreadable = (kind) => (m) => Object.assign(m.survey.files[kind] ?? {}, { status: 'denied', content: '' })

/** What can be unknown about server 1. The last two remove whole objects, so the order matters. */
const HIDINGS = {
  'reported directories': (m) => m.answer.settings.clear(),
  zxid: (m) => Object.assign(m.answer, { zxid: null }),
  membership: (m) => Object.assign(m, { expected: null }),
  groups: (m) => Object.assign(m, { expected: m.expected && list([1, 2, 3], 'voting-view') }),
  'open log': (m) => Object.assign(m.survey.process, { logDirectory: undefined }),
  process(m) {
    Object.assign(m.survey, { process: undefined, state: 'unknown' })
    const stores = m.survey.directories.map(({ store }) => store)
    for (const one of [m.survey.configDir, ...stores]) one.writable = UNKNOWN_ACCESS
    const files = m.survey.directories.flatMap(({ dataFiles }) => dataFiles)
    for (const one of [...m.survey.paths.values(), ...files]) one.readable = UNKNOWN_ACCESS
  },
  modes: (m) => m.survey.paths.clear(),
  'launcher files': (m) => Object.assign(m.survey.launchers[0], { status: 'denied', content: '' }),
  'next command': (m) => Object.assign(m, { nextCommand: undefined }),
  environment: (m) => Object.assign(m.survey, { flagsComplete: false }),
  listings: eachDirectory({ dataFiles: undefined }),
  'listing of the logs': (m) => Object.assign(m.survey.dataLogDir, { dataFiles: undefined }),
  'free space': eachDirectory({ disk: undefined }),
  'zoo.cfg': unreadable('config'),
  'dynamic file': unreadable('dynamic'),
  myid: unreadable('myid'),
  'epoch file': unreadable('acceptedEpoch'),
  'election port': (m) => Object.assign(m, { isFirewalled: true }),
  // A joiner that has adopted the membership is in none of the lists.
  address(m) {
    if (m.certificate === undefined) return
    edit(m, /server\.1=.*\n/, '')
    m.expected = m.answer.membership = list([2, 3])
  },
  answer: (m) => Object.assign(m, { answer: null }),
  host: (m) => Object.assign(m, { survey: undefined }),
}

async function answersAbout(fault, hidden: readonly string[], usesTls: boolean) {
  const members = [1, 2, 3].map((id) => ({
    ...given.surveyedMember(id, listing(1, 2, 3) + (usesTls ? TLS : '')),
    storesMembership: true,
    executor: null,
    observed: { address: { host: `zk${id}` } },
    certificate: usesTls ? GOOD : undefined,
  }))
  fault(members[0])
  for (const [name, hide] of Object.entries(HIDINGS)) if (hidden.includes(name)) hide(members[0])
  vi.mocked(probeElectionPort).mockImplementation(async ({ host }) => {
    const { certificate, isFirewalled } = members[Number(host.slice(2)) - 1]
    return isFirewalled
      ? { protocol: 'unseen', served: null }
      : { protocol: 'tls', served: { state: 'tls', chain: certificate } }
  })
  vi.mocked(readStores).mockResolvedValue(tlsOnDisk(GOOD, CA).stores)
  const { signal } = new AbortController()
  const { answers } = await preflight({
    target: { servers: [] },
    members,
    judged: usesTls ? [1, 2, 3] : [1],
    restarts: [],
    leaving: [],
    joiningOrPromoted: [],
    signal,
  })
  return answers.filter(({ server }) => server === 1 || server === null)
}

async function forHidings(check: (hidden: readonly string[]) => Promise<void>): Promise<void> {
  const all = Object.keys(HIDINGS)
  const subsets = fc.oneof(fc.subarray(all, { maxLength: 4 }), fc.subarray(all))
  const examples = [[], ...all.map((name) => [name])].map((hidden) => [hidden])
  await fc.assert(fc.property(subsets, check), { examples, numRuns: FULL ? 2000 : 20 })
}

const CASES = Object.entries(FAULTS).flatMap(([question, faults]) =>
  Object.entries(faults).map(([name, fault]) => ({ question, name, fault })),
)

test.each(CASES)('$question never passes with $name', ({ question, fault }) =>
  forHidings(async (hidden) => {
    const answers = await answersAbout(fault, hidden, question === 'quorum-tls')
    const own = answers.filter((one) => one.question === question).map(({ answer }) => answer)
    expect(own).toEqual([hidden.length === 0 ? 'no' : expect.not.stringMatching('yes')])
  }),
)

test('a healthy member passes, and is never refused for lack of evidence', () =>
  forHidings(async (hidden) => {
    const answers = await answersAbout(() => {}, hidden, hidden.length <= 1)
    expect(answers.filter(({ answer }) => (hidden.length === 0 ? answer !== 'yes' : answer === 'no'))).toEqual([])
  }))
