/* inspect patroni on synthetic trees, for the states and releases that the recording does not have. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { transition } from '../../src/apps/history/events.ts'
import { CONFIG, FAILOVER, HISTORY, MEMBER, STATUS, SYNC } from '../../src/apps/patroni/formats.ts'
import { patroniTrackers } from '../../src/apps/patroni/history.ts'
import { inspectKind } from '../../src/operations/inspect/inspect.ts'
import { offline, owned, problemsOf, type SyntheticTree, writeTree } from '../helpers/builders/app-trees.ts'

const json = JSON.stringify
const NOW_MS = 1_800_000_000_000n
const MIB = 2 ** 20
const LSN = 5000 * MIB
const written = (secondsAgo: number) => ({ ctimeMs: 1n, mtimeMs: NOW_MS - BigInt(secondsAgo * 1000) })
const config = (more = {}): string => json({ ttl: 30, loop_wait: 10, retry_timeout: 10, ...more })

function member(more: object, secondsAgo = 0) {
  const base = { conn_url: 'postgres://db:5432/postgres', state: 'running', version: '4.1.5', timeline: 2 }
  return { ...owned(1n, json({ ...base, xlog_location: LSN, ...more })), ...written(secondsAgo) }
}
const replica = (more = {}, secondsAgo = 0) =>
  member({ role: 'replica', replication_state: 'streaming', ...more }, secondsAgo)
const old = (more = {}) => replica({ version: '1.6.5', replication_state: undefined, ...more })

const HEALTHY = {
  initialize: '7001',
  config: config(),
  leader: owned(1n, 'a'),
  status: { data: json({ optime: LSN }), ...written(0) },
  'members/a': member({ role: 'primary' }),
  'members/b': replica(),
}
const NO_LEADER = { leader: undefined, 'members/a': undefined }
const NEW = { ...NO_LEADER, config: undefined, status: undefined }
const SYNCHRONOUS = { config: config({ synchronous_mode: 'on' }), sync: json({ leader: 'a', sync_standby: 'B' }) }

/** An undefined value removes a znode of the healthy scope. */
function scope(changes: object = {}, root = '/service/db'): SyntheticTree {
  const entries = Object.entries({ ...HEALTHY, ...changes }).filter(([, value]) => value !== undefined)
  return Object.fromEntries(entries.map(([path, value]) => [`${root}/${path}`, value]))
}

const read = (tree: SyntheticTree) => inspectKind('patroni', offline(writeTree(tree)))

describe('a working cluster has no warning', () => {
  test.each([
    [
      'a bootstrap',
      { ...NEW, initialize: '', 'members/b': member({ role: 'uninitialized', state: 'initializing new cluster' }) },
    ],
    ['a new replica', { 'members/b': member({ role: 'uninitialized', state: 'creating replica' }) }],
    [
      "a replica whose position is older than a busy leader's",
      { 'members/b': replica({ xlog_location: LSN - 80 * MIB }, 8) },
    ],
    ['a delayed replica', { 'members/b': replica({ replay_lsn: MIB, tags: { nofailover: true } }) }],
    ['a replica in archive recovery', { 'members/b': replica({ replication_state: 'in archive recovery' }) }],
    ['synchronous mode', SYNCHRONOUS],
    ['quorum commit', { ...SYNCHRONOUS, config: config({ synchronous_mode: 'quorum' }) }],
    [
      'a standby cluster that inherited synchronous mode',
      {
        config: config({ synchronous_mode: true, standby_cluster: { host: 'h' } }),
        'members/a': replica({ role: 'standby_leader' }),
      },
    ],
    ['a scheduled switchover', { failover: json({ leader: 'a', scheduled_at: '2030-01-01T00:00:00+01:00' }) }],
  ])('%s', async (_name, changes) => {
    const result = await read(scope(changes))
    expect([result.entries.length, problemsOf(result)]).toEqual([1, []])
  })
})

describe('a broken cluster has a finding with the cause', () => {
  const strict = config({ synchronous_mode: true, synchronous_mode_strict: true })
  test.each([
    ['error patroni.no-leader', /no member is registered/, { ...NO_LEADER, 'members/b': undefined }],
    ['error patroni.no-leader', /it is paused/, { ...NO_LEADER, config: config({ pause: true }) }],
    [
      'error patroni.no-leader',
      /not running on any member/,
      { ...NO_LEADER, 'members/b': replica({ state: 'start failed' }) },
    ],
    [
      'error patroni.no-leader',
      /tag nofailover/,
      { ...NO_LEADER, 'members/b': replica({ tags: { failover_priority: 0 } }) },
    ],
    [
      'error patroni.no-leader',
      /maximum_lag_on_failover/,
      { ...NO_LEADER, 'members/b': replica({ xlog_location: MIB }) },
    ],
    [
      'error patroni.no-leader',
      /nor a synchronous standby/,
      { ...NO_LEADER, ...SYNCHRONOUS, sync: json({ leader: 'a' }) },
    ],
    ['error patroni.no-leader', /lock is free/, { ...NO_LEADER, initialize: undefined }],
    [
      'error patroni.waiting-for-bootstrap',
      /no member continues it/,
      { ...NEW, initialize: '', 'members/b': member({ role: 'uninitialized', state: 'stopped' }) },
    ],
    [
      'error patroni.waiting-for-bootstrap',
      /no member continues it/,
      { ...NEW, initialize: '', 'members/b': undefined, members: '' },
    ],
    ['error patroni.leader-unavailable', /"crashed"/, { 'members/a': member({ role: 'primary', state: 'crashed' }) }],
    ['error patroni.leader-unavailable', /no member has that name/, { 'members/a': undefined }],
    ['error patroni.leader-unavailable', /role is still replica/, { 'members/a': replica() }],
    ['error patroni.leader-unavailable', /persistent/, { leader: 'a' }],
    ['error patroni.second-primary', /primary on b, but a holds/, { 'members/b': old({ role: 'master' }) }],
    ['error patroni.no-sync-standby', /commits block/, { ...SYNCHRONOUS, config: strict, 'members/b': undefined }],
    ['warning patroni.no-sync-standby', /cannot fail over/, { ...SYNCHRONOUS, sync: '{}' }],
    ['warning patroni.not-replicating', /member b/, { 'members/b': replica({ replication_state: undefined }) }],
    ['warning patroni.not-replicating', /timeline 1, and the leader on 2/, { 'members/b': old({ timeline: 1 }) }],
    [
      'warning patroni.not-replicating',
      /member a/,
      { config: config({ standby_cluster: { host: 'h' } }), 'members/a': member({ role: 'standby_leader' }) },
    ],
    ['warning patroni.lagging', /b 80 MiB behind/, { 'members/b': replica({ xlog_location: LSN - 80 * MIB }) }],
    ['warning patroni.lagging', /b 80 MiB behind/, { 'members/b': replica({ xlog_location: LSN - 80 * MIB }, 60) }],
  ])('%s: %s', async (title, message, changes) => {
    const result = await read(scope(changes))
    expect(problemsOf(result)).toEqual([`${title} /service/db`])
    expect(result.findings[0].message).toMatch(message)
  })
})

test('a paused cluster without a leader may still have a primary, so its Patroni is started first', async () => {
  const status = json({ optime: LSN, retain_slots: ['a', 'b'] })
  const [{ message, remedy }, paused] = (await read(scope({ ...NO_LEADER, status, config: config({ pause: true }) })))
    .findings
  expect(message).toContain('the last leader (a) may still be the primary (still streaming: b)')
  expect(remedy).toMatch(/^Start Patroni on the last leader \(a\).* Only if .* is stopped .*patronictl failover/)
  expect(remedy + paused.remedy).not.toContain('patronictl resume')
})

test('a scope is quoted as one shell word in a command', async () => {
  const { findings } = await read({
    '/service/pg main; touch X/members': '',
    '/service/pg main; touch X/initialize': '',
  })
  expect(findings[0].remedy).toContain("patronictl remove 'pg main; touch X'")
})

test('a failover that is requested after the leader has left is the reason for the election', () => {
  const tracker = patroniTrackers()[1]
  const node = (name: string, session: bigint | null, text: string) => ({
    path: `/s/${name}`,
    session,
    data: Buffer.from(text),
    czxid: 1n,
  })
  const reasonWith = (request: object) => {
    const occupants = tracker.occupants('/s', [node('failover', null, json(request)), node('leader', 1n, 'a')])
    const events = []
    transition({ before: new Map(), occupants, change: { timeMs: 1 }, vacancies: new Map() }, (one) => events.push(one))
    return events.map(({ reason }) => reason)
  }
  expect([{ member: 'a' }, { member: 'b' }, {}].flatMap(reasonWith)).toEqual(['manual failover', null, null])
})

test('reads optime/leader, the role master and a switchover of old releases, and prints no password', async () => {
  const result = await read(
    scope({
      status: undefined,
      'optime/leader': String(LSN),
      failover: 'a:b',
      'members/a': old({ role: 'master', conn_url: 'postgres://user:hunter2@[::1]:5433/postgres' }),
      'members/b': old({ xlog_location: LSN - 100 }),
    }),
  )
  expect(result).toMatchObject({ findings: [], entries: [{ leaderLsn: LSN, switchover: { from: 'a', to: 'b' } }] })
  expect(result.entries[0].members).toMatchObject([
    { role: 'primary', host: '::1', port: 5433, lagBytes: null },
    { role: 'replica', state: 'running', lagBytes: 100 },
  ])
})

test('lists each Citus group, and neither a numeric scope as a group nor look-alikes', async () => {
  const { entries, findings } = await read({
    ...scope({}, '/pg/citus/0'),
    ...scope({ ...NO_LEADER, 'members/b': undefined, initialize: '' }, '/pg/citus/1'),
    ...scope({}, '/service/7'),
    '/app/members/one': owned(1n, json({ host: 'one' })),
    '/app/config': json({ ttl: 5 }),
  })
  expect(entries.map((entry) => [entry.scope, entry.group])).toEqual([
    ['citus', 0],
    ['citus', 1],
    ['7', null],
  ])
  expect(findings).toMatchObject([{ path: '/pg/citus/1', remedy: expect.stringContaining('remove citus --group 1') }])
})

test.each(['leader', 'members/a', 'config', 'status'])('nothing is concluded from an unparsable %s', async (path) => {
  const result = await read(scope({ [path]: owned(1n, Uint8Array.of(0, 255)) }))
  expect([result.complete, problemsOf(result)]).toEqual([false, [`warning inspect.unparsable /service/db/${path}`]])
})

test('no value makes a parser throw', async () => {
  const keys =
    'conn_url tags version role synchronous_mode pause standby_cluster optime retain_slots leader scheduled_at'
  const objects = fc
    .dictionary(fc.constantFrom(...keys.split(' ')), fc.jsonValue({ maxDepth: 2 }))
    .map((one) => json(one))
  const property = fc.property(fc.oneof(objects, fc.json(), fc.string()), (text) => {
    for (const { parse } of [CONFIG, FAILOVER, HISTORY, MEMBER, STATUS, SYNC])
      expect(parse(Buffer.from(text))).toBeDefined()
  })
  await fc.assert(property, { seed: 1, numRuns: 200 })
})

test('reports an unknown lag as not checked and an empty leader lock as unparsable', async () => {
  expect((await read(scope({ status: undefined }))).findings).toMatchObject([{ code: 'inspect.not-checked' }])
  expect(problemsOf(await read(scope({ leader: owned(1n, '') })))).toEqual([
    'warning inspect.unparsable /service/db/leader',
  ])
})
