/* Whose data files a collection reads, and what the diagnosis makes of them. The hosts are mocks. */
import { expect, test } from 'vitest'
import type { StoredMember } from '../../../../src/operations/diagnose/collect/problems.ts'
import { readReasonOf } from '../../../../src/operations/diagnose/collect/read-reason.ts'
import type { DiagnoseResult } from '../../../../src/operations/diagnose/result.ts'
import { replayAnswers } from '../../../../src/operations/preflight/replay.ts'
import { unreadFilesText } from '../../../../src/render/diagnose/summary.ts'
import { fileSignIn } from '../../../../src/serverlog/rules/file-signs.ts'
import { checked } from '../../../helpers/builders/bundle.ts'
import { diagnoseFiles } from '../../../helpers/fixtures/server-logs.ts'

const NOW = '2026-01-01T01:00:00.000Z'
const RECENT = '2026-01-01T00:30:00.000Z'
const PERIOD = { nowMs: Date.parse(NOW), sinceMs: Date.parse('2026-01-01T00:00:00.000Z') }
const FULL_DISK = { code: 'data.disk-full', severity: 'error', message: 'the disk is full' }
const SERVING = { answered: true, process: 'running', logs: [{}], problems: [], startedAt: RECENT }
const NO_LOG = { problems: ['no log was found'] }

test.each([
  ['a healthy member', {}, {}, undefined],
  ['a stopped member', { answered: false, process: 'absent' }, {}, 'not-running'],
  ['a full disk', { access: [FULL_DISK] }, {}, 'failed-write'],
  ['a nearly full disk', { access: [{ ...FULL_DISK, severity: 'warning' }] }, {}, undefined],
  ['a dead thread', {}, { hasDeadThread: true }, 'failed-write'],
  ['logged damage', {}, { loggedSign: 'damage' }, 'damage'],
  ['an automatic restart', { unit: { restarts: 1 } }, {}, 'kill'],
  ['an old automatic restart', { unit: { restarts: 1 }, startedAt: '2025-01-01T00:00:00.000Z' }, {}, undefined],
  ['a member without a log', NO_LOG, {}, undefined],
  ['a single server without a log', NO_LOG, { isOnlyServer: true }, 'unlogged-start'],
  ['a single server with a log', {}, { isOnlyServer: true }, undefined],
] as const)('the reason to read the files of %s', (_name, member, evidence, reason) => {
  const quiet = { ...PERIOD, loggedSign: undefined, hasDeadThread: false, isOnlyServer: false }
  expect(readReasonOf({ ...SERVING, ...member } as unknown as StoredMember, { ...quiet, ...evidence })).toBe(reason)
})

test.each([
  ['java.io.IOException: No space left on device', 'failed-write'],
  ['Severe unrecoverable error, from thread : SyncThread:1', 'failed-write'],
  ['Severe unrecoverable error, from thread : FollowerRequestProcessor:1', undefined],
  ['Last transaction was partial.', 'damage'],
  ['zookeeper.service: Main process exited, code=killed, status=9/KILL', 'kill'],
  ['zookeeper.service: Main process exited, code=exited, status=143/n/a', undefined],
])('the sign in "%s"', (line, sign) => {
  expect(fileSignIn([line])).toBe(sign)
})

function diagnoseWith(host: object): Promise<DiagnoseResult> {
  const files = checked(
    ['leading', 'following', 'following'].map((state) => ({ state, log: undefined })),
    NOW,
  )
  const manifest = JSON.parse(String(files['zkops-bundle.json']))
  Object.assign(manifest.members[2], host)
  return diagnoseFiles({ ...files, 'zkops-bundle.json': JSON.stringify(manifest) })
}

const stepsOf = ({ recovery }: DiagnoseResult): string => recovery.map(({ manual }) => manual).join('\n')
const SAVE = 'data repair --member 3 --remedy data.save-tree'

test('the files of a serving member are checked once its full disk has space again', async () => {
  const result = await diagnoseWith({
    readReason: 'failed-write',
    fileFaults: [],
    access: [{ ...FULL_DISK, member: '3', remedy: 'Free space.' }],
  })
  expect(stepsOf(result)).toMatch(new RegExp(`Free space[^]*${SAVE}[^]*health check`))
})

test('intact files on a disk with space need no step', async () => {
  const result = await diagnoseWith({ readReason: 'failed-write', fileFaults: [] })
  expect(stepsOf(result)).not.toContain(SAVE)
  expect(unreadFilesText(result)).toContain('servers 1 and 2 were not read')
})

test('files that could not be read after a failed write are a warning', async () => {
  const result = await diagnoseWith({ readReason: 'failed-write' })
  expect(result.findings[0]).toMatchObject({ code: 'diagnose.not-collected', severity: 'warning', member: '3' })
  expect(stepsOf(result)).toContain(SAVE)
})

test('a loss that has happened gets its remedy, and no repair', async () => {
  const loss = { code: 'data.earlier-loss', severity: 'error', message: 'mock', remedy: 'Salvage the log.' }
  const result = await diagnoseWith({ readReason: 'damage', fileFaults: [loss] })
  expect(result.cause).toBe('data.earlier-loss')
  expect(stepsOf(result)).toContain('Salvage the log.')
  expect(stepsOf(result)).not.toContain('data repair')
})

test('without a leader, a restart is refused for files that drop writes, and unread files are unknown', () => {
  const member = { id: 1, answer: null }
  const losses = [
    { file: 'log.1', offset: 0, bytes: 9, records: 2, firstZxid: 5n, lastZxid: 6n, silent: true, why: '' },
  ]
  expect(replayAnswers(member, { loaded: { lastZxid: 4n, losses } })).toMatchObject([
    { answer: 'no', problem: expect.stringContaining('0x5 to 0x6') },
  ])
  expect(replayAnswers(member, { loaded: { lastZxid: 4n, losses: [] } })).toEqual([])
  expect(replayAnswers(member, { unread: 'permission denied' })).toMatchObject([{ answer: 'unknown' }])
})
