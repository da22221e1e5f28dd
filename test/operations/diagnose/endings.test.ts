/* Facts end a fault. The logs are recordings or written here; the state of the hosts is a mock. */
import { expect, test } from 'vitest'
import type { DiagnoseResult, DiagnosisFinding } from '../../../src/operations/diagnose/result.ts'
import { checked } from '../../helpers/builders/bundle.ts'
import { diagnoseFiles, frame, record, recording } from '../../helpers/fixtures/server-logs.ts'

const SPACE = { disks: [{ directory: '/data', totalBytes: 4e9, freeBytes: 2e9 }], access: [] }
const FULL = { ...SPACE, access: [{ code: 'data.disk-full', severity: 'error', message: 'mock' }] }

const info = (at: number, ...texts: readonly string[]): string =>
  texts.map((text, i) => record(at + i / 10, 3, 'INFO', text)).join('')
const joins = (at: number): string => info(at, 'LOOKING', 'FOLLOWING', 'Learner received UPTODATE')
const fails = (at: number, reason: string): string =>
  record(at, 3, 'ERROR', 'Severe unrecoverable error, from thread : SyncThread:3', `java.io.IOException: ${reason}`)
const logged = ({ findings }: DiagnoseResult, code: string): DiagnosisFinding =>
  findings.find((one) => one.code === code && one.source === 'log')!

/** Collects the log of server 3, half a minute after its last record. */
function collect(log: string, state: string, host: object = {}): Promise<DiagnoseResult> {
  const end = Date.parse(`${log.match(/^\d{4}-\S+ [\d:]+/gm)!.at(-1)}Z`)
  const others = ['leading', 'following'].map((role) => ({ state: role, log: undefined }))
  const own = { state, log, process: state === 'down' ? 'absent' : 'running' }
  const files = checked([...others, own], new Date(end + 30_000).toISOString())
  const manifest = JSON.parse(String(files['zkops-bundle.json']))
  Object.assign(manifest.members[2], host)
  return diagnoseFiles({ ...files, 'zkops-bundle.json': JSON.stringify(manifest) })
}

test('a full disk is over when the host has space, not when the same process rejoins', async () => {
  const log = recording('3.9.5', 'disk-full').zk3!
  const freed = await collect(log, 'following', SPACE)
  expect(freed.findings.filter(({ severity, past }) => severity !== 'info' && !past)).toEqual([])
  expect(logged(freed, 'data.disk-full').remedy).toMatch(/torn record.*data doctor/)
  for (const host of [FULL, {}])
    expect(logged(await collect(log, 'following', host), 'data.disk-full').recovered).toBe(false)
})

test('a member that stays down on a freed disk is only not running, unless a quota stopped it', async () => {
  const causeOf = async (reason: string) => (await collect(joins(0) + fails(60, reason), 'down', SPACE)).cause
  expect(await causeOf('No space left on device')).toBe('diagnose.not-running')
  expect(await causeOf('Disk quota exceeded')).toBe('data.disk-full')
})

test.each([
  ['No space left on device', 'data.disk-full'],
  ['Too many open files', 'diagnose.open-files'],
  ['Input/output error', 'diagnose.fatal-error'],
])('%s ends with lasting service of the same process', async (reason, code) => {
  const log = joins(0) + fails(60, reason) + joins(62)
  const after = async (end: number) =>
    logged(await diagnoseFiles({ 'zk.log': log + info(end, 'Purge task completed.') }), code).recovered
  expect([await after(70), await after(400)]).toEqual([false, true])
  expect(logged(await collect(log, 'following', SPACE), code).recovered).toBe(true)
})

test('a thread that died stays dead while the member keeps its role', async () => {
  const log = joins(0) + fails(60, 'Input/output error') + info(900, 'Purge task completed.')
  expect(logged(await collect(log, 'following', SPACE), 'diagnose.fatal-error').recovered).toBe(false)
})

test.each(['3.6.4', '3.10.0'])('on %s, a log that fails to load in every election is present', async (version) => {
  const log = Object.values(recording(version, 'oversized-close')).find((one) => one.includes('Unable to load'))!
  const { findings } = await diagnoseFiles({ 'zk.log': `${log.slice(0, log.lastIndexOf('- LOOKING'))}- LOOKING\n` })
  expect(findings[0]).toMatchObject({ code: 'log.length', severity: 'error', recovered: false })
  expect(findings[0]!.message).toContain('in every election')
})

test('a second instance has not recovered because the first one serves', async () => {
  const starts = (at: number): string => info(at, 'Reading configuration from: /conf/zoo.cfg', 'Starting quorum peer')
  const bind = ['java.net.BindException: Address already in use', frame('server.NIOServerCnxnFactory.configure')]
  const log = joins(0) + starts(60) + record(61, 3, 'ERROR', 'Unexpected exception, exiting abnormally', ...bind)
  const second = { variant: 'second-instance', severity: 'warning', recovered: false }
  expect((await collect(log, 'following')).findings[0]).toMatchObject(second)
  expect((await diagnoseFiles({ 'zk.log': log + info(70, 'Established session 0x1') })).findings[0]).toMatchObject(
    second,
  )
  expect((await collect(log + starts(90) + joins(91), 'following')).findings[0]!.recovered).toBe(true)
})

test('an error without a rule ends with its process', async () => {
  const log = joins(0) + record(60, 3, 'ERROR', 'Something new', 'java.lang.IllegalStateException: new')
  expect((await collect(log, 'following')).cause).toBe('diagnose.unknown-error')
  expect((await collect(log + info(70, 'Starting quorum peer') + joins(71), 'following')).cause).toBeNull()
})
