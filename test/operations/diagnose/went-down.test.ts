/* Why a member that is back went down, and which session expired. The logs are written here, and the hosts are mocks. */
import { describe, expect, test, vi } from 'vitest'
import { inventoryEnsemble } from '../../../src/config/inventory/inventory.ts'
import { containerOf } from '../../../src/net/platform/container.ts'
import * as platform from '../../../src/net/platform/restart-record.ts'
import { containerRecord, podRecord } from '../../../src/net/platform/restart-record.ts'
import {
  heapDumpSources,
  latestHeapDump,
  restartRecordOf,
} from '../../../src/operations/diagnose/collect/previous-run.ts'
import { NO_LOGS } from '../../../src/operations/diagnose/collect/read-logs.ts'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { diagnoseText } from '../../../src/render/diagnose/text.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { checked } from '../../helpers/builders/bundle.ts'
import { diagnoseFiles, record } from '../../helpers/fixtures/server-logs.ts'

const at = (seconds: number): string => new Date(Date.UTC(2026, 0, 1) + 1000 * seconds).toISOString()
const joins = (seconds: number): string =>
  ['Starting quorum peer', 'LOOKING', 'FOLLOWING', 'Learner received UPTODATE']
    .map((text, i) => record(seconds + i / 10, 3, 'INFO', text))
    .join('')
const killed = (seconds: number): string =>
  record(seconds, 3, 'INFO', 'zookeeper.service: Main process exited, code=killed, status=9/KILL')
const textOf = (result: DiagnoseResult): string =>
  diagnoseText(result, createStyle({ color: false, unicode: false, verbose: false }), false)
const faultsOf = ({ findings }: DiagnoseResult): readonly string[] =>
  findings.filter(({ severity }) => severity !== 'info').map(({ variant, code }) => variant ?? code)
const entered = (exec: string) =>
  containerOf(inventoryEnsemble('zk', { servers: [{ id: 3, host: 'zk3' }], exec }).servers[0]!)!
const POD = entered('kubectl exec -i {pod} -- sh -c')
const CONTAINER = entered('docker exec -i {host} sh -c')

/** Server 3 has been running since second 1000, unless `host` says otherwise. */
async function collect(log: string | undefined, host: object, peer: object = {}): Promise<DiagnoseResult> {
  const states = ['leading', 'following', 'following']
  const files = checked(
    states.map((state, i) => ({ state, log: i === 2 ? log : undefined })),
    at(5000),
  )
  const manifest = { ...JSON.parse(String(files['zkops-bundle.json'])), since: at(0) }
  Object.assign(manifest.members[1], peer)
  Object.assign(manifest.members[2], { startedAt: at(1000) }, host)
  const result = await diagnoseFiles({ ...files, 'zkops-bundle.json': JSON.stringify(manifest) })
  await expectValid('diagnose', result)
  return result
}

const podAfter = (reason: string, exitCode: number) => {
  const lastState = { terminated: { reason, exitCode, finishedAt: at(995) } }
  const containerStatuses = [{ name: 'zk', restartCount: 3, lastState }]
  return { restart: podRecord({ spec: { containers: [{ name: 'zk' }] }, status: { containerStatuses } }, POD) }
}
const dumpAt = (seconds: number) => ({ heapDump: { path: '/zk/java_pid7.hprof', bytes: 1, writtenAt: at(seconds) } })
const UNIT = { unit: { name: 'zk.service', state: 'active', restarts: 1 } }
const KILLED = joins(10) + killed(998) + joins(1001)
const LOGGED_HEAP = joins(10) + record(990, 3, 'ERROR', 'Oops', 'java.lang.OutOfMemoryError: heap') + joins(1001)

test.each([
  ['nothing', joins(1001), {}, [], /shows no cause/],
  ['a kill', KILLED, UNIT, ['killed'], /Check the heap first.*common causes/],
  ['a kill and a dump', KILLED, { ...UNIT, ...dumpAt(997) }, ['heap-dump', 'killed'], /ran out of heap.*java_pid7/],
  ['a dump before a late start', joins(1001), dumpAt(500), ['heap-dump'], /may have run out of heap/],
  ['a dump before an unrelated kill', KILLED, dumpAt(5), ['killed', 'heap-dump'], /killed with SIGKILL/],
  ['a dump and its logged error', LOGGED_HEAP, { ...UNIT, ...dumpAt(991) }, ['diagnose.out-of-memory'], /memory/],
  ['a unit without a journal', joins(1001), UNIT, ['exit'], /systemd has restarted zk.service 1 time/],
  ['a restart before the period', undefined, { ...UNIT, startedAt: at(-1) }, [], /shows no cause/],
  ['a memory limit', undefined, podAfter('OOMKilled', 137), ['oom-killer'], /OOMKilled, exit code 137, 3 restarts/],
  ['a probe', undefined, podAfter('Error', 143), ['exit'], /exit code 143.*Common causes/s],
  ['a pod with a logged reason', LOGGED_HEAP, podAfter('Error', 1), ['diagnose.out-of-memory'], /memory/],
  ['a new pod', undefined, { restart: podRecord({}, POD) }, [], /Latest restart: .*pod zk-0 is new.*get events/],
])('the evidence is %s', async (_, log, host, faults, words) => {
  const result = await collect(log, host)
  expect(faultsOf(result)).toEqual(faults)
  expect(textOf(result)).toMatch(words)
  expect(result.recovery).toEqual([])
})

test('a restart is not called the latest if a peer has started since', async () => {
  const result = await collect(undefined, { restart: podRecord({}, POD) }, { startedAt: at(2000) })
  expect(textOf(result)).toMatch(/^Earlier restart: .*server 3/m)
})

test('the latest incident comes first, whichever source shows it', async () => {
  const faultsWithKillAt = async (seconds: number) =>
    faultsOf(await collect(joins(10) + killed(seconds) + joins(seconds + 2), dumpAt(500)))
  expect(await faultsWithKillAt(100)).toEqual(['heap-dump', 'killed'])
  expect(await faultsWithKillAt(998)).toEqual(['killed', 'heap-dump'])
})

test.each([
  [{ RestartCount: 2, State: { FinishedAt: at(5) } }, 'exited', at(5)],
  [{ RestartCount: 1, State: { FinishedAt: at(5), OOMKilled: true } }, 'oom-killed', at(5)],
  [{ RestartCount: 0, State: { FinishedAt: at(5) } }, 'unrecorded', at(5)],
  [{ RestartCount: 0, State: { FinishedAt: '0001-01-01T00:00:00Z', OOMKilled: true } }, 'unrecorded', undefined],
])('the engine reports %j', (inspected, kind, endedAt) => {
  expect(containerRecord(inspected, CONTAINER)).toMatchObject({ kind, endedAt })
})

test.each([
  ['just after the boot, on older data', 1060, 500, 'its host had just booted'],
  ['just after the boot, for the first time', 1060, 1065, undefined],
  ['long after the boot', 5000, 500, undefined],
])('a server has started %s', async (_, startSeconds, dataSeconds, reason) => {
  const survey = {
    process: { bootedAtMs: 1_000_000, startedAtMs: 1000 * startSeconds },
    directories: [{ dataFiles: [{ modifiedMs: 1000 * dataSeconds }] }],
  }
  const restart = await restartRecordOf({ host: 'zk3', exec: null }, survey, NO_LOGS, { sinceMs: 0 })
  expect(restart?.reason).toBe(reason)
})

test.each([
  ['has ended before', { FinishedAt: at(5) }, 'container zk3 was not started by its restart policy'],
  ['runs for the first time', {}, undefined],
])('a container without older data %s', async (_, State, reason) => {
  using _engine = vi.spyOn(platform, 'readRestartRecord').mockResolvedValue(containerRecord({ State }, CONTAINER))
  const inventory = { servers: [{ id: 3, host: 'zk3' }], exec: 'docker exec -i {host} sh -c' }
  const [server] = inventoryEnsemble('zk', inventory).servers
  const survey = { process: { startedAtMs: 1000 }, directories: [] }
  expect((await restartRecordOf(server, survey, NO_LOGS, { sinceMs: 0 }))?.reason).toBe(reason)
})

describe('heap dumps', () => {
  const DUMPS = '-XX:+HeapDumpOnOutOfMemoryError'
  const surveyWith = (...flags: string[]) => ({ flags, process: { uid: 7, cwd: '/zk', startedAtMs: 900_000 } })

  test.each([
    [[], 0, []],
    [[DUMPS], 950_000, []],
    [[DUMPS], 0, ['dump:/zk', 'dump:/zk/java_pid*.hprof']],
    [[DUMPS, '-XX:HeapDumpPath=logs/%p.bin'], 0, ['dump:/zk/logs/*.bin', 'dump:/zk/logs/*.bin/java_pid*.hprof']],
  ])('with %j and a period from %i are sought in %j', (flags, sinceMs, sources) => {
    expect(heapDumpSources(surveyWith(...flags), sinceMs)).toEqual(sources)
  })

  test("count only if the server's user wrote them in the period, before the present process", () => {
    const details = ['7 1 50 /old', '7 1 200 /earlier', '7 1 300 /own', '8 1 400 /foreign', '7 1 950 /later']
    const sections = details.map((detail) => ({ kind: 'dump', detail }))
    expect(latestHeapDump(sections, surveyWith(DUMPS), 100_000)?.path).toBe('/own')
    expect(latestHeapDump(sections, surveyWith(DUMPS), 350_000)).toBeUndefined()
  })
})

describe('the latest expired session', () => {
  const expires = (seconds: number, session: string): string =>
    record(seconds, 3, 'INFO', `Expiring session ${session}, timeout of 18000ms exceeded`)
  const returns = record(420, 3, 'INFO', 'Invalid session 0x3b for client /10.0.0.9:4000, probably expired')

  test.each([
    ['without a fault', ''],
    ['beside an incident that is over', killed(998) + joins(1001)],
  ])('is named %s', async (_, rest) => {
    const result = await collect(joins(10) + expires(100, '0x3a') + expires(400, '0x3b') + returns + rest, {})
    expect(textOf(result)).toMatch(
      /^Latest expired session: 2026-01-01 00:06:40 UTC; 0x3b of \S*10\.0\.0\.9\S*; not heard from for 18\.0 s; 2 have/m,
    )
  })

  test('has no id if the log has too many to keep each', async () => {
    const log = Array.from({ length: 600 }, (_, i) => expires(100 + i / 10, `0x${i}`)).join('')
    const { latestExpiry } = await diagnoseFiles({ 'zk.log': log })
    expect(latestExpiry).toMatchObject({ count: 600, time: at(159.9), session: undefined })
  })
})

test('what the others log about two stopped members is not the reason why those are down', async () => {
  const refused = (seconds: number, peer: number): string =>
    record(
      seconds,
      3,
      'WARN',
      `Cannot open channel to ${peer} at election address zk${peer}/10.0.0.${peer}:3888`,
      'java.net.ConnectException: Connection refused',
    )
  const errors = [100, 110, 130].map((seconds) => refused(seconds, 1) + refused(seconds, 2))
  const log = joins(10) + record(99, 3, 'INFO', 'LOOKING') + errors.join('')
  const down = { state: 'down', process: 'unknown', log: undefined }
  const { findings } = await diagnoseFiles(checked([down, down, { state: 'looking', log }], at(135)))
  expect(findings.map(({ code }) => code)).toContain('diagnose.peer-unreachable')
  const absences = findings.filter(({ code }) => code === 'health.member-down')
  expect(absences.map(({ consequenceOf }) => consequenceOf)).toEqual([undefined, undefined])
})

test.each([
  ['failed SocketConnector@0.0.0.0:8080', 'failed Server@5a2e4553'],
  ['FAILED ServerConnector@1f{HTTP/1.1}{0.0.0.0:8080}', 'FAILED org.eclipse.jetty.server.Server@2c'],
])('"%s" of an old AdminServer does not explain a missing leader', async (...components) => {
  const inUse = 'java.net.BindException: Address already in use'
  const log = [
    record(0, 3, 'INFO', 'Starting quorum peer'),
    ...components.map((component) => record(1, 3, 'WARN', `${component}: ${inUse}`)),
    record(1, 3, 'WARN', 'Problem starting AdminServer', `Caused by: ${inUse}`),
    record(2, 3, 'INFO', 'LOOKING'),
    record(60, 3, 'INFO', 'Notification time out: 25600'),
  ]
  const result = await diagnoseFiles({ 'zk.log': log.join('') })
  expect(faultsOf(result)).toEqual(['diagnose.no-leader'])
  expect(result.findings.map(({ code }) => code)).toContain('diagnose.admin-port-in-use')
})
