/* A finding names the member, client or setting to examine. */
import { expect, test } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { diagnoseText } from '../../../src/render/diagnose/text.ts'
import { codeOfServerMessage } from '../../../src/serverlog/lookup.ts'
import { bundle, checked } from '../../helpers/builders/bundle.ts'
import { diagnoseFiles, record, recording } from '../../helpers/fixtures/server-logs.ts'
import { liveRecording } from '../../helpers/incidents/replay.ts'

const DAY = 86_400
const follows = (at: number, id = 1) =>
  ['LOOKING', 'FOLLOWING', 'Learner received UPTODATE'].map((text, i) => record(at + i / 10, id, 'INFO', text)).join('')
const idles = (at: number) => record(at, 1, 'INFO', 'Purge task completed.')
const logsOf = (name: string) => liveRecording(name).map(({ log }) => log) as [string, string, string]
const diagnose = (...logs: readonly string[]) =>
  diagnoseFiles(Object.fromEntries(logs.map((log, i) => [`zk${i + 1}.log`, log])))
const text = (result: DiagnoseResult) => diagnoseText(result, createStyle({ color: false, unicode: false }), false)
const faults = ({ findings }: DiagnoseResult) => findings.filter(({ severity }) => severity !== 'info')
/** The records from the one with this text on, as --since collects them. */
const since = (log: string, marker: string) => log.slice(log.lastIndexOf('\n', log.lastIndexOf(marker)) + 1)

test('a paused follower is named in an incident that is over, also if the log lacks its earlier join', async () => {
  const [follower, leader] = logsOf('paused-follower')
  for (const log of [leader, since(leader, 'Unexpected exception in LearnerHandler')]) {
    expect(faults(await diagnose(follower, log))).toMatchObject([
      { code: 'diagnose.sync-timeout', past: true, message: expect.stringContaining('server 1 did not answer') },
    ])
  }
})

test('a timeout names the leader without its log', async () => {
  const log =
    record(0, 1, 'INFO', 'Successfully connected to leader, using address: zk2/192.0.2.2:2888') +
    record(60, 1, 'WARN', 'Exception when following the leader', 'java.net.SocketTimeoutException: Read timed out')
  expect((await diagnose(log)).findings[0]!.message).toContain('zk2/192.0.2.2 was leading')
})

test('a peer that only one member cannot reach is said to be running', async () => {
  expect((await diagnose(...logsOf('blocked-pair'))).findings[0]!.message).toContain('although that server was running')
})

test('a wrong myid is found by the host name, and is an alternative without it', async () => {
  const [log] = logsOf('wrong-myid')
  const named = await diagnose(log)
  expect(named.servers).toMatchObject([{ id: 1, version: expect.any(String) }])
  expect(named.findings[0]).toMatchObject({ code: 'data.other-id', nextHost: 'server 1' })
  expect(named.findings[0]!.remedy).toMatch(/^Write 1 to the file myid in dataDir on zk1/)
  for (const host of ['4f1c0e2a', 'zk3.example.org', 'zk10']) {
    const { findings } = await diagnose(log.replace('host.name=zk1', `host.name=${host}`))
    expect(findings[0]).toMatchObject({ code: 'diagnose.bind-failed', alternatives: ['data.other-id'] })
  }
})

test('a member that receives a snapshot is not cut off, also if its start is not in the log', async () => {
  const [follower, ...others] = logsOf('slow-sync')
  const states = ['looking', 'leading', 'following']
  const logs = [since(follower, ' - LOOKING'), ...others]
  const members = states.map((state, i) => ({ state, log: logs[i] }))
  const result = await diagnoseFiles(checked(members, '2026-12-31T00:00:00.000Z'))
  expect(result.findings[0]).toMatchObject({ code: 'diagnose.syncing', remedy: expect.stringMatching(/^Wait/) })
  expect(text(result)).toContain('server 1 (zk1): receiving a snapshot')
})

test('a member that stopped while it received a snapshot is not to be waited for', async () => {
  const [follower] = logsOf('slow-sync')
  const members = ['down', 'leading', 'following'].map((state, i) => ({ state, log: i === 0 ? follower : undefined }))
  expect((await diagnoseFiles(checked(members, '2026-12-31T00:00:00.000Z'))).cause).not.toBe('diagnose.syncing')
})

test('a slow join is no period without a leader if another log begins after the last election', async () => {
  const joins = ['LOOKING', 'FOLLOWING', 'Learner received UPTODATE'].map((one, i) => record(12 * i, 1, 'INFO', one))
  const leader = record(13, 2, 'INFO', 'Follower sid: 1 : info : zk1:2888:3888:participant')
  expect((await diagnose(joins.join(''), leader)).leaderless).toEqual([])
})

test('expired sessions name the hosts of the clients that came back', async () => {
  const expiries = Array.from({ length: 12 }, (_, i) => record(60, 2, 'INFO', `Expiring session 0x10${i}, timeout`))
  const invalid = record(70, 1, 'INFO', 'Invalid session 0x101 for client /192.0.2.77:40000, probably expired')
  expect((await diagnose(follows(0) + invalid, expiries.join(''))).findings[0]!.message).toContain('192.0.2.77 then')
})

test.each([
  ['The TGT cannot be renewed beyond the next expiry date: Fri Jan 02 00:00:00 UTC 2026.', 'ticket-refresh', DAY],
  [
    'Shutdown called. For the reason Waiting for a quorum of followers, only synced with sids: [ [1] ]',
    'no-quorum-synced',
    99,
  ],
  ['Exception when following the leader\njava.io.IOException: Error: Epoch of leader is lower', undefined, DAY],
])('%j is a present cause', async (message, variant, end) => {
  const [first] = faults(await diagnose(follows(0) + record(60, 1, 'ERROR', message) + idles(end)))
  expect([first!.variant, first!.recovered, first!.code]).toEqual([
    variant,
    false,
    (await codeOfServerMessage(message))!.code,
  ])
})

test.each([
  'Unhandled scenario for peer sid: 3 fall back to use snapshot',
  'Exception when following the leader\njava.lang.Exception: changes proposed in reconfig',
  'Exception when following the leader\njava.net.NoRouteToHostException: No route to host',
])('%j is routine', async (message) => {
  expect((await diagnose(follows(0) + record(9, 1, 'ERROR', message))).findings).toEqual([])
})

test('a fatal error does not cause an earlier timeout', async () => {
  const timeout = record(
    60,
    2,
    'ERROR',
    'Unexpected exception in LearnerHandler',
    'java.net.SocketTimeoutException: Read timed out',
  )
  const result = await diagnose(follows(0) + record(70, 1, 'ERROR', 'Severe unrecoverable error'), timeout)
  expect(faults(result).map(({ consequenceOf }) => consequenceOf)).toEqual([undefined, undefined])
})

test('slow fsyncs are the cause among the errors of the health check, once for all members', async () => {
  const findings = ['update-latency', 'fsync-mean'].flatMap((rule) =>
    ['1', '2', '3'].map((member) => ({ code: `health.${rule}`, severity: 'error', message: 'mock', member })),
  )
  const result = await diagnoseFiles(bundle({ manifest: { health: { status: 'critical', findings } } }))
  expect(text(result).match(/^error .*/gm)).toEqual([
    'error health.fsync-mean: servers 1, 2 and 3: mock',
    'error health.update-latency: servers 1, 2 and 3: mock',
  ])
})

test('a cut-off leader is named in logs that begin after its election', async () => {
  const { findings } = await diagnose(...Object.values(recording('3.8.6', 'cut-off-leader')))
  expect(findings[0]).toMatchObject({ code: 'diagnose.isolated', member: '3' })
})

test('a leader of 3.10 names the follower that it drops, also without its earlier join', async () => {
  const leader = Object.values(recording('3.10.0', 'frozen-follower')).find((log) => log.includes('Read timed out'))!
  const { findings } = await diagnose(since(leader, 'Unexpected exception in LearnerHandler'))
  expect(findings[0]!.message).toContain(`server ${/GOODBYE sid:(\d)/.exec(leader)![1]} did not answer`)
})

test('the console output gives the reason for a failed start that the journal reports without one', async () => {
  const journal = (second: number, line: string) =>
    `2027-01-04T03:11:${second}.000000+0000 zk1 zkServer.sh[9]: ${line}\n`
  const logs = ['journal.log', 'zookeeper.out'].map((name) => ({
    file: `server-2/logs/${name}`,
    source: name,
    timeZone: 'UTC',
    truncated: false,
    older: false,
  }))
  const files = {
    'server-2/logs/journal.log': [43, 49].map((at) => journal(at, 'Starting zookeeper ... FAILED TO START')).join(''),
    'server-2/logs/zookeeper.out':
      "Unrecognized VM option 'NoSuchOption'\nError: Could not create the Java Virtual Machine.\n",
  }
  const { findings } = await diagnoseFiles(bundle({ member: { logs, answered: false }, files }))
  expect(findings.filter(({ code }) => code === 'diagnose.start-failed')).toMatchObject([
    { variant: 'jvm-options', severity: 'error' },
  ])
})
