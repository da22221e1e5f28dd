/* --history on synthetic logs, in which each transaction takes one second. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { OP } from '../../src/formats/txnlog/ops.ts'
import { inspectKind, withList } from '../../src/operations/inspect/inspect.ts'
import { inspectAll } from '../../src/operations/inspect/overview.ts'
import { expectValid } from '../helpers/assertions/schema.ts'
import {
  curator,
  hbaseMaster,
  hex32,
  instanceJson,
  nameNode,
  offline,
  owned,
  suffix,
  temporaryDirectory,
  writeTree,
} from '../helpers/builders/app-trees.ts'
import { log, OPEN_ACL, text, txn, writeOldFile } from '../helpers/builders/log.ts'

const START_MS = 1_763_000_000_000
const bytes = (data: string | Uint8Array) => (typeof data === 'string' ? text(data) : data)
const create = (session: bigint, path: string, data: string | Uint8Array = '', ephemeral = true) => ({
  session,
  type: OP.create,
  body: { kind: 'create', path: text(path), data: bytes(data), acl: OPEN_ACL, ephemeral, parentCversion: -1 },
})
const mkdir = (path: string, data: string | Uint8Array = '') => create(9n, path, data, false)
const remove = (session: bigint, path: string) => ({
  session,
  type: OP.delete,
  body: { kind: 'delete', path: text(path) },
})
const set = (session: bigint, path: string, data: string | Uint8Array) => ({
  session,
  type: OP.setData,
  body: { kind: 'setData', path: text(path), data: bytes(data), version: 1 },
})
/** In the form of 3.5, which does not list the ephemeral znodes. */
const close = (session: bigint, cxid = 1) => ({
  session,
  cxid,
  type: OP.closeSession,
  body: { kind: 'closeSession', paths: null, hasBody: false },
})
const expire = (session: bigint) => close(session, 0)

function writeLog(steps, directory = temporaryDirectory(), first = 1): string {
  const txns = steps.map(({ type, body, ...header }, i) =>
    txn(BigInt(first + i), type, body, { ...header, timeMs: BigInt(START_MS + 1000 * (first + i)) }),
  )
  writeOldFile(join(directory, `log.${first.toString(16)}`), log(txns))
  return directory
}

const read = (kind, directory: string, root?: string, history = { limit: 100 }) =>
  inspectKind(kind, offline(directory, root, history))
const lock = (number: number) => `/l/${curator('lock-', number)}`
const CONTENTION = [
  mkdir('/l'),
  ...[1, 2, 3, 4].map((i) => create(BigInt(i), lock(i))),
  remove(4n, lock(4)),
  remove(7n, lock(1)),
  expire(2n),
  remove(3n, lock(3)),
]

test('shows hold and wait times, and who broke a lock', { tags: ['slow'] }, async () => {
  const result = await read('locks', writeLog(CONTENTION))
  expect(result.history.events).toMatchObject([
    { event: 'acquired', session: 1n, waitMs: 0 },
    { event: 'gave-up', session: 4n, waitMs: 1000 },
    { event: 'broken', session: 1n, by: 7n, holdMs: 5000 },
    { event: 'acquired', session: 2n, waitMs: 4000 },
    { event: 'released', session: 2n, cause: 'session-expired', holdMs: 1000 },
    { event: 'acquired', session: 3n, waitMs: 4000 },
    { event: 'released', session: 3n, cause: 'released', by: null },
  ])
  expect(result.history.locks).toMatchObject([
    { path: '/l', acquired: 3, broken: 1, expired: 1, gaveUp: 1, hold: { maxMs: 5000 }, wait: { meanMs: 2667 } },
  ])
  await expectValid('inspect-locks', withList('locks', result))
})

test('--limit keeps the newest events and --since skips older ones', async () => {
  const directory = writeLog(CONTENTION)
  expect((await read('locks', directory, '/l', { limit: 1 })).history).toMatchObject({
    events: [{ zxid: 9n }],
    omitted: 6,
    locks: [{ acquired: 3 }],
  })
  const { history } = await read('locks', directory, '/', { limit: 100, since: { timeMs: START_MS + 8000 } })
  expect(history.events.map(({ zxid }) => zxid)).toEqual([8n, 8n, 9n])
})

test('the inner locks of semaphores count as waiting for a lease', async () => {
  const [inner, lease] = [(i) => `/s/locks/${curator('lock-', i)}`, (i) => `/s/leases/${curator('lease-', i)}`]
  const line = `/k-__lock__/${hex32(1)}__lock__${suffix(0)}`
  const directory = writeLog([
    ...['/s', '/s/locks'].map((path) => mkdir(path)),
    ...[create(1n, inner(0)), mkdir('/s/leases'), create(1n, lease(0)), remove(1n, inner(0))],
    ...[create(2n, inner(1)), create(2n, lease(1)), remove(1n, lease(0)), remove(2n, inner(1))],
    ...[mkdir('/k', '1'), mkdir('/k-__lock__'), create(3n, line), create(3n, `/k/${hex32(2)}`), remove(3n, line)],
  ])
  const { history } = await read('locks', directory)
  expect(history.events).toMatchObject([
    { path: '/s', event: 'acquired', session: 1n, waitMs: 3000 },
    { path: '/s', event: 'released', session: 1n, holdMs: 3000 },
    { path: '/s', event: 'acquired', session: 2n, waitMs: 3000 },
    { path: '/k', event: 'acquired', session: 3n, waitMs: 1000 },
  ])
  expect(history.locks.map(({ path }) => path)).toEqual(['/k', '/s'])
})

test('starts from the oldest snapshot, and resumes at the one after a gap', async () => {
  const directory = temporaryDirectory()
  writeTree({ [lock(1)]: owned(1n) }, directory, 0x10n)
  writeLog([mkdir('/old'), create(2n, lock(2)), close(1n)], directory, 0x10)
  writeTree({ [lock(5)]: owned(5n), [lock(6)]: owned(6n) }, directory, 0x20n)
  writeLog([close(5n)], directory, 0x21)
  const result = await read('locks', directory)
  expect(result.history.events).toMatchObject([
    { event: 'released', session: 1n, cause: 'session-closed', holdMs: null },
    { event: 'acquired', session: 2n, waitMs: 1000 },
    { event: 'released', session: 5n, holdMs: null },
    { event: 'acquired', session: 6n },
  ])
  expect(result.complete).toBe(false)
  expect(result.findings.map(({ code }) => code)).toContain('inspect.history-start')
})

test('shows each new controller and master with the cause and the duration of the vacancy', async () => {
  const controller = (id: number) => create(BigInt(id), '/controller', JSON.stringify({ brokerid: id }))
  const directory = writeLog([
    ...['/brokers', '/brokers/ids', '/controller_epoch', '/hbase'].map((path) => mkdir(path)),
    ...[create(1n, '/brokers/ids/1', '{"endpoints":[]}'), controller(1), expire(1n), mkdir('/x'), controller(2)],
    ...[remove(7n, '/controller'), controller(3)],
    ...[create(4n, '/hbase/master', hbaseMaster('a')), close(4n), create(5n, '/hbase/master', hbaseMaster('b'))],
    ...[create(6n, '/x/controller', '5'), create(6n, '/x/master', 'db')],
  ])
  const { history } = await inspectAll(offline(directory, undefined, { limit: 100 }))
  expect(history.events.filter(({ event }) => event === 'elected')).toMatchObject([
    { kind: 'kafka', path: '/', who: '1', previous: null, vacantMs: null },
    { who: '2', previous: '1', cause: 'session-expired', vacantMs: 2000 },
    { who: '3', previous: '2', cause: 'deleted', vacantMs: 1000 },
    { kind: 'hbase', who: 'a,1,2' },
    { who: 'b,1,2', previous: 'a,1,2', cause: 'session-closed', vacantMs: 1000 },
  ])
  expect(history.events.filter(({ role }) => role === 'broker')).toMatchObject([
    { event: 'joined', who: '1' },
    { event: 'left', cause: 'session-expired', holdMs: 2000 },
  ])
})

test('a NameNode is active only after fencing, and a resignation is one event', async () => {
  const [elected, breadcrumb] = ['/ns/ActiveStandbyElectorLock', '/ns/ActiveBreadCrumb']
  const directory = writeLog([
    ...[mkdir('/ns'), create(1n, elected, nameNode('nn1')), create(1n, breadcrumb, nameNode('nn1'), false)],
    ...[expire(1n), create(2n, elected, nameNode('nn2')), close(2n)],
    ...[create(3n, elected, nameNode('nn2')), set(3n, breadcrumb, nameNode('nn2')), remove(3n, breadcrumb), close(3n)],
  ])
  expect((await read('hdfs', directory)).history.events).toMatchObject([
    { event: 'elected', who: 'nn1' },
    { event: 'lost', who: 'nn1', cause: 'session-expired' },
    { event: 'gave-up', who: 'nn2' },
    { event: 'elected', who: 'nn2', previous: 'nn1', vacantMs: 4000, waitMs: 1000 },
    { event: 'lost', who: 'nn2', cause: 'released' },
  ])
})

test('an updated instance neither leaves nor joins', async () => {
  const directory = writeLog([
    mkdir('/web'),
    create(1n, '/web/a', instanceJson('web', 'a')),
    set(1n, '/web/a', instanceJson('web', 'a', { enabled: false })),
    expire(1n),
  ])
  expect((await read('services', directory)).history.events).toMatchObject([
    { event: 'joined', path: '/web', who: 'a (host:80)' },
    { event: 'left', cause: 'session-expired', holdMs: 2000 },
  ])
})
