/* Faults that show only in the logs of several members, and records behind unknown prefixes. */
import { expect, test } from 'vitest'
import { incidentRange } from '../../../src/render/diagnose/incident.ts'
import { diagnoseFiles, frame, record } from '../../helpers/fixtures/server-logs.ts'

const TIMED_OUT = 'java.net.SocketTimeoutException: connect timed out'
const DAY = 86_400
const info = (at: number, id: number, ...messages: readonly string[]): string =>
  messages.map((message, i) => record(at + i / 10, id, 'INFO', message)).join('')
const vote = (from: number): string => `Notification: my state:LOOKING; n.sid:${from}, n.state:LOOKING`
const starts = (at: number, id: number): string => info(at, id, `Starting quorum peer, myid=${id}`, 'LOOKING')
const joins = (at: number, id: number, leader: number): string =>
  info(at, id, vote(leader), 'FOLLOWING', 'Learner received UPTODATE')
const leads = (at: number, id: number, follower: number): string =>
  info(at, id, vote(follower), 'LEADING', 'Have quorum of supporters')
const idles = (at: number, id: number): string => info(at, id, 'Processing srvr command from /198.51.100.9:1')
const stalls = (at: number, id: number): string => info(at, id, 'Notification time out: 12800 ms')
const misses = (
  at: number,
  id: number,
  peer: number,
  exception = 'java.net.ConnectException: Connection refused',
): string =>
  record(
    at,
    id,
    'WARN',
    `Cannot open channel to ${peer} at election address zk${peer}/198.51.100.${peer}:3888`,
    exception,
  )

test('logs with one id are two servers if they overlap, and one if they are copies or follow each other', async () => {
  const healthy = starts(0, 2) + joins(1, 2, 1) + idles(100, 2)
  const twins = await diagnoseFiles({ 'a.log': healthy, 'b.log': starts(30, 2) + stalls(50, 2) })
  expect(twins.servers.map(({ id, state }) => [id, state]).sort()).toEqual([
    [2, 'following'],
    [2, 'looking'],
  ])
  expect(twins.findings[0]).toMatchObject({
    code: 'diagnose.duplicate-id',
    message: expect.stringMatching(/a\.log.*id 2.*b\.log never joined/),
  })
  const inOtherZone = starts(3600, 2) + joins(3601, 2, 1) + idles(3700, 2)
  const secondStart =
    info(30, 2, 'Starting quorum peer') +
    record(31, 2, 'ERROR', 'Unexpected exception, exiting abnormally', 'java.net.BindException: Address already in use')
  for (const other of [healthy, starts(200, 2) + joins(201, 2, 1), inOtherZone + idles(9000, 2), secondStart])
    expect(
      (await diagnoseFiles({ 'a.log': healthy + (other.includes('02:30') ? idles(5400, 2) : ''), 'b.log': other }))
        .servers,
    ).toHaveLength(1)
})

test('a blocked quorum port is named', async () => {
  const log =
    starts(0, 1) +
    info(1, 1, 'FOLLOWING') +
    record(21, 1, 'ERROR', 'Failed connect to zk2/198.51.100.2:2888', TIMED_OUT)
  expect((await diagnoseFiles({ 'zk1.log': log })).findings[0]).toMatchObject({
    code: 'diagnose.election-loop',
    variant: 'quorum-port',
    message: expect.stringContaining('quorum port of the leader at zk2/198.51.100.2:2888 (timed out)'),
  })
  expect((await diagnoseFiles({ 'zk1.log': log + info(22, 1, 'LOOKING') + joins(23, 1, 3) })).findings).toEqual([])
})

test('a member that listens on a loopback address is the cause of the errors that its peers log', async () => {
  const { findings } = await diagnoseFiles({
    'zk1.log': info(0, 1, 'my election bind port: zk1/127.0.1.1:3888') + starts(1, 1) + stalls(30, 1),
    'zk2.log': starts(0, 2) + joins(1, 2, 3) + misses(2, 2, 1) + misses(30, 2, 1),
  })
  expect(findings[0]).toMatchObject({
    code: 'diagnose.loopback-bind',
    line: 1,
    message: expect.stringContaining('127.0.1.1'),
  })
  expect(findings.slice(1).filter(({ consequenceOf }) => consequenceOf === undefined)).toEqual([])
})

test('an isolated leader is the cause, and each side has its own symptom', async () => {
  const timeout = 'java.net.SocketTimeoutException: Read timed out'
  const lost = (id: number): string =>
    record(60, id, 'WARN', 'Exception when following the leader', timeout) + info(60.1, id, 'LOOKING')
  const { findings } = await diagnoseFiles({
    'zk1.log': starts(0, 1) + joins(1, 1, 3) + lost(1) + joins(61, 1, 2),
    'zk2.log': starts(0, 2) + joins(1, 2, 3) + lost(2) + leads(61, 2, 1),
    'zk3.log':
      starts(0, 3) +
      leads(1, 3, 1) +
      record(60, 3, 'ERROR', 'Unexpected exception in LearnerHandler', timeout) +
      info(61, 3, 'LOOKING') +
      stalls(80, 3),
  })
  expect(findings.map(({ message }) => message.split(/[:;]/)[0]).sort()).toEqual([
    'server 3 timed out waiting for a follower',
    'server 3 was isolated',
    'servers 1 and 2 timed out waiting for the leader',
  ])
  expect(findings[0]!.code).toBe('diagnose.isolated')
  expect(findings.find(({ variant }) => variant === 'leader-silent')!.message).toContain('server 3 was leading')
})

test('a leader whose last follower is frozen is not isolated', async () => {
  const { findings } = await diagnoseFiles({
    'zk2.log': starts(0, 2) + joins(1, 2, 3) + info(150, 2, 'LOOKING') + joins(151, 2, 3),
    'zk3.log':
      starts(0, 3) + leads(1, 3, 2) + info(100, 3, 'LOOKING') + misses(101, 3, 1) + stalls(120, 3) + leads(151, 3, 2),
  })
  expect(findings.map(({ code }) => code)).not.toContain('diagnose.isolated')
})

test("the start script's output does not show that a killed peer was running", async () => {
  const stamped = (text: string): string => text.replace(/^(\S+) (\d\d:\d\d:\d\d),(\d+)/gm, '$1T$2.$3Z $&')
  const banner = (at: number): string => stamped(info(at, 1, '')).replace(/Z .*/, 'Z ZooKeeper JMX enabled by default')
  const killed = (id: number): string =>
    stamped(starts(0, id) + joins(1, id, 3)) +
    banner(150) +
    stamped(info(150.4, id, 'Reading configuration from: /conf/zoo.cfg') + starts(150.5, id) + joins(151, id, 3))
  const outage = info(100, 3, 'LOOKING') + misses(110, 3, 1) + misses(110, 3, 2) + stalls(120, 3)
  const { findings } = await diagnoseFiles({
    'zk1.log': killed(1),
    'zk2.log': killed(2),
    'zk3.log': stamped(starts(0, 3) + leads(1, 3, 2) + outage + leads(151, 3, 2)),
  })
  expect(findings.map(({ code }) => code)).not.toContain('diagnose.isolated')
})

test('running members that all reach no peer have a blocked election port', async () => {
  const log = (id: number): string =>
    starts(0, id) +
    [10, 30]
      .flatMap((at) => [1, 2, 3].filter((peer) => peer !== id).map((peer) => misses(at, id, peer, TIMED_OUT)))
      .join('') +
    stalls(40, id)
  const { findings } = await diagnoseFiles({ 'zk1.log': log(1), 'zk2.log': log(2), 'zk3.log': log(3) })
  expect(findings[0]).toMatchObject({ code: 'diagnose.peer-unreachable', variant: 'blocked' })
})

test('peers that only one member dials show differing lists', async () => {
  const first = starts(0, 1) + misses(0.3, 1, 4) + misses(0.3, 1, 5) + joins(1, 1, 2) + idles(60, 1)
  const second = (more: string): string => starts(0, 2) + more + leads(1, 2, 1)
  expect((await diagnoseFiles({ 'zk1.log': first, 'zk2.log': second('') })).findings).toMatchObject([
    {
      code: 'diagnose.server-lists-differ',
      message: expect.stringContaining('server 1 dialed servers 4 and 5, which server 2 never'),
    },
  ])
  const same = await diagnoseFiles({ 'zk1.log': first, 'zk2.log': second(misses(0.3, 2, 4) + misses(0.3, 2, 5)) })
  expect(same.cause).toBe('diagnose.peer-unreachable')
})

test('in a month of logs with gaps, a session implies serving, and the report opens at the incident', async () => {
  const session = 'Established session 0x1 with negotiated timeout 4000'
  const outage = [0, 3600, 7200].map(
    (at) => stalls(29 * DAY + at, 1) + misses(29 * DAY + at + 1, 1, 2) + misses(29 * DAY + at + 2, 1, 3),
  )
  const result = await diagnoseFiles({
    'zk1.log': starts(0, 1) + info(DAY, 1, session) + outage.join(''),
    'zk2.log': info(DAY, 2, session) + info(29 * DAY + 7000, 2, session),
  })
  expect(result.findings.map(({ code }) => code)).toEqual(['diagnose.isolated'])
  expect(
    result.events.filter(({ server, kind }) => server === 1 && /looking|serving/.test(kind)).map(({ kind }) => kind),
  ).toEqual(['looking', 'serving', 'looking'])
  const { from, to } = incidentRange(result)!
  expect(Math.round((to - from) / 3_600_000)).toBe(2)
})

const FAILED_START = record(
  0,
  1,
  'ERROR',
  'Unable to load database on disk',
  'java.io.EOFException',
  frame('server.persistence.FileHeader.deserialize'),
  frame('server.persistence.FileTxnLog.read'),
)

test.each<[string, (line: string, n: number) => string]>([
  ['a pod and a container', (line) => `zk-0 zookeeper ${line}`],
  ['a time and a pod', (line, n) => `2026-01-01T00:00:0${n}.5Z zk-0 ${line}`],
  ['a local date', (line, n) => `1/1/2026 9:00:0${n} AM ${line}`],
  ['a table of Kibana', (line, n) => `Jan 1, 2026 @ 00:00:00.00${n}\t${line}`],
  ['a time like that of a record', (line, n) => `2026-01-01 00:00:0${n},123 ${line}`],
  ['line numbers', (line, n) => `${String(n + 8).padStart(6)}\t${line}`],
  ['grep with context', (line, n) => (n === 0 ? `zk.log:7:${line}` : `zk.log-${n + 7}-${line}`)],
  ['a record id', (line, n) => `[zk (eu)] id=a${n}f09c3e-77d${n} | ${line}`],
  ['a quote of a quote', (line) => `> > ${line}`],
  ['a host on the first line only', (line, n) => (n === 0 ? `zk1.example: ${line}` : line)],
])('a stack trace stays with its record when prefixed by %s', async (_, prefix) => {
  const { findings } = await diagnoseFiles({ 'zk.log': FAILED_START.trimEnd().split('\n').map(prefix).join('\n') })
  expect(findings).toMatchObject([{ code: 'log.empty', line: 2, member: '1', time: expect.any(String) }])
})
