/* Journals that real systemd wrote for the generated unit. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { diagnoseFiles } from '../../helpers/fixtures/server-logs.ts'

const journal = (name: string) => readFileSync(join(FIXTURES, 'systemd', `${name}.journal`), 'utf8')

test.each([
  ['healthy', []],
  ['healthy-debian', []],
  ['killed', [{ code: 'diagnose.fatal-error', variant: 'killed', recovered: true }]],
  ['crash-loop', [{ code: 'data.epoch-unreadable', recovered: false }]],
  ['missing-log-disk', [{ code: 'diagnose.start-failed', variant: 'dependency', recovered: false }]],
])('%s is read as one server', async (name, expected) => {
  const { servers, findings } = await diagnoseFiles({ 'journal.log': journal(name) })
  expect(servers.map(({ id }) => id)).toEqual([1])
  // The emulated guest is slow enough for these.
  const faults = findings.filter(({ code, severity }) => severity !== 'info' && !/slow-fsync|jvm-pause/.test(code))
  expect(faults).toMatchObject(expected)
})

test('a kill is not called recovered while the next start has not served', async () => {
  const log = journal('killed')
  const nextStart = log.indexOf('\n', log.indexOf('Reading configuration', log.indexOf('code=killed')))
  const { findings } = await diagnoseFiles({ 'journal.log': log.slice(0, nextStart + 1) })
  expect(findings.find(({ variant }) => variant === 'killed')!.message).toMatch(/SIGKILL; started again/)
})

test('a failed dependency is named without a line of the server', async () => {
  const lines = journal('missing-log-disk').match(/^.*Dependency failed.*\n/gm)!
  expect((await diagnoseFiles({ 'journal.log': lines.join('') })).findings[0]).toMatchObject({ variant: 'dependency' })
})

// The recordings have no such kill, so its lines are added in the words of systemd 252.
test.each([
  ['before', '$1 zookeeper.service: A process of this unit has been killed by the OOM killer.\n$&'],
  ['after', "$&\n$1 zookeeper.service: Failed with result 'oom-kill'."],
])('the OOM killer is named in a line %s the exit', async (_place, replacement) => {
  const log = journal('killed').replace(/^(.* systemd\[1\]:) .*code=killed.*/m, replacement)
  const { findings } = await diagnoseFiles({ 'journal.log': log })
  expect(findings.filter(({ code }) => code === 'diagnose.fatal-error')).toMatchObject([{ variant: 'oom-killer' }])
})
