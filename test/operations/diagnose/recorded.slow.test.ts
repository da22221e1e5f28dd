/* Incidents that were provoked on real servers, from their logs alone and in every layout. */
import { describe, expect, test } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import { zoneNotes } from '../../../src/render/diagnose/time-notes.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import {
  clientRecording,
  diagnoseFiles,
  LAYOUTS,
  logsSince,
  recording,
  undated,
} from '../../helpers/fixtures/server-logs.ts'
import { INCIDENTS, RECORDED_RELEASES, SAMPLED_INCIDENTS, SAMPLED_RELEASES } from '../../helpers/incidents/index.ts'
import { covering } from '../../helpers/runner/sample.ts'

const CASES = [...RECORDED_RELEASES, ...SAMPLED_RELEASES].flatMap((version) => {
  const minor = Number(version.split('.')[1])
  return INCIDENTS.filter(({ since = 4, until = Infinity }) => minor >= since && minor <= until)
    .filter(({ name }) => RECORDED_RELEASES.includes(version) || SAMPLED_INCIDENTS.includes(name))
    .map(({ name, code, clientCode, needsOverlap }) => ({ version, name, code, clientCode, needsOverlap }))
})

/** Every case is diagnosed. These also have their events checked, and are converted to the other layouts. */
const DETAILED = covering(CASES, ({ name, version }) => [name, version])

/** The threads and members log one event within this time. */
const SAME_EVENT_MS = 50

function faults({ findings }: DiagnoseResult): readonly string[] {
  return findings.flatMap(({ code, severity }) => (severity === 'info' ? [] : [code]))
}

function roles({ events }: DiagnoseResult): readonly string[] {
  return events
    .filter(({ kind }) => /^(start|looking|leading|following)/.test(kind))
    .map(({ time, server, kind }) => `${time?.slice(0, 19)} ${server} ${kind}`)
    .sort()
}

describe.each(CASES.map((one) => ({ ...one, index: DETAILED.indexOf(one) })))(
  '$name on $version',
  ({ version, name, code, needsOverlap, index }) => {
    const logs = recording(version, name)

    test('the first finding is the provoked cause, at a line that shows it', async () => {
      const result = await diagnoseFiles(LAYOUTS.stock!(logs))
      expect(result.cause).toBe(code ?? null)
      expect(result.unexplained).toEqual({ errors: 0, warnings: 0 })
      if (code === undefined) return expect(faults(result)).toEqual([])
      const { file, line, excerpt } = result.findings[0]!
      const text = logs[file!.slice(-7, -4)]!.split('\n')
        .slice(line! - 1)
        .join('\n')
      expect(excerpt!.split(': ').some((part) => text.split('\n', 1)[0]!.includes(part.slice(0, 30)))).toBe(true)
    })

    test('logs without their start give the same cause', async () => {
      const { findings, events } = await diagnoseFiles(LAYOUTS.stock!(logs))
      const elections = events.filter(({ kind }) => kind === 'looking').slice(0, FULL ? undefined : 2)
      for (const { time } of code === undefined ? elections : findings.slice(0, 1)) {
        const cut = await diagnoseFiles(logsSince(logs, Date.parse(time!) - SAME_EVENT_MS))
        // Only the start shows the release, which tells some faults apart.
        expect([cut.cause, ...(cut.findings[0]?.alternatives ?? [])]).toContain(code ?? null)
      }
    })

    if (index === -1) return

    test('every start and role is one event, in time order', async () => {
      const { events } = await diagnoseFiles(LAYOUTS.stock!(logs))
      const all = Object.values(logs).join('')
      for (const kind of ['looking', 'leading', 'following']) {
        const lines = all.match(new RegExp(` - ${kind.toUpperCase()}$`, 'gm')) ?? []
        expect(events.filter((event) => event.kind === kind)).toHaveLength(lines.length)
      }
      const starts = all.split('Reading configuration from').length - all.split('no quorum defined').length
      expect(events.filter(({ kind }) => kind === 'start')).toHaveLength(starts)
      expect(events.map(({ time }) => time)).toEqual(events.map(({ time }) => time).sort())
    })

    test.skipIf(needsOverlap)('logs without dates give the same cause', async () => {
      const files = Object.entries(logs).map(([member, log]) => [`${member}.out`, undated(log)])
      expect((await diagnoseFiles(Object.fromEntries(files))).cause).toBe(code ?? null)
    })

    test('other layouts give the same findings and roles', async () => {
      const stock = await diagnoseFiles(LAYOUTS.stock!(logs))
      for (const [layout, convert] of Object.entries(LAYOUTS).filter((_, i) => FULL || i % 4 === index % 4)) {
        if (needsOverlap && layout === 'merged by time') continue
        const result = await diagnoseFiles(convert(logs))
        expect.soft({ layout, faults: faults(result) }).toEqual({ layout, faults: faults(stock) })
        // In a merged log without wrappers, a start that logs no id cannot be assigned to a member.
        if (layout !== 'merged by time')
          expect.soft({ layout, roles: roles(result) }).toEqual({ layout, roles: roles(stock) })
      }
    })
  },
)

test.each([...RECORDED_RELEASES, ...SAMPLED_RELEASES])(
  'a rolling restart of %s is described, and no single log of it warns',
  async (version) => {
    const logs = recording(version, 'rolling-restart')
    const result = await diagnoseFiles(LAYOUTS.Kafka!(logs))
    const directories = { dataDir: '/var/lib/zookeeper/data', dataLogDir: '/var/lib/zookeeper/datalog' }
    expect(result.servers).toMatchObject([1, 2, 3].map((id) => ({ id, version, role: 'quorum', ...directories })))
    // The first election, and the one after the leader was stopped.
    expect(result.leaderless.map(({ to }) => to !== null)).toEqual([true, true])
    await expectValid('diagnose', result)
    for (const log of Object.values(logs)) expect(faults(await diagnoseFiles({ 'zookeeper.log': log }))).toEqual([])
  },
)

test.each(['zk1', 'zk2', 'zk3'])('a rolling restart gives no warning if only %s logs no dates', async (member) => {
  const logs = recording('3.9.5', 'rolling-restart')
  const result = await diagnoseFiles(LAYOUTS.stock!({ ...logs, [member]: undated(logs[member]!) }))
  expect(faults(result)).toEqual([])
  expect(zoneNotes(result)[0]).toContain(`${member}.log has no dates`)
})

test.each(CASES.filter(({ clientCode }) => clientCode !== undefined))(
  'the log of zkCli.sh in $name on $version is that of a client, alone and beside the server logs',
  async ({ version, name, code, clientCode }) => {
    const client = { 'client.log': clientRecording(version, name) }
    const alone = await diagnoseFiles(client)
    expect([alone.cause, alone.servers, alone.unexplained]).toEqual([clientCode, [], { errors: 0, warnings: 0 }])
    expect(alone.clients[0]!.addresses[0]).toMatch(/127\.0\.0\.1:\d+$/)
    const both = await diagnoseFiles({ ...client, ...LAYOUTS.stock!(recording(version, name)) })
    expect(both.cause).toBe(code ?? clientCode)
    expect(both.findings.find((finding) => finding.code === clientCode)!.consequenceOf).toBe(code)
    await expectValid('diagnose', both)
  },
)

test.each([...RECORDED_RELEASES, ...SAMPLED_RELEASES])(
  'in everyday use of %s, no single log warns, and neither do the reconnections of a client',
  async (version) => {
    for (const log of Object.values(recording(version, 'everyday-use')))
      expect(faults(await diagnoseFiles({ 'zookeeper.log': log }))).toEqual([])
    const client = await diagnoseFiles({ 'client.log': clientRecording(version, 'everyday-use') })
    expect(faults(client)).toEqual(['server.invalid-acl'])
  },
)
