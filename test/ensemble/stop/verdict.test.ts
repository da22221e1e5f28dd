import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { firstRefusal, REFUSALS } from '../../../src/ensemble/preflight/answer.ts'
import { judgeMember } from '../../../src/ensemble/preflight/judge.ts'
import { directoriesInUse } from '../../../src/ensemble/stop/directories.ts'
import { membersToSave, snapshotRefusal } from '../../../src/ensemble/stop/forced-snapshot.ts'
import { judgeStop } from '../../../src/ensemble/stop/verdict.ts'
import { creationRefusal } from '../../../src/operations/data/save-tree/missing-paths.ts'
import { BASE, DENIED, list, move, names, stop, surveyedMember } from '../../helpers/builders/preflight-member.ts'
import { SEED } from '../../helpers/runner/sample.ts'

const LATER_MS = 900_000
const files =
  (key, ...all) =>
  ({ survey }) => {
    survey[key].dataFiles = names(...all)
    survey.paths.get(survey[key].store.path).changedMs = LATER_MS
  }
const snapshots = (...all) => files('dataDir', ...all)
const logs = (...all) => files('dataLogDir', ...all)
const open =
  (name, isDeleted = false, directory = '/logs/version-2') =>
  (m) =>
    m.survey.process.openLogs.push({ path: `${directory}/${name}`, isDeleted })
const answers = (fields) => (m) => Object.assign(m.answer, fields)
const loads = (loaded) => (m) => Object.assign(m, { loaded })
const lost = (file, counter, bytes = 100) => ({ file, firstZxid: 0x1_0000_0000n + counter, bytes })
const damaged = (fields = {}) => loads({ lastZxid: 0x1_0000_0009n, losses: [lost('log.100000005', 7n)], ...fields })
const written = (key, modifiedMs) => (m) => {
  for (const file of m.survey[key].dataFiles) Object.assign(file, { modifiedMs, bytes: 1 })
}
const noStores = ({ survey }) => {
  for (const one of survey.directories) Object.assign(one, { dataFiles: [] }).store.isMissing = true
}

function standalone(member) {
  Object.assign(member.answer, { state: 'standalone', membership: null })
  member.expected = null
  member.survey.files.config.content = BASE
  member.survey.files.myid.status = 'missing'
  member.survey.dataDir.myid = undefined
}

function memberAfter(changes, id = 1) {
  const member = surveyedMember(id)
  for (const change of changes) change(member)
  return member
}

const UNSAFE = {
  'no files': [snapshots(), logs()],
  'no files on a standalone server': [standalone, snapshots(), logs()],
  'no version-2': [standalone, noStores],
  'no logs': [logs()],
  'a deleted current log': [logs('log.100000001'), open('log.100000005', true)],
  'a moved current log': [logs('log.100000001'), open('log.100000005', false, '/old')],
  'only the current log': [snapshots(), logs('log.100000005')],
  'only the current log on 3.4': [snapshots(), logs('log.100000005'), answers({ version: '3.4.14' })],
  'a gap after the snapshot': [logs('log.100000005')],
  'only the logs of an earlier process': [
    standalone,
    logs('log.100000001'),
    written('dataLogDir', 1000),
    written('dataDir', 101_000),
  ],
}

const SAFE = {
  'all files': [],
  'no myid': [standalone],
  'a purge': [snapshots('snapshot.100000006'), logs('log.100000005'), open('log.100000005')],
  'a sync by snapshot': [snapshots('snapshot.100000009'), logs()],
  'a log that begins the next epoch': [logs('log.200000001'), open('log.200000001')],
  'only logs on 3.4': [snapshots(), answers({ version: '3.4.14' })],
  'no transaction yet': [snapshots(), logs(), answers({ zxid: 3n << 32n, version: '3.4.14' })],
  'a purged log that is still open': [open('log.1', true), open('log.100000005')],
  'the role of an observer': [logs(), answers({ state: 'observing' })],
}

test.each(Object.entries(UNSAFE))('a server with %s must not be stopped', (_, changes) => {
  expect(judgeStop(memberAfter(changes))).toMatchObject({ answer: 'no', isOnlyCopy: true })
})

test.each(Object.entries(SAFE))('a server with %s may be stopped', (_, changes) => {
  expect(judgeStop(memberAfter(changes))).toEqual({ answer: 'yes' })
})

test.each([
  ['a copy in place of the open log', [open('log.100000005', true)], 'no'],
  ['a deleted log during an election', [open('log.100000005', true), answers({ state: 'looking' })], 'no'],
  [
    'znodes without files in a new epoch',
    [snapshots(), logs(), answers({ zxid: 2n << 32n, metrics: new Map([['znode_count', 9]]) })],
    'no',
  ],
  ['files that end early', [loads({ lastZxid: 0x1_0000_0008n })], 'no'],
  ['files with a gap', [loads({ lastZxid: 0x1_0000_0009n, losses: [lost('log.100000005', 4n, 0)] })], 'no'],
  ['damaged files', [loads({ damage: 'log.checksum' })], 'no'],
  [
    'a record that is being written',
    [loads({ lastZxid: 0x1_0000_000an, losses: [lost('log.100000005', 0xbn)] })],
    'yes',
  ],
  ['damage in a log that the process has written', [damaged(), written('dataLogDir', LATER_MS)], 'no'],
  ['damage in a log that the process has open', [damaged(), written('dataLogDir', 1), open('log.100000005')], 'no'],
  ['damage that the process has started on', [damaged(), written('dataLogDir', 1)], 'yes'],
  [
    'damage in an old log, whose records the digests contain',
    [damaged({ digestsDiffer: true }), written('dataLogDir', 1)],
    'no',
  ],
  [
    'damage whose zxids a later log uses again',
    [damaged(), logs('log.100000001', 'log.100000005', 'log.100000007')],
    'yes',
  ],
  ['an old log that is missing', [damaged({ losses: [lost('log.100000005', 4n, 0)] }), written('dataLogDir', 1)], 'no'],
  [
    'a failed write in the open log',
    [loads({ lastZxid: 0x1_0000_0009n, tornLog: 'log.100000005' }), open('log.100000005')],
    'no',
  ],
  ['a torn log from before the start', [loads({ lastZxid: 0x1_0000_0009n, tornLog: 'log.100000005' })], 'yes'],
  [
    'a directory that is also missing in the mount namespace of the server',
    [
      standalone,
      noStores,
      ({ survey }) => {
        Object.assign(survey.process, { sharesMounts: false, openFiles: 50 })
        survey.absent.push('/data/version-2', '/logs/version-2')
      },
    ],
    'no',
  ],
  ['no process', [snapshots(), logs(), stop], 'yes'],
  ['a process that is starting', [snapshots(), (m) => Object.assign(m, { answer: null })], 'unknown'],
  [
    'directories in a container',
    [standalone, noStores, (m) => Object.assign(m.survey.process, { sharesMounts: false })],
    'unknown',
  ],
])('%s', (_, changes, answer) => {
  expect(judgeStop(memberAfter(changes)).answer).toBe(answer)
})

const HIDINGS = [
  (m) => m.answer.settings.clear(),
  answers({ zxid: null }),
  (m) => Object.assign(m.survey.process, { openLogs: [], logDirectory: undefined }),
  (m) => Object.assign(m.survey, { process: undefined, state: 'unknown' }),
  (m) => Object.assign(m.survey.dataDir, { dataFiles: undefined }),
  (m) => Object.assign(m.survey.dataLogDir, { dataFiles: undefined }),
  (m) => Object.assign(m.survey.files.config, { status: 'denied' }),
  (m) => m.survey.paths.clear(),
]

test.each([
  ['yes', UNSAFE],
  ['no', SAFE],
])('hidden evidence never turns the answer into %s', async (wrong, cases) => {
  const states = fc.constantFrom(...Object.keys(cases))
  const property = fc.property(states, fc.subarray(HIDINGS), (name, hidings) => {
    expect(judgeStop(memberAfter([...cases[name], ...hidings])).answer).not.toBe(wrong)
  })
  await fc.assert(property, { seed: SEED, numRuns: 400 })
})

test.each([
  ['two intact peers', [], [], false],
  ['one intact peer', [], [logs()], true],
  ['a peer that is down', [], [stop], true],
  ['a second leader', [answers({ state: 'leading' })], [], true],
  ['service outside the quorum', [standalone], [], true],
])('whether the tree is the only copy, with %s', (_, own, third, isOnlyCopy) => {
  const members = [[logs(), ...own], [answers({ state: 'leading' })], third].map((one, i) => memberAfter(one, i + 1))
  for (const membership of [null, list([1, 2, 3])])
    expect(judgeStop(members[0], members, membership)).toMatchObject({ answer: 'no', isOnlyCopy })
})

test('no --accept allows the restart of the only copy, and that refusal comes first', () => {
  const member = memberAfter([standalone, logs(), (m) => Object.assign(m.survey.dataDir.store, { writable: DENIED })])
  for (const accept of [[], Object.keys(REFUSALS)]) {
    expect(firstRefusal(judgeMember(member, [], { servers: [] }), accept)).toMatchObject({
      code: 'refused.forgetful',
      why: expect.stringMatching(/^do not stop server 1: .*: zkops data repair --member 1 --remedy data.save-tree$/),
    })
  }
})

test.each(['dataDir', 'dataLogDir'])('a standalone server without myid is not restarted on an empty %s', (key) => {
  const member = memberAfter([standalone, (m) => move(m, key)])
  expect(firstRefusal(judgeMember(member), [])?.code).toBe('refused.forgetful')
})

const withUsed = (member) => ({ ...member, used: member.survey && directoriesInUse(member, member.release) })
const unsurveyed = (m) => Object.assign(m, { survey: undefined })

test('a member outside the quorum blocks a snapshot only if it is selected or no other needs one', () => {
  const [isolated, serving] = [memberAfter([answers({ state: 'looking' })]), memberAfter([], 2)]
  expect(membersToSave([isolated, serving], [serving])).toEqual([serving])
  expect(membersToSave([isolated, serving], [isolated])).toEqual([isolated, serving])
  expect(membersToSave([isolated], [serving])).toEqual([isolated])
})

test.each([
  ['nothing in the way', [], [], undefined],
  ['a peer without exec', [], [unsurveyed], undefined],
  ['no version-2 and a peer without exec', [noStores], [unsurveyed], 'refused.unknown-fact'],
  ['an election', [answers({ state: 'looking' })], [], 'refused.no-quorum'],
  ['an edited dataDir', [(m) => move(m, 'dataDir')], [], 'refused.config'],
  ['a counter near its end', [answers({ zxid: 0x1_ffff_ff00n })], [], 'refused.unsafe'],
  ['little space', [(m) => Object.assign(m.survey.dataDir.disk, { freeBytes: 2 ** 24 })], [], 'refused.disk'],
  ['a peer without inodes', [], [(m) => Object.assign(m.survey.dataLogDir.disk, { freeInodes: 1 })], 'refused.disk'],
  ['a read-only peer', [], [(m) => Object.assign(m.survey.dataDir.store, { writable: DENIED })], 'refused.disk'],
])('forcing a snapshot with %s', (_, own, other, code) => {
  const members = [memberAfter([logs(), ...own]), memberAfter(other, 2)].map(withUsed)
  expect(snapshotRefusal(members, [members[0]], 1000)?.code).toBe(code)
})

test("only root and the server's user create its directories", () => {
  const member = withUsed(memberAfter([noStores, (m) => Object.assign(m.survey.process, { uid: 7 })]))
  const codes = [0, 7, 8].map((uid) => creationRefusal({ ...member, observed: { address: { id: 1 } } }, uid)?.code)
  expect(codes).toEqual([undefined, undefined, 'refused.other-user'])
})
