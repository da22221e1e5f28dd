/* Ranking, recovery and composition, on recordings that are cut, shifted and combined. */
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, expect, test } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import { parseTimeZone } from '../../../src/support/time-zone.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { diagnoseFiles, diagnosePaths, LAYOUTS, recording } from '../../helpers/fixtures/server-logs.ts'

const scratch = mkdtempSync(join(tmpdir(), 'zkops-histories-'))
afterAll(() => rmSync(scratch, { recursive: true }))

const STAMP = /^\d{4}-\d\d-\d\d \S{12}/gm

/** The same log, starting at this many seconds into 2026. */
function at(seconds: number, log: string): string {
  const parse = (stamp: string): number => Date.parse(`${stamp.replace(' ', 'T').replace(',', '.')}Z`)
  const shift = Date.UTC(2026, 0, 1) + 1000 * seconds - parse(log.match(STAMP)![0])
  return log.replace(STAMP, (stamp) =>
    new Date(parse(stamp) + shift).toISOString().slice(0, 23).replace('T', ' ').replace('.', ','),
  )
}

function line(seconds: number, message: string): string {
  return at(seconds, `2026-01-01 00:00:00,000 [myid:] - WARN  [main:Class@1] - ${message}\n`)
}

/** From the last start of a standalone server, which reads its configuration twice. */
function lastRun(log: string): string {
  return log.slice(log.lastIndexOf('\n', log.lastIndexOf('Reading configuration', log.lastIndexOf('no quorum'))) + 1)
}

function codes({ findings }: DiagnoseResult): readonly string[] {
  return findings.map(({ code }) => code)
}

const FULL_DISK = 'Severe unrecoverable error, from thread : SyncThread:0\njava.io.IOException: No space left on device'
const healthy = recording('3.6.4', 'client-ahead').zk1!.replace(/^.*has seen zxid.*\n/gm, '')
const emptyLog = recording('3.6.4', 'log-empty').zk1!

test('a full disk comes before the failed start that it caused', { tags: ['slow'] }, async () => {
  const { findings } = await diagnoseFiles({
    'zk.log': at(0, healthy) + line(20, FULL_DISK) + at(30, lastRun(emptyLog)),
  })
  expect(findings).toMatchObject([
    { code: 'data.disk-full', recovered: false },
    { code: 'log.empty', consequenceOf: 'data.disk-full', alternatives: ['log.header-short'] },
  ])
})

test('a fault that recovered says so, and comes after one that persists', { tags: ['slow'] }, async () => {
  const recovered = at(0, recording('3.6.4', 'log-checksum').zk1!) + at(100, healthy)
  expect((await diagnoseFiles({ 'zk.log': recovered })).findings).toMatchObject([
    { code: 'log.checksum', severity: 'warning', recovered: true, message: expect.stringContaining('recovered') },
  ])
  expect(codes(await diagnoseFiles({ 'zk.log': recovered + line(200, FULL_DISK) }))).toEqual([
    'data.disk-full',
    'log.checksum',
  ])
})

test('of two unrelated incidents, the later comes first', async () => {
  const log =
    line(0, 'fsync-ing the write ahead log in SyncThread:0 took 1200ms') +
    line(86_400, 'Too many connections from /10.0.0.1 - max is 60')
  expect(codes(await diagnoseFiles({ 'zk.log': log }))).toEqual(['diagnose.connection-limit', 'diagnose.slow-fsync'])
})

test.each(['3.4.14', '3.6.4', '3.9.5'])(
  'a stalled disk precedes the timeout that was logged before it, on %s',
  async (version) => {
    const { findings, leaderless } = await diagnoseFiles(LAYOUTS.stock!(recording(version, 'slow-fsync')))
    expect(findings[0]!.code).toBe('diagnose.slow-fsync')
    expect(
      findings.slice(1).filter(({ severity, consequenceOf }) => severity !== 'info' && consequenceOf === undefined),
    ).toEqual([])
    expect(leaderless.length).toBeGreaterThan(0)
  },
)

test('a lost quorum is a period without a leader until the logs end', async () => {
  const result = await diagnoseFiles(LAYOUTS.stock!(recording('3.9.5', 'quorum-lost')))
  expect(result.leaderless.at(-1)).toMatchObject({ to: null, servers: [2] })
  expect(result.findings.find(({ code }) => code === 'diagnose.no-leader')).toMatchObject({
    consequenceOf: 'diagnose.peer-unreachable',
  })
})

test('a fragment from the middle of an endless election shows that there is no leader', async () => {
  const log = [3200, 6400, 12_800].map((ms) => line(ms / 1000, `Notification time out: ${ms}`)).join('')
  expect(codes(await diagnoseFiles({ 'zk.log': log }))).toEqual(['diagnose.no-leader'])
})

test('names that do not resolve while pods restart give no warning', async () => {
  const logs = Object.entries(recording('3.9.5', 'rolling-restart')).map(([member, log]) => [
    `${member}.log`,
    log.replaceAll('ConnectException: Connection refused', 'UnknownHostException: zk-0'),
  ])
  expect(codes(await diagnoseFiles(Object.fromEntries(logs)))).toEqual([])
})

test('console output that repeats the log file, and notes beside it, add nothing', async () => {
  const log = recording('3.9.5', 'rolling-restart').zk1!
  const alone = await diagnoseFiles({ 'zookeeper.log': log })
  const all = await diagnoseFiles({
    'zookeeper.log': log,
    'zookeeper.out': log,
    'notes.txt': 'Look for "CRC check failed".\n',
  })
  expect([all.events.length, all.servers.length, all.findings]).toEqual([alone.events.length, 1, []])
})

test('client-supplied text is not used as evidence, and secrets are not quoted', { tags: ['slow'] }, async () => {
  const path = line(
    0,
    'Got user-level KeeperException when processing sessionid:0x1 Error Path:/No space left on device Error:NoNode',
  )
  expect(codes(await diagnoseFiles({ 'zk.log': path }))).toEqual([])
  const quoted = await diagnoseFiles({
    'a.log': recording('3.9.5', 'plaintext-client').zk1!,
    'b.log': recording('3.9.5', 'digest-mismatch').zk1!,
  })
  expect(JSON.stringify(quoted)).not.toMatch(/0000002d|#7878/)
})

test('a rejected request in the audit log is routine, but a failed start is not', async () => {
  const audited = (fields: string) =>
    diagnoseFiles({
      'zk.log': `2027-01-09 22:02:25,293 [myid:1] - ERROR [main:o.a.z.a.Slf4jAuditLogger@33] - ${fields}\n`,
    })
  const request = 'session=0x200000a77d60000\tuser=app\tip=192.0.2.100\toperation=create\tznode=/a\tresult=failure'
  expect(codes(await audited(request))).not.toContain('diagnose.unknown-error')
  expect(codes(await audited('user=zk\toperation=serverStart\tresult=failure'))).toContain('diagnose.unknown-error')
})

test('a truncated gzip file is read up to the damage', async () => {
  const packed = gzipSync(
    recording('3.9.5', 'log-magic').zk1! + Array.from({ length: 3000 }, (_, i) => `${i * 7919}\n`).join(''),
  )
  expect(codes(await diagnoseFiles({ 'zk.log.gz': packed.subarray(0, -200) }))).toEqual([
    'log.magic',
    'diagnose.incomplete',
  ])
})

test('the zone is assumed, given, or inferred from a wrapper', async () => {
  const log = line(0, 'LOOKING')
  const shanghai = { timeZone: { name: 'Asia/Shanghai', zone: parseTimeZone('Asia/Shanghai') } }
  const results = [
    await diagnoseFiles({ 'zk.log': log }),
    await diagnoseFiles({ 'zk.log': log }, shanghai),
    await diagnoseFiles({ 'zk.log': `2026-01-01T05:00:00.004Z ${log}` }, shanghai),
  ]
  expect(results.map(({ events, logs }) => [events[0]!.time, logs[0]!.timeZone, logs[0]!.timeZoneStatus])).toEqual([
    ['2026-01-01T00:00:00.000Z', 'UTC', 'assumed'],
    ['2025-12-31T16:00:00.000Z', 'Asia/Shanghai', 'given'],
    ['2026-01-01T05:00:00.000Z', '-05:00', 'inferred'],
  ])
})

function brokenCopy(name: string, content: string): string {
  const directory = join(scratch, name)
  cpSync(join(FIXTURES, '3.6.4/standalone'), directory, { recursive: true })
  writeFileSync(join(directory, 'datalog/version-2/log.f0'), content)
  return directory
}

test('the data directory settles the code, with the release and directories from the log', {
  tags: ['slow'],
}, async () => {
  const directory = brokenCopy('passed', 'short')
  writeFileSync(join(directory, 'zookeeper.log'), emptyLog)
  const result = await diagnosePaths([join(directory, 'zookeeper.log'), join(directory, 'data')])
  expect(result.directories).toMatchObject([{ release: '3.6.4', outcome: 'refuses', foundIn: 'arguments' }])
  expect(result.findings[0]).toMatchObject({
    code: 'log.header-short',
    next: expect.stringMatching(/^zkops data repair .*3\.6\.4/),
  })
  expect(result.findings[0]).not.toHaveProperty('alternatives')
  await expectValid('diagnose', result)
})

test('a directory that the log of this host names is examined, unless it belongs to another member', async () => {
  const directory = brokenCopy('named', '')
  const log = join(directory, 'data/zk.log')
  writeFileSync(log, emptyLog.replaceAll('/var/lib/zookeeper', directory).replaceAll('[myid:]', '[myid:1]'))
  writeFileSync(join(directory, 'data/myid'), '1')
  expect((await diagnosePaths([log])).directories).toMatchObject([{ server: 1, foundIn: 'log', outcome: 'refuses' }])
  writeFileSync(join(directory, 'data/myid'), '2')
  expect((await diagnosePaths([log])).directories).toEqual([])
})

test('a directory that a log from elsewhere names is neither examined nor put into a command', async () => {
  const directory = brokenCopy('lookalike', '')
  const result = await diagnoseFiles({ 'zk.log': emptyLog.replaceAll('/var/lib/zookeeper', directory) })
  expect(result.directories).toEqual([])
  expect(result.findings.map(({ message }) => message).join()).toContain('was not included')
  const advice = JSON.stringify([result.recovery, result.findings.map(({ next, remedy }) => [next, remedy])])
  expect(advice).toContain('data doctor ZOO_CFG')
  expect(advice).not.toContain(directory)
})

test('a rejected configuration is a cause, and advice about one is not', async () => {
  const config = 'dataDir=/nonexistent/zookeeper\nclientPort=2181\nforceSync=no\n'
  expect((await diagnoseFiles({ 'zoo.cfg': `${config}tickTime=2s\n` })).cause).toMatch(/^config\./)
  const advised = await diagnoseFiles({ 'zoo.cfg': config })
  expect([advised.cause, advised.findings[0]!.source]).toEqual([null, 'lint'])
})

test('the write rate counts the transactions in the time of the log', { tags: ['slow'] }, async () => {
  const start = Date.parse('2026-11-23T13:36:00Z') - Date.UTC(2026, 0, 1)
  const directory = join(scratch, 'rate')
  cpSync(join(FIXTURES, 'examples/log.1'), join(directory, 'version-2/log.1'))
  writeFileSync(join(directory, 'zk.log'), line(start / 1000, 'LEADING') + line(start / 1000 + 120, 'last line'))
  const { writeRates } = await diagnosePaths([directory], { withWriteRates: true })
  expect(writeRates[0]!.buckets.reduce((sum, { txns }) => sum + txns, 0)).toBe(66)
})

test.each([
  ['OBSERVING', 'info'],
  ['FOLLOWING', 'warning'],
])('a peer that never reappears while a member is %s is a finding of severity %s', async (role, severity) => {
  const log = [
    line(10, 'LOOKING'),
    line(10.1, 'Cannot open channel to 3 at election address /127.0.0.1:3888'),
    line(10.5, role),
    line(10.6, 'Learner received UPTODATE message'),
    line(600, 'Processing srvr command from /127.0.0.1:40424'),
  ]
  const { findings } = await diagnoseFiles({ 'zk.log': log.join('') })
  expect(findings).toMatchObject([{ code: 'diagnose.peer-unreachable', severity }])
})
