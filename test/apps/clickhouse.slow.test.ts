/* ClickHouse in synthetic trees, for the cases that the recordings do not have. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { addressIn, DDL_ENTRY, longOperationIn, parseHostId } from '../../src/apps/clickhouse/formats.ts'
import { summarizeParts } from '../../src/apps/clickhouse/parts.ts'
import type { TreeNode } from '../../src/apps/node.ts'
import { inspectKind } from '../../src/operations/inspect/inspect.ts'
import { inspectAll } from '../../src/operations/inspect/overview.ts'
import { jsonText } from '../../src/render/common/json.ts'
import { offline, owned, type SyntheticTree, suffix, writeTree } from '../helpers/builders/app-trees.ts'
import { aged, ddlTask, HOSTS, MINUTE, numbered, table, under } from '../helpers/builders/clickhouse-trees.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'

const TWO = 'replicas/ch-2'
const PATCH = `patch-${'0a'.repeat(16)}-all`

const read = (tree: SyntheticTree) => inspectKind('clickhouse', offline(writeTree(tree)))
const codes = ({ findings }): string[] => findings.map(({ severity, code }) => `${severity} ${code.split('.')[1]}`)
const queued = (count: number, seconds: number, type: string): SyntheticTree =>
  numbered(`${TWO}/queue/queue-`, 0, count, aged(seconds, `format version: 4\nblock_id: \n${type}\nall_0_0_0\n`))
const quorum = (seconds: number, part: string): SyntheticTree => ({
  'quorum/status': aged(seconds, `version: 1\npart_name: ${part}\nrequired_number_of_replicas: 2\n`),
})
const ALTERED = { metadata: { version: 1 }, 'replicas/ch-1/metadata_version': '1' }
const mutation = (seconds: number): SyntheticTree => ({
  [`mutations/${suffix(0)}`]: aged(seconds),
  'replicas/ch-1/mutation_pointer': suffix(0),
})

describe('a table', () => {
  test.each([
    ['is idle', {}, []],
    ['has a short backlog', { ...queued(20, MINUTE, 'get'), ...numbered('log/log-', 3, 14) }, []],
    ['runs a long merge', queued(1, 300 * MINUTE, 'merge'), []],
    ['is being dropped', { replicas: null, log: null, 'dropped/lock': owned(1n) }, []],
    ['has no is_lost, as in early releases', { [`${TWO}/is_lost`]: null }, []],
    ['has a long queue', queued(21, 1, 'get'), ['warning queue-backlog']],
    ['has an old fetch', queued(1, 6 * MINUTE, 'get'), ['warning queue-backlog']],
    ['has a merge from two days ago', queued(1, 2880 * MINUTE, 'merge'), ['warning queue-backlog']],
    [
      'has many unread entries',
      { ...numbered('log/log-', 3, 15), [`${TWO}/log_pointer`]: '15' },
      ['warning replica-lag'],
    ],
    [
      'has an old unread entry',
      { ...numbered('log/log-', 2, 3, aged(6 * MINUTE)), [`${TWO}/log_pointer`]: '2' },
      ['warning replica-lag'],
    ],
    ['was copied with a persistent is_active', { [`${TWO}/is_active`]: '' }, ['warning replica-inactive']],
    ['has a replica that recovers', { [`${TWO}/is_lost`]: '1' }, ['warning replica-lost']],
    ['has a replica without host', { [`${TWO}/host`]: null }, ['warning replica-incomplete']],
    ['has a replica without metadata', { [`${TWO}/metadata`]: null }, ['warning replica-incomplete']],
    [
      'has only an inactive and a lost replica',
      { 'replicas/ch-1/is_active': null, [`${TWO}/is_lost`]: '1' },
      ['error read-only', 'warning replica-inactive', 'warning replica-lost'],
    ],
    ['has no replica', { 'replicas/ch-1': null, [TWO]: null }, ['warning no-replicas']],
    ['was left in a drop', { replicas: null, dropped: '' }, ['warning no-replicas']],
    ['has lost its log', { log: null }, ['error table-incomplete']],
    ['has lost its counters', { block_numbers: null }, ['error table-incomplete']],
    ['has a damaged pointer', { [`${TWO}/log_pointer`]: '-x' }, ['warning unparsable']],
    ['has a pointer beyond its log', { log: { cversion: 3 }, [`${TWO}/log_pointer`]: '99' }, ['error counter-behind']],
    ['waits for a quorum', quorum(5, 'all_0_2_1'), ['info quorum-pending']],
    ['has waited too long for a quorum', quorum(11 * MINUTE, 'all_0_2_1'), ['warning quorum-pending']],
    ['waits for the quorum of a dropped part', quorum(5, 'all_3_3_0'), ['warning quorum-pending']],
    ['was copied without its metadata version', { [`${TWO}/metadata_version`]: '3' }, ['warning metadata-version']],
    ['has a replica that missed an ALTER', ALTERED, ['warning metadata-version']],
    ['is applying an ALTER', { ...ALTERED, ...queued(1, 5, 'alter') }, ['info metadata-version']],
    ['has lost parts', { lost_part_count: '3' }, ['info parts-lost']],
    ['has only lost replicas', { 'replicas/ch-1/is_lost': '1', [`${TWO}/is_lost`]: '1' }, ['error read-only']],
    ['has a new mutation', mutation(MINUTE), ['info mutation-unfinished']],
    ['has a long mutation', { ...mutation(90 * MINUTE), ...queued(2, 5, 'mutate') }, ['info mutation-unfinished']],
    [
      'has a long mutation and an empty queue',
      { ...mutation(90 * MINUTE), ...numbered('log/log-', 2, 3, aged(5, 'format version: 4\nmutate\nall_0_2_1\n')) },
      ['info mutation-unfinished'],
    ],
    [
      'has a failing mutation',
      { ...mutation(20 * MINUTE), ...queued(2, 20 * MINUTE, 'mutate') },
      ['warning mutation-stalled'],
    ],
  ])('that %s', async (_, changes, expected) => {
    const result = await read(table('/t', changes))
    expect(codes(result)).toEqual(expected)
    for (const { code, path } of result.findings) if (code.startsWith('clickhouse.')) expect(path).toBe('/t')
  })

  test('is reported as not checked if --root is inside it', async () => {
    const place = writeTree(table('/t'))
    const note = { code: 'inspect.not-checked', path: '/t', remedy: 'Pass --root /t.' }
    expect(await inspectKind('clickhouse', offline(place, '/t/replicas'))).toMatchObject({ findings: [note] })
    expect(await inspectAll(offline(place, '/t/replicas'))).toMatchObject({ findings: [note] })
    expect(await inspectKind('solr', offline(place, '/t/replicas'))).toMatchObject({ findings: [] })
  })

  test('reports the replica that blocks log cleanup, ignoring lost replicas', async () => {
    const behind = { [`${TWO}/is_active`]: null, [`${TWO}/log_pointer`]: '1' }
    const result = await read({
      ...table('/down', behind),
      ...table('/half', { [`${TWO}/host`]: null }),
      ...table('/lost', { ...behind, [`${TWO}/is_lost`]: '1' }),
    })
    expect(result.entries).toMatchObject([{ logHeldBy: 'ch-2' }, { logHeldBy: 'ch-2' }, { logHeldBy: null }])
    expect(result.findings[0].message).toMatch(/ch-2 \(ch-2.example.org:9000\) .* 2 entries behind, and holds back/)
  })

  test('whose log keeps old entries that every replica has read', async () => {
    const log = (seconds: number) => ({
      log: { cversion: 10_100 },
      ...numbered('log/log-', 0, 10_100, aged(seconds)),
      'replicas/ch-1/log_pointer': '10100',
      [`${TWO}/log_pointer`]: '10100',
    })
    const result = await read({ ...table('/busy', log(MINUTE)), ...table('/stuck', log(120 * MINUTE)) })
    expect(result.findings).toMatchObject([{ code: 'clickhouse.log-growth', path: '/stuck' }])
  })

  test('has its names quoted in a remedy', async () => {
    const { findings } = await read(table("/it's", { "replicas/a\\'b/flags": '' }))
    expect(findings[0].remedy).toContain(String.raw`SYSTEM DROP REPLICA 'a\\\'b' FROM ZKPATH '/it\'s'`)
  })
})

describe('counters', () => {
  const behind = async (changes): Promise<unknown> => (await read(table('/t', changes))).entries[0].countersBehind

  test.each([
    ['202601', '202601_3_7_1'],
    ['-1', '-1_7_7_0'],
    ['202601--5', '202601--5_0_7_4294967295'],
    ['1f'.repeat(16), `${'1f'.repeat(16)}_7_7_0`],
    ['20260115', '20260115_0_7_1_900'],
    ['201801', '20180105_20180131_0_7_1'],
    ['201801', '20180105_20180131_-2_7_1_900'],
    [PATCH, `${PATCH}_7_7_0_2`],
  ])('of partition %s must be above the last block of %s', async (partition, part) => {
    const znode = `block_numbers/${partition}`
    const at = (cversion: number) => behind({ [znode]: { cversion }, [`${TWO}/parts/${part}`]: '' })
    expect(await at(8)).toEqual([])
    expect(await at(7)).toEqual([{ znode, next: 7, highest: 7 }])
  })

  test('do not count an in-progress insert twice', async () => {
    const inserting = { [`block_numbers/all/block-${suffix(1)}`]: owned(1n), 'block_numbers/all': { cversion: 2 } }
    expect(await behind(inserting)).toEqual([{ znode: 'block_numbers/all', next: 2, highest: 2 }])
  })

  test('must be above the version of a mutation, also in a patch', async () => {
    for (const part of ['all_0_2_1_5', `${PATCH}_0_0_0_5`]) {
      const changes = { ...mutation(1), [`${TWO}/parts/${part}`]: '' }
      expect(await behind(changes)).toEqual([{ znode: 'block_numbers/all', next: 3, highest: 5 }])
    }
  })

  test('may be missing only if no running replica has a part of the partition', async () => {
    const part = { [`${TWO}/parts/2025_4_4_0`]: '' }
    expect(await behind(part)).toEqual([{ znode: 'block_numbers/2025', next: 0, highest: 4 }])
    expect(await behind({ ...part, [`${TWO}/is_active`]: null })).toEqual([])
  })

  test('include the counter of the replication log', async () => {
    const copied = { log: { cversion: 4 }, ...numbered('log/log-', 9, 10) }
    expect(await behind(copied)).toEqual([{ znode: 'log', next: 4, highest: 9 }])
  })

  test('are not checked if a converted Keeper may report half of their value', async () => {
    const at = async (cversion: number) => {
      const changes = { 'block_numbers/all': { cversion }, [`${TWO}/parts/all_9_9_0`]: '' }
      return codes(await read({ ...table('/t', changes), '/keeper/api_version': '2' }))
    }
    expect([await at(10), await at(5), await at(4)]).toEqual([[], ['info not-checked'], ['error counter-behind']])
  })

  test('reports an invalid part name', async () => {
    expect(codes(await read(table('/t', { [`${TWO}/parts/all_1_x_0`]: '' })))).toEqual(['warning unparsable'])
  })
})

describe('ON CLUSTER tasks', () => {
  const QUEUE = '/ch/custom/tasks'
  const [one, two] = HOSTS
  const half = (age: number, active: readonly string[] = []) => ddlTask(QUEUE, 1, { age, finished: [one], active })
  const halfRemoved = Object.fromEntries(Object.entries(half(1)).filter(([path]) => !path.endsWith('/active')))
  const stopped = table('/t', { [`${TWO}/is_active`]: null })

  test.each([
    ['is finished', ddlTask(QUEUE, 1, { age: 900, finished: HOSTS }), []],
    ['was just queued', { ...table('/t'), ...half(1) }, ['info ddl-unfinished']],
    ['is running', half(MINUTE, [two]), ['info ddl-unfinished']],
    [
      'follows one that has just ended',
      {
        ...ddlTask(QUEUE, 0, { age: 70, finished: HOSTS }),
        ...half(60),
        [`${QUEUE}/query-${suffix(0)}/finished/${two}`]: aged(1),
      },
      ['info ddl-unfinished'],
    ],
    ['is being removed', { [`${QUEUE}/query-${suffix(1)}/finished`]: '' }, []],
    ['has lost its active znode', halfRemoved, ['warning ddl-hanging']],
    ['is being removed after a later one', { ...halfRemoved, ...ddlTask(QUEUE, 2, { age: 0, finished: HOSTS }) }, []],
    [
      'has failed on a host',
      {
        ...ddlTask(QUEUE, 1, { age: 900, finished: HOSTS }),
        [`${QUEUE}/query-${suffix(1)}/finished/${two}`]: "57\nCode: 57, 'hunter2'",
      },
      ['info ddl-failed'],
    ],
    ['was never started', half(10), ['warning ddl-hanging']],
    ['has outlasted its client', half(4 * MINUTE, [two]), ['warning ddl-hanging']],
    ['waits for a stopped server', { ...stopped, ...half(0) }, ['warning ddl-hanging', 'warning replica-inactive']],
    [
      'waits for a server with one read-only table',
      { ...stopped, ...table('/u'), ...half(0) },
      ['warning replica-inactive', 'info ddl-unfinished'],
    ],
    ['waits for an unregistered server', { ...half(0), [`/ch/custom/replicas/${two}`]: '' }, ['warning ddl-hanging']],
  ])('one that %s', async (_, tree, expected) => {
    const result = await read(tree)
    expect(codes(result)).toEqual(expected)
    expect(jsonText(result)).not.toContain('hunter2')
  })

  test('a host has one finding, with its real name and its oldest task', async () => {
    const result = await read({ ...half(900), ...ddlTask(QUEUE, 2, { age: 800, finished: [one] }) })
    const evidence = { task: `query-${suffix(1)}`, host: 'ch-2:9000', tasks: 2 }
    expect(result.findings).toMatchObject([{ path: QUEUE, evidence }])
    const task = { statement: 'CREATE USER', waitingFor: ['ch-2:9000'] }
    expect(result.entries).toMatchObject([{ tasks: 2, unfinished: [task, task] }])
  })

  test('the lines of a statement are not mistaken for hosts', () => {
    const value =
      "version: 1\nquery: DROP TABLE t /*\nhosts: ['secret:1']\n*/\nhosts: ['%3A%3A1:9000']\ninitiator: a:1\n"
    const { hosts } = DDL_ENTRY.parse(Buffer.from(value))!
    expect(hosts.map(parseHostId)).toEqual([{ host: '::1', port: 9000 }])
  })
})

describe('a Replicated database', () => {
  const REPLICA = 'replicas/01|ch-1'
  const database = (changes: SyntheticTree): SyntheticTree =>
    under('/db', {
      counter: '',
      metadata: '',
      max_log_ptr: '2',
      [REPLICA]: { cversion: 1 },
      [`${REPLICA}/log_ptr`]: '2',
      ...numbered('log/query-', 1, 3, aged(10 * MINUTE, 'version: 5\nquery: \ninitiator: \n')),
      [`log/query-${suffix(2)}/finished`]: '',
      ...changes,
    })

  test.each([
    ['is active', { [`${REPLICA}/active`]: owned(1n) }, []],
    ['has never recorded that it is active', {}, []],
    ['is no longer active', { [REPLICA]: { cversion: 2 } }, ['warning replica-inactive']],
    ['is behind', { [`${REPLICA}/active`]: owned(1n), [`${REPLICA}/log_ptr`]: '1' }, ['warning replica-lag']],
    ['is half-dropped', { [REPLICA]: 'DROPPED' }, ['warning replica-incomplete']],
  ])('whose replica %s', async (_, changes, expected) => {
    const result = await read(database(changes))
    expect(result.entries).toMatchObject([{ kind: 'database', path: '/db' }])
    expect(codes(result)).toEqual(expected)
    for (const { remedy } of result.findings) expect(remedy).not.toContain('DROP')
  })
})

test('lists only the tables with problems if there are many', async () => {
  const tables = Array.from({ length: 300 }, (_, i) => table(`/t/${i}x`, i < 70 ? { [`${TWO}/is_active`]: null } : {}))
  const file = writeTree(Object.assign({}, ...tables))
  const { exitCode, stdout } = await zkopsInProcess(['inspect', 'clickhouse', file])
  expect(exitCode).toBe(1)
  expect(stdout).toMatch(/tables +300, 70 with problems\n.*\ninactive +ch-2 \(in 70 of 300 tables\)/)
  expect(stdout).toContain('20 more with problems')
  expect(stdout).not.toMatch(/\/t\/([7-9]\d|\d{3})x/)
  const overview = await inspectAll(offline(file))
  expect(overview.entries.filter(({ problems }) => problems > 0)).toHaveLength(70)
})

test('no value or name makes a parser throw', async () => {
  const words = [
    'version: 1\nquery: ',
    '\nhosts: ',
    '[',
    ']',
    "'",
    ':',
    '%',
    'FF',
    '_',
    '-',
    '1',
    '20180101_',
    'host: ',
  ]
  const property = fc.property(fc.array(fc.constantFrom(...words), { maxLength: 16 }), (list) => {
    const bytes = Buffer.from(list.join(''))
    for (const host of DDL_ENTRY.parse(bytes)?.hosts ?? []) expect(parseHostId(host).port).not.toBeNaN()
    addressIn(bytes)
    longOperationIn(bytes)
    const directory = { eachChildName: (visit) => visit(bytes, 0) } as TreeNode
    const { partitions, invalid } = summarizeParts([directory], () => false)
    expect(partitions.size).toBe(invalid === null ? 1 : 0)
  })
  await fc.assert(property, { seed: 1, numRuns: 500 })
})
