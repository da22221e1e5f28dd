/* Incidents are told apart by time, and judged against the present state. */

import { expect, test } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { diagnosePage } from '../../../src/render/diagnose/page.ts'
import { diagnoseText } from '../../../src/render/diagnose/text.ts'
import { GET_ROOT } from '../../../src/support/advice.ts'
import { bundle } from '../../helpers/builders/bundle.ts'
import { diagnoseFiles, frame, record } from '../../helpers/fixtures/server-logs.ts'

const HOUR = 3600
const info = (at: number, id: number, ...messages: readonly string[]) =>
  messages.map((message, i) => record(at + i / 10, id, 'INFO', message)).join('')
const follows = (at: number, id = 1) => info(at, id, 'LOOKING', 'FOLLOWING', 'Learner received UPTODATE')
const timesOut = (at: number, id = 1) =>
  record(at, id, 'WARN', 'Exception when following the leader', 'java.net.SocketTimeoutException: Read timed out')
const fillsDisk = (at: number, id = 1) =>
  record(at, id, 'ERROR', 'Severe unrecoverable error', 'java.io.IOException: No space left on device')
const restarts = (at: number, id = 1) => info(at, id, 'Reading configuration from: /conf/zoo.cfg') + follows(at + 1, id)
const misses = (at: number, id: number, peer: number) =>
  record(
    at,
    id,
    'WARN',
    `Cannot open channel to ${peer} at election address zk${peer}/192.0.2.${peer}:3888`,
    'java.net.ConnectException: Connection refused',
    frame('server.quorum.QuorumCnxManager.initiateConnection'),
  )

const faults = ({ findings }: DiagnoseResult) => findings.filter(({ severity }) => severity !== 'info')
const text = (result: DiagnoseResult) => diagnoseText(result, createStyle({ color: false, unicode: false }), false)

/** A bundle with these logs, in which the health check found these states. */
function collected(logs: readonly string[], states: readonly string[], member: object = {}, files: object = {}) {
  const members = states.map((state, i) => ({ id: i + 1, host: `zk${i + 1}`, state }))
  const hasQuorum = states.includes('leading')
  const health = { status: hasQuorum ? 'warning' : 'critical', findings: [], hasQuorum, members }
  const copies = Object.fromEntries(logs.map((log, i) => [`server-${i + 1}/logs/zk.log`, log]))
  return diagnoseFiles(bundle({ manifest: { health }, member, files: { ...copies, ...files } }))
}
const QUIET = [follows(0, 1), follows(0, 2), follows(0, 3)]
const SECOND_DOWN = ['following', 'down', 'leading']

test('time-outs hours apart are two findings, and a later full disk is the cause of neither', async () => {
  const log = follows(0) + timesOut(HOUR) + follows(HOUR + 1) + timesOut(5 * HOUR) + follows(5 * HOUR + 1)
  const result = await diagnoseFiles({ 'zk1.log': log + fillsDisk(5 * HOUR + 23) })
  expect(faults(result).map(({ code, count, past, consequenceOf }) => [code, count, past, consequenceOf])).toEqual([
    ['data.disk-full', 1, undefined, undefined],
    ['diagnose.sync-timeout', 1, true, undefined],
    ['diagnose.sync-timeout', 1, true, undefined],
  ])
  expect(text(result)).toMatch(/^Likely cause\n.*Earlier incidents\nwarning diagnose\.sync/s)
})

test('the oldest of many incidents share a finding', async () => {
  // Each pause is much longer than the one before it, so the timeouts have no rhythm.
  const times = Array.from({ length: 12 }, (_, i) => 2 ** (i + 1) * HOUR)
  const log = times.map((at) => timesOut(at) + follows(at + 1)).join('')
  expect(faults(await diagnoseFiles({ 'zk1.log': log })).map(({ count }) => count)).toEqual([1, 1, 1, 1, 8])
})

test.each([
  ['diagnose.host-dark', { hostname: null, process: 'unknown', problems: ['exec did not finish within 30 s'] }, 'dark'],
  ['diagnose.not-running', { process: 'absent' }, 'down'],
  ['diagnose.client-port', { process: 'running' }, 'unreachable'],
])('%s comes before a full disk that has recovered', async (code, member, condition) => {
  const logs = [follows(0) + fillsDisk(HOUR) + restarts(HOUR + 20), ...QUIET.slice(1)]
  const result = await collected(logs, SECOND_DOWN, { ...member, answered: false })
  expect(result.findings[0]).toMatchObject({ code, member: '2', severity: 'error' })
  expect(result.findings.find((one) => one.code === 'data.disk-full')).toMatchObject({ past: true })
  expect(result.present!.members.map((one) => one.condition)).toEqual(['serving', condition, 'serving'])
  expect(text(result)).toMatch(/^Now: The ensemble has a quorum; 2 of 3 members are serving\.\n {2}server 2 \(zk2\): /)
})

test('a failed login to the host is not reported as diagnose.host-dark', async () => {
  const member = { hostname: null, process: 'unknown', answered: false, problems: ['Permission denied (publickey)'] }
  const { present, findings } = await collected(QUIET, SECOND_DOWN, member)
  expect(present!.members[1]!.condition).toBe('down')
  expect(findings.map(({ code }) => code)).not.toContain('diagnose.host-dark')
})

test('a lost quorum is linked to a current cause, and comes first on the page', async () => {
  const waits =
    follows(0) + timesOut(HOUR) + follows(HOUR + 1) + info(HOUR + 20, 1, 'LOOKING') + misses(HOUR + 30, 1, 2)
  const result = await collected([waits, ...QUIET.slice(1)], ['looking', 'down', 'looking'], {
    process: 'absent',
    answered: false,
  })
  expect(result.cause).toBe('diagnose.not-running')
  const causes = result.findings.flatMap(({ consequenceOf }) => consequenceOf ?? [])
  expect(causes).toContain('diagnose.not-running')
  expect(causes).not.toContain('diagnose.sync-timeout')
  const page = diagnosePage(result, { version: '0', at: new Date(0) })
  expect(page).toMatch(/class="verdict bad"><strong>The ensemble has no quorum/)
})

test('at the level WARN, startup errors count as recovered if all members serve', async () => {
  const logs = [
    misses(0, 1, 3) + misses(40, 1, 3),
    misses(20, 2, 3),
    record(45, 3, 'WARN', 'maxCnxns is not configured'),
  ]
  expect((await diagnoseFiles({ 'zk1.log': logs[0]! })).cause).toBe('diagnose.peer-unreachable')
  const result = await collected(logs, ['following', 'leading', 'following'])
  expect([result.cause, faults(result)]).toEqual([null, []])
  expect(result.findings.map(({ message }) => message)).toContainEqual(expect.stringContaining('no INFO lines'))
})

test('a missing dataLogDir explains a missing process', async () => {
  const directories = [{ setting: 'dataLogDir', path: '/ssd/txn', status: 'missing', owner: null }]
  const { findings } = await collected(QUIET, SECOND_DOWN, { process: 'absent', answered: false, directories })
  expect(findings.slice(0, 2)).toMatchObject([
    { code: 'data.missing', message: expect.stringContaining('dataLogDir /ssd/txn does not exist') },
    { code: 'diagnose.not-running', consequenceOf: 'data.missing' },
  ])
})

test.each([
  ['-rw-r----- 1 root root', 'data.unreadable'],
  ['-rw-r--r-- 1 root root', 'diagnose.not-running'],
  ['-rw-r----- 1 root zookeeper', 'diagnose.not-running'],
  ['-rw-r-----+ 1 root root', 'diagnose.not-running'],
])('a log with %s in a bundle without directories gives %s', async (attributes, code) => {
  const listing = [
    '/data:',
    'drwxr-x--- 2 zookeeper zookeeper 4096 Jan  1 00:00 version-2',
    '/data/version-2:',
    `${attributes} 67108880 Jan  1 00:00 log.100000001`,
  ].join('\n')
  const files = { 'server-2/data-files.txt': listing }
  expect((await collected(QUIET, SECOND_DOWN, { process: 'absent', answered: false }, files)).cause).toBe(code)
})

test.each([
  ['before', '2026-01-01T00:10:05.000Z', true],
  ['after', '2026-01-01T00:09:55.000Z', false],
])('a crash %s a health check that found the member serving', async (_, collectedAt, recovered) => {
  const files = {
    'server-2/logs/zk.log':
      info(599, 2, 'Reading configuration from: /conf/zoo.cfg') +
      record(600, 2, 'ERROR', 'Unexpected exception, exiting abnormally', 'java.io.IOException: CRC check failed'),
  }
  const { findings } = await diagnoseFiles(bundle({ manifest: { collectedAt }, files }))
  expect(findings.find(({ code }) => code === 'log.checksum')).toMatchObject({ recovered })
})

test.each([
  ['exec did not finish within 120 s', /--timeout/],
  ['exec failed: container not found ("zookeeper")', /^Collect again/],
])('logs that were cut off because %s', async (why, remedy) => {
  const { findings } = await collected(QUIET, SECOND_DOWN, { problems: [`the logs were not read to the end: ${why}`] })
  expect(findings.find(({ code }) => code === 'diagnose.not-collected')!.remedy).toMatch(remedy)
})

test('the stored cause of a problem decides, whatever its wording, and stays out of the result', async () => {
  const problems = ['reworded', 'no log was found']
  const problemCauses = [{ kind: 'no-answer', execFailed: true }, { kind: 'denied' }]
  const member = { hostname: null, process: 'unknown', answered: false, problems, problemCauses }
  const { present, findings, collections } = await collected(QUIET, SECOND_DOWN, member)
  expect(present!.members[1]!.condition).toBe('dark')
  expect(findings.find(({ message }) => message.endsWith('no log was found'))!.remedy).toContain(GET_ROOT.slice(1))
  expect(collections![0]!.members[1]).not.toHaveProperty('problemCauses')
})
