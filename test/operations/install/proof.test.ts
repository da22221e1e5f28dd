import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseInstalled } from '../../../src/change/install/files.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import { judgeLoaded } from '../../../src/operations/install/loaded.ts'
import { compareLists, treeCheck } from '../../../src/operations/install/proof.ts'
import { compareServed } from '../../../src/operations/install/served.ts'

const PLACED = 1_800_000_000

/** Each line is a section of installed.sh. A third word is the time of a log, in seconds after the installation. */
function listing(...lines: readonly string[]) {
  const sections = lines.map((line) => {
    const [kind, detail, seconds] = line.split(' ')
    const body = seconds === undefined ? '' : (1000 * (PLACED + Number(seconds))).toString(16).padStart(16, '0')
    return { kind, detail, body: body.replace(/../g, ' $&') }
  })
  return parseInstalled([...sections, { kind: 'placed', detail: String(PLACED), body: '' }])
}

function judge(installed, lines, changes = {}) {
  const isStandalone = installed.acceptedEpoch === null
  const evidence = { files: listing(...lines), isStandalone, servedZxid: 0x90n, hasLogged: true, conflicts: undefined }
  const verdict = judgeLoaded(installed, { ...evidence, ...changes })
  return verdict.answer === 'yes' ? 'yes' : `${verdict.answer}: ${verdict.why}`
}

const STANDALONE = { zxid: 0x80n, acceptedEpoch: null }
const LOADED = ['old snapshot.80', 'new log.81 2']

test.each([
  [LOADED, {}, /^yes/],
  [['new snapshot.80', 'new log.81 2', 'new snapshot.99', 'new log.9b 9'], {}, /^yes/],
  [['old snapshot.80'], { hasLogged: false, servedZxid: 0x80n }, /^yes/],
  [['old snapshot.80'], { hasLogged: false, servedZxid: null }, /^unknown/],
  [['old snapshot.80'], { hasLogged: false }, /^no: it is at zxid 0x90/],
  [['old snapshot.80', 'new log.10d 2'], {}, /^no: it started at zxid 0x10c instead of 0x80/],
  [['old snapshot.80', 'new log.81 -60'], {}, /^no: it has replayed log.81/],
  [[...LOADED, 'old log.1'], {}, /^no: it has log.1/],
  [['new snapshot.0', 'new log.1 2'], {}, /^no: the installed snapshot.80/],
  [['new snapshot.a0', 'new snapshot.b0', 'new snapshot.c0', 'new log.9f 9'], {}, /^unknown: .* purge/],
  [LOADED, { conflicts: ['its dataDir is elsewhere'] }, /^no: it runs on other directories/],
  [LOADED, { files: { ...listing(...LOADED), placedMs: undefined } }, /^no: the files were not installed/],
])('a restored standalone server with %j, case %#', (lines, changes, expected) => {
  expect(judge(STANDALONE, lines, changes)).toMatch(expected)
})

test.each([
  [['epoch 10', 'new log.a00000001 2'], {}, /^yes/],
  [['epoch 10', 'new snapshot.a00000005'], { hasLogged: false, conflicts: [] }, /^yes/],
  [['epoch 10'], { hasLogged: false }, /^unknown/],
  [['epoch 10'], { conflicts: [] }, /^no: it writes its transactions to another directory/],
  [['epoch 1', 'new log.a00000001 2'], {}, /^no: it has not recorded a new epoch/],
  [['epoch 10', 'new log.100000081 2'], {}, /^no: it has log.100000081/],
])('a restored member with %j, case %#', (lines, changes, expected) => {
  const installed = { zxid: 0x1_0000_0080n, acceptedEpoch: 9 }
  expect(judge(installed, ['old snapshot.100000080', ...lines], changes)).toMatch(expected)
})

const ORIGINALS = ['original snapshot.0', 'original log.1']

test.each([
  [null, ['old snapshot.0', 'old log.1', 'new log.9 2'], [], /^yes/],
  [null, ['old snapshot.0', 'old log.1', 'new log.9 2'], undefined, /^unknown/],
  [null, ['new snapshot.0', 'new log.1 2'], [], /^no: the installed log.1/],
  [null, ['old snapshot.0', 'old log.1', 'old log.5', 'new log.9 2'], [], /^no: it has log.5/],
  [9, ['epoch 10', 'old snapshot.0', 'linked log.1 -60', 'new log.7 -50'], undefined, /^yes/],
  [9, ['epoch 10', 'new snapshot.a00000000', 'new log.a00000001 2'], [], /^no: the installed snapshot.0/],
])('an undo with the epoch %s and %j, case %#', (acceptedEpoch, lines, conflicts, expected) => {
  expect(judge({ zxid: undefined, acceptedEpoch }, [...ORIGINALS, ...lines], { conflicts })).toMatch(expected)
})

test('any listing is parsed into files in the order of their zxids', async () => {
  const name = fc.oneof(fc.string(), fc.stringMatching(/^(log|snapshot)\.[0-9a-f]{0,18}(\.gz)?$/))
  const kind = fc.constantFrom('old', 'new', 'linked', 'original', 'placed', 'epoch')
  const property = fc.property(fc.array(fc.record({ kind, detail: name, body: fc.string() })), (sections) => {
    const { found, placedMs } = parseInstalled(sections)
    expect(found.every(({ zxid }, i) => zxid >= (found[i - 1]?.zxid ?? 0n))).toBe(true)
    expect(placedMs).not.toBeNaN()
  })
  await fc.assert(property, { seed: 1 })
})

const stat = (czxid, mzxid, pzxid) => ({ czxid, mzxid, pzxid })
const LATER = 0xa_0000_0001n

test.each([
  ['yes', stat(0n, 0n, 5n), stat(5n, 6n, 5n)],
  ['yes', stat(0n, 0n, 5n), stat(5n, LATER, 5n)],
  ['yes', stat(0n, 0n, LATER), null],
  ['no', stat(0n, 0n, 5n), null],
  ['no', stat(0n, 0n, 9n), null],
  ['no', stat(0n, 0n, 5n), stat(5n, 9n, 5n)],
  ['unknown', undefined, undefined],
])('only a write since the start explains a served znode: %s, case %#', (answer, root, app) => {
  const sample = { zxid: '0x8', stats: { '/': ['0x0', '0x0', '0x5'], '/app': ['0x5', '0x6', '0x5'] } }
  expect(compareServed(sample, 9, new Map(Object.entries({ '/': root, '/app': app }))).answer).toBe(answer)
})

test.each([
  ['yes', 'yes', true],
  ['yes', 'no', false],
  ['unknown', 'no', false],
  ['unknown', 'yes', null],
  ['no', 'yes', false],
])('files that say %s and a sample that says %s give %s', (loaded, served, ok) => {
  expect(treeCheck('server 1', 8n, { answer: loaded }, { answer: served }).ok).toBe(ok)
})

test('a recovered member must serve the new list', () => {
  const entries = ['server.11=zk1:2888:3888']
  const answerFor = (served) => compareLists(entries, membershipOf(served, 'config-znode')).answer
  expect([entries, ['server.1=zk1:2888:3888'], []].map(answerFor)).toEqual(['yes', 'no', 'unknown'])
})
