/* Reading bundles of format version 1. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { createStyle } from '../../../../src/render/common/style.ts'
import { diagnoseText } from '../../../../src/render/diagnose/text.ts'
import { bundle, configOf } from '../../../helpers/builders/bundle.ts'
import { diagnoseFiles, recording } from '../../../helpers/fixtures/server-logs.ts'
import { scratchDirectory } from '../../../helpers/fixtures/volumes.ts'

test('a healthy ensemble has no warning, although its host names do not resolve here', async () => {
  const { cause, findings, configs, hint } = await diagnoseFiles(bundle())
  expect(findings.filter(({ severity }) => severity !== 'info')).toEqual([])
  expect([cause, configs.length, hint]).toEqual([null, 3, undefined])
})

test('a JVM argument with spaces stays one argument, although java.env joins them', async () => {
  const diagnosed = (jvmFlags: string[]) => {
    const files = { 'server-2/java.env': `SERVER_JVMFLAGS='${jvmFlags.join(' ')}'\n` }
    return diagnoseFiles(bundle({ member: { jvmFlags }, files }))
  }
  const healthy = await diagnosed(['-XX:OnOutOfMemoryError=kill -9 %p', '-Xmx1000m'])
  expect([healthy.cause, healthy.findings.filter(({ severity }) => severity !== 'info')]).toEqual([null, []])
  expect((await diagnosed(['-Xmx1.5g'])).cause).toBe('config.jvm-flag-invalid')
})

test.each([
  ['absent', 'warning'],
  ['running', 'info'],
])('a flag that some JVMs reject, with a process that is %s, is a %s', async (process, severity) => {
  const files = { 'server-2/java.env': "SERVER_JVMFLAGS='-XX:+UseConcMarkSweepGC'\n" }
  const { findings } = await diagnoseFiles(
    bundle({ member: { process, jvmFlags: ['-XX:+UseConcMarkSweepGC'] }, files }),
  )
  expect(findings).toContainEqual(expect.objectContaining({ code: 'config.jvm-flag-invalid', severity }))
})

test.each([
  ['docker-compose logs', 'View output from containers.\n\nUsage: logs [options] [--] [SERVICE...]\n', true, 1],
  ['/logs/zookeeper.out', 'SLF4J: Defaulting to no-operation (NOP) logger implementation\n', false, 1],
  ['/logs/zookeeper.out', 'SLF4J: Class path contains multiple SLF4J bindings.\n', true, 0],
  ['docker logs', '2026-12-25T10:00:00.000000000Z starting\n', false, 0],
])('%s with %j, beside another log (%s), gives %d warnings', async (source, text, hasOther, count) => {
  const log = { timeZone: 'UTC', truncated: false, older: false }
  const other = hasOther ? [{ ...log, file: 'server-2/logs/zk.log', source: '/logs/zk.log' }] : []
  const member = { logs: [{ ...log, file: 'server-2/logs/out', source }, ...other] }
  const { findings } = await diagnoseFiles(bundle({ member, files: { 'server-2/logs/out': text } }))
  expect(findings.filter(({ code }) => code === 'diagnose.not-collected')).toMatchObject(
    Array(count).fill({ severity: 'warning', member: '2', message: expect.stringContaining(source) }),
  )
})

test("a member's clock and zone are corrected in the timeline, and stated", async () => {
  const shift = (clock: string): string =>
    new Date(Date.parse(`${clock}Z`) + 8 * 3_600_000 + 97_000).toISOString().slice(0, 19).replace('T', ' ')
  const log = recording('3.9.5', 'rolling-restart').zk2!.replace(/^\d{4}-\S+ [\d:]{8}/gm, shift)
  const logs = [
    { file: 'server-2/logs/zk.log', source: '/a', timeZone: 'Asia/Shanghai', truncated: false, older: false },
  ]
  const skewed = await diagnoseFiles(
    bundle({ member: { clockOffsetMs: 97_000, logs }, files: { 'server-2/logs/zk.log': log } }),
  )
  const timeline = ({ events }: typeof skewed) => events.map(({ time, server, kind }) => [time, server, kind])
  expect(timeline(skewed)).toEqual(timeline(await diagnoseFiles(bundle())))
  expect(diagnoseText(skewed, createStyle({ color: false, unicode: false }), false)).toContain(
    'the clock of server 2 (zk2) is 97.0 s ahead',
  )
})

test.each([
  ['diagnose.not-running', { member: { process: 'absent', answered: false } }],
  ['diagnose.duplicate-id', { files: { 'server-2/myid': '3' } }],
  ['config.rejected', { files: { 'server-2/zoo.cfg': `${configOf('/data')}tickTime=fast\n` } }],
  ['data.disk-full', { member: { disks: [{ directory: '/data', totalBytes: 1e9, freeBytes: 0 }] } }],
])('%s is found although no log shows it', async (code, changes) => {
  expect((await diagnoseFiles(bundle(changes))).findings[0]).toMatchObject({ code, member: '2' })
})

test("a member's dataDir is not read on this machine", async () => {
  const local = scratchDirectory()
  mkdirSync(`${local}/version-2`)
  writeFileSync(`${local}/myid`, '2')
  writeFileSync(`${local}/version-2/snapshot.0`, 'damaged')
  const log = Object.values(recording('3.9.5', 'epoch-unreadable')).find((text) => text.includes('exiting abnormally'))!
  const moved = log.replaceAll('/var/lib/zookeeper/data', local).replace(/(myid[:=])\d/g, '$12')
  const result = await diagnoseFiles(
    bundle({ files: { 'server-2/zoo.cfg': configOf(local), 'server-2/logs/zk.log': moved } }),
  )
  expect(result.servers.map(({ dataDir }) => dataDir)).toContain(local)
  expect(result.directories).toEqual([])
})

test.each([
  [{ manifest: { zkopsBundle: 2 } }, 'has bundle format version 2, but this zkops supports only version 1'],
  [{ files: { 'zkops-bundle.json': '{"zkopsBundle":' } }, 'is not a manifest'],
  [{ manifest: { since: 'yesterday' } }, 'invalid field "since"'],
  [
    { member: { logs: [{ file: '../zk.log', source: '', timeZone: null, truncated: false, older: false }] } },
    'invalid field',
  ],
  [{ member: { files: [{ kind: 'dynamic', source: '', status: 'read' }] } }, 'server-2/zoo.cfg.dynamic is missing'],
])('an unusable bundle is reported: %j', async (changes, message) => {
  await expect(diagnoseFiles(bundle(changes))).rejects.toMatchObject({
    code: 'input.bundle',
    message: expect.stringContaining(message),
  })
})

test('--collect is suggested for the log of one member that misses a peer', async () => {
  const [log] = Object.values(recording('3.9.5', 'unresolved-peer'))
  expect((await diagnoseFiles({ 'zk.log': log! })).hint).toContain('--collect')
})

test('a repaired failure with a wrong id, and a failed query, do not hide a later fault', async () => {
  const record = (second: number, id: number, text: string, level = 'INFO '): string =>
    `2026-12-26 00:00:${second},000 [myid:${id}] - ${level} [main:QuorumPeer@1] - ${text}\n`
  const start = (second: number, id: number): string =>
    `${record(second, id, 'Reading configuration from: /etc/zookeeper/zoo.cfg')}${record(second + 1, id, 'LOOKING')}`
  const log = [
    start(10, 3),
    record(12, 3, 'Exiting JVM with code 14', 'ERROR'),
    start(20, 2),
    record(22, 2, 'FOLLOWING'),
    record(23, 2, 'Learner received UPTODATE message'),
    record(30, 2, 'LOOKING'),
    record(31, 2, '/commands/monitor', 'WARN '),
    'java.lang.NullPointerException\n\tat org.apache.zookeeper.server.admin.Commands$MonitorCommand.runGet(Commands.java:600)\n',
    record(32, 2, 'FOLLOWING'),
    record(33, 2, 'Exception when following the leader', 'WARN '),
    'java.io.IOException: Failed connect to zk1/192.0.2.1:2888\n',
  ]
  const files = { 'server-1/logs/zk.log': '', 'server-2/logs/zk.log': log.join(''), 'server-3/logs/zk.log': '' }
  const manifest = { health: { status: 'critical', findings: [] } }
  const { findings, servers } = await diagnoseFiles(bundle({ files, manifest }))
  expect(servers.map(({ name }) => name)).toEqual(['server 2'])
  expect(findings[0]).toMatchObject({ variant: 'quorum-port' })
  expect(findings.find(({ code }) => code === 'diagnose.fatal-error')?.recovered).toBe(true)
  expect(findings.map(({ code }) => code)).not.toContain('diagnose.unknown-error')
})

test('only the validated fields of a saved finding are used', async () => {
  const finding = { code: 'health.no-quorum', severity: 'error', message: 'no quorum' }
  const saved = (fields: object) =>
    bundle({ manifest: { health: { status: 'critical', findings: [{ ...finding, ...fields }] } } })
  expect((await diagnoseFiles(saved({ alternatives: 3, next: 'rm -r /' }))).findings[0]).toEqual({
    ...finding,
    source: 'health',
  })
  await expect(diagnoseFiles(saved({ code: '\x1b[2J' }))).rejects.toMatchObject({ code: 'input.bundle' })
})

test.each(['myid', 'currentEpoch'])('a huge %s is refused', async (kind) => {
  const member = { process: 'absent', answered: false, files: [{ kind, source: `/data/${kind}`, status: 'read' }] }
  const files = { [`server-2/${kind}`]: '1'.repeat(70_000) }
  await expect(diagnoseFiles(bundle({ member, files }))).rejects.toMatchObject({ code: 'input.too-long' })
})

test.each([
  ['is healthy', {}],
  ['has a stopped member', { member: { process: 'absent', answered: false } }],
  [
    'has a failed start',
    {
      files: {
        'server-2/logs/zk.log': Object.values(recording('3.9.5', 'epoch-unreadable')).find((log) =>
          log.includes('abnormally'),
        )!,
      },
    },
  ],
])('the text for an ensemble that %s fits 24 lines, and --verbose and --all show the rest', async (_, changes) => {
  const result = await diagnoseFiles(bundle(changes))
  const text = (verbose: boolean, all: boolean) =>
    diagnoseText(result, createStyle({ color: false, unicode: false, verbose }), all)
  expect(text(false, false).trimEnd().split('\n').length).toBeLessThanOrEqual(24)
  expect(text(false, false)).toMatch(/\d+ notes, 3 servers, \d+ events.* \(--verbose/)
  expect(text(true, false)).toMatch(/\ninfo config\..*\nServers\n.*\nCollected from prod .*\nTimeline/s)
  expect(text(false, true)).toBe(text(true, false))
})

test('a next command has not just run, and needs no zkops in a container', async () => {
  const failed = Object.values(recording('3.9.5', 'epoch-unreadable')).find((log) => log.includes('abnormally'))!
  const nextFor = async (source: string, log: string) => {
    const logs = [{ file: 'server-2/logs/zk.log', source, timeZone: 'UTC', truncated: false, older: false }]
    const changes = { member: { logs, answered: false }, files: { 'server-2/logs/zk.log': log } }
    return (await diagnoseFiles(bundle(changes))).findings.find((one) => one.source === 'log')!.next
  }
  expect(await nextFor('/logs/zk.log', failed)).toMatch(/^zkops data doctor /)
  expect(await nextFor('kubectl logs --previous', failed)).toBe('zkops help kubernetes')
  expect(await nextFor('docker logs', failed)).toBe('zkops explain data.epoch-unreadable')
  expect(await nextFor('/logs/zk.log', recording('3.9.5', 'slow-fsync').zk2!)).not.toContain('health check')
})

test.each([
  ['this release', { message: 'any wording', evidence: { reason: 'CRC check failed' } }],
  ['an earlier release', { message: 'the server does not start: CRC check failed' }],
])('a start fault that %s has stored gives its reason', async (_, fields) => {
  const startFaults = [{ code: 'log.checksum', severity: 'error', ...fields }]
  const { findings } = await diagnoseFiles(bundle({ member: { process: 'absent', answered: false, startFaults } }))
  expect(findings.map(({ message }) => message)).toContain('server 2 cannot start: CRC check failed')
})

test('a rejected value leads to zoo.cfg, even if it contains "myid"', async () => {
  const files = { 'server-2/zoo.cfg': configOf('/data').concat('tickTime=myid\n') }
  const { findings } = await diagnoseFiles(bundle({ files }))
  expect(findings.find(({ code }) => code === 'config.rejected')?.remedy).toContain(
    'The file is /etc/zookeeper/zoo.cfg',
  )
})
